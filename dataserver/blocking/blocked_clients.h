// BlockedClients: clients that wait for an element of this server's keys (BLPOP and similar commands), in
// order.
//
//   a proxy ── BLPOP ──▶ PeerSession ──▶ add(): waits in line for each of its keys
//                                         │ an element arrives
//                                         ▼
//                        TAKE_TURN for the first client, right after the command that added it ──▶ its reply
//
// Clients wait only at the leader of the shard, which alone takes elements. When the leader changes or a slot
// moves, all of its waiting commands are returned and sent to the next server; a stamp ensures that nothing
// is taken twice. So only the turns are in the log, and followers do not know who is waiting.
//
// The client that has waited longest comes first. If it is known beforehand which keys a command adds
// elements to (visit_brought), the turns follow it in the log immediately, so no other client sees the
// elements. Otherwise they follow after its execution.
//
// Owned by the Node; on its loop.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/peer/messages.h"
#include "common/base/guard.h"
#include "common/base/stamp.h"
#include "common/command/command_table.h"
#include "dataserver/replica/replica.h"
#include "dataserver/store/store.h"
#include "dataserver/store/stream_id.h"

namespace ringhold {

struct Call;
struct Node;

class WaitingClient {
 public:
  virtual ~WaitingClient() = default;
  // A wait has ended; called in a separate callback. kDone: `reply` is the result, or nil if the wait was
  // ended early. Any other status: nothing was taken, and the command can be sent to another server.
  virtual void on_turn(std::uint64_t tag, ReplyStatus status, std::string_view reply) = 0;
  // Whether the connection has received something recently.
  virtual bool is_heard() const = 0;
};

// A command that waits, as its client has sent it.
struct Wait {
  std::string arguments;  // encode_arguments
  RespVersion resp = RespVersion::k2;
  Database database;
  Stamp stamp;  // none: the shard is a cache
  std::uint64_t sender = 0;
  UnixMs since = 0;
};

class BlockedClients final : private KeyObserver, private ReplicaClient {
 public:
  explicit BlockedClients(Node& node) : node_(node) {}
  ~BlockedClients() override;
  BlockedClients(const BlockedClients&) = delete;
  BlockedClients& operator=(const BlockedClients&) = delete;

  // Precondition: the server leads its shard and serves the keys.
  void add(Wait wait, WaitingClient& client, std::uint64_t tag);
  // Ends a wait: the client gets nothing that is not taken for it yet.
  void end(const WaitingClient& client, std::uint64_t tag);
  // The client is about to be destroyed: no callbacks follow.
  void forget(const WaitingClient& client);
  // Drops those whose turn has not come. Returns the number of the others, which still get their callback.
  std::size_t release(const WaitingClient& client);
  std::size_t size() const { return waiters_.size(); }

  // A command was submitted to the replica: submits the turns of the clients that can take its elements right
  // after it.
  void follow(const CommandRow& row, std::span<const std::string_view> args, Database database) {
    if (!lines_.empty() && !row.is_read_only()) call_behind(row, args, database);
  }
  // Call it when a cache has executed a command.
  void serve() {
    if (!news_.empty() && !is_serving_) serve_news();
  }
  // Call it when the shard's leader or slots may have changed.
  void check_soon();

 private:
  struct Line {
    // By the start of the wait and the waiter's number: the index of this line in Waiter::lines.
    std::map<std::pair<UnixMs, std::uint64_t>, std::size_t> waiting;
    std::size_t called = 0;
  };
  // What a client waits for at a key. Each element goes to one client in a line, except for XREAD: an entry
  // is for all of them.
  enum class For : std::uint8_t { kItems, kMembers, kEntries, kEntriesOfGroup };
  struct LineName {
    NamedKey key;  // first, so that all lines of a key are adjacent
    For what = For::kItems;
    std::string group;
    // NOLINTNEXTLINE(modernize-use-nullptr): a false alarm of clang-tidy 14 on defaulted <=>
    auto operator<=>(const LineName&) const = default;
  };
  struct Waiter {
    Wait wait;
    WaitingClient* client = nullptr;  // null: the client is gone, but its turn is in progress
    std::uint64_t tag = 0;
    std::vector<LineName> lines;
    std::vector<StreamId> behind;  // of streams, for each line: see waits_behind
    bool is_plain = false;         // to be executed as sent, not as a turn: it reads only, or fails
    bool is_called = false;
    bool is_ending = false;
  };
  using ById = std::map<std::uint64_t, Waiter>;
  struct Outcome {
    WaitingClient* client;
    std::uint64_t tag;
    ReplyStatus status;
    std::string reply;
  };

  void on_ready(const HashedKey& key) override;
  void on_flush() override;
  void on_end(std::uint64_t id, CommandEnd end, std::string_view text, const Stamp& stamp) override;

  void record_lost_turn(const Stamp& stamp);
  bool may_have_got(const Wait& wait);
  bool is_of_another_type(const Waiter& waiter);
  bool is_refused(const Waiter& waiter, const CommandRow& row, std::span<const std::string_view> args);
  static LineName line_for(const CommandRow& row, std::span<const std::string_view> args, NamedKey key);
  std::size_t elements_of(const LineName& line);
  bool follows_own_write(const Waiter& waiter);
  bool is_of_type(const Place& place, const LineName& line) const;
  void stand_in_line(std::uint64_t id, const Waiter& waiter);
  void leave_lines(std::uint64_t id, const Waiter& waiter);
  void call_behind(const CommandRow& row, std::span<const std::string_view> args, Database database);
  void call_first(std::map<LineName, Line>::iterator line);
  void call(ById::iterator waiter);
  void run_calls();
  void execute(std::uint64_t id, const std::vector<std::string_view>& args);
  void serve_news();
  void serve(const LineName& name);
  void serve_readers(const LineName& name);
  void serve_group(const LineName& name);
  std::vector<LineName> lines_of(const NamedKey& key) const;
  bool reads_here(const Call& call, std::uint64_t sender);
  void check();
  void finish(ById::iterator waiter, ReplyStatus status, std::string_view reply);
  void tell_soon();
  void listen();

  Node& node_;
  ById waiters_;  // ascending: as they came
  std::uint64_t next_id_ = 1;
  std::map<std::pair<const WaitingClient*, std::uint64_t>, std::uint64_t> by_tag_;
  std::map<std::uint64_t, std::uint64_t> by_session_;  // by the session of their stamps
  std::map<LineName, Line> lines_;
  std::vector<NamedKey> news_;        // keys with waiting clients and new elements
  std::deque<std::uint64_t> called_;  // waiters whose turns are executed next
  std::deque<Outcome> outcomes_;      // outcomes to be reported
  // Turns that the log may still apply although nobody awaits their replies, by session and sequence of their
  // stamps; and the same by age. They are kept for limits::kTurnKnownFor.
  using TurnName = std::pair<std::uint64_t, std::uint64_t>;
  std::multiset<TurnName> lost_turns_;
  std::deque<std::pair<MonoTime, TurnName>> lost_turns_by_age_;
  bool is_running_ = false;
  bool is_serving_ = false;
  bool serves_soon_ = false;
  bool checks_soon_ = false;
  Guard guard_;
};

}  // namespace ringhold
