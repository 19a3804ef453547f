// BlockedClients holds the clients that wait for an element in this server's keys, with BLPOP and similar
// commands.
//
//   a proxy ── BLPOP ──▶ PeerSession ──▶ add(): enqueued at each of its keys
//                                         │ an element arrives
//                                         ▼
//             wake-up: TAKE_TURN for the first client, right after the command that added it ──▶ its reply
//
// Clients wait only at the shard's leader, and only the leader takes elements. When the leader changes or a
// slot moves, the waiting commands are returned to their senders, which send them to the next server. The
// stamp ensures that no element is taken twice. So the log contains only the wake-ups, and followers do not
// know who is waiting.
//
// The client that has waited longest is served first. If a command's arguments show which keys it adds
// elements to (effects.h), the wake-ups directly follow the command in the log, so that no other client sees
// the elements. The same is true for a script: its wake-ups are inserted into its batch after it has run.
//
// A wake-up is the execution of a client's command once an element is available. It is logged inside the
// internal command TAKE_TURN.
//
// A client whose keys are in several slots waits with the internal command OFFER, which only reports that an
// element is available. See offers.h.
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

#include "common/base/guard.h"
#include "common/command/offers.h"
#include "common/types/stream_id.h"
#include "dataserver/blocking/recent_takes.h"
#include "dataserver/blocking/stream_waits.h"
#include "dataserver/blocking/wait_queues.h"
#include "dataserver/dispatch/dispatcher.h"
#include "dataserver/dispatch/held_requests.h"

namespace ringhold {

class BlockedClients final : public HeldRequests,
                             public ShardObserver,
                             public CommandObserver,
                             private KeyObserver,
                             private ReplicaClient {
 public:
  BlockedClients(const World& world, LocalShard& shard, Dispatcher& dispatcher);
  ~BlockedClients() override;
  BlockedClients(const BlockedClients&) = delete;
  BlockedClients& operator=(const BlockedClients&) = delete;

  void add(const HeldRequest& held, HeldRequestHandler& handler, std::uint64_t request) override;
  // Ends the wait with a nil reply, unless an element is already being taken for the client.
  void cancel(HeldRequestHandler& handler, std::uint64_t request) override;
  void forget(HeldRequestHandler& handler) override;
  // Returns the commands of one connection to their sender, except those for which a pop is in progress.
  // Returns the number of those.
  std::size_t send_back(const HeldRequestHandler& handler);
  // Drops the clients of one connection, except those for which a pop is in progress. Returns the number of
  // clients that will still get a callback.
  std::size_t release(const HeldRequestHandler& handler);
  std::size_t size() const { return clients_.size(); }
  // Returns true if an element may already have been popped under this stamp, so that the command is a retry.
  // A retry only fetches the earlier reply, so it must not wait for a lock.
  bool may_be_retry(const Stamp& stamp);
  // Like may_be_retry(), but also true if the original command is still held here and its pop is in the log.
  bool may_have_taken(const Stamp& stamp);
  // Returns the record of the most recent pop for each client.
  RecentTakes& recent_takes() { return takes_; }

  bool may_hide_entries(const Call& call) const override {
    return !incoming_entries_.empty() && may_remove_entries(call, incoming_entries_);
  }
  void wake_readers() override;
  // Submits the pops of blocked clients for the elements that the command adds, directly after the command.
  void on_submitted(const Call& call) override {
    if (!call.row->is_read_only()) wake_for_pushes_of(*call.row, call.args, call.database);
  }
  void on_executed() override {
    if ((!ready_keys_.empty() || queues_.has_next_woken()) && !is_serving_ready_keys_) serve_ready_keys();
  }
  void on_leader_changed() override { on_ownership_changed(); }
  void on_ownership_changed() override;
  void on_unlocked() override;

 private:
  class Offers;
  using Id = WaitQueues::Id;
  struct Client {
    // Null if the connection has closed while the client's command is being executed.
    HeldRequestHandler* handler = nullptr;
    std::uint64_t request = 0;  // The id by which `handler` knows the command.
    std::string arguments;      // The command, encoded by encode_arguments().
    RespVersion resp = RespVersion::k2;
    Database database;
    Stamp stamp;
    // Identifies the client to the shard, which orders the command after that client's earlier writes.
    std::uint64_t sender = 0;
    // For each stream that the client waits on, the entry ID after which it reads. See reads_after().
    std::vector<StreamId> after;
    // True if the command is executed exactly as the client sent it, instead of inside the internal command
    // TAKE_TURN. This applies to commands that only read, and to commands that will fail.
    bool runs_as_sent = false;
    // True if the command is an XREAD that is submitted to the log directly after an XADD, so that no later
    // write can remove the new entry first.
    bool reads_by_log = false;
    // True if the client's proxy has not been told yet that the command blocks.
    bool is_unannounced = false;
    bool no_touch = false;  // See Call::no_touch.
    // True if the client has timed out or left. It gets nil, unless a pop in progress finds an element.
    bool is_cancelled = false;
    bool is_one_shot = false;  // True if the command checks its keys only once, and does not block.
    // The number of the command's current execution, or 0 if it is not being executed.
    std::uint64_t wakeup = 0;
    // True if the current execution only fetches the reply to an earlier execution, and so need not wait for
    // a lock.
    bool bypasses_lock = false;
    // True if the last execution that bypassed a lock found no recorded reply.
    bool found_no_recorded_reply = false;
    // How often the command has run in an uncommitted batch and found no element. This number tells the
    // result of the current execution from the results of those executions.
    std::uint16_t round = 0;
    // The slots of a command that names several keys of database 0. Empty for offers.
    std::vector<Slot> slots = {};
    // The remaining fields are used by Offers, for clients whose keys are in several slots.
    // True if the client is only told that an element is available, and pops the element with a later
    // request. This is false for XREAD, which is executed directly.
    bool is_offer = false;
    // True if the client has not been told yet whether its key has an element.
    bool owes_first_answer = false;
    // True for BLMOVE and similar commands, whose pop would fail on a key of another type.
    bool moves = false;
    // True if an element is reserved for the client, which has been told about it.
    bool has_claim = false;
    // True if one request watches all of the client's keys on this shard.
    bool is_shard_offer = false;
    // If `is_shard_offer` is true, the index of the first key that has not been examined yet.
    std::size_t next_key = 0;
    // For each of the client's queues, the index of its key in the command.
    std::vector<std::size_t> key_indexes = {};
  };
  // The clients that could not be served because their slot is locked, and the keys that they wait on. A key
  // stays in the set even if its client leaves, because other clients may be waiting on that key.
  struct DeferredWakeups {
    std::set<Id> clients;
    std::set<NamedKey> keys;
  };
  // A reply or an event that is waiting to be passed to a client's connection.
  struct Outcome {
    HeldRequestHandler* handler;
    std::uint64_t request;
    ReplyStatus status;
    std::string reply;            // The reply, or the text of the event.
    std::string_view event = {};  // If this is set, the request stays open.
  };

  void on_ready(const HashedKey& key) override;
  void before_change(const HashedKey& key) override;
  void on_flush() override;
  void on_ran_ahead(std::uint64_t tag, std::string_view reply) override;
  void on_end(std::uint64_t tag, CommandEnd end, std::string_view text, const Stamp& stamp) override;

  Id enqueue(const WaitingCommand& command, const HeldRequest& held, HeldRequestHandler& handler,
             std::uint64_t request);
  bool must_follow_own_write(Id id);
  // Returns true if one of the client's keys holds a value of the wrong type.
  bool has_wrong_type(Id id);
  // Returns true if the command is an XREADGROUP that asks for its consumer's pending entries.
  bool reads_pending_entries(Id id) const;
  // Returns the error that the command gets instead of waiting, or an empty string. Does not check for a
  // wrong type.
  std::string error_instead_of_wait(Id id, const CommandRow& row, std::span<const std::string_view> args);
  // Records that a pop is in progress whose reply this server will not deliver.
  void record_lost_wakeup(const Stamp& stamp);
  std::size_t count_elements(const QueueName& name);
  // Wakes and serves the clients that wait on `ready_keys_`.
  void serve_ready_keys();
  // Wakes as many of the queue's clients as its key has elements for.
  void serve_queue(const QueueName& name);
  // Like serve_queue(), for a queue that a client has just joined.
  void serve_new_client(const QueueName& name);
  // Wakes each XREAD client of the queue for which the stream has new entries.
  void serve_stream_readers(const QueueName& name);
  // Like serve_queue(), for XREADGROUP clients. They get an error if their consumer group no longer exists.
  void serve_consumer_group(const QueueName& name);
  // Returns the time until a pending entry can be claimed, or nullopt if no entry is pending. This is for
  // XREADGROUP with CLAIM, whose entries become available without any command.
  std::optional<std::int64_t> ms_until_claimable(Id id);
  // Wakes the XREADGROUP clients with CLAIM for which a pending entry has been idle long enough.
  void wake_for_idle_entries();
  // Wakes the clients of the keys that a submitted command pushes to, so that their pops follow it in the
  // log.
  void wake_for_pushes_of(const CommandRow& row, std::span<const std::string_view> args, Database database);
  // Executes the commands of the woken clients.
  void run_wakeups();
  // Returns true if the woken client's slot is locked. In that case the client goes back to waiting, and is
  // woken again when the slot is unlocked.
  bool defer_if_locked(Id id);
  // Returns true if the command names several slots, and this shard may not use all of them now. Such a command
  // is sent back.
  bool needs_other_slots(const Client& client) const;
  void execute(Id id, const std::vector<std::string_view>& args);
  void end_execution(Client& client);
  // Answers the woken client, or lets it wait again, according to the outcome of its command.
  void finish_wakeup(Id id, CommandEnd end, std::string_view text);
  // Tells the client's proxy that the command blocks, unless the proxy knows that already.
  void announce(Client& client);
  // Records in `takes_` that elements have been popped for the client.
  void record_take(Id id, std::string_view reply);
  // Returns true if a pop for the client may be in progress, so that the client has to wait for the outcome.
  bool has_pop_in_progress(Id id) const { return queues_.is_woken(id) && !clients_.at(id).has_claim; }
  // Sends back the blocked commands whose keys this server no longer serves.
  void send_back_unserved_clients();
  void finish(Id id, ReplyStatus status, std::string_view reply);
  // Schedules a callback that passes `outcomes_` to the clients' connections.
  void deliver_outcomes_soon();
  // Subscribes to those events of the store that the current clients need, and to no others.
  void observe_store();

  World world_;
  LocalShard& shard_;
  Store& store_;
  Dispatcher& dispatcher_;
  WaitQueues queues_;
  // The most recent pop for each client.
  RecentTakes takes_;
  std::size_t executing_count_ = 0;  // The number of woken clients whose commands are being executed.
  // The expiry time of each key before a blocked client popped from it. The key regains this expiry time if
  // the elements are put back.
  std::map<NamedKey, UnixMs> expiries_before_pop_;
  std::map<Id, Client> clients_;  // Ids ascend in order of arrival.
  Id next_id_ = 1;
  std::map<std::pair<const HeldRequestHandler*, std::uint64_t>, Id> client_by_request_;
  std::map<std::uint64_t, Id> client_by_session_;  // Keyed by the session id in the client's stamp.
  std::vector<NamedKey> ready_keys_;               // Keys that have waiting clients and new elements.
  // For each stream with waiting clients, the number of new entries that are on their way through the log.
  IncomingEntries incoming_entries_;
  // The woken clients and the keys that wait for each locked slot.
  std::map<Slot, DeferredWakeups> deferred_by_lock_;
  // The replies and events that have not been passed to the clients' connections yet.
  std::deque<Outcome> outcomes_;
  std::size_t outcome_bytes_ = 0;  // An upper bound on the size of the replies in `outcomes_`.
  // The pops that the log may still apply, although nobody is waiting for their replies. A pop is identified
  // by the session id and sequence number of its stamp. The set is for look-ups, and the deque removes each
  // entry after limits::kTurnKnownFor.
  using WakeupKey = std::pair<std::uint64_t, std::uint64_t>;
  std::multiset<WakeupKey> lost_wakeups_;
  std::deque<std::pair<MonoTime, WakeupKey>> lost_wakeups_by_age_;
  // Serves the clients whose keys are in several slots.
  std::unique_ptr<Offers> offers_;
  // The minimum idle time of each XREADGROUP client that uses CLAIM.
  std::map<Id, std::int64_t> min_idle_times_;
  // Calls wake_for_idle_entries().
  std::unique_ptr<Timer> idle_timer_;
  bool is_running_wakeups_ = false;
  // True while serve_ready_keys() is running.
  bool is_serving_ready_keys_ = false;
  // True if a call of serve_ready_keys() is scheduled.
  bool is_serve_scheduled_ = false;
  // True if a call of send_back_unserved_clients() is scheduled.
  bool is_ownership_check_scheduled_ = false;
  Guard guard_;
};

}  // namespace ringhold
