#include "cluster/upstream/sender.h"

#include "cluster/peer/messages.h"
#include "cluster/upstream/router.h"
#include "cluster/upstream/script_texts.h"
#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/text.h"
#include "common/command/envelopes.h"
#include "common/command/script_names.h"

namespace ringhold {

namespace {

// Returns true if the request calls scripts by hash, and this process knows the text of none of them.
bool names_unknown_script(const UpstreamRequest& request, ScriptTexts* scripts) {
  if (scripts == nullptr || !runs_scripts(*request.row)) return false;
  std::size_t names = 0;
  std::size_t unknown = 0;
  for_each_script_name(*request.row, sink_arguments(request.arguments.view()), [&](std::string_view name) {
    ++names;
    if (scripts->find(request.origin.tenant, to_lower(name)) == nullptr) ++unknown;
  });
  return names > 0 && unknown == names;
}

}  // namespace

Sender::~Sender() {
  router_.forget_sender(*this);
  backlog_.take_queue();
  while (backlog_.first != nullptr) router_.cancel(*backlog_.first);
  stand_ins_.clear();
}

void Sender::answer_error(const ClientCommand& command, ReplySink& sink, std::uint64_t tag,
                          std::string_view error, ErrorKind kind) {
  sink.on_reply(tag, {encode_error(error), CommandOutcome::kNotExecuted, kind},
                encoded_arguments(command.args).view());
}

void Sender::submit(const ClientCommand& command, ReplySink& sink, std::uint64_t tag) {
  if (command.row.routing == Routing::kScatter) return start(make_request(command, sink, tag));
  if (command.row.routing != Routing::kShard) return submit_on_keys(command, sink, tag);
  if (router_.topology() == nullptr)
    return answer_error(command, sink, tag, "CLUSTERDOWN no topology is known yet",
                        ErrorKind::kShardUnavailable);
  for (const Shard& shard : router_.topology()->shards) {
    if (router_.is_alone() || shard.id.hex() == command.args[kShardArgument])
      return submit_to_shard(command, shard.name, sink, tag);
  }
  answer_error(command, sink, tag, kNoSuchShard, ErrorKind::kShardUnavailable);
}

void Sender::submit_to_slot(const ClientCommand& command, Slot slot, ReplySink& sink, std::uint64_t tag) {
  UpstreamRequest& request = make_request(command, sink, tag);
  request.target.slot = slot;
  start(request);
}

void Sender::submit_to_shard(const ClientCommand& command, const std::string& shard, ReplySink& sink,
                             std::uint64_t tag) {
  UpstreamRequest& request = make_request(command, sink, tag);
  request.shard = shard;
  start(request);
}

[[gnu::noinline, gnu::flatten]] UpstreamRequest& Sender::make_request(const ClientCommand& command,
                                                                      ReplySink& sink, std::uint64_t tag) {
  if (!std::exchange(is_busy_, true)) {
    if (idle() && stand_ins_.empty() && !keeps_lane_) lane_ = router_.lanes().choose();
    router_.lanes().add_busy(lane_);
  }
  // An invalidation must arrive on the same link as the write that caused it, before that write's reply.
  if (command.tracking != 0) keep_lane();
  UpstreamRequest& request = router_.allocate();
  request.row = &command.row;
  request.context = command.context();
  request.origin = {this, &sink, tag, next_order_++, tenant_};
  request.attempt.lane = broken("lane-changed-in-flight") ? router_.lanes().choose() : lane_;
  request.stamp = command.stamp;
  if (request.may_wait()) prepare_blocking_request(request, command);
  encode_arguments(request.arguments, command.args);
  if (request.arguments.size() > limits::kMiB) request.delivery.deadline += request.transfer_time();
  backlog_.add(request);
  return request;
}

UpstreamRequest& Sender::make_part(const ClientCommand& command, ReplySink& sink, std::uint64_t tag,
                                   std::uint64_t order) {
  UpstreamRequest& request = make_request(command, sink, tag);
  --next_order_;
  request.origin.order = order;
  return request;
}

void Sender::record_repeated_read(UpstreamRequest& request) {
  request.delivery.is_read_again = true;
  request.delivery.is_overtaken_read = false;
  for (UpstreamRequest* later = backlog_.first; later != nullptr; later = later->next) {
    if (later->place == RequestPlace::kInParts && later->origin.order > request.origin.order &&
        later->shares_keys_with(request))
      later->delivery.is_overtaken_read = true;
  }
}

bool Sender::may_have_overtaken_read(const UpstreamRequest& request) const {
  return request.delivery.is_overtaken_read || backlog_.any_of([&request](const UpstreamRequest& other) {
    return other.origin.order < request.origin.order && other.row->id == CommandId::kAtomicRo &&
           other.shares_keys_with(request);
  });
}

// The stamps of blocking commands have their own session id. If they used the router's, the shard would have
// to keep all later replies for as long as a command blocks.
[[gnu::noinline]] void Sender::prepare_blocking_request(UpstreamRequest& request,
                                                        const ClientCommand& command) {
  if (wait_stamp_.session == 0) wait_stamp_.session = router_.random_session();
  wait_stamp_.acknowledged_below = ++wait_stamp_.sequence;
  request.stamp = wait_stamp_;
  blocking_requests_[request.origin.tag] = &request;
  Delivery& delivery = request.delivery;
  const CommandRow* own = command.row.id == CommandId::kTakeTurn
                              ? find_command_row(only_command_in(command.row, command.args))
                              : &command.row;
  delivery.takes_elements = own != nullptr && !command.fails_if_unreachable &&
                            (own->group == CommandGroup::kList || own->group == CommandGroup::kSortedSet);
  if (command.keeps_retrying) delivery.retry_until = MonoTime::max();
  if (command.row.has(kPubSub)) return;
  if (command.row.routing == Routing::kKeys)
    delivery.first_check_until = delivery.began_at + limits::kFirstLookTime;
  if (!command.fails_if_unreachable) delivery.retry_until = delivery.began_at + limits::kWaitPatience;
  delivery.began_at = command.waits_since.value_or(delivery.began_at);
}

// The new stamp tells the shards that they may drop their replies to the previous flush. That is safe because
// every command waits for earlier flushes, so the previous flush has ended.
Stamp Sender::next_flush_stamp() {
  if (flush_stamp_.session == 0) flush_stamp_.session = router_.random_session();
  return {flush_stamp_.session, 0, flush_stamp_.sequence + 1, 0, StampSharing::kNumbered};
}

[[gnu::flatten]] void Sender::remove(UpstreamRequest& request) {
  const bool is_last = request.is_alone() && stand_ins_.empty();
  if (is_last) {
    recent_effects_.forget_all(next_order_);
  } else if (request.place == RequestPlace::kInFlight && !request.is_run()) {
    record_effect(request);
  }
  backlog_.remove(request);
  if (request.may_wait()) blocking_requests_.erase(request.origin.tag);
  if (idle()) become_idle();
}

// Returns the shard and slot that the request may have changed. In an unsharded database, and if one shard owns
// all slots, a script may use any key, so no slot is returned. For a transaction across shards, only the slot
// that routes it is returned. That is enough, because commands on its other slots wait for the transaction.
RecentEffects::Command Sender::scope_of(const UpstreamRequest& request) const {
  const bool is_sharded = !router_.route_state().has_one_owner && !request.context.database.is_whole() &&
                          !request.target.locks_all_keys;
  const bool has_one_slot =
      is_sharded && ((request.is_plain() && !request.target.many_slots) || is_atomic(*request.row));
  return {request.origin.order, request.attempt.shard_index,
          has_one_slot ? std::optional(request.target.slot) : std::nullopt};
}

bool Sender::was_overtaken(const UpstreamRequest& request) const {
  return recent_effects_.may_have_overtaken(scope_of(request));
}

void Sender::begin_series_if_due() {
  if (!has_series_ended_ || backlog_.outstanding > 0) return;
  has_series_ended_ = false;
  ++series_;
}

void Sender::become_idle() {
  has_set_aside_ = false;
  if (std::exchange(is_busy_, false)) router_.lanes().remove_busy(lane_);
}

void Sender::remove_stand_in(const ReplySink& stand_in) {
  const auto removed = std::erase_if(stand_ins_, [&](const auto& held) { return held.get() == &stand_in; });
  INVARIANT(removed == 1);
}

bool Sender::fail_if_forbidden(UpstreamRequest& request) {
  if (request.origin.order >= rights_check_below_order_) return false;
  const std::string why = rights_check_(request);
  if (why.empty()) return false;
  const NextStep step = router_.handle(request, DeliveryEvent::kForbidden, "this connection has lost rights");
  if (step == NextStep::kPassError) router_.fail(request, why);
  return step != NextStep::kContinue;
}

void Sender::record_timeout() {
  const MonoTime now = router_.world().clock.turn_time();
  if (now > last_timeout_at_ + 2 * router_.deadline()) first_timeout_at_ = now;
  last_timeout_at_ = now;
}

// Commands that were sent together time out together, which does not count as repeated timeouts.
bool Sender::keeps_timing_out() const {
  return last_timeout_at_ - first_timeout_at_ >= router_.deadline() / 2 &&
         router_.world().clock.turn_time() < last_timeout_at_ + router_.deadline();
}

// --- blocking commands ---

void Sender::on_blocked(UpstreamRequest& request, std::string_view arguments) {
  if (!arguments.empty() && !broken("end-asked-anew")) {
    backlog_.argument_bytes += arguments.size() - request.arguments.size();
    request.arguments.clear();
    request.arguments.append(arguments);
  }
  record_effect(request);
  move(request, RequestPlace::kBlocked);
  if (backlog_.outstanding == 0) become_idle();
}

void Sender::end_wait(std::uint64_t tag) {
  if (const auto found = blocking_requests_.find(tag); found != blocking_requests_.end())
    router_.handle(*found->second, DeliveryEvent::kClientTimeout);
}

void Sender::leave_wait(std::uint64_t tag) {
  const auto found = blocking_requests_.find(tag);
  if (found == blocking_requests_.end()) return;
  found->second->delivery.is_client_gone = found->second->delivery.takes_elements;
  router_.handle(*found->second, DeliveryEvent::kClientTimeout, "the client has closed its connection");
}

void Sender::cancel_wait(std::uint64_t tag) {
  if (const auto found = blocking_requests_.find(tag); found != blocking_requests_.end())
    router_.cancel(*found->second);
}

std::vector<std::uint64_t> Sender::leave_waits_to(ReplySink& sink) {
  on_sent_ = nullptr;
  reserve_memory_ = nullptr;
  std::vector<std::uint64_t> tags;
  if (blocking_requests_.empty()) return tags;
  if (backlog_.requests != blocking_requests_.size() || !stand_ins_.empty()) cancel_non_blocking_commands();
  for (const auto& [tag, request] : blocking_requests_) {
    request->origin.sink = &sink;
    request->delivery.first_check_until = {};
    tags.push_back(tag);
  }
  return tags;
}

void Sender::cancel_non_blocking_commands() {
  for (UpstreamRequest* next = backlog_.first; next != nullptr;) {
    UpstreamRequest& request = *std::exchange(next, next->next);
    if (!request.may_wait()) router_.cancel(request);
  }
  stand_ins_.clear();
  // The retry of a blocking command may have been held behind the cancelled commands.
  release_soon();
}

// --- the queue ---

[[gnu::noinline]] void Sender::start(UpstreamRequest& request) {
  if (holds(request)) {
    request.names_unknown_script = names_unknown_script(request, router_.scripts());
    move(request, RequestPlace::kHeld);
    needs_another_release_ = true;
    if (!backlog_.is_routing) release_soon();
    return;
  }
  begin_series_if_due();
  backlog_.has_sent_chain = false;
  backlog_.route_changes = router_.route_state().changes;
  route_all(std::array{&request});
}

void Sender::route_all(std::span<UpstreamRequest* const> requests) {
  for (UpstreamRequest* request : requests) move(*request, RequestPlace::kRouting);
  const bool is_outermost = !std::exchange(backlog_.is_routing, true);
  for (UpstreamRequest* request : requests) router_.route(*request);
  if (!is_outermost) return;
  backlog_.is_routing = false;
  release_if_clear();
}

// More replies may be in the same input, so sending the queued commands is deferred until all of those have
// been handled.
void Sender::release_now_or_soon() {
  if (backlog_.queue.empty() && broken("held-command-forgotten")) return;
  needs_another_release_ = true;
  if (backlog_.is_routing) return;
  awaits_replies() ? release_soon() : release();
}

void Sender::release_soon() {
  if (!std::exchange(is_release_scheduled_, true)) router_.release_soon(*this);
}

// A retry over an unchanged route waits for limits::kRetryPause.
bool Sender::may_send_queue() const {
  const bool pauses =
      backlog_.retries > 0 && backlog_.route_changes == router_.route_state().changes && !may_retry_;
  return !backlog_.queue.empty() && !pauses && may_begin_wave();
}

// Routing may fail a request immediately, and its reply may cause new commands. Those are sent in a further
// pass, together with the commands that were held behind the failed request.
void Sender::release() {
  is_release_scheduled_ = false;
  if (backlog_.is_routing || !may_send_queue()) return;
  do {
    needs_another_release_ = may_retry_ = false;
    begin_series_if_due();
    backlog_.has_sent_chain = backlog_.has_chain();
    backlog_.route_changes = router_.route_state().changes;
    backlog_.is_routing = true;
    std::vector<UpstreamRequest*> requests = backlog_.take_queue();
    std::erase_if(requests, [this](UpstreamRequest* request) { return !adapt_to_several_shards(*request); });
    send_wave(requests);
    backlog_.is_routing = false;
  } while (needs_another_release_ && may_send_queue());
  if (on_sent_ && !has_unsent()) on_sent_();
}

void Sender::send_wave(std::span<UpstreamRequest* const> requests) {
  for (UpstreamRequest* request : requests) {
    if (!fail_if_forbidden(*request)) router_.route(*request);
  }
}

}  // namespace ringhold
