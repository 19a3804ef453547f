// UserKeeper holds the users that are in force in a process. It carries out changes to them, from commands
// and from edits of --acl-file. In a cluster, the authority decides each change. A standalone server decides
// for itself.
//
// There is one object per process, on the proxy's control loop or on the data server's event loop. The rules
// are in common/acl/README.md.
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

// An ACL command that changes users, with copies of its client's state and of the users that authorised it.
// It is shared between a worker thread and the control loop.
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
    std::string file;        // The value of --acl-file, or empty.
    std::string last_users;  // The path of the file in which LastUsers stores the last known users.
    // Called while there is no topology. Returns true if none is expected either.
    std::function<bool()> is_standalone;
    // Called with the users that are in force from now on. `are_first` is true if they come with the first
    // topology.
    std::function<void(const acl::UserSetPtr& users, bool are_first)> on_users;
    // Called with the encoded users that the server has outside a cluster, whenever they may have changed. May be null.
    std::function<void(const std::string& users)> on_own_users = nullptr;
    // Receives an event for each edit of the file that this process applies. May be null.
    EventSink* events = nullptr;
    // True if the owner includes warning() in its status. Otherwise report_waits() reports a refused
    // --acl-file.
    bool shows_warning = false;
    bool is_cache = false;
    // The users of --password-file.
    std::shared_ptr<const Authenticator> passwords = std::make_shared<Authenticator>();
  };
  UserKeeper(const World& world, TopologyHolder& topology, Options options);

  // Returns an error if a file cannot be read. `of_backup` is the topology in a cache's backup, or null. Its users
  // protect the backup's keys even if the cache does not find its cluster again. `own_of_backup` are the
  // encoded users that the backup has from outside a cluster.
  Result<void> start(const TopologyPtr& of_backup = nullptr, std::string own_of_backup = {});
  // Stores the users that --acl-file has given to a standalone server, so that a later start with a damaged file
  // still has them. Call this once the server owns its directory.
  void keep_users_of_start();
  void on_topology_changed();
  // Publishes the topology from LastUsers. Call this when a replica has opened its log, so that proxies never
  // get older users from it than it has already seen.
  void offer_last_topology(const Id128& shard);

  // Executes the command, unless the current users no longer allow its client to run it. `done` gets the
  // reply in a later callback, after `on_users`.
  using Done = std::function<void(const std::string& reply)>;
  void change(std::shared_ptr<const UsersCommand> command, Done done);

  // Returns the encoded users for a cluster that this process creates.
  std::string first_users() const;
  // Returns a warning for `ringhold status`, or an empty string.
  std::string warning() const { return file_ != nullptr ? file_->warning() : ""; }
  void report_waits(WaitReport& waits) const;

 private:
  struct Change {
    // Nullopt if the change applies the file, or publishes the users of a standalone server.
    std::optional<CommandId> id;
    std::shared_ptr<const UsersCommand> command;
    Done done;
    MonoTime deadline{};
    // An id that shows whether the change has been applied, even if the answer was lost. See
    // UserSet::requests.
    std::uint64_t request = 0;
    std::uint64_t sent_change_number = 0;  // The change number that was last sent to the authority.
    std::string reply = {};                // The reply to send if the change succeeds.
    bool may_have_succeeded = false;
    std::string file_difference = {};  // If the change applies the file, a description of what differs.
  };

  void adopt_users(acl::UserSet users, bool are_first = false);
  void enqueue(Change change);
  void schedule_file_change();
  bool has_unpublished_users() const { return has_topology_ && cluster_users_.empty() && !users_->empty(); }
  void proceed();
  void begin(Change& change);
  // Returns the error for a command whose client has lost its rights in the meantime, or an empty string.
  std::string why_refused(const UsersCommand& command) const;
  // Applies the change to `next`, and returns the reply. The reply is empty if there is nothing to change.
  Result<std::string> edit(const Change& change, acl::UserSet& next);
  void retire_names(acl::UserSet& next, const acl::UserSet& before) const;
  void apply_locally(acl::UserSet next);
  void save();
  void give_up();
  // Called when the change has taken effect.
  void finish_successfully(const Change& change);
  void finish(const std::string& reply);

  World world_;
  TopologyHolder& topology_;
  Options options_;
  LastUsers last_users_{world_.disk, options_.last_users, options_.is_cache};
  std::unique_ptr<UsersFileKeeper> file_;
  std::unique_ptr<UsersPublisher> publisher_;  // Null while idle.
  std::unique_ptr<Timer> proceed_timer_;
  // While the cluster has no users, the process keeps the users from its file, or from its time as a
  // standalone server.
  acl::UserSetPtr users_ = std::make_shared<const acl::UserSet>();
  std::string cluster_users_;          // The cluster's users, encoded.
  std::deque<Change> queued_changes_;  // The queued changes. The first is in progress.
  bool has_topology_ = false;
  bool is_asking_ = false;
  bool is_saving_ = false;
  Guard guard_;
};

}  // namespace ringhold
