// Router: sends the commands of one loop to the shards. It knows the topology, owns the connection pools, and
// ensures that each request is answered exactly once, by its deadline at the latest.
//
// It owns the requests and reuses them. A request is retried only if it cannot take effect twice: it was not
// executed (the server did not own the slot), it only reads, or it has a stamp, by which a durable shard
// recognises it. A write to a cache whose link broke ends with -UNCERTAIN.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "cluster/peer/topology_holder.h"
#include "cluster/upstream/client_pipeline.h"
#include "cluster/upstream/lane_loads.h"
#include "cluster/upstream/shard_upstream.h"
#include "cluster/upstream/wakeup_receipts.h"
#include "common/base/guard.h"
#include "common/tracking/tracked_keys.h"

namespace ringhold {

struct RouterFigures {
  std::uint64_t requests = 0;
  std::uint64_t retries = 0;
  std::uint64_t expired = 0;    // deadlines that passed
  std::uint64_t uncertain = 0;  // writes whose outcome is unknown

  void add(const RouterFigures& other);
};

// Figures about the links to all shards, of one loop or summed over several.
struct UpstreamReport {
  RouterFigures totals;
  std::map<std::string, ShardLinkFigures> shards;

  void add(const UpstreamReport& other);
};

class Router final : private ShardUpstreamHandler {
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
  // With RouterOptions::lazy: connects to every shard, and keeps the links from now on.
  void connect_to_all();
  // The leader and the dead replicas of a shard of the topology. Without links to the shard, nothing is known
  // about it.
  ShardHealth health(const Shard& shard) const;
  // What the shard that has this database refuses at the moment.
  Refusals refusals(Database whole) const;
  // Whether some shard has had no known leader for a short time only, so that an election or a first
  // connection may be in progress.
  bool is_looking_for_leaders() const;
  UpstreamReport report() const;
  void report_waits(WaitReport& waits) const;
  std::chrono::milliseconds deadline() const { return options_.deadline; }
  TrackedKeys& tracked_keys() { return tracked_keys_; }
  World world() const { return world_; }

  // --- for ClientPipeline and its parts, Wave, Scatter and OutcomeCheck ---

  LaneLoads& lanes() { return lanes_; }
  ScriptTexts* scripts() const { return options_.scripts; }
  UpstreamRequest& allocate();
  // For a command that joins a run. The pool is null if the slot has no owner, or no links to it exist.
  void count_request() { ++figures_.requests; }
  ShardUpstream* upstream_of(Slot slot) const {
    const Topology* known = topology().get();
    return known != nullptr && known->has_owner(slot) ? by_index_[known->owner_index(slot)] : nullptr;
  }
  // Extends the deadline of a large command by the time that the slowest supported network needs for it.
  void allow_for_transfer(UpstreamRequest& request);
  // Starts the time of a request that has been queued (UpstreamRequest::is_queued).
  void leave_queue(UpstreamRequest& request);
  // Gives a part of a command the deadline of the whole command.
  void advance_deadline(UpstreamRequest& request, MonoTime deadline);
  void give_way_to_parts(UpstreamRequest& request);  // which are counted in its place
  void route(UpstreamRequest& request);
  void retry(UpstreamRequest& request, std::string_view reason);
  void fail(UpstreamRequest& request, std::string_view error);
  // An error saying that the command was not executed for this reason or, if an earlier attempt may have been
  // executed, that this is unknown.
  static std::string not_executed(const UpstreamRequest& request, const std::string& reason);
  // Fails a request to a shard that is no longer in the topology.
  void fail_without_shard(UpstreamRequest& request);
  // See ClientPipeline.
  void end_wait(UpstreamRequest& request);
  // The client has gone: drops the reply, and frees the request when it is safe.
  void cancel(UpstreamRequest& request);
  void forget_pipeline(ClientPipeline& pipeline);
  // Calls its release() when the present callback has returned.
  void release_soon(ClientPipeline& pipeline);
  // Whether all shards that the read would go to can keep its reply.
  bool keeps_reads(const UpstreamRequest& request) const;
  // Precondition: there is a topology.
  bool has_several_owners(const UpstreamRequest& request) const;
  // Drops the number that a command has for its shard, so that it gets a new one with a later deadline. Only
  // if it was not executed. False: the client has given the number.
  static bool forget_stamp(UpstreamRequest& request);
  std::uint64_t route_changes() const { return route_changes_; }
  // Whether writes may be sent again after their link broke. Then a write must not be sent while an earlier
  // read of its slot is unanswered and not kept: if the read were sent again, it could see the write, which
  // its client sent later.
  bool retries_writes() const { return retries_writes_; }
  std::uint64_t random_session() { return world_.rng.next() | 1U; }

 private:
  void complete(UpstreamRequest& request, std::string_view reply);
  // Lets a pipeline retry a little later, when nothing has changed that would allow it now.
  void release_later(ClientPipeline& pipeline);

  void on_request_replied(UpstreamRequest& request, const ReplyMessage& message) override;
  void on_run_replied(UpstreamRequest& request, std::size_t first,
                      std::span<const std::string_view> replies) override;
  std::vector<UpstreamRequest*> split_run(UpstreamRequest& request) override;
  void on_requests_returned(std::span<UpstreamRequest* const> requests) override;
  void on_requests_lost(const ShardUpstream& upstream, std::span<UpstreamRequest* const> requests,
                        bool unexecuted, const std::string& reason) override;
  void on_request_refused(const ShardUpstream& upstream, UpstreamRequest& request,
                          const std::string& reason) override;
  void on_script_held_back(const ShardUpstream& upstream, UpstreamRequest& request,
                           std::string_view reason) override;
  void on_request_waits(UpstreamRequest& request, std::string_view arguments) override;
  void on_leader_changed() override;

  void on_request_parked(UpstreamRequest& request) override;
  void on_request_unparked(UpstreamRequest& request) override;

  // A request without a deadline, which is not counted.
  UpstreamRequest& take_free();
  UpstreamRequest& split_off(const UpstreamRequest& request, std::size_t index);
  void route_to_owner(UpstreamRequest& request);
  void add_deadline(UpstreamRequest& request);
  // Gives a waiting request a new deadline, because it must be sent again or answered soon.
  void resume_deadline(UpstreamRequest& request);
  // Whether the request is a waiting command that outlasts a temporary failure of its shard.
  bool keeps_retrying(const UpstreamRequest& request) const;
  void free_request(UpstreamRequest& request);
  void drop_spare_requests();
  ShardUpstream& upstream_at(std::size_t index);
  std::unique_ptr<ShardUpstream> make_upstream(const Shard& shard, bool has_clients = false);
  void sync_upstreams();
  void drop_idle_retired();
  void arm_deadline_timer();
  void expire_requests();
  void acknowledge_wakeup(const UpstreamRequest& request, std::string_view reply);
  void on_chain_broken(UpstreamRequest& request);
  void on_too_late(UpstreamRequest& request);
  void fail_as_late(UpstreamRequest& request);
  bool is_being_served(const UpstreamRequest& request) const;
  bool postpone(UpstreamRequest& request);
  void expire(UpstreamRequest& request);
  std::string expiry_error(const UpstreamRequest& request) const;
  Stamps& stamps_for(const std::string& shard);
  const std::string& shard_of(const Stamps& stamps) const;
  void release_pipelines();
  void on_invalidations(std::string_view encoded) override { tracked_keys_.on_invalidations(encoded); }
  void on_tracking_lost(const ShardUpstream& upstream) override;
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
  // By shard name and address: a shard that moved to another address gets new links.
  std::map<std::pair<std::string, Address>, std::unique_ptr<ShardUpstream>> upstreams_;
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
  std::vector<ClientPipeline*> to_release_;
  std::vector<ClientPipeline*> to_release_soon_;  // null: it is gone
  LaneLoads lanes_;
  std::vector<std::string_view> args_;  // scratch
  std::uint64_t next_id_ = 1;
  std::uint64_t route_changes_ = 0;
  bool retries_writes_ = false;
  TrackedKeys tracked_keys_;
  TopologyPtr tracked_by_ = topology();  // says which pool each of those was read through
  RouterFigures figures_;
  std::unique_ptr<WakeupReceipts> receipts_;  // null until the first; uses all the above
  Guard guard_;
};

}  // namespace ringhold
