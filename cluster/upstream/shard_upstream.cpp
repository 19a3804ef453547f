#include "cluster/upstream/shard_upstream.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cluster/upstream/lagging_shards.h"
#include "cluster/upstream/limits.h"
#include "cluster/upstream/script_texts.h"
#include "cluster/upstream/sender.h"
#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/linear_search.h"
#include "common/base/text.h"
#include "common/command/script_names.h"
#include "common/reactor/wait_report.h"
#include "common/resp/memory_errors.h"
#include "common/tracking/tracking_flags.h"

namespace ringhold {

namespace {

// A value of Delivery::reply_keeper. All higher ones stand for one cache.
constexpr std::uint64_t kKeptByLog = 1;

// Returns null if the server can execute the request. A chain may be retried after its slots have moved to a
// cache.
const char* why_unfit(const PeerLink& link, const UpstreamRequest& request) {
  if (request.attempt.chain == StampSharing::kNone || link.leadership().term != 0) return nullptr;
  return "it cannot tell what this command has read before";
}

// A cache must refuse stamps that were set by a client, because it cannot recognise repeated writes.
void stamp_for_cache(const UpstreamRequest& request, CommandMessage& message) {
  if (request.stamps == nullptr && !request.row->is_read_only() && !request.may_wait())
    message.session = request.stamp.session;
}

UnixMs put_back_deadline(const PeerLink& link) {
  return link.log_time() + std::chrono::milliseconds(limits::kPutBackKnownFor).count();
}

// A cache takes a shared stamp only from a flush, so that it clears each slot once.
void share_stamp(const UpstreamRequest& request, CommandMessage& message) {
  const Stamp& stamp = request.stamp;
  message.sharing = stamp.sharing;
  if (message.term > 0 || stamp.sharing != StampSharing::kNumbered) return;
  message.session = stamp.session;
  message.sequence = stamp.sequence;
  message.acknowledged_below = stamp.acknowledged_below;
}

// The deadline of a client's own stamp cannot be renewed. A durable shard does not look at that of a message.
bool is_retried_if_late(const UpstreamRequest& request, bool is_durable) {
  const bool has_client_stamp =
      request.is_stamped() && request.stamps == nullptr && request.stamp.sharing != StampSharing::kNumbered;
  return !request.delivery.may_have_run && !has_client_stamp && !request.may_wait() &&
         !(is_durable && request.is_message());
}

}  // namespace

ShardUpstream::ShardUpstream(World world, const Shard& shard, const RouterOptions& options, bool has_clients,
                             TopologyHolder& topology, Stamps& stamps, ShardUpstreamHandler& handler)
    : world_(world),
      shard_(shard),
      options_(options),
      has_clients_(has_clients),
      topology_(topology),
      stamps_(stamps),
      handler_(handler),
      leader_(shard_.replicas.front()) {
  INVARIANT(options_.conns > 0);
  lanes_.resize(options_.conns);
  for (Lane& lane : lanes_) {
    lane.link = make_link(lane);
    lane.closed_since = world_.clock.turn_time();
  }
  watch_replicas(has_clients_ ? options_.spare_links_within : std::chrono::milliseconds(0));
}

std::unique_ptr<PeerLink> ShardUpstream::make_link(const Address& address, std::optional<Address> via,
                                                   std::chrono::milliseconds spread) {
  PeerLinkHandler& handler = *this;
  PeerLinkOptions options{
      .address = address, .name = options_.caller, .via = std::move(via), .spread = spread};
  return std::make_unique<PeerLink>(world_, std::move(options), topology_, handler);
}

// The first lane is never delayed: it stands for the shard's health.
std::unique_ptr<PeerLink> ShardUpstream::make_link(const Lane& lane) {
  const bool is_spare = (has_clients_ || has_new_leader_) && !lane.is_used && &lane != &lanes_.front();
  return make_link(leader_, via_, is_spare ? options_.spare_links_within : std::chrono::milliseconds(0));
}

void ShardUpstream::note_use(Lane& lane) {
  lane.is_used = has_clients_ = true;
  for (const auto& watcher : watchers_) {
    if (watcher->is_delayed()) watcher->connect_now();
  }
  if (!lane.link->is_delayed()) return;
  lane.closed_since = world_.clock.turn_time();
  lane.link->connect_now();
}

// It may be on the stack.
void ShardUpstream::retire(std::unique_ptr<PeerLink> link) {
  link->retire();
  world_.scheduler.destroy_later(std::move(link));
}

std::string ShardUpstream::describe() const {
  return fmt::format("shard '{}' at {}", shard_.name, leader_.text());
}

void ShardLinkFigures::add(const ShardLinkFigures& other) {
  latency.add(other.latency);
  links_up += other.links_up;
  links_connecting += other.links_connecting;
  links_down += other.links_down;
  in_flight += other.in_flight;
  parked += other.parked;
  // Several loops have seen the same ones.
  const std::uint64_t most = std::max(failovers.count, other.failovers.count);
  if (other.failovers.last_at > failovers.last_at) failovers = other.failovers;
  failovers.count = most;
}

ShardLinkFigures ShardUpstream::figures() const {
  ShardLinkFigures figures;
  figures.latency = latency_;
  figures.failovers = failovers_;
  for (const Lane& lane : lanes_) {
    ++(lane.link->up()           ? figures.links_up
       : lane.link->has_failed() ? figures.links_down
                                 : figures.links_connecting);
    figures.parked += lane.parked.size();
    figures.in_flight -= lane.waiting.size();
  }
  figures.in_flight += pending_ - figures.parked;
  return figures;
}

void ShardUpstream::report_waits(WaitReport& waits) const {
  if (pending_ == 0) return;
  for (const Lane& lane : lanes_) {
    const auto oldest = std::find_if(lane.in_flight.begin(), lane.in_flight.end(),
                                     [](const UpstreamRequest* request) { return request != nullptr; });
    if (oldest != lane.in_flight.end())
      waits.add(WaitName("shard-reply"), (*oldest)->attempt.sent_at, "shard '{}' has not answered a command",
                shard_.name);
    if (lane.parked.empty()) continue;
    // A command that waits for an element may have begun long before it was parked.
    const UpstreamRequest& parked = *lane.parked.front();
    if (!is_open(lane)) {
      waits.add(WaitName("shard-link"), std::max(parked.delivery.began_at, lane.closed_since),
                "commands wait for shard '{}', which cannot be reached: {}", shard_.name,
                closed_reason(lane));
    } else if (!parked.may_wait()) {
      waits.add(WaitName("shard-link"), parked.delivery.began_at,
                "commands wait for shard '{}' to take earlier ones", shard_.name);
    }
  }
}

ShardUpstream::Lane* ShardUpstream::lane_of(const PeerLink& link) {
  return find_where(lanes_, [&link](const Lane& lane) { return lane.link.get() == &link; });
}

bool ShardUpstream::congested(const Lane& lane) const {
  // What is in a link stays there when its client goes. A parked request counts for its client.
  const auto is_memory_short = [this] {
    const BufferMemory& memory = world_.network.memory();
    return memory.common_bytes() > limits::link_share(memory.limit());
  };
  const std::size_t unsent = lane.link->unsent();
  return (unsent > limits::kOutputHighBytes && is_memory_short()) ||
         unsent > limits::kUpstreamQueueBytesMax / lanes_.size() ||
         lane.in_flight.size() >= limits::kUpstreamQueueRequestsMax;
}

// What was sent now would wait at the server, and overtake earlier requests that come back as too late.
bool ShardUpstream::is_held_up(Lane& lane) const {
  if (!lane.link->was_busy_lately() || lane.link->refuses_keys()) return false;
  for (SendWindow& window = lane.window; window.head() < lane.next_number();
       window.advance_to(window.head() + 1)) {
    if (const UpstreamRequest* head = in_flight_at(lane, window.head())) {
      return !window.admits(lane.next_number()) || lane.link->unsent() > limits::kOutputHighBytes ||
             world_.clock.turn_time() - head->attempt.sent_at >= limits::kBusyHoldsBackAfter;
    }
  }
  return false;
}

bool ShardUpstream::may_write(Lane& lane, const UpstreamRequest& request) const {
  if (!is_open(lane)) return false;
  // SCRIPT KILL must not wait for the script.
  if (request.row->passes_scripts() && request.is_alone()) return true;
  if (congested(lane)) return false;
  if (lane.parked.empty() && !is_held_up(lane)) return true;
  // The queue may wait for locks. A step releases them, and another client's lone command may need none.
  if (request.row->has(kAcrossShards)) return request.row->id == CommandId::kTransactStep;
  return request.is_alone() && lane.last_transaction >= lane.window.head();
}

// Replies to much later requests do not count, so the wait has an end. A blocked command has a deadline only
// once its EndWait is in the queue.
bool ShardUpstream::is_queue_moving(const Lane& lane, const UpstreamRequest& request) const {
  const auto half = options_.deadline / 2;
  return world_.clock.turn_time() < lane.slow_reply_at + half &&
         (request.place == RequestPlace::kBlocked ||
          lane.slow_reply_sent_at < request.attempt.sent_at + half);
}

bool ShardUpstream::has_lagged_within(std::chrono::microseconds time) const {
  const LaggingShards* all = options_.lagging_shards;
  return world_.clock.turn_time() < (all != nullptr ? all->lagged_at(shard_.name) : lagged_at_) + time;
}

// The lanes get new links after a failover, but the watchers stay.
bool ShardUpstream::was_paused_lately() const {
  if (broken("pause-counts")) return false;
  return lanes_.front().link->was_paused_lately() ||
         std::ranges::any_of(watchers_, [](const auto& watcher) { return watcher->was_paused_lately(); });
}

// The router finds the request under its old deadline, and then enters the new one.
void ShardUpstream::renew_deadline(UpstreamRequest& request) const {
  const auto extra = request.time_after_late_attempt();
  const MonoTime renewed = world_.clock.turn_time() + options_.deadline + request.transfer_time() + extra;
  request.delivery.deadline = std::max(request.delivery.deadline, renewed);
}

void ShardUpstream::record_late_attempt(const Lane& lane, UpstreamRequest& request) const {
  const auto latency = world_.clock.turn_time() - request.attempt.sent_at;
  const auto ms = static_cast<std::uint32_t>(latency / std::chrono::milliseconds(1));
  if (request.arguments.size() > limits::kLargeRequestBytes) request.delivery.total_late_ms += ms;
  if (!is_busy() && !lane.link->is_busy() && !is_queue_moving(lane, request) && !is_network_full() &&
      !was_paused_lately())
    return;
  // Its deadline may have passed too recently to be extended. Other kinds also come back from a stuck lock.
  if (!request.may_wait() && request.row->id != CommandId::kTransactStep) {
    request.delivery.late_ms = ms;
    renew_deadline(request);
  }
  for (UpstreamRequest* parked : lane.parked) renew_deadline(*parked);
}

void ShardUpstream::record_pace(Lane& lane, const UpstreamRequest& request, std::uint64_t end) const {
  // The window aims at a share of the deadline, which is set longer where commits are slow.
  const auto latency = world_.clock.turn_time() - request.attempt.sent_at;
  const auto at_default_deadline = latency * RouterOptions().deadline.count() / options_.deadline.count();
  lane.window.record({end, request.attempt.head, at_default_deadline});
  if (latency > options_.deadline / 2) {
    lane.slow_reply_at = world_.clock.turn_time();
    lane.slow_reply_sent_at = request.attempt.sent_at;
  }
  // A cache and a log work in order, so earlier commands without a reply wait for something else.
  if (!is_durable() || (!request.has_reads() && request.has_writes() && !request.may_wait()))
    lane.window.advance_to(end);
}

bool ShardUpstream::is_busy() const {
  const auto says_so = [](const PeerLink& link) { return link.was_busy_lately() && link.leads(); };
  const PeerLink* watcher = watcher_of(leader_);
  return (watcher != nullptr && says_so(*watcher)) ||
         std::any_of(lanes_.begin(), lanes_.end(), [&](const Lane& lane) { return says_so(*lane.link); });
}

Refusals ShardUpstream::refusals() const {
  Refusals all;
  for (const Lane& lane : lanes_) {
    all.keys = all.keys || lane.link->refuses_keys();
    all.data = all.data || lane.link->refuses_data();
  }
  return all;
}

// Scripts have no time limit while their server answers pings, and neither have the commands behind them.
bool ShardUpstream::is_serving(const UpstreamRequest& request) const {
  const Lane& lane = lanes_[request.attempt.lane];
  // The shard was busy a moment ago. The next pong lets the request leave, unless the link fails first.
  if (request.attempt.upstream == this && request.place == RequestPlace::kParked && is_open(lane) &&
      !congested(lane))
    return true;
  const PeerLink& link = *lane.link;
  const bool may_be_running = (runs_scripts(*request.row) || link.is_busy()) &&
                              world_.clock.turn_time() - link.answered_at() < limits::kDeadAfter;
  const bool is_in_flight = request.place == RequestPlace::kInFlight;
  if (is_busy() || was_paused_lately() || (is_in_flight && may_be_running)) return true;
  if (request.place == RequestPlace::kParked) return is_open(lane) && is_network_full();
  if (!is_in_flight && request.place != RequestPlace::kBlocked) return false;
  if (link.receiving() || is_queue_moving(lane, request)) return true;
  // A blocked command waits for the reply to its EndWait, which has left much later than the command.
  return is_network_full() && (!is_in_flight || link.lag().may_hold_reply(request.attempt.sent_at));
}

bool ShardUpstream::refuse_if_unfit(const Lane& lane, UpstreamRequest& request) {
  if (const char* why = lane.link->up() ? why_unfit(*lane.link, request) : nullptr) {
    refuse(request, why);
    return true;
  }
  if (!runs_scripts(*request.row) || !is_open(lane)) return false;
  const char* why = request.delivery.script.why_held_back(lane.link->leadership().term);
  if (why == nullptr) return false;
  handler_.handle(
      request, DeliveryEvent::kSuspectScript,
      fmt::format("the script is not sent to shard '{}' again, since it may stop the next leader too: {}",
                  shard_.name, why));
  return true;
}

void ShardUpstream::refuse(UpstreamRequest& request, std::string_view why) {
  handler_.handle(request, DeliveryEvent::kUnreachable,
                  fmt::format("{} is unreachable ({})", describe(), why));
}

void ShardUpstream::attach(UpstreamRequest& request) {
  ++pending_;
  request.attempt.upstream = this;
}

void ShardUpstream::detach(UpstreamRequest& request) {
  pending_ -= request.is_run() ? request.run.unanswered() : 1;
  request.attempt.upstream = nullptr;
}

// The leader is busy with a script, and does not say with which.
void ShardUpstream::note_long_scripts(const Lane& lane) const {
  const MonoTime sent_by = world_.clock.turn_time() - limits::kScriptLongAfter;
  for (UpstreamRequest* request : lane.in_flight) {
    if (request == nullptr) continue;
    if (request->attempt.sent_at > sent_by) return;
    if (runs_scripts(*request->row)) request->delivery.script.on_long();
  }
}

void ShardUpstream::send(UpstreamRequest& request) {
  Lane& lane = lanes_[request.attempt.lane];
  if (!lane.is_used) note_use(lane);
  if (refuse_if_unfit(lane, request)) return;
  if (may_write(lane, request)) return write(lane, request);
  attach(request);
  lane.parked.push_back(&request);
  handler_.on_request_parked(request);
  refuse_if_long_closed(lane);
}

void ShardUpstream::note_open(Lane& lane) {
  const bool open = is_open(lane);
  const MonoTime now = world_.clock.turn_time();
  if (lane.was_open && !open) {
    lane.closed_since = now;
    note_silence(now);
  }
  lane.was_open = open;
  if (!open || !silent_since_) return;
  if (std::exchange(has_new_leader_, false)) failovers_ = {failovers_.count + 1, now, now - *silent_since_};
  silent_since_.reset();
}

void ShardUpstream::note_silence(MonoTime since) {
  silent_since_ = std::min(silent_since_.value_or(since), since);
}

// Precondition: there are so many.
UpstreamRequest& ShardUpstream::take_parked(Lane& lane, std::size_t index) {
  const auto place = lane.parked.begin() + static_cast<std::ptrdiff_t>(index);
  UpstreamRequest& request = **place;
  lane.parked.erase(place);
  lane.patient = std::min(lane.patient, index);
  detach(request);
  handler_.on_request_unparked(request);
  return request;
}

bool ShardUpstream::is_long_closed(const Lane& lane) const {
  return !is_open(lane) && world_.clock.turn_time() - lane.closed_since >= options_.deadline && !is_busy() &&
         !was_paused_lately();
}

// If a shard has been unreachable for a whole deadline, further requests fail at once until it is back,
// except blocking commands.
void ShardUpstream::refuse_if_long_closed(Lane& lane) {
  if (lane.refusing || !is_long_closed(lane)) return;
  lane.refusing = true;
  while (lane.patient < lane.parked.size()) {
    if (lane.parked[lane.patient]->may_wait()) {
      ++lane.patient;
    } else {
      refuse(take_parked(lane, lane.patient), closed_reason(lane));
    }
  }
  lane.refusing = false;
}

std::string ShardUpstream::why_parked(const UpstreamRequest& request) const {
  const Lane& lane = lanes_[request.attempt.lane];
  return is_open(lane) ? std::string() : closed_reason(lane);
}

std::string ShardUpstream::closed_reason(const Lane& lane) const {
  if (!lane.link->up()) return lane.link->down_reason();
  const std::string& trouble = lane.link->leadership().trouble;
  return trouble.empty() ? "no majority of its replicas agrees on a leader" : trouble;
}

// --- writing a request to its link ---

void ShardUpstream::write(Lane& lane, UpstreamRequest& request) {
  put_in_flight(lane, request);
  CommandMessage message = message_for(lane, request);
  message.term > 0 ? stamp_for_log(request, message) : stamp_for_cache(request, message);
  if (request.stamp.deadline == kDeadlineSetByLink) [[unlikely]]
    message.deadline = put_back_deadline(*lane.link);
  if (request.may_wait()) [[unlikely]]
    prepare_wait(lane, request, message);
  if (request.stamp.sharing != StampSharing::kNone) [[unlikely]]
    share_stamp(request, message);
  if (runs_scripts(*request.row)) {
    request.delivery.script.on_sent(message.term);
    tell_scripts(lane, request);
  }
  write_frame(lane, request, message);
}

[[gnu::always_inline]] inline void ShardUpstream::put_in_flight(Lane& lane, UpstreamRequest& request) {
  attach(request);
  request.place = RequestPlace::kInFlight;
  request.attempt.sent_at = world_.clock.turn_time();
  request.attempt.number = lane.next_number();
  request.attempt.head = lane.window.head();
  if (request.row->has(kAcrossShards)) lane.last_transaction = request.attempt.number;
  lane.tracking |= request.context.tracking;
  lane.in_flight.push_back(&request);
}

[[gnu::always_inline]] inline CommandMessage ShardUpstream::message_for(
    const Lane& lane, const UpstreamRequest& request) const {
  const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(request.delivery.deadline -
                                                                          world_.clock.turn_time());
  CommandMessage message;
  message.request = request.attempt.number;
  message.resp = request.context.resp;
  message.role = request.context.role;
  message.client = request.origin.sender->client();
  message.tracking = request.context.tracking;
  message.no_touch = request.context.no_touch && lane.link->peer_level() >= kLevelOfSameResults;
  message.deadline = lane.link->log_time() + left.count();
  message.version = topology_.version();
  message.term = lane.link->leadership().term;
  message.series = request.origin.sender->series();
  message.may_end_series = is_retried_if_late(request, message.term > 0);
  message.arguments = request.arguments.view();
  message.database = broken("database-lost-on-retry") && request.delivery.retries > 0
                         ? Database()
                         : request.context.database;
  message.tenant = request.origin.tenant;
  message.waited = request.delivery.queued_ms;
  return message;
}

[[gnu::always_inline]] inline void ShardUpstream::stamp_for_log(UpstreamRequest& request,
                                                                CommandMessage& message) {
  if (request.row->is_read_only() && request.attempt.chain == StampSharing::kNone) return;
  message.is_first_attempt = !request.is_stamped() || broken("idle-retry");
  if (!request.is_stamped()) give_stamp(request);
  const bool is_timed_here = request.stamps != nullptr || request.stamp.sharing == StampSharing::kNumbered;
  if (is_timed_here && request.stamp.deadline == 0) request.stamp.deadline = message.deadline;
  message.sharing = request.attempt.chain;
  if (request.stamps != nullptr) request.stamp.acknowledged_below = request.stamps->acknowledged_below();
  message.session = broken("forwarded-without-stamp") ? 0 : request.stamp.session;
  message.sequence = request.stamp.sequence;
  message.acknowledged_below = request.stamp.acknowledged_below;
  message.deadline = request.stamp.deadline;
}

[[gnu::always_inline]] inline void ShardUpstream::write_frame(Lane& lane, UpstreamRequest& request,
                                                              const CommandMessage& message) {
  // Most servers have heard of it on another link by then, and said so in a pong.
  lane.link->show_topology();
  ByteBuffer& out = lane.link->output();
  const std::size_t start = out.size();
  const std::size_t generation = out.generation();
  write_command_head(out, message);
  lane.link->send(message.arguments);
  // Commands that join it get its deadline, so it must be as new as they are.
  const bool may_grow = std::exchange(request.may_begin_run, false) &&
                        request.delivery.began_at == request.attempt.sent_at &&
                        out.generation() == generation;
  lane.last_frame = may_grow ? OpenFrame(out, start) : OpenFrame();
  lane.needs_stamps = message.term > 0;
}

void ShardUpstream::prepare_wait(const Lane& lane, UpstreamRequest& request, CommandMessage& message) {
  if (!request.row->is_read_only()) stamp_take(lane, request, message);
  if (broken("wait-begins-anew")) return;
  const auto waited = world_.clock.turn_time() - request.delivery.began_at;
  message.waited =
      static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(waited).count());
}

// The replies of durable shards move with their slots. Those of a cache stay in its process.
std::uint64_t ShardUpstream::reply_keeper(const Lane& lane) const {
  if (lane.link->leadership().term > 0) return kKeptByLog;
  return std::hash<std::string>()(shard()) | 2U;
}

void ShardUpstream::stamp_take(const Lane& lane, UpstreamRequest& request, CommandMessage& message) {
  Delivery& delivery = request.delivery;
  const std::uint64_t keeper = reply_keeper(lane);
  if (keeper != kKeptByLog) {
    message.session = request.stamp.session;
    message.sequence = request.stamp.sequence;
  }
  if (keeper == kKeptByLog && lane.link->peer_level() >= kLevelOfFinalAnswers)
    message.deadline = lane.link->log_time() + (limits::kTakeArrivesWithin + request.transfer_time()).count();
  if (keeper == kKeptByLog && delivery.lost_link != 0 && delivery.lost_link != lane.link->id())
    delivery.has_stray_copy = true;
  const bool is_kept = keeper == std::exchange(delivery.reply_keeper, keeper) &&
                       world_.clock.turn_time() <= delivery.reply_kept_until;
  if (delivery.reply_kept_until == MonoTime() || is_kept) return;
  delivery.reply_kept_until = {};
  handler_.report_lost_elements(first_key_of(request),
                                "a reply was lost with its connection, and the shard cannot repeat it");
}

// The server may have been restarted since a client has sent them.
void ShardUpstream::tell_scripts(Lane& lane, const UpstreamRequest& request) const {
  if (options_.scripts == nullptr || request.names_unknown_script) return;
  if (const auto now = options_.scripts->generation(); std::exchange(lane.scripts_generation, now) != now)
    lane.scripts.clear();
  const std::vector<std::string_view> args = sink_arguments(request.arguments.view());
  for_each_script_name(*request.row, args, [&](std::string_view given) {
    const std::string name = to_lower(given);
    const std::string told =
        request.origin.tenant == kNoTenant ? name : fmt::format("{} {}", name, request.origin.tenant);
    if (lane.scripts.contains(told)) return;
    const auto text = options_.scripts->find(request.origin.tenant, name);
    if (text == nullptr || !lane.link->reserve(text->size())) return;
    write_message(lane.link->output(),
                  ScriptMessage{*text, options_.scripts->is_loaded(request.origin.tenant, name),
                                request.origin.tenant});
    if (lane.scripts.size() >= limits::scripts_max) lane.scripts.clear();
    lane.scripts.insert(told);
  });
}

// --- parked and abandoned requests ---

void ShardUpstream::send_parked(Lane& lane, bool renews_deadlines) {
  while (!lane.parked.empty() && is_open(lane) && !congested(lane) && !is_held_up(lane)) {
    UpstreamRequest& request = take_parked(lane);
    if (renews_deadlines) renew_deadline(request);
    if (!refuse_if_unfit(lane, request)) write(lane, request);
  }
}

void ShardUpstream::return_parked() {
  for (Lane& lane : lanes_) return_parked(lane);
}

void ShardUpstream::return_parked(Lane& lane) {
  while (!lane.parked.empty()) handler_.requeue(take_parked(lane));
}

void ShardUpstream::forget(UpstreamRequest& request) {
  Lane& lane = lanes_[request.attempt.lane];
  if (request.place == RequestPlace::kParked) {
    const auto found = std::find(lane.parked.begin(), lane.parked.end(), &request);
    INVARIANT(found != lane.parked.end());
    take_parked(lane, static_cast<std::size_t>(found - lane.parked.begin()));
    return;
  }
  detach(request);
  lane.waiting.erase(request.attempt.number);
  const std::uint64_t end = request.attempt.number + request.commands();
  for (auto number = std::max(request.attempt.number, lane.first_number); number < end; ++number)
    lane.in_flight[number - lane.first_number] = nullptr;
  // Even a command in flight may have begun to block.
  if (request.may_wait()) end_wait(request);
}

void ShardUpstream::end_wait(const UpstreamRequest& request) {
  end_wait(lanes_[request.attempt.lane], request.attempt.number);
}

void ShardUpstream::end_wait(const Lane& lane, std::uint64_t number) {
  if (!lane.link->up()) return;
  write_message(lane.link->output(), EndWaitMessage{number});
  lane.link->flush();
}

// --- what happens on links ---

void ShardUpstream::on_link_up(PeerLink& link) {
  hear_leader(link.leadership());
  Lane* lane = lane_of(link);
  if (lane == nullptr) return;
  note_open(*lane);
  send_parked(*lane);
}

// These requests have only waited for their turn, which does not count towards their deadlines.
void ShardUpstream::on_link_drained(PeerLink& link) {
  if (link.lag().lagged_at() > lagged_at_) [[unlikely]] {
    lagged_at_ = link.lag().lagged_at();
    if (options_.lagging_shards != nullptr) options_.lagging_shards->record(shard_.name, lagged_at_);
  }
  if (Lane* lane = lane_of(link)) send_parked(*lane, /*renews_deadlines=*/true);
}

void ShardUpstream::on_link_down(PeerLink& link) {
  Lane* lane = lane_of(link);
  if (lane == nullptr) return;
  note_open(*lane);
  lose(*lane, link.said_goodbye(), link.down_reason());
}

void ShardUpstream::lose(Lane& lane, bool unexecuted, const std::string& reason) {
  lane.scripts.clear();
  if ((std::exchange(lane.tracking, 0) & kTracksReads) != 0 && !broken("lost-link-silent"))
    handler_.on_tracking_lost(*this);
  std::vector<UpstreamRequest*> lost;
  lost.reserve(lane.waiting.size());
  for (const auto& [number, request] : lane.waiting) lost.push_back(request);
  lane.waiting.clear();
  for (UpstreamRequest* const& request : lane.in_flight) {
    if (request != nullptr && request->is_run()) take_apart(*request);  // which replaces it
    if (request != nullptr) lost.push_back(request);
  }
  for (UpstreamRequest* request : lost) {
    detach(*request);
    if (request->may_wait() && !unexecuted) request->delivery.lost_link = lane.link->id();
  }
  lane.first_number += lane.in_flight.size();
  lane.in_flight.clear();
  lane.window.advance_to(lane.first_number);
  if (lost.empty()) return;
  return_parked(lane);
  handler_.on_requests_lost(*this, lost, unexecuted, reason);
}

UpstreamRequest* ShardUpstream::in_flight_at(const Lane& lane, std::uint64_t number) {
  const std::uint64_t offset = number - lane.first_number;
  return offset < lane.in_flight.size() ? lane.in_flight[offset] : nullptr;
}

void ShardUpstream::drop_answered(Lane& lane) {
  while (!lane.in_flight.empty() && lane.in_flight.front() == nullptr) {
    lane.in_flight.pop_front();
    ++lane.first_number;
  }
  lane.window.advance_to(lane.first_number);
  if (!lane.in_flight.empty()) lane.in_flight.front()->prefetch();
}

void ShardUpstream::take_late_reply(Lane& lane, const ReplyMessage& message) {
  const auto found = lane.waiting.find(message.request);
  if (found == lane.waiting.end()) {
    // It was ended while it waited for a lock, where its server does not look for it.
    if (message.status == ReplyStatus::kWaits) end_wait(lane, message.request);
    return;
  }
  if (message.status == ReplyStatus::kWaits) return;
  UpstreamRequest& request = *lane.waiting.extract(found).mapped();
  detach(request);
  handler_.on_request_replied(request, message.status, classify_reply(message.reply, request.row->name));
}

void ShardUpstream::on_link_event(PeerLink& link, const EventMessage& event) {
  if (event.requests.empty()) return handler_.on_invalidations(event.text);
  const Lane& lane = *lane_of(link);
  for (const std::uint64_t number : event.requests) {
    // Clients may go meanwhile.
    if (const auto found = lane.waiting.find(number); found != lane.waiting.end())
      found->second->origin.sink->on_event(found->second->origin.tag, event.channel, event.text);
  }
}

void ShardUpstream::on_link_event_skipped(PeerLink& link, std::span<const std::uint64_t> requests) {
  if (requests.empty()) return handler_.on_invalidations({});
  const Lane& lane = *lane_of(link);
  for (const std::uint64_t number : requests) {
    if (const auto found = lane.waiting.find(number); found != lane.waiting.end())
      found->second->origin.sink->on_event_skipped(found->second->origin.tag);
  }
}

void ShardUpstream::on_link_reply_skipped(PeerLink& link, std::uint64_t number) {
  const Lane& lane = *lane_of(link);
  const UpstreamRequest* request = in_flight_at(lane, number);
  // The frame may have said that the command waits.
  if (request != nullptr && request->may_wait()) end_wait(*request);
  if (const auto found = lane.waiting.find(number); found != lane.waiting.end()) request = found->second;
  if (request == nullptr) return;
  const CommandRow* row =
      request->is_run() ? request->run.commands()[number - request->attempt.number].row : request->row;
  on_link_reply(link, {number, ReplyStatus::kDone, reply_too_large(row->is_read_only())});
}

void ShardUpstream::on_link_reply(PeerLink& link, const ReplyMessage& message) {
  Lane& lane = *lane_of(link);
  UpstreamRequest* request = in_flight_at(lane, message.request);
  if (request == nullptr) return take_late_reply(lane, message);
  if (request->is_run() && message.status == ReplyStatus::kDone) {
    take_run_replies(*request, message.request, {&message.reply, 1});
    return;
  }
  if (request->is_run()) take_apart(*request);
  request = std::exchange(lane.in_flight[message.request - lane.first_number], nullptr);
  if (message.status == ReplyStatus::kDone || message.status == ReplyStatus::kWaits)
    record_pace(lane, *request, message.request + 1);
  drop_answered(lane);
  if (message.status == ReplyStatus::kWaits) {
    lane.waiting.emplace(request->attempt.number, request);
    return handler_.on_request_replied(*request, message.status, {message.reply});
  }
  detach(*request);
  const TypedReply reply = classify_reply(message.reply, request->row->name);
  if (reply.error == ErrorKind::kScriptMissing) lane.scripts.clear();
  if (reply.error == ErrorKind::kDiskFull)
    no_chains_until_ = world_.clock.turn_time() + limits::kChainPauseForFullDisk;
  latency_.record(static_cast<std::uint64_t>((world_.clock.turn_time() - request->attempt.sent_at).count()));
  const bool is_late = message.status == ReplyStatus::kTooLate ||
                       message.status == ReplyStatus::kLateEndsSeries ||
                       message.status == ReplyStatus::kSeriesEnded;
  if (is_late) record_late_attempt(lane, *request);
  // It is sent again, and so is what its client has sent after it: in their order.
  if (message.status == ReplyStatus::kNotLeader || is_late) return_parked(lane);
  handler_.on_request_replied(*request, message.status, reply);
}

}  // namespace ringhold
