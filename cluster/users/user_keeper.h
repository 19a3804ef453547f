// UserKeeper: knows the users that are in force in a process, and carries out changes of them: commands, and
// edits of --acl-file. In a cluster the authority decides each change; a standalone server makes it itself.
//
// One per process: on the proxy's control loop, or on the data server's loop. The rules are in
// common/acl/README.md.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/users/last_users.h"
#include "cluster/users/users_file_keeper.h"
#include "cluster/users/users_publisher.h"
#include "common/process/cluster_event.h"
#include "common/process/user_directory.h"
#include "common/reactor/wait_report.h"

namespace ringhold {

// A command of which changes_users() holds, with copies of its client and of the users that have allowed it.
// Shared between a worker's loop and the control loop.
struct UsersCommand {
  CommandId id;
  std::vector<std::string> args;
  ClientState client;
  UserDirectory directory;

  static std::shared_ptr<const UsersCommand> of(const CommandRow& row, acl::Words args,
                                                const ClientState& client, const UserDirectory& directory) {
    return std::make_shared<const UsersCommand>(
        UsersCommand{row.id, {args.begin(), args.end()}, client, directory});
  }
};

class UserKeeper {
 public:
  struct Options {
    std::string file;        // --acl-file; empty: none
    std::string last_users;  // see LastUsers
    // Asked while there is no topology: whether none is expected either.
    std::function<bool()> is_standalone;
    // Gets the users that are in force from now on. `are_first`: they come with the first topology.
    std::function<void(const acl::UserSetPtr& users, bool are_first)> on_users;
    EventSink* events = nullptr;  // gets the edits of the file that this process has applied; may be null
    // Whether the owner puts warning() into its status. Otherwise a refused file is reported as a wait.
    bool shows_warning = false;
  };
  UserKeeper(const World& world, TopologyHolder& topology, Options options);

  // Errors: a file cannot be read.
  Result<void> start();
  void on_topology_changed();
  // For a replica that has opened its log: the proxies that ask it must not get older users than it has seen.
  void offer_last_topology(const Id128& shard);

  // Executes the command, unless its client has lost the right to it by the users that it would change.
  // `done` gets the reply, after on_users and never at once.
  using Done = std::function<void(const std::string& reply)>;
  void change(std::shared_ptr<const UsersCommand> command, Done done);

  // The users for a cluster that this process founds.
  std::string first_users() const;
  // For `ringhold status`; empty if all is well.
  std::string warning() const { return file_ != nullptr ? file_->warning() : ""; }
  void report_waits(WaitReport& waits) const;

 private:
  struct Change {
    std::optional<CommandId> id;  // none: apply the file, or publish the users of a standalone server
    std::shared_ptr<const UsersCommand> command;
    Done done;
    MonoTime deadline{};
    std::uint64_t request = 0;  // see UserSet::requests
    std::uint64_t sent = 0;     // the number of the change that the authority was last asked for
    std::string reply = {};     // if it makes them
    bool may_be_made = false;
    std::string by_file = {};  // in what the file differs, if it is applied
  };

  void adopt(acl::UserSet users, bool are_first = false);
  void enqueue(Change change);
  void want_file();
  bool has_unpublished() const { return has_topology_ && cluster_users_.empty() && !users_->empty(); }
  void proceed();
  void begin(Change& change);
  // The error for a command whose client has lost rights meanwhile; empty if it may go on.
  std::string why_refused(const UsersCommand& command) const;
  // Changes `next`, and returns the reply; an empty one if there is nothing to change.
  Result<std::string> edit(const Change& change, acl::UserSet& next);
  void save();
  void give_up();
  // The change has been made.
  void succeed(const Change& change);
  void finish(const std::string& reply);

  World world_;
  TopologyHolder& topology_;
  Options options_;
  LastUsers last_users_{world_.disk, options_.last_users};
  std::unique_ptr<UsersFileKeeper> file_;
  std::unique_ptr<UsersPublisher> publisher_;  // null while idle
  std::unique_ptr<Timer> timer_;
  // While the cluster has none, the process keeps those of its file, or those that it had when it stood
  // alone.
  acl::UserSetPtr users_ = std::make_shared<const acl::UserSet>();
  std::string cluster_users_;   // encoded
  std::deque<Change> changes_;  // the first one is under way
  bool has_topology_ = false;
  bool is_asking_ = false;
  bool is_saving_ = false;
  Guard guard_;
};

}  // namespace ringhold
