// ShardUpstream: the links of one loop to one shard, and the requests that are using them.
//
// A client's requests always take the same link (its lane), so they arrive in the order in which they were
// sent. Requests that cannot be written now (the link is down, the shard has no leader, or too many requests
// are waiting) are parked, in order. A request whose link breaks is returned to the router as lost.
//
// All lanes are connected to the leader. For a shard of several replicas there is also a watcher for each, a
// link without requests: it reports a new leader at once, and the lanes are moved there. If this process
// cannot reach the leader but another replica can, that replica relays the lanes.
//
// While clients are served, and after a failover, spare links connect one by one, or when a request needs
// them. Those are the lanes that no client has used yet, and the watchers of a new shard.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/topology/shard_health.h"
#include "cluster/upstream/next_step.h"
#include "cluster/upstream/peer_link.h"
#include "cluster/upstream/request.h"
#include "cluster/upstream/send_window.h"
#include "cluster/upstream/stamps.h"
#include "common/base/latency_histogram.h"
#include "common/base/limits.h"

namespace ringhold {

class LaggingShards;
class ScriptTexts;
class ShardUpstream;
class WaitReport;

// What a shard refuses at the moment: see PongMessage.
struct Refusals {
  bool keys = false;
  bool data = false;
};

// The number of failovers; when the last one was, and for how long the shard had no leader.
struct Failovers {
  std::uint64_t count = 0;
  MonoTime last_at{};
  std::chrono::microseconds last_took{};
};

// Figures about the links to one shard.
struct ShardLinkFigures {
  LatencyHistogram latency;  // of replies, from when their requests were written
  std::uint64_t links_up = 0;
  std::uint64_t links_connecting = 0;
  std::uint64_t links_down = 0;
  std::uint64_t in_flight = 0;
  std::uint64_t parked = 0;
  Failovers failovers;

  void add(const ShardLinkFigures& other);
};

// The settings of a Router, which its pools share.
struct RouterOptions {
  std::uint32_t conns = 1;                   // links per shard
  std::chrono::milliseconds deadline{2000};  // of a command, from its arrival
  std::string caller;                        // this process's name in the servers' logs
  bool lazy = false;                         // connect to a shard only at the first request for it
  ScriptTexts* scripts = nullptr;            // outlives the router; null: scripts are not sent to servers
  std::chrono::milliseconds spare_links_within{0};  // the time over which their handshakes are spread
  std::size_t tracking_tables = 2;          // of the whole process; a data server has one more, for its shard
  LaggingShards* lagging_shards = nullptr;  // outlives the router; null: the process has only this loop
  // Returns true if this process's own shard accepts commands on any keys of database 0. A data server knows that
  // before it has a link. Empty in a proxy.
  std::function<bool()> has_all_keys = {};
  std::uint32_t ordered_pipeline = limits::kOrderedPipelineDefault;  // see rule 8 of order.h
};

// The owner of the requests, which a ShardUpstream tells what happens to them. Unless a method says
// otherwise, it may submit new requests, also to the calling ShardUpstream.
class ShardUpstreamHandler {
 public:
  virtual ~ShardUpstreamHandler() = default;
  // Asks next_step() what follows from the event, and carries that step out. kPassError is left to the caller.
  virtual NextStep handle(UpstreamRequest& request, DeliveryEvent event, std::string_view reason) = 0;
  // After ReplyStatus::kWaits, the request stays with the ShardUpstream.
  virtual void on_request_replied(UpstreamRequest& request, ReplyStatus status, const TypedReply& reply) = 0;
  // The commands of a run were executed, beginning with the command at index `first`.
  virtual void on_run_replied(UpstreamRequest& request, std::size_t first,
                              std::span<const std::string_view> replies) = 0;
  // Frees the run, and returns a request in flight for each of its unanswered commands. It calls no client.
  virtual std::vector<UpstreamRequest*> split_run(UpstreamRequest& request) = 0;
  // Takes a parked request back, because an earlier request must be retried first. It calls no client.
  virtual void requeue(UpstreamRequest& request) = 0;
  // The link broke while these requests, in this order, were in flight. If `unexecuted` is true, none of them
  // has taken effect or ever will. Otherwise the outcome of each is unknown.
  virtual void on_requests_lost(const ShardUpstream& upstream, std::span<UpstreamRequest* const> requests,
                                bool unexecuted, const std::string& reason) = 0;
  // The request could not be written at once.
  virtual void on_request_parked(UpstreamRequest& request) = 0;
  // A parked request has been written, or is about to be refused or forgotten.
  virtual void on_request_unparked(UpstreamRequest& request) = 0;
  // The leader or its term has changed, so new requests must not overtake the requests sent before.
  virtual void on_leader_changed() = 0;
  // The shard has sent invalidations for client-side caching. An empty text invalidates all keys.
  virtual void on_invalidations(std::string_view text) = 0;
  // A connection that had tracked reads is gone.
  virtual void on_tracking_lost(const ShardUpstream& upstream) = 0;
  // Logs and counts that the elements which a blocking command took may be neither at its client nor in
  // `key`.
  virtual void report_lost_elements(std::string_view key, std::string_view why) = 0;
};

class ShardUpstream final : private PeerLinkHandler {
 public:
  // `stamps` numbers this loop's writes to the shard, and outlives its requests. The first replica is assumed
  // to be the leader until one reports it. `has_clients`: the loop is serving clients already.
  ShardUpstream(World world, const Shard& shard, const RouterOptions& options, bool has_clients,
                TopologyHolder& topology, Stamps& stamps, ShardUpstreamHandler& handler);

  const std::string& shard() const { return shard_.name; }
  // Sets the shard's new replicas.
  void set_shard(const Shard& shard);
  // Says whether the shard has slots. The time for which it was unreachable counts from when it gets its
  // first.
  void set_serving(bool serves);
  // "shard 'b' at 127.0.0.1:9502", for messages.
  std::string describe() const;
  // Why a parked request cannot be sent; empty if it only has to wait for others.
  std::string why_parked(const UpstreamRequest& request) const;
  // Whether the shard is durable, so that its writes have stamps and can be sent again.
  bool is_durable() const { return term_ > 0; }
  // Whether its log can keep the replies of chains, and has room for them.
  bool keeps_reads() const {
    return is_durable() && level_ >= kOldestPeerLevel && world_.clock.turn_time() >= no_chains_until_;
  }
  // Returns the highest level that a replica has reported for the shard's log, or the level of a cache.
  ReleaseLevel level() const { return level_; }
  // Gives the request the next number of this loop's session. Its deadline is set when it is first written.
  void give_stamp(UpstreamRequest& request) {
    request.stamps = &stamps_;
    request.stamp = {stamps_.session(), stamps_.next()};
  }
  Stamp upcoming_stamp() const { return {stamps_.session(), stamps_.upcoming()}; }

  // Sends the request, parks it, or refuses it at once.
  void send(UpstreamRequest& request);
  // The lane's last request, if a command of that row can still be added to its frame; else null.
  UpstreamRequest* open_run(std::uint32_t lane_number, const CommandRow& row);
  // Sends one more command with the request that open_run() has just returned.
  void extend_run(UpstreamRequest& request, std::string_view arguments);
  // Replaces a run by a request for each of its unanswered commands.
  void take_apart(UpstreamRequest& request);
  // Drops the request, and the reply if it still arrives. Its memory can be reused after this.
  void forget(UpstreamRequest& request);
  // Tells the server to answer the request now. If it is waiting, a reply follows.
  void end_wait(const UpstreamRequest& request);
  // Returns all parked requests, to be routed by the new topology.
  void return_parked();
  // Whether the shard is alive, and the request only takes long.
  bool is_serving(const UpstreamRequest& request) const;
  // Whether its leader has just said, on any link, that it is alive and busy.
  bool is_busy() const;
  // As far as its leader has said so.
  Refusals refusals() const;
  // Commands in flight or parked.
  std::size_t pending() const { return pending_; }
  ShardLinkFigures figures() const;
  void report_waits(WaitReport& waits) const;
  ShardHealth health() const;

  // Whether no leader is known, but an election or a first connection may still be in progress.
  bool is_looking_for_leader() const;
  // Whether it has been unreachable for a whole deadline, so that requests fail at once.
  bool is_refusing() const { return is_long_closed(lanes_.front()); }
  // Whether it has no leader, and none is expected within moments.
  bool is_down() const { return !is_open(lanes_.front()) && !is_looking_for_leader(); }

 private:
  // One connection of the pool, with its requests.
  struct Lane {
    std::uint64_t next_number() const { return first_number + in_flight.size(); }

    std::unique_ptr<PeerLink> link;
    // In flight, by consecutive numbers from first_number on; null: answered or forgotten. A run stands
    // here once for each command.
    std::deque<UpstreamRequest*> in_flight;
    std::uint64_t first_number = 1;
    SendWindow window;
    // The last reply that took more than half a deadline: when it came, and when its request had left.
    MonoTime slow_reply_at = MonoTime::min();
    MonoTime slow_reply_sent_at{};
    std::uint64_t last_transaction = 0;  // the number of the last request that crosses shards
    OpenFrame last_frame;                // of the last one in flight, if that may become or is a run
    bool needs_stamps = false;           // for writes in that frame
    // Requests that the server has accepted and answers later, by number.
    std::map<std::uint64_t, UpstreamRequest*> waiting;
    std::deque<UpstreamRequest*> parked;
    std::size_t patient = 0;  // how many at the front refuse_if_long_closed has left there
    MonoTime closed_since{};  // if the lane is not open: since when
    bool was_open = false;
    bool is_used = false;
    std::uint8_t tracking = 0;                   // the TrackingFlags of all commands on this connection
    std::set<std::string, std::less<>> scripts;  // scripts that were sent on this connection
    std::uint64_t scripts_generation = 0;        // ScriptTexts::generation() at that time
    bool refusing = false;                       // parked ones are being refused, which may bring new ones
  };

  std::unique_ptr<PeerLink> make_link(const Address& address, std::optional<Address> via = {},
                                      std::chrono::milliseconds spread = {});
  std::unique_ptr<PeerLink> make_link(const Lane& lane);
  void note_use(Lane& lane);
  Lane* lane_of(const PeerLink& link);  // null: a watcher
  // Whether it is connected to the leader.
  static bool is_open(const Lane& lane) { return lane.link->up() && lane.link->leads(); }
  // False until a first attempt to connect has ended.
  bool is_dead(const PeerLink& link) const;
  void note_open(Lane& lane);
  void note_silence(MonoTime since);
  bool congested(const Lane& lane) const;
  // Whether its server is busy, and has enough commands of this lane.
  bool is_held_up(Lane& lane) const;
  bool may_write(Lane& lane, const UpstreamRequest& request) const;
  // Whether the request is in a long queue, whose replies are arriving.
  bool is_queue_moving(const Lane& lane, const UpstreamRequest& request) const;
  // Whether any link of this process to the shard has lagged within that time.
  bool has_lagged_within(std::chrono::microseconds time) const;
  // A lagging link's neighbours may be silent for as long as any link may.
  bool is_network_full() const override { return has_lagged_within(limits::kPeerSilenceMax); }
  // Whether this process has just stood still. That time does not count against the shard.
  bool was_paused_lately() const;
  void renew_deadline(UpstreamRequest& request) const;
  // Gives the request and the parked ones more time if a queue has made it too late.
  void record_late_attempt(const Lane& lane, UpstreamRequest& request) const;
  // Records `count` replies to the request, the last of which has the number `end` - 1.
  void record_pace(Lane& lane, const UpstreamRequest& request, std::uint64_t end) const;
  // Refuses a request that the server of this lane must not get. Returns false if it may.
  bool refuse_if_unfit(const Lane& lane, UpstreamRequest& request);
  void refuse(UpstreamRequest& request, std::string_view why);
  void note_long_scripts(const Lane& lane) const;
  void write(Lane& lane, UpstreamRequest& request);
  // Gives the request its number on the lane, and records that its reply is awaited.
  void put_in_flight(Lane& lane, UpstreamRequest& request);
  // Returns the message for the request, still without a stamp.
  CommandMessage message_for(const Lane& lane, const UpstreamRequest& request) const;
  // Stamps a write or a chained read for a durable shard. A retry keeps its stamp and that stamp's deadline.
  void stamp_for_log(UpstreamRequest& request, CommandMessage& message);
  // Tells the shard how long a blocking command has waited already, and stamps it if it takes elements.
  void prepare_wait(const Lane& lane, UpstreamRequest& request, CommandMessage& message);
  // Appends the message to the link's output, and leaves its frame open if more commands may join it.
  static void write_frame(Lane& lane, UpstreamRequest& request, const CommandMessage& message);
  // Who can repeat the reply to a blocking command that is sent on this lane.
  std::uint64_t reply_keeper(const Lane& lane) const;
  // Gives a cache the stamp of a blocking write, and a durable shard the time by which it must arrive. Reports
  // if an earlier attempt's reply is out of reach.
  void stamp_take(const Lane& lane, UpstreamRequest& request, CommandMessage& message);
  void tell_scripts(Lane& lane, const UpstreamRequest& request) const;
  void send_parked(Lane& lane, bool renews_deadlines = false);
  bool is_long_closed(const Lane& lane) const;
  void refuse_if_long_closed(Lane& lane);
  // Takes a parked request out of this pool.
  UpstreamRequest& take_parked(Lane& lane, std::size_t index = 0);
  // Null if that command waits, or was answered or forgotten.
  static UpstreamRequest* in_flight_at(const Lane& lane, std::uint64_t number);
  static void drop_answered(Lane& lane);
  // Takes those of `replies`, to the commands from `number` on, that belong to the run. Returns how many.
  std::size_t take_run_replies(UpstreamRequest& request, std::uint64_t number,
                               std::span<const std::string_view> replies);
  static void end_wait(const Lane& lane, std::uint64_t number);
  void take_late_reply(Lane& lane, const ReplyMessage& message);
  void attach(UpstreamRequest& request);
  void detach(UpstreamRequest& request);
  std::string closed_reason(const Lane& lane) const;
  void return_parked(Lane& lane);
  // Returns all requests in flight as lost.
  void lose(Lane& lane, bool unexecuted, const std::string& reason);
  // New watchers connect at random moments within `spread`.
  void watch_replicas(std::chrono::milliseconds spread = {});
  void hear_leader(const LeaderMessage& leadership);
  void connect_lanes(std::optional<Address> via, const std::string& reason);
  PeerLink* watcher_of(const Address& address) const;
  void retire(std::unique_ptr<PeerLink> link);
  void on_link_up(PeerLink& link) override;
  void on_link_down(PeerLink& link) override;
  void on_link_leader(PeerLink& link) override;
  void on_link_pong(PeerLink& link, const PongMessage& pong) override;
  void on_link_reply(PeerLink& link, const ReplyMessage& message) override;
  void on_link_replies(PeerLink& link, const RepliesMessage& message) override;
  void on_link_event(PeerLink& link, const EventMessage& event) override;
  void on_link_reply_skipped(PeerLink& link, std::uint64_t number) override;
  void on_link_event_skipped(PeerLink& link, std::span<const std::uint64_t> requests) override;
  void on_link_drained(PeerLink& link) override;

  World world_;
  Shard shard_;
  const RouterOptions& options_;
  bool has_clients_;
  TopologyHolder& topology_;
  Stamps& stamps_;
  ShardUpstreamHandler& handler_;
  Address leader_;              // where the lanes are connected to,
  std::optional<Address> via_;  // relayed by this replica, if set
  std::uint64_t term_ = 0;      // the latest term with a known leader; 0: a cache, or nothing reported yet
  ReleaseLevel level_ = kFirstLevel;
  MonoTime no_chains_until_{};
  MonoTime lagged_at_ = MonoTime::min();  // the latest of its lanes
  std::vector<Lane> lanes_;
  std::vector<std::unique_ptr<PeerLink>> watchers_;  // by replica; none for a shard of one
  std::size_t pending_ = 0;
  LatencyHistogram latency_;
  std::optional<MonoTime> silent_since_;  // nothing has been answered since
  bool has_new_leader_ = false;           // ... and another one is to be asked from now on
  Failovers failovers_;
  bool serves_ = true;
};

}  // namespace ringhold
