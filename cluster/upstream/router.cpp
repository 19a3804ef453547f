#include "cluster/upstream/router.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cluster/peer/messages.h"
#include "cluster/upstream/marked_read.h"
#include "cluster/upstream/scatter.h"
#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/base/slot.h"
#include "common/command/envelopes.h"
#include "common/reactor/wait_report.h"

namespace ringhold {

namespace {

constexpr std::string_view kNoPlace =
    "ERR databases 1 to 15 are not available yet: start all servers of the cluster first";

}  // namespace

Router::Router(World world, RouterOptions options, TopologyHolder& topology)
    : world_(world),
      options_(std::move(options)),
      topology_(topology),
      free_max_(limits::spare_requests_max(world.network.memory().limit())),
      deadline_timer_(world.scheduler.make_timer([this] { expire_requests(); })),
      release_timer_(world.scheduler.make_timer([this] { release_retries(); })),
      lanes_(options_.conns) {
  tracked_keys_.count_in(world.network.memory(), options_.tracking_tables);
  sync_upstreams();
}

// --- topology ---

void Router::go_alone(const Shard& shard) {
  if (alone_ != nullptr && alone_->shards.front() == shard) return;
  auto alone = std::make_shared<Topology>();
  alone->shards = {shard};
  alone->databases.assign(kSharedDatabases, 0);
  alone_ = std::move(alone);
  if (topology_.current() == nullptr) on_topology_changed();
}

bool Router::is_unsharded(Database database) const {
  if (database.is_whole()) return true;
  if (!route_.has_one_owner) return false;
  const ShardUpstream* owner = upstream_of(Slot{});
  return is_alone() || (owner != nullptr && owner->level() >= kLevelOfOneShard) ||
         (options_.has_all_keys && options_.has_all_keys());
}

bool Router::is_dead_cache(std::size_t shard) const {
  return by_index_[shard] != nullptr && by_index_[shard]->is_refusing() &&
         !topology()->shards[shard].is_durable();
}

bool Router::has_dead_cache() const {
  for (std::size_t shard = 0; shard < by_index_.size(); ++shard) {
    if (is_dead_cache(shard) && topology()->serves(topology()->shards[shard])) return true;
  }
  return false;
}

// A shard that has not reported its level yet is assumed to be new.
bool Router::has_old_shard() const {
  return std::ranges::any_of(by_index_, [](const ShardUpstream* upstream) {
    return upstream != nullptr && upstream->level() >= kOldestPeerLevel &&
           upstream->level() < kLevelOfKeyLocks;
  });
}

void Router::connect_to_all() {
  if (!options_.lazy) return;
  options_.lazy = false;
  for (std::size_t i = 0; i < by_index_.size(); ++i) upstream_at(i);
}

void Router::on_tracking_lost(const ShardUpstream& upstream) {
  tracked_keys_.invalidate_slots([&known = *tracked_by_, &upstream](Slot slot) {
    return !known.has_owner(slot) || known.owner(slot).name == upstream.shard();
  });
}

// The pool through which they were read may go before its shard has reported them.
void Router::invalidate_moved_keys() {
  const TopologyPtr before = std::exchange(tracked_by_, topology());
  if (before == nullptr || broken("fence-silent")) return;
  tracked_keys_.invalidate_slots([&before, &now = *tracked_by_](Slot slot) {
    return !before->has_owner(slot) || !now.has_owner(slot) ||
           pool_key(before->owner(slot)) != pool_key(now.owner(slot));
  });
}

void Router::on_topology_changed() {
  invalidate_moved_keys();
  ++route_.changes;
  for (const auto& [key, upstream] : upstreams_) upstream->return_parked();
  for (const auto& upstream : retired_) upstream->return_parked();
  sync_upstreams();
  for (UpstreamRequest* request : std::exchange(unrouted_, {})) {
    on_request_unparked(*request);
    if (!request->origin.sender->fail_if_forbidden(*request)) route(*request);
  }
  release_retries();
}

// One pool for each shard of the topology; pools of shards that left stay until their last reply.
void Router::sync_upstreams() {
  by_index_.clear();
  if (topology() == nullptr) return;
  route_.has_one_shard = topology()->shards.size() == 1;
  route_.has_one_owner = topology()->has_one_owner();
  marks_.resize(topology()->shards.size());
  owns_slots_.assign(topology()->shards.size(), false);
  for (std::uint16_t slot = 0; slot < kSlotCount; ++slot)
    owns_slots_[topology()->owner_index(Slot{slot})] = true;
  // Before the first topology, clients only wait.
  const bool has_clients = !upstreams_.empty() && figures_.requests > 0;
  decltype(upstreams_) wanted;
  for (const Shard& shard : topology()->shards) {
    const PoolKey key = pool_key(shard);
    std::unique_ptr<ShardUpstream> upstream;
    if (const auto had = upstreams_.find(key); had != upstreams_.end()) {
      upstream = std::move(had->second);
      upstreams_.erase(had);
      upstream->set_shard(shard);
    } else if (!options_.lazy) {
      upstream = make_upstream(shard, has_clients);
    }
    if (upstream != nullptr) upstream->set_serving(topology()->serves(shard));
    by_index_.push_back(upstream.get());
    if (upstream != nullptr) wanted.emplace(key, std::move(upstream));
  }
  for (auto& [key, upstream] : upstreams_) retired_.push_back(std::move(upstream));
  upstreams_ = std::move(wanted);
  std::erase_if(past_latencies_, [this](const auto& past) {
    return std::none_of(topology()->shards.begin(), topology()->shards.end(),
                        [&past](const Shard& shard) { return shard.name == past.first; });
  });
  if (!retired_.empty()) arm_deadline_timer();
}

std::unique_ptr<ShardUpstream> Router::make_upstream(const Shard& shard, bool has_clients) {
  return std::make_unique<ShardUpstream>(world_, shard, options_, has_clients, topology_,
                                         stamps_for(shard.name), *this);
}

Stamps& Router::stamps_for(const std::string& shard) {
  const auto had = stamps_.find(shard);
  return had != stamps_.end() ? had->second : stamps_.emplace(shard, Stamps(random_session())).first->second;
}

ShardUpstream& Router::upstream_at(std::size_t index) {
  if (by_index_[index] == nullptr) {
    const Shard& shard = topology()->shards[index];
    auto& upstream = upstreams_[pool_key(shard)];
    upstream = make_upstream(shard);
    by_index_[index] = upstream.get();
  }
  return *by_index_[index];
}

void Router::drop_idle_retired() {
  std::erase_if(retired_, [this](const auto& upstream) {
    if (upstream->pending() > 0) return false;
    past_latencies_[upstream->shard()].add(upstream->figures().latency);
    return true;
  });
}

// --- figures ---

void RouterFigures::add(const RouterFigures& other) {
  requests += other.requests;
  retries += other.retries;
  expired += other.expired;
  uncertain += other.uncertain;
  lost_elements += other.lost_elements;
  repeated_reads += other.repeated_reads;
  locked_reads += other.locked_reads;
}

void UpstreamReport::add(const UpstreamReport& other) {
  totals.add(other.totals);
  for (const auto& [shard, figures] : other.shards) shards[shard].add(figures);
}

UpstreamReport Router::report() const {
  UpstreamReport report{figures_, {}};
  for (const auto& [key, upstream] : upstreams_) report.shards[upstream->shard()].add(upstream->figures());
  for (auto& [shard, figures] : report.shards) {
    if (const auto past = past_latencies_.find(shard); past != past_latencies_.end()) {
      figures.latency.add(past->second);
    }
    for (const auto& upstream : retired_) {
      if (upstream->shard() == shard) figures.latency.add(upstream->figures().latency);
    }
  }
  return report;
}

const UpstreamRequest* Router::longest_held() const {
  const UpstreamRequest* request = longest_held_.request;
  const bool is_held =
      request != nullptr && request->id == longest_held_.id && request->place == RequestPlace::kHeld;
  return is_held ? request : nullptr;
}

void Router::report_waits(WaitReport& waits) const {
  for (const auto& [key, upstream] : upstreams_) upstream->report_waits(waits);
  for (const auto& upstream : retired_) upstream->report_waits(waits);
  if (const UpstreamRequest* held = longest_held()) {
    waits.add(WaitName("client-order"), longest_held_.at, "a command of client {} waits for its earlier ones",
              held->origin.sender->client());
  }
}

ShardHealth Router::health(const Shard& shard) const {
  const ShardUpstream* upstream = by_index_[static_cast<std::size_t>(&shard - topology()->shards.data())];
  return upstream == nullptr ? ShardHealth() : upstream->health();
}

// A shard that refuses commands has a long script, which may never end.
bool Router::has_busy_shard() const {
  return std::ranges::any_of(
      upstreams_, [](const auto& one) { return one.second->is_busy() && !one.second->refusals().keys; });
}

Refusals Router::refusals(Database whole) const {
  const ShardUpstream* upstream = upstream_of(Slot{static_cast<std::uint16_t>(first_slot(whole))});
  return upstream == nullptr ? Refusals() : upstream->refusals();
}

bool Router::is_looking_for_leaders() const {
  return std::any_of(by_index_.begin(), by_index_.end(), [](const ShardUpstream* upstream) {
    return upstream != nullptr && upstream->is_looking_for_leader();
  });
}

// --- requests ---

UpstreamRequest& Router::take_free() {
  if (free_.empty()) {
    memory_.push_back(std::make_unique<UpstreamRequest>());
    free_.push_back(memory_.back().get());
  }
  UpstreamRequest& request = *free_.back();
  free_.pop_back();
  if (!free_.empty()) free_.back()->prefetch();
  request.id = next_id_++;
  static_cast<RequestState&>(request) = {};
  request.shard.clear();
  return request;
}

UpstreamRequest& Router::allocate() {
  UpstreamRequest& request = take_free();
  count_request();
  request.delivery.began_at = world_.clock.turn_time();
  request.delivery.deadline = request.delivery.began_at + options_.deadline;
  while (!deadlines_.empty() && deadlines_.front().request->id != deadlines_.front().id)
    deadlines_.pop_front();
  watch_deadline(request);
  return request;
}

void Router::inherit(UpstreamRequest& request, const Delivery& whole) {
  request.delivery.retries = whole.retries;
  request.delivery.may_have_run = whole.may_have_run;
  if (whole.deadline >= request.delivery.deadline) return;
  request.delivery.deadline = whole.deadline;
  add_deadline(request);
  arm_deadline_timer();
}

void Router::shorten_deadline(UpstreamRequest& request, MonoTime at) {
  if (at >= request.delivery.deadline) return;
  request.delivery.deadline = at;
  watch_deadline(request);
}

void Router::watch_deadline(UpstreamRequest& request) {
  add_deadline(request);
  if (!deadline_timer_->active() || request.delivery.deadline < looks_at_deadlines_at_) arm_deadline_timer();
}

// Nearly always at the end: deadlines ascend as requests come, but for those that were given more time.
void Router::add_deadline(UpstreamRequest& request) {
  const Deadline entry{request.delivery.deadline, &request, request.id};
  if (deadlines_.empty() || deadlines_.back().at <= entry.at) return deadlines_.push_back(entry);
  deadlines_.insert(first_deadline_after(entry.at), entry);
}

std::deque<Router::Deadline>::iterator Router::first_deadline_after(MonoTime at) {
  return std::partition_point(deadlines_.begin(), deadlines_.end(),
                              [at](const Deadline& entry) { return entry.at <= at; });
}

void Router::replace(UpstreamRequest& request, ByteBuffer* arguments) {
  request.origin.sender->remove(request);
  if (arguments != nullptr) *arguments = std::move(request.arguments);
  --figures_.requests;
  free_request(request);
}

void Router::free_request(UpstreamRequest& request) {
  constexpr std::size_t kKeptArgumentBytes = 512;
  INVARIANT(request.id != 0);
  if (request.stamps != nullptr)
    std::exchange(request.stamps, nullptr)->finish(request.stamp.sequence, request.commands());
  if (request.is_run()) request.run.clear();
  if (!request.several_slots.empty()) request.several_slots = std::vector<Slot>();
  request.id = 0;
  request.arguments.clear();
  if (request.arguments.capacity() > kKeptArgumentBytes) request.arguments.release_if_empty();
  free_.push_back(&request);
  // Later, because callers still look at requests that they have freed.
  if (free_.size() == free_max_) world_.scheduler.defer(guard_.wrap([this] { drop_spare_requests(); }));
}

void Router::drop_spare_requests() {
  if (free_.size() < free_max_) return;
  std::erase_if(deadlines_, [](const Deadline& entry) { return entry.request->id != entry.id; });
  if (longest_held() == nullptr) longest_held_ = {};
  free_ = std::vector<UpstreamRequest*>();
  std::erase_if(memory_, [this](const std::unique_ptr<UpstreamRequest>& request) {
    if (request->id != 0) return false;
    if (free_.size() >= free_max_ / 2) return true;
    free_.push_back(request.get());
    return false;
  });
}

// expire_requests() finds the request under its old deadline, and enters the new one.
inline void Router::resume_clock(UpstreamRequest& request) const {
  Delivery& delivery = request.delivery;
  const MonoTime now = world_.clock.turn_time();
  delivery.deadline = now + options_.deadline + request.transfer_time();
  if (delivery.late_ms != 0) delivery.deadline += request.time_after_late_attempt();
  if (delivery.queued_ms == 0) {
    if (!request.may_wait()) delivery.began_at = now;
    return;
  }
  const auto waited = std::chrono::ceil<std::chrono::milliseconds>(now - delivery.began_at);
  delivery.queued_ms = static_cast<std::uint32_t>(waited.count());
  delivery.deadline += extra_time_after_queue(delivery.queued_ms);
  request.origin.sender->extend_deadline(delivery.deadline);
}

void Router::route(UpstreamRequest& request) {
  if (std::exchange(request.delivery.is_paused, false)) resume_clock(request);
  if (request.delivery.was_late && handle(request, DeliveryEvent::kRetryDue) != NextStep::kContinue) return;
  if (topology() == nullptr) {
    unrouted_.push_back(&request);
    return on_request_parked(request);
  }
  const Database database = request.context.database;
  if (!topology()->has_owner(request.target.slot) ||
      !topology()->has_owner(Slot{static_cast<std::uint16_t>(first_slot(database))}))
    return fail(request, kNoPlace);
  const bool scattered = request.row->routing == Routing::kScatter && !request.target.is_part &&
                         !request.origin.sender->wrap_if_on_all_keys(request);
  if (request.target.uses_marks && is_atomic(*request.row)) [[unlikely]] {
    if (MarkedRead::begin(request)) return;
    request.origin.sender->backlog().update(request, [&request] { request.target.uses_marks = false; });
  }
  const bool may_be_split = request.target.many_slots && request.row->routing == Routing::kSplit &&
                            !database.is_whole() && !route_.has_one_owner;
  if (scattered || may_be_split) {
    // Its own vector: routing the parts may come back here.
    std::vector<std::string_view> args = std::exchange(args_, {});
    INVARIANT(decode_arguments(request.arguments.view(), args));
    if (scattered) {
      Scatter::by_shard(*this, request, args);
    } else if (!has_several_owners(request)) {
      route_to_owner(request);
    } else {
      Scatter::split(*this, request, args);
    }
    if (args.capacity() <= limits::kCountedStepBytes / sizeof(std::string_view)) args_ = std::move(args);
    return;
  }
  route_to_owner(request);
}

void Router::hold_again(UpstreamRequest& request) {
  Sender& sender = *request.origin.sender;
  request.delivery.is_paused = true;
  request.delivery.deadline = world_.clock.turn_time() + options_.deadline;
  watch_deadline(request);
  sender.move(request, RequestPlace::kHeld);
  sender.release_if_clear();
}

void Router::route_to_owner(UpstreamRequest& request) {
  if (request.shard.empty()) {
    request.attempt.shard_index = static_cast<std::uint16_t>(topology()->owner_index(request.target.slot));
  } else {
    const Shard* shard = topology()->find_shard(request.shard);
    if (!request.target.version.is_none() && request.target.version != topology()->version)
      return complete(request, Scatter::outdated(request));
    if (shard == nullptr) return fail_without_shard(request);
    request.attempt.shard_index = static_cast<std::uint16_t>(shard - topology()->shards.data());
  }
  ShardUpstream& upstream = upstream_at(request.attempt.shard_index);
  if (request.origin.sender->on_routed(request, upstream)) upstream.send(request);
}

bool Router::has_several_owners(const UpstreamRequest& request) const {
  const std::span<const Slot> slots = request.slots();
  if (slots.size() < 2 || request.context.database.is_whole() || route_.has_one_owner) return false;
  const auto owner = [this](Slot slot) { return topology()->slots[slot.value]; };
  return std::any_of(slots.begin(), slots.end(),
                     [&](Slot slot) { return owner(slot) != owner(slots.front()); });
}

bool Router::keeps_reads(const UpstreamRequest& request) const {
  const auto keeps = [this](Slot slot) {
    const ShardUpstream* upstream = upstream_of(slot);
    return upstream != nullptr && upstream->keeps_reads();
  };
  const std::span<const Slot> slots = request.slots();
  return keeps(request.target.slot) && std::all_of(slots.begin(), slots.end(), keeps);
}

void Router::fail_without_shard(UpstreamRequest& request) {
  if (request.target.is_part && changes_functions(*request.row))
    return complete(request, Scatter::outdated(request));
  handle(request, DeliveryEvent::kShardGone,
         fmt::format("shard '{}' has just left the cluster", request.shard));
}

void Router::on_request_parked(UpstreamRequest& request) {
  lanes_.add_parked(request.attempt.lane);
  request.origin.sender->move(request, RequestPlace::kParked);
}

void Router::on_request_unparked(UpstreamRequest& request) {
  lanes_.remove_parked(request.attempt.lane);
  request.origin.sender->move(request, RequestPlace::kRouting);
}

void Router::release_retries() {
  for (Sender* sender : std::exchange(to_release_, {})) {
    sender->allow_retry();
    sender->release_if_clear();
  }
}

void Router::forget_sender(Sender& sender) {
  std::erase(to_release_, &sender);
  std::replace(to_release_soon_.begin(), to_release_soon_.end(), &sender, static_cast<Sender*>(nullptr));
}

void Router::release_soon(Sender& sender) {
  to_release_soon_.push_back(&sender);
  if (to_release_soon_.size() > 1) return;
  world_.scheduler.defer(guard_.wrap([this] {
    // A release may add further senders.
    for (std::size_t next = 0; next < to_release_soon_.size();) {
      if (Sender* one = to_release_soon_[next++]) one->release();
    }
    to_release_soon_.clear();
  }));
}

}  // namespace ringhold
