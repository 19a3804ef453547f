// Router: sends the commands of one loop to the shards. It knows the topology, owns the connection pools, and
// ensures that each request is answered exactly once, by its deadline at the latest.
//
// It owns the requests and reuses them. What becomes of one is decided in next_step.cpp, and carried out
// here.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "cluster/peer/topology_holder.h"
#include "cluster/upstream/abandoned_waits.h"
#include "cluster/upstream/client_pipeline.h"
#include "cluster/upstream/hot_slots.h"
#include "cluster/upstream/lane_loads.h"
#include "cluster/upstream/loss_log.h"
#include "cluster/upstream/next_step.h"
#include "cluster/upstream/script_scopes.h"
#include "cluster/upstream/shard_upstream.h"
#include "cluster/upstream/wakeup_receipts.h"
#include "common/base/guard.h"
#include "common/tracking/tracked_keys.h"

namespace ringhold {

struct RouterFigures {
  std::uint64_t requests = 0;
  std::uint64_t retries = 0;
  std::uint64_t expired = 0;        // deadlines that passed
  std::uint64_t uncertain = 0;      // writes whose outcome is unknown
  std::uint64_t lost_elements = 0;  // blocking commands whose elements may be lost

  std::uint64_t repeated_reads = 0;  // reads across shards that were tried again with marks
  std::uint64_t locked_reads = 0;    // those that took locks in the end

  void add(const RouterFigures& other);
};

// Figures about the links to all shards, of one loop or summed over several.
struct UpstreamReport {
  RouterFigures totals;
  std::map<std::string, ShardLinkFigures> shards;

  void add(const UpstreamReport& other);
};

class Router final : public ShardUpstreamHandler {
 public:
  Router(World world, RouterOptions options, TopologyHolder& topology);
  Router(const Router&) = delete;
  Router& operator=(const Router&) = delete;

  // Call it when the holder's topology has changed: creates and retires pools, and sends waiting requests.
  void on_topology_changed();
  // The topology by which commands are routed. Before the process has one, it consists of the shard given to
  // go_alone(); null without that.
  const TopologyPtr& topology() const { return is_alone() ? alone_ : topology_.current(); }
  // Sends all commands to `shard` until there is a topology. For replicas of a shard without a cluster.
  void go_alone(const Shard& shard);
  bool is_alone() const { return topology_.current() == nullptr; }
  // Returns true if a command may be sent as it is, whichever keys of the database it uses. For database 0, one
  // shard must own all slots, and must have reported kLevelOfOneShard.
  bool is_unsharded(Database database) const;
  // With RouterOptions::lazy: connects to every shard, and keeps the links from now on.
  void connect_to_all();
  // The leader and the dead replicas of a shard of the topology. Without links to the shard, nothing is known
  // about it.
  ShardHealth health(const Shard& shard) const;
  // What the shard that has this database refuses at the moment.
  Refusals refusals(Database whole) const;
  bool has_busy_shard() const;
  // Whether some shard has had no known leader for a short time only, so that an election or a first
  // connection may be in progress.
  bool is_looking_for_leaders() const;
  UpstreamReport report() const;
  std::uint64_t lost_elements() const { return figures_.lost_elements; }
  void report_waits(WaitReport& waits) const;
  std::chrono::milliseconds deadline() const { return options_.deadline; }
  TrackedKeys& tracked_keys() { return tracked_keys_; }
  World world() const { return world_; }
  AbandonedWaits& abandoned_waits() { return abandoned_waits_; }
  void report_lost_elements(std::string_view key, std::string_view why) override;

  // --- for senders and their stand-ins ---

  LaneLoads& lanes() { return lanes_; }
  HotSlots& hot_slots() { return hot_slots_; }
  ScriptScopes& script_scopes() { return script_scopes_; }
  std::uint32_t ordered_pipeline() const { return options_.ordered_pipeline; }
  // The newest mark that the shard with this index in the topology has given out: see MarkedRead. Any other
  // mark only counts as a change.
  const std::string& mark_of(std::size_t shard) const { return marks_[shard]; }
  void set_mark(std::size_t shard, std::string_view mark) {
    if (shard < marks_.size()) marks_[shard] = mark;
  }
  void count_repeated_read(bool takes_locks) {
    ++(takes_locks ? figures_.locked_reads : figures_.repeated_reads);
  }
  bool owns_slots(std::size_t shard) const { return owns_slots_[shard]; }
  bool is_dead_cache(std::size_t shard) const;
  bool has_dead_cache() const;
  // Whether a shard has reported a level below kLevelOfKeyLocks, as during an upgrade.
  bool has_old_shard() const;
  // Puts a request that has been answered without effect back into its sender's queue. It gets a new deadline.
  void hold_again(UpstreamRequest& request);
  void complete(UpstreamRequest& request, const TypedReply& reply);
  ScriptTexts* scripts() const { return options_.scripts; }
  UpstreamRequest& allocate();
  // For a command that joins a run. The pool is null if the slot has no owner, or no links to it exist.
  void count_request() { ++figures_.requests; }
  ShardUpstream* upstream_of(Slot slot) const {
    const Topology* known = topology().get();
    return known != nullptr && known->has_owner(slot) ? by_index_[known->owner_index(slot)] : nullptr;
  }
  // Gives a new request the attempts and the deadline of the one that it replaces.
  void inherit(UpstreamRequest& request, const Delivery& whole);
  // Frees a request whose parts, or whose run, are counted in its place. `arguments` gets its own.
  void replace(UpstreamRequest& request, ByteBuffer* arguments = nullptr);
  void route(UpstreamRequest& request);
  NextStep handle(UpstreamRequest& request, DeliveryEvent event, std::string_view reason = {}) override;
  // Ends a request with an error that is not its shard's.
  void fail(UpstreamRequest& request, std::string_view error,
            CommandOutcome outcome = CommandOutcome::kNotExecuted, ErrorKind kind = ErrorKind::kOther);
  // Fails a request to a shard that is no longer in the topology.
  void fail_without_shard(UpstreamRequest& request);
  // Moves the request's deadline to `at`, if that is earlier.
  void shorten_deadline(UpstreamRequest& request, MonoTime at);
  // Frees the request, and leaves its command to ReplySink::on_slots_spread().
  void hand_to_sink(UpstreamRequest& request);
  // Frees the request, and drops its reply.
  void cancel(UpstreamRequest& request);
  void forget_sender(Sender& sender);
  // Calls its release() when the present callback has returned.
  void release_soon(Sender& sender);
  // Whether all shards that the read would go to can keep its reply.
  bool keeps_reads(const UpstreamRequest& request) const;
  // Precondition: there is a topology.
  bool has_several_owners(const UpstreamRequest& request) const;
  const RouteState& route_state() const { return route_; }
  std::uint64_t random_session() { return world_.rng.next() | 1U; }

 private:
  // A shard gets a new pool if its first address or its id changes. A pool ignores the leaders of shards with
  // another id, and a shard that is added with its old directories takes its former id back.
  using PoolKey = std::tuple<std::string, Address, Id128>;
  // Returns references into `shard`, so that comparing two keys copies nothing.
  static auto pool_key(const Shard& shard) { return std::tie(shard.name, shard.replicas.front(), shard.id); }

  void on_request_replied(UpstreamRequest& request, ReplyStatus status, const TypedReply& reply) override;
  void on_run_replied(UpstreamRequest& request, std::size_t first,
                      std::span<const std::string_view> replies) override;
  std::vector<UpstreamRequest*> split_run(UpstreamRequest& request) override;
  void requeue(UpstreamRequest& request) override;
  void on_requests_lost(const ShardUpstream& upstream, std::span<UpstreamRequest* const> requests,
                        bool unexecuted, const std::string& reason) override;
  void on_request_parked(UpstreamRequest& request) override;
  void on_request_unparked(UpstreamRequest& request) override;
  void on_leader_changed() override {
    ++route_.changes;
    route_.retries_writes = true;
  }
  void on_invalidations(std::string_view text) override { tracked_keys_.on_invalidations(text); }
  void on_tracking_lost(const ShardUpstream& upstream) override;

  // A request without a deadline, which is not counted.
  UpstreamRequest& take_free();
  UpstreamRequest& split_off(const UpstreamRequest& request, std::size_t index);
  void resume_clock(UpstreamRequest& request) const;
  void route_to_owner(UpstreamRequest& request);
  void add_deadline(UpstreamRequest& request);
  // Also makes sure that the timer fires by then.
  void watch_deadline(UpstreamRequest& request);
  void free_request(UpstreamRequest& request);
  void drop_spare_requests();
  ShardUpstream& upstream_at(std::size_t index);
  std::unique_ptr<ShardUpstream> make_upstream(const Shard& shard, bool has_clients = false);
  void sync_upstreams();
  void drop_idle_retired();
  void arm_deadline_timer();
  void expire_requests();
  void expire(UpstreamRequest& request);
  void acknowledge_wakeup(const UpstreamRequest& request, std::string_view reply);
  void hand_over_take(UpstreamRequest& request, const TypedReply& reply);
  void on_answer(UpstreamRequest& request, const TypedReply& reply);
  RequestFacts circumstances_of(const UpstreamRequest& request) const;
  NextStep decide(UpstreamRequest& request, DeliveryEvent event, const RequestFacts& circumstances);
  void carry_out(UpstreamRequest& request, DeliveryEvent event, NextStep step, std::string_view reason);
  CommandFailure explain(const UpstreamRequest& request, DeliveryEvent event, CommandFailure failure) const;
  // Takes the request from the pool, or the queue for a topology, that has it.
  void withdraw(UpstreamRequest& request);
  void record_if_timed_out(const UpstreamRequest& request, const TypedReply& reply) const;
  Stamps& stamps_for(const std::string& shard);

  void release_retries();
  void invalidate_moved_keys();

  struct Deadline {
    MonoTime at;
    UpstreamRequest* request;
    std::uint64_t id;
  };
  std::deque<Deadline>::iterator first_deadline_after(MonoTime at);
  // Null if the request in longest_held_ is held no more.
  const UpstreamRequest* longest_held() const;

  World world_;
  RouterOptions options_;
  TopologyHolder& topology_;
  TopologyPtr alone_;  // see go_alone(); has no version, and is not shown to others
  std::map<PoolKey, std::unique_ptr<ShardUpstream>> upstreams_;
  // In the order of the topology's shards; null: not connected yet (lazy).
  std::vector<ShardUpstream*> by_index_;
  // Latencies of links to earlier addresses of present shards.
  std::map<std::string, LatencyHistogram> past_latencies_;
  std::vector<std::unique_ptr<ShardUpstream>>
      retired_;                           // of shards that left: kept until their replies are in
  std::map<std::string, Stamps> stamps_;  // by shard; they outlive its pools
  std::vector<std::unique_ptr<UpstreamRequest>> memory_;  // those in use, and the free ones
  std::vector<UpstreamRequest*> free_;
  std::size_t free_max_;                   // at this number, half of them are destroyed
  std::deque<UpstreamRequest*> unrouted_;  // waiting for the first topology
  std::deque<Deadline> deadlines_;         // ascending
  Deadline longest_held_{};  // the first request that was still held at its deadline, and when it came
  std::unique_ptr<Timer> deadline_timer_;
  MonoTime looks_at_deadlines_at_;  // when the timer is due
  std::unique_ptr<Timer> release_timer_;
  std::vector<Sender*> to_release_;
  std::vector<Sender*> to_release_soon_;  // null: it is gone
  LaneLoads lanes_;
  HotSlots hot_slots_;
  ScriptScopes script_scopes_;
  // In the order of the topology's shards.
  std::vector<std::string> marks_;
  std::vector<bool> owns_slots_;
  std::vector<std::string_view> args_;  // scratch
  std::uint64_t next_id_ = 1;
  RouteState route_;
  TrackedKeys tracked_keys_;
  TopologyPtr tracked_by_ = topology();  // says which pool each of those was read through
  RouterFigures figures_;
  LossLog loss_log_{world_.scheduler};
  std::unique_ptr<WakeupReceipts> receipts_;  // null until the first; uses all the above
  Guard guard_;
  AbandonedWaits abandoned_waits_{*this};  // last, since its senders use all the above
};

}  // namespace ringhold
