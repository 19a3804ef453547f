#include "cluster/upstream/client_pipeline.h"

#include <algorithm>
#include <utility>

#include "cluster/peer/messages.h"
#include "cluster/upstream/router.h"
#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/base/slot.h"

namespace ringhold {

namespace {

// A client with a node's certificate still gets only client rights: the node role is for peers.
Role role_at_shard(const ClientCommand& command) {
  return std::min(command.role, Role::kAdmin);
}

// A reply that is made here, not by a shard.
void answer_error(const ClientCommand& command, ReplySink& sink, std::uint64_t tag, std::string_view error) {
  ByteBuffer reply;
  ReplyWriter(reply, RespVersion::k2).error(error);
  ByteBuffer arguments;
  encode_arguments(arguments, command.args);
  sink.on_reply(tag, reply.view(), arguments.view());
}

}  // namespace

std::vector<std::string_view> sink_arguments(std::string_view arguments) {
  std::vector<std::string_view> args;
  if (!arguments.empty()) INVARIANT(decode_arguments(arguments, args));
  return args;
}

ClientPipeline::ClientPipeline(Router& router, std::uint64_t client)
    : router_(router), client_(client), lane_(router.take_lane()) {}

ClientPipeline::~ClientPipeline() {
  router_.forget_pipeline(*this);
  while (first_ != nullptr) {
    UpstreamRequest& request = *first_;
    unlink(request);
    router_.cancel(request);
  }
  router_.return_lane(lane_);
}

void ClientPipeline::submit(const ClientCommand& command, ReplySink& sink, std::uint64_t tag) {
  if (command.row.routing == Routing::kScatter) {
    start(make_request(command, sink, tag));
    return;
  }
  if (command.row.routing == Routing::kShard) return submit_to_named_shard(command, sink, tag);
  std::vector<std::uint32_t>& positions = key_positions_;
  if (const Result<void> found = key_positions(command.row, command.args, positions); !found) {
    answer_error(command, sink, tag, found.error().message);
    return;
  }
  INVARIANT(!positions.empty());
  const Database database = command.database;
  const Slot slot = slot_of(command.args[positions.front()], database);
  const bool one_slot = std::all_of(positions.begin() + 1, positions.end(), [&](std::uint32_t at) {
    return slot_of(command.args[at], database) == slot;
  });
  const bool fits =
      command.may_join_run && one_slot && command.stamp.session == 0 && fits_into_run(command.row);
  if (fits && outstanding_ > 0 && join_run(command, slot, sink, tag)) return;
  const bool is_sharded = !router_.is_alone() && !database.is_whole();
  if (!one_slot && command.row.routing != Routing::kSplit && is_sharded) {
    answer_error(command, sink, tag, kCrossSlot);
    return;
  }
  UpstreamRequest& request = make_request(command, sink, tag);
  request.slot = slot;
  request.many_slots = !one_slot || (command.row.keys.patterns && !is_sharded);
  request.may_begin_run = fits;
  start(request);
}

// The command joins only if start() would write it to the link at once, right behind the run and with the
// same head.
bool ClientPipeline::join_run(const ClientCommand& command, Slot slot, const ReplySink& sink,
                              std::uint64_t tag) {
  const bool is_held = scattered_ > 0 || !settled() || must_follow_read(command.row, slot);
  if (is_held && !broken(Bug::kRunOvertakesHeld)) return false;
  ShardUpstream* upstream = router_.upstream_of(slot);
  UpstreamRequest* request = upstream == nullptr ? nullptr : upstream->open_run(lane_, command.row);
  if (request == nullptr || request->pipeline != this || request->sink != &sink ||
      request->resp != command.resp || request->tracking != command.tracking ||
      request->role != role_at_shard(command) ||
      (request->database != command.database && !broken(Bug::kRunIgnoresDatabase)))
    return false;
  ByteBuffer& arguments = request->arguments;
  const std::size_t start = arguments.size();
  std::size_t bytes = start + command.args.size();
  for (const std::string_view argument : command.args) bytes += argument.size();
  if (bytes > limits::kRunBytesMax) return false;

  const auto end = [&arguments] { return static_cast<std::uint32_t>(arguments.size()); };
  if (!request->is_run()) {
    request->run.add({request->row, request->tag, request->order, end(), request->slot});
    arguments.prepare(last_run_bytes_);
  }
  if (command.row.is_read_only() && !request->has_reads()) ++reads_;
  encode_arguments(arguments, command.args);
  request->run.add({&command.row, tag, next_order_++, end(), slot});
  argument_bytes_ += arguments.size() - start;
  upstream->extend_run(*request, arguments.view().substr(start));
  router_.count_request();
  return true;
}

void ClientPipeline::submit_to_slot(const ClientCommand& command, Slot slot, ReplySink& sink,
                                    std::uint64_t tag) {
  UpstreamRequest& request = make_request(command, sink, tag);
  request.slot = slot;
  start(request);
}

void ClientPipeline::submit_to_shard(const ClientCommand& command, const std::string& shard, ReplySink& sink,
                                     std::uint64_t tag) {
  UpstreamRequest& request = make_request(command, sink, tag);
  request.shard = shard;
  start(request);
}

void ClientPipeline::submit_to_named_shard(const ClientCommand& command, ReplySink& sink, std::uint64_t tag) {
  if (router_.topology() == nullptr)
    return answer_error(command, sink, tag, "CLUSTERDOWN no topology is known yet");
  for (const Shard& shard : router_.topology()->shards) {
    if (router_.is_alone() || shard.id.hex() == command.args[kShardArgument])
      return submit_to_shard(command, shard.name, sink, tag);
  }
  answer_error(command, sink, tag, kNoSuchShard);
}

void ClientPipeline::link(UpstreamRequest& request) {
  request.previous = nullptr;
  request.next = first_;
  if (first_ != nullptr) first_->previous = &request;
  first_ = &request;
  ++requests_;
  argument_bytes_ += request.arguments.size();
  if (request.has_reads()) ++reads_;
  if (request.row->routing == Routing::kScatter) ++scattered_;
  if (request.may_wait()) waits_[request.tag] = &request;
}

void ClientPipeline::unlink(UpstreamRequest& request) {
  (request.previous == nullptr ? first_ : request.previous->next) = request.next;
  if (request.next != nullptr) request.next->previous = request.previous;
  --requests_;
  argument_bytes_ -= request.arguments.size();
  if (request.has_reads()) --reads_;
  if (request.row->routing == Routing::kScatter) --scattered_;
  if (request.may_wait()) waits_.erase(request.tag);
}

UpstreamRequest& ClientPipeline::make_request(const ClientCommand& command, ReplySink& sink,
                                              std::uint64_t tag) {
  UpstreamRequest& request = router_.allocate();
  request.client = client_;
  request.lane = lane_;
  request.row = &command.row;
  request.resp = command.resp;
  request.role = role_at_shard(command);
  request.stamp = command.stamp;
  // Numbered apart: others would have to be remembered for as long as this one waits.
  if (request.may_wait()) {
    request.stamp = next_wait_stamp();
    const bool has_keys = request.row->routing == Routing::kKeys && !request.row->has(kPubSub);
    request.looks_until = has_keys ? request.began_at + limits::kFirstLookTime : MonoTime{};
  }
  if (request.row->has(kPubSub))
    request.retry_until = command.keeps_retrying ? MonoTime::max() : request.began_at;
  request.database = command.database;
  request.tenant = tenant_;
  request.tracking = command.tracking;
  request.pipeline = this;
  request.sink = &sink;
  request.tag = tag;
  request.order = next_order_++;
  encode_arguments(request.arguments, command.args);
  if (request.arguments.size() > limits::kMiB) router_.allow_for_transfer(request);
  link(request);
  return request;
}

Stamp ClientPipeline::next_wait_stamp() {
  if (wait_stamp_.session == 0) wait_stamp_.session = router_.random_session();
  wait_stamp_.acknowledged_below = ++wait_stamp_.sequence;
  return wait_stamp_;
}

// The one before is finished: see must_keep_place.
Stamp ClientPipeline::next_flush_stamp() {
  if (flush_stamp_.session == 0) flush_stamp_.session = router_.random_session();
  return {flush_stamp_.session, 0, flush_stamp_.sequence + 1, 0, StampSharing::kNumbered};
}

void ClientPipeline::end_wait(std::uint64_t tag) {
  if (const auto found = waits_.find(tag); found != waits_.end()) router_.end_wait(*found->second);
}

std::vector<std::uint64_t> ClientPipeline::leave_waits_to(ReplySink& sink) {
  std::vector<std::uint64_t> tags;
  if (requests_ != waits_.size() || !stand_ins_.empty()) return tags;
  for (const auto& [tag, request] : waits_) {
    request->sink = &sink;
    request->looks_until = {};
    tags.push_back(tag);
  }
  return tags;
}

bool ClientPipeline::settled() const {
  return !routing_ && held_.empty() && retry_.empty() && outcome_checks_ == 0 &&
         (outstanding_ == 0 || route_changes_ == router_.route_changes() || !is_ordered_);
}

namespace {

// Sent to its shard or about to be, and not answered yet.
bool is_in_flight(const UpstreamRequest& request) {
  return request.state == UpstreamRequest::State::kInFlight ||
         request.state == UpstreamRequest::State::kParked;
}

// Nullopt if the request has several.
std::optional<Slot> only_slot(const UpstreamRequest& request) {
  if (request.many_slots || request.row->routing == Routing::kScatter) return std::nullopt;
  return request.slot;
}

// Whether a write to the slot (nullopt: to several) could change what the request reads.
bool reads_slot(const UpstreamRequest& request, std::optional<Slot> slot) {
  if (!request.has_reads()) return false;
  if (!slot || !only_slot(request)) return true;
  return request.is_run() ? request.run.is_reading(*slot) : request.slot == *slot;
}

}  // namespace

// A client that hears a message can read all that its sender wrote before it, on any shard.
bool ClientPipeline::must_follow_write(const UpstreamRequest& request) const {
  // Nor does it wait for what it has written itself: XREAD … $.
  const bool follows = request.row->id == CommandId::kSendMessage || request.row->id == CommandId::kXreadWait;
  if (!follows || broken(Bug::kMessageOvertakesWrite)) return false;
  for (const UpstreamRequest* other = first_; other != nullptr; other = other->next) {
    if (is_in_flight(*other) && (other->row->is_write() || other->run.has_writes())) return true;
  }
  return false;
}

bool ClientPipeline::must_follow_read(const CommandRow& row, std::optional<Slot> slot) const {
  if (reads_ == 0 || row.is_read_only() || !router_.retries_writes()) return false;
  if (broken(Bug::kWriteOvertakesRead)) return false;
  for (const UpstreamRequest* other = first_; other != nullptr; other = other->next) {
    if (is_in_flight(*other) && reads_slot(*other, slot)) return true;
  }
  return false;
}

bool ClientPipeline::must_keep_place(const UpstreamRequest& request) const {
  if (scattered_ == 0 || broken(Bug::kScatterOvertaken)) return false;
  for (const UpstreamRequest* other = first_; other != nullptr; other = other->next) {
    if (other->order >= request.order || other->state == UpstreamRequest::State::kWaiting) continue;
    if (request.row->passes_scripts() && runs_scripts(*other->row)) continue;
    const bool is_for_all =
        request.row->routing == Routing::kScatter || other->row->routing == Routing::kScatter;
    // Not is_read_only(): SCRIPT LOAD and the like may be repeated, but they change something.
    const bool both_read =
        request.row->has(kReadOnly) && other->row->has(kReadOnly) && !other->run.has_writes();
    if (is_for_all && !both_read) return true;
  }
  return false;
}

bool ClientPipeline::must_wait(UpstreamRequest& request) const {
  if (!is_ordered_) return false;
  if (!must_keep_place(request))
    return must_follow_read(*request.row, only_slot(request)) || must_follow_write(request);
  request.is_queued = true;
  return true;
}

void ClientPipeline::start(UpstreamRequest& request) {
  if (must_wait(request) || !settled()) {
    request.state = UpstreamRequest::State::kHeld;
    held_.push_back(&request);
    return;
  }
  route_changes_ = router_.route_changes();
  UpstreamRequest* const one = &request;
  route_all({&one, 1});
}

void ClientPipeline::on_passed(std::uint16_t shard_index, std::uint64_t order) {
  std::uint64_t& highest = passed_[shard_index % passed_.size()];
  highest = std::max(highest, order);
}

void ClientPipeline::on_split_off(UpstreamRequest& request) {
  link(request);
  ++outstanding_;
}

void ClientPipeline::on_done(UpstreamRequest& request) {
  if (request.is_run()) last_run_bytes_ = request.arguments.size();
  if (request.state == UpstreamRequest::State::kInFlight && !request.is_run())
    on_passed(request.shard_index, request.order);
  unlink(request);
  switch (request.state) {
    case UpstreamRequest::State::kHeld:
      held_.erase(std::find(held_.begin(), held_.end(), &request));
      break;
    case UpstreamRequest::State::kRetry:
      retry_.erase(std::find(retry_.begin(), retry_.end(), &request));
      break;
    case UpstreamRequest::State::kWaiting:
      break;
    default:
      --outstanding_;
      break;
  }
}

void ClientPipeline::on_waits(UpstreamRequest& request, std::string_view arguments) {
  if (!arguments.empty()) {
    argument_bytes_ -= request.arguments.size();
    request.arguments.clear();
    request.arguments.append(arguments);
    argument_bytes_ += request.arguments.size();
  }
  on_passed(request.shard_index, request.order);
  --outstanding_;
  request.state = UpstreamRequest::State::kWaiting;
}

void ClientPipeline::on_retry(UpstreamRequest& request) {
  if (request.may_have_run) on_passed(request.shard_index, request.order);
  if (request.state == UpstreamRequest::State::kWaiting) {
    request.sink->on_interrupted(request.tag);
  } else {
    --outstanding_;
  }
  request.state = UpstreamRequest::State::kRetry;
  retry_.push_back(&request);
}

// If no command of this client is in flight, sends all held ones in order. Routing may fail a request at
// once, and its reply may cause new commands; those are held, and sent in a further round.
void ClientPipeline::release_if_clear() {
  if (routing_) return;
  while ((outstanding_ == 0 || !is_ordered_) && (!held_.empty() || !retry_.empty())) {
    const bool bounced_just_now = !retry_.empty() && route_changes_ == router_.route_changes() && !may_retry_;
    if (bounced_just_now) return;
    may_retry_ = false;
    std::vector<UpstreamRequest*> ready = std::exchange(retry_, {});
    ready.insert(ready.end(), held_.begin(), held_.end());
    held_.clear();
    std::stable_sort(ready.begin(), ready.end(),
                     [](const UpstreamRequest* a, const UpstreamRequest* b) { return a->order < b->order; });
    route_changes_ = router_.route_changes();
    outstanding_ += ready.size();
    for (UpstreamRequest* request : ready) request->state = UpstreamRequest::State::kRouting;
    routing_ = true;
    auto next = ready.begin();
    while (next != ready.end() && !must_wait(**next)) {
      router_.leave_queue(**next);
      router_.route(**next++);
      if (outcome_checks_ > 0) break;
    }
    // The rest waits for another round.
    outstanding_ -= static_cast<std::size_t>(ready.end() - next);
    for (auto held = next; held != ready.end(); ++held) (*held)->state = UpstreamRequest::State::kHeld;
    held_.insert(held_.begin(), next, ready.end());
    routing_ = false;
  }
}

void ClientPipeline::route_all(std::span<UpstreamRequest* const> requests) {
  outstanding_ += requests.size();
  const bool outermost = !std::exchange(routing_, true);
  for (UpstreamRequest* request : requests) router_.route(*request);
  if (!outermost) return;
  routing_ = false;
  release_if_clear();
}

UpstreamRequest& ClientPipeline::make_part(const UpstreamRequest& whole,
                                           std::span<const std::string_view> args, ReplySink& sink,
                                           std::uint64_t tag) {
  const Stamp given = whole.stamps == nullptr ? whole.stamp : Stamp();
  UpstreamRequest& part = make_request(
      {*whole.row, args, whole.resp, whole.role, given, whole.database, whole.tracking}, sink, tag);
  router_.advance_deadline(part, whole.deadline);
  part.is_part = true;
  part.order = whole.order;
  part.retries = whole.retries;
  part.may_have_run = whole.may_have_run;
  return part;
}

bool ClientPipeline::overloaded() const {
  return argument_bytes_ > limits::kInFlightBytesMax || parked_ > 0 || !held_.empty() || !retry_.empty();
}

void ClientPipeline::remove_stand_in(const StandIn& stand_in) {
  const auto removed = std::erase_if(stand_ins_, [&](const auto& held) { return held.get() == &stand_in; });
  INVARIANT(removed == 1);
}

StandIn::StandIn(Router& router, const UpstreamRequest& request)
    : router_(router),
      pipeline_(*request.pipeline),
      row_(*request.row),
      resp_(request.resp),
      role_(request.role),
      sink_(*request.sink),
      tag_(request.tag),
      order_(request.order),
      retries_(request.retries),
      deadline_(request.deadline) {}

UpstreamRequest& StandIn::make_in_place(const ClientCommand& command, ReplySink& sink, std::uint64_t tag) {
  UpstreamRequest& request = pipeline_.make_request(command, sink, tag);
  request.order = order_;
  request.retries = retries_;
  router_.advance_deadline(request, deadline_);
  return request;
}

void StandIn::answer(std::string_view reply) {
  ReplySink& sink = sink_;
  const std::uint64_t tag = tag_;
  const ByteBuffer arguments = std::move(arguments_);
  pipeline_.remove_stand_in(*this);  // this object is gone from here on
  sink.on_reply(tag, reply, arguments.view());
}

}  // namespace ringhold
