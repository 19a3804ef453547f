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
// A client whose keys are in several slots waits with OFFER commands, which offers.h handles.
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
  // Drops the connection's clients that have not been woken. Returns how many clients will still get a
  // callback.
  std::size_t release(const HeldRequestHandler& handler);
  std::size_t size() const { return clients_.size(); }
  // Returns true if the command may be a retry, for which an element has already been taken. A lock must not
  // delay such a retry.
  bool may_be_retry(const Stamp& stamp);
  // Like may_be_retry(), but also true if the earlier attempt is still here and its wake-up is in the log.
  bool may_have_taken(const Stamp& stamp);
  RecentTakes& recent_takes() { return takes_; }

  bool may_hide_entries(const Call& call) const override {
    return !incoming_entries_.empty() && may_remove_entries(call, incoming_entries_);
  }
  void wake_readers() override;
  // Submits the wake-ups for the elements that the command adds, directly after the command.
  void on_submitted(const Call& call) override {
    if (!call.row->is_read_only()) wake_after(*call.row, call.args, call.database);
  }
  void on_executed() override {
    if ((!ready_keys_.empty() || queues_.has_next_woken()) && !is_serving_) serve_ready_keys();
  }
  void on_leader_changed() override { on_ownership_changed(); }
  void on_ownership_changed() override;
  void on_unlocked() override;

 private:
  class Offers;
  using Id = WaitQueues::Id;
  struct Client {
    HeldRequestHandler* handler = nullptr;  // Null if the connection has closed while a wake-up is in flight.
    std::uint64_t request = 0;
    std::string arguments;  // The command, encoded by encode_arguments().
    RespVersion resp = RespVersion::k2;
    Database database;
    Stamp stamp;
    std::uint64_t sender = 0;
    // For each stream queue, the ID after which the client reads. See reads_after().
    std::vector<StreamId> after;
    // True if the next wake-up runs the command itself instead of a TAKE_TURN, because the command only reads
    // or will fail.
    bool runs_as_sent = false;
    // True if the next wake-up is an XREAD that has to follow the new entry through the log.
    bool reads_by_log = false;
    bool is_unannounced = false;  // See HeldRequest.
    bool is_cancelled = false;
    bool is_one_shot = false;  // True if the command ends after its first wake-up.
    std::uint64_t wakeup = 0;  // The number of the wake-up that is being executed, or 0 if there is none.
    // True if the current wake-up only fetches the reply to an earlier wake-up, and so need not wait for a
    // lock.
    bool bypasses_lock = false;
    bool has_no_reply = false;  // True if the last wake-up that bypassed a lock found no recorded reply.
    std::uint16_t round = 0;    // Counts the wake-ups that ran ahead of the log and found nothing.
    // The remaining fields belong to Offers.
    bool is_offer = false;  // False for the OFFER of an XREAD, which is executed directly.
    bool owes_first_answer = false;
    // True for BLMOVE and similar commands, whose take would fail on a key of another type.
    bool moves = false;
    bool has_claim = false;
    bool is_shard_offer = false;
    std::size_t next_key = 0;  // For a shard offer, the first key that has not been examined yet.
    // For each of the client's queues, the index of its key in the command.
    std::vector<std::size_t> key_indexes = {};
  };
  // The wake-ups that wait for a locked slot. The keys are kept even if the clients leave, because other
  // clients may be waiting on those keys.
  struct DeferredWakeups {
    std::set<Id> clients;
    std::set<NamedKey> keys;
  };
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
  bool follows_own_write(Id id);
  bool has_wrong_type(Id id);
  bool reads_history(Id id) const;
  // Returns the error that the command gets instead of waiting, or an empty string. Does not check for a
  // wrong type.
  std::string error_instead_of_wait(Id id, const CommandRow& row, std::span<const std::string_view> args);
  void record_lost_wakeup(const Stamp& stamp);
  std::size_t count_elements(const QueueName& name);
  void serve_ready_keys();
  void serve_queue(const QueueName& name);
  void serve_new_client(const QueueName& name);
  void serve_readers(const QueueName& name);
  void serve_group(const QueueName& name);
  // Returns the time until a pending entry can be claimed, or nullopt if no entry is pending. This is for
  // XREADGROUP with CLAIM, whose entries become available without any command.
  std::optional<std::int64_t> ms_until_idle(Id id);
  void wake_for_idle_entries();
  void wake_after(const CommandRow& row, std::span<const std::string_view> args, Database database);
  void run_wakeups();
  // Returns true if the woken client's slot is locked. In that case the client goes back to waiting, and is
  // woken again when the slot is unlocked.
  bool defer_if_locked(Id id);
  void execute(Id id, const std::vector<std::string_view>& args);
  void end_execution(Client& client);
  // Answers the woken client, or lets it wait again, according to the outcome of its wake-up.
  void finish_wakeup(Id id, CommandEnd end, std::string_view text);
  void announce(Client& client);
  void record_take(Id id, std::string_view reply);
  // Returns true if an element may be being taken for the client, which then has to wait for the outcome.
  bool has_pending_take(Id id) const { return queues_.is_woken(id) && !clients_.at(id).has_claim; }
  void return_unserved();
  void finish(Id id, ReplyStatus status, std::string_view reply);
  void notify_soon();
  void observe_store();

  World world_;
  LocalShard& shard_;
  Store& store_;
  Dispatcher& dispatcher_;
  WaitQueues queues_;
  RecentTakes takes_;
  std::size_t executing_ = 0;  // The number of wake-ups that are being executed.
  // The expiry times of keys with waiting clients, as last seen during a wake-up.
  std::map<NamedKey, UnixMs> expiries_;
  std::map<Id, Client> clients_;  // Ids ascend in order of arrival.
  Id next_id_ = 1;
  std::map<std::pair<const HeldRequestHandler*, std::uint64_t>, Id> by_request_;
  std::map<std::uint64_t, Id> by_session_;  // Keyed by the session of the client's stamp.
  std::vector<NamedKey> ready_keys_;        // Keys that have waiting clients and new elements.
  IncomingEntries incoming_entries_;
  std::map<Slot, DeferredWakeups> deferred_;  // See defer_if_locked().
  std::deque<Outcome> outcomes_;              // The outcomes that have not been reported yet.
  std::size_t outcome_bytes_ = 0;             // An upper bound on the size of the replies in `outcomes_`.
  // Wake-ups that the log may still apply, although nobody is waiting for their replies. A wake-up is
  // identified by the session and sequence of its stamp. The set is for look-ups, and the deque removes each
  // entry after limits::kTurnKnownFor.
  using WakeupName = std::pair<std::uint64_t, std::uint64_t>;
  std::multiset<WakeupName> lost_wakeups_;
  std::deque<std::pair<MonoTime, WakeupName>> lost_wakeups_by_age_;
  std::unique_ptr<Offers> offers_;
  std::map<Id, std::int64_t> idle_times_;  // The minimum idle time of each XREADGROUP client that uses CLAIM.
  std::unique_ptr<Timer> idle_timer_;
  bool is_running_ = false;
  bool is_serving_ = false;
  bool serves_soon_ = false;
  bool checks_soon_ = false;
  Guard guard_;
};

}  // namespace ringhold
