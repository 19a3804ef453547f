#include "cluster/upstream/client_pipeline.h"

#include <algorithm>

#include "cluster/peer/messages.h"
#include "cluster/upstream/limits.h"
#include "cluster/upstream/router.h"
#include "common/base/bug.h"

namespace ringhold {

namespace {

// Returns true if the request is a write that waits for reads, which in turn wait for the commit of earlier
// writes. If the pipeline had been collected first, it would have taken one commit as a chain.
bool takes_second_commit(const UpstreamRequest& request, const Backlog& backlog, const RouteState& route) {
  return route.counts_as_one_slot(request.context.database) && route.retries_writes && backlog.reads > 0 &&
         request.is_plain() && !request.row->is_read_only() &&
         backlog.any_of([](const UpstreamRequest& other) { return other.has_left() && other.has_writes(); });
}

}  // namespace

ClientPipeline::ClientPipeline(Router& router, std::uint64_t client)
    : Sender(router, client), route_(router.route_state()) {
  series_ = broken("late-command-passed") ? 0 : 1;
}

// --- new commands ---

template <typename Append>
[[gnu::always_inline]] inline bool ClientPipeline::try_join_run(RunCommand command, ClientContext context,
                                                                const ReplySink& sink, std::size_t bytes,
                                                                const Append& append) {
  ShardUpstream* upstream = router_.upstream_of(command.slot);
  UpstreamRequest* run = upstream == nullptr ? nullptr : upstream->open_run(lane_, *command.row);
  if (run == nullptr || run->origin.sender != this || run->origin.sink != &sink) return false;
  // PUBLISH commands do not share a request with other commands, because those may overtake them.
  if (run->row->has(kPubSub) != command.row->has(kPubSub)) return false;
  if (broken("run-ignores-database")) context.database = run->context.database;
  const std::size_t start = run->arguments.size();
  if (run->context != context || start + bytes > limits::run_bytes_max) return false;
  if (!run->is_run()) {
    run->run.add(
        {run->row, run->origin.tag, run->origin.order, static_cast<std::uint32_t>(start), run->target.slot});
    run->arguments.prepare(last_run_bytes_);
  }
  append(run->arguments);
  last_run_bytes_ = command.end = static_cast<std::uint32_t>(run->arguments.size());
  backlog_.argument_bytes += command.end - start;
  if (command.row->is_read_only() && !run->run.has_reads()) ++backlog_.reads;
  run->run.add(command);
  upstream->extend_run(*run, {run->arguments.data_at(start), command.end - start});
  router_.count_request();
  return true;
}

// This is the hot path: nearly all commands of a pipeline are appended to an existing request here.
[[gnu::flatten]] void ClientPipeline::submit_to_slot(const ClientCommand& command, Slot slot, ReplySink& sink,
                                                     std::uint64_t tag) {
  if (command.row.id == CommandId::kSendMessage) may_have_pending_publish_ = true;
  const bool fits = command.may_join_run && command.stamp.session == 0 && fits_into_run(command.row);
  const auto may_leave = [&] {
    return backlog_.barriers == 0 && batches_left_to_collect_ == 0 &&
           order().judge({command.row, next_order_, slot, nullptr, may_overtake_messages_now()}) ==
               Order::Verdict::kSend;
  };
  if (fits && backlog_.outstanding > 0 && (may_leave() || broken("run-overtakes-held"))) {
    std::size_t bytes = command.args.size();
    for (const std::string_view argument : command.args) bytes += argument.size();
    const auto append = [&command](ByteBuffer& out) { encode_arguments(out, command.args); };
    if (try_join_run({&command.row, tag, next_order_, 0, slot}, command.context(), sink, bytes, append)) {
      ++next_order_;
      return;
    }
  }
  UpstreamRequest& request = make_request(command, sink, tag);
  request.target.slot = slot;
  request.may_begin_run = fits;
  start(request);
}

// A command's deadline runs while it waits for a route, but not while it waits for earlier commands. The wait
// for earlier commands is limited by fail_if_overdue().
[[gnu::flatten]] bool ClientPipeline::holds(UpstreamRequest& request) {
  if (backlog_.is_short && !request.is_alone()) count_unanswered();
  Order::Command command{*request.row, request.origin.order, request.target.slot, &request,
                         request.may_begin_run && may_overtake_messages_now()};
  command.may_overtake_message = may_have_pending_publish_ && may_overtake_message(request);
  if (batches_left_to_collect_ == 0 && order().judge(command) == Order::Verdict::kSend) return false;
  if (backlog_.queue.empty() && takes_second_commit(request, backlog_, route_))
    batches_left_to_collect_ = limits::kGatheredWaves;
  request.delivery.is_paused = order().is_route_settled() || order().waits_for_barrier(command);
  return true;
}

// Replies reach the client in their order, so it waits for all commands from the oldest unanswered one on.
[[gnu::noinline]] void ClientPipeline::count_unanswered() {
  const std::uint32_t limit = router_.ordered_pipeline();
  if (next_order_ <= limit) return;
  backlog_.is_short = !backlog_.any_of([this, limit](const UpstreamRequest& other) {
    const auto unanswered = std::ranges::find(other.run.commands(), false, &RunCommand::is_answered);
    return next_order_ - (unanswered != other.run.commands().end() ? unanswered->order : other.origin.order) >
           limit;
  });
}

[[gnu::noinline]] bool ClientPipeline::may_overtake_message(const UpstreamRequest& request) {
  if (!is_envelope(*request.row)) return false;
  const auto has_message = [](const UpstreamRequest& other) {
    if (!other.is_run()) return other.is_message();
    return std::ranges::any_of(other.run.commands(), [](const RunCommand& command) {
      return !command.is_answered && command.row->id == CommandId::kSendMessage;
    });
  };
  may_have_pending_publish_ = backlog_.any_of(has_message);
  const auto is_ahead = [&](const UpstreamRequest& other) {
    return other.has_left() && other.origin.order < request.origin.order && has_message(other);
  };
  return may_have_pending_publish_ && backlog_.any_of(is_ahead) && request.may_publish();
}

// --- sending the held commands ---

void ClientPipeline::send_wave(std::span<UpstreamRequest* const> requests) {
  Wave wave({route_.has_one_owner});
  wave.has_push = std::ranges::any_of(
      requests, [this](const UpstreamRequest* request) { return order().is_ordered_push(*request->row); });
  for (const UpstreamRequest* request = backlog_.first; request != nullptr; request = request->next) {
    if (!request->has_left()) continue;
    wave.add_write(*request);
    if (route_.retries_writes) wave.add_unkept_reads(*request);
  }
  std::vector<bool> is_kept;
  if (route_.retries_writes && !backlog_.has_chain()) {
    // Chained commands need consecutive stamps, so drop the stamps of commands that certainly were not
    // executed.
    for (UpstreamRequest* request : requests) {
      if (request->stamps != nullptr && !request->delivery.may_have_run) request->forget_stamp();
    }
    if (order().protects_reads())
      is_kept = choose_reads_with_stored_reply(requests, /*stores_multi_slot_replies=*/false);
  }
  wave_ = &wave;
  for (std::size_t i = 0; i < requests.size(); ++i)
    wave.has_ended ? hold_again(*requests[i]) : send_or_hold(*requests[i], !is_kept.empty() && is_kept[i]);
  wave_ = nullptr;
  if (wave.has_chain()) {
    backlog_.has_sent_chain = true;
    chain_commands_max_ = std::min(2 * chain_commands_max_, limits::in_flight_commands_max);
  }
  if (wave.has_sent_non_publish && batches_left_to_collect_ > 0) --batches_left_to_collect_;
  // If this pass has asked the shards to store the replies to several reads, collect the client's next
  // commands too before sending them. For a single read that is not worthwhile, because waiting for its reply
  // costs no more than storing the reply.
  if (wave.kept_read_count > 1) batches_left_to_collect_ = limits::kGatheredWaves;
}

void ClientPipeline::send_or_hold(UpstreamRequest& request, bool is_kept) {
  Order::Command command{*request.row, request.origin.order, request.target.slot, &request};
  command.may_pass_held_messages = wave_->has_held_message && request.is_plain() && !request.may_publish();
  command.may_overtake_message = may_have_pending_publish_ && may_overtake_message(request);
  command.is_kept_read = is_kept || request.is_in_doubt();
  command.fits_chain =
      !wave_->has_chain() || (wave_->chained < chain_commands_max_ && (is_kept || may_be_chained(request)));
  const Order::Verdict verdict = Order(backlog_, route_, wave_).judge(command);
  if (verdict == Order::Verdict::kSend || verdict == Order::Verdict::kSendInChain) {
    if (!fail_if_forbidden(request)) send(request, verdict == Order::Verdict::kSendInChain);

    return;
  }
  // A PUBLISH or a list push that only waits for earlier writes does not fail as overdue. It holds up no
  // other shard, and is sent when those writes have ended.
  const bool only_follows_writes =
      verdict == Order::Verdict::kSetAside && (request.is_message() || request.row->has(kPush));
  if (!only_follows_writes && fail_if_overdue(request)) return;
  if (verdict == Order::Verdict::kHold) {
    wave_->has_ended = true;
  } else if (request.is_message()) {
    wave_->has_held_message = true;
  } else {
    has_set_aside_ = true;
    wave_->held_push_slots.add(request);
    wave_->add_write(request);
  }
  hold_again(request);
  request.delivery.is_paused = request.delivery.is_paused || order().waits_for_barrier(command);
}

// The request may have been freed when this function returns.
void ClientPipeline::send(UpstreamRequest& request, bool is_chained) {
  if (!broken("message-passes-held-write")) wave_->add_write(request);
  if (!request.is_message()) wave_->has_sent_non_publish = true;
  if (is_chained) {
    ++wave_->chained;
    if (request.row->is_read_only()) ++wave_->kept_read_count;
    wave_->chained_slots.add(request.slots());
    wave_->last_chained_order = request.origin.order;
  } else {
    wave_->last_chained_order.reset();
    request.attempt.chain = StampSharing::kNone;
    if (route_.retries_writes) wave_->add_unkept_reads(request);
    const RunCommand command{request.row, request.origin.tag, request.origin.order, 0, request.target.slot};
    const auto append = [&request](ByteBuffer& out) { out.append(request.arguments.view()); };
    if (request.delivery.is_paused && request.may_begin_run && !request.is_stamped() &&
        backlog_.barriers == 0 &&
        try_join_run(command, request.context, *request.origin.sink, request.arguments.size(), append))
      return router_.replace(request);
  }
  router_.route(request);
}

// The deadline of a retry keeps running if the shard may have executed it, because its stamp is only valid
// until then.
void ClientPipeline::hold_again(UpstreamRequest& request) {
  if (request.delivery.retries == 0 || !request.delivery.may_have_run) request.delivery.is_paused = true;
  move(request, RequestPlace::kHeld);
}

// Each held command gets a full deadline when it is sent, so a pipeline on a locked slot would take one
// deadline for each of its commands. To prevent that, held commands become overdue while their client's
// commands keep timing out. An overdue command is still sent if it can be, but it does not wait for another
// timeout. A blocking command is exempt: it is the last command of its pipeline, and has its own time limit.
bool ClientPipeline::fail_if_overdue(UpstreamRequest& request) {
  if (!keeps_timing_out() || request.may_wait() || broken("held-without-deadline")) return false;
  MonoTime next_timeout = MonoTime::max();
  for (const UpstreamRequest* other = backlog_.first; other != nullptr; other = other->next) {
    const ShardUpstream* upstream = other->attempt.upstream;
    if (other->has_left() && (upstream == nullptr || !upstream->is_busy()))
      next_timeout = std::min(next_timeout, other->delivery.deadline);
  }
  if (next_timeout == MonoTime::max()) return false;
  const auto unused = router_.deadline() - router_.deadline() / limits::kOverdueDeadlineDivisor;
  const MonoTime due =
      std::max({next_timeout - unused, extended_deadline(), request.delivery.began_at + router_.deadline()});
  if (due > router_.world().clock.turn_time()) {
    router_.shorten_deadline(request, due);
    return false;
  }
  router_.handle(request, DeliveryEvent::kHeldTooLong,
                 "the command has waited too long behind earlier commands of its connection, which time out");
  return true;
}

// --- chains: commands that are executed only if the previous reply was stored ---

// The shard stores a read's reply if a write or another stored read of the same slot follows it. But no reply
// is stored ahead of a command that is being retried with its stamp. That command would have to wait for the
// stored replies, and its deadline is running.
std::vector<bool> ClientPipeline::choose_reads_with_stored_reply(std::span<UpstreamRequest* const> requests,
                                                                 bool stores_multi_slot_replies) const {
  std::vector<bool> is_kept(requests.size());
  SlotMask later({route_.has_one_owner});
  for (std::size_t end = requests.size(); end > 0 && !requests[end - 1]->is_in_doubt(); --end) {
    const std::size_t i = end - 1;
    const UpstreamRequest& request = *requests[i];
    if (request.row->is_read_only()) {
      const bool is_wanted =
          later.intersects(request) || (stores_multi_slot_replies && request.target.many_slots);
      if (!is_wanted || !may_be_chained(request)) continue;
      // Some reply will be stored, so start again and also store the replies of all multi-slot reads. Such a
      // read may have to be chained because of one slot, and would then wait for the ordinary reads of its
      // other slots.
      if (!stores_multi_slot_replies)
        return choose_reads_with_stored_reply(requests, /*stores_multi_slot_replies=*/true);
      is_kept[i] = true;
    }
    if (request.is_plain()) later.add(request.slots());
  }
  return is_kept;
}

bool ClientPipeline::may_be_chained(const UpstreamRequest& request) const {
  if (!request.is_plain() || (request.is_stamped() && request.stamps == nullptr)) return false;
  // A WATCH whose slots now have several owners is split into commands with new stamps.
  if (request.is_in_doubt()) return !router_.has_several_owners(request);
  return !request.row->is_read_only() || router_.keeps_reads(request);
}

// Links a chained command to the previous chained command at its shard. For a command that was split by
// shard, this is called for each piece.
bool ClientPipeline::on_routed(UpstreamRequest& request, ShardUpstream& upstream) {
  if (wave_ == nullptr || wave_->last_chained_order != request.origin.order) return true;
  const auto end =
      std::ranges::find_if(wave_->chain_ends, [&](const auto& one) { return one.first == &upstream; });
  const bool is_first = end == wave_->chain_ends.end();
  if (is_first && !request.row->is_read_only()) {
    request.attempt.chain = StampSharing::kNone;  // No earlier command of the chain is at this shard.
    return true;
  }
  // In a chain, a command's stored reply proves that the earlier replies were stored too. That holds only if
  // the command was chained every time that it was sent. So a retry that was not chained before cannot join
  // the chain.
  const bool may_follow = !request.is_stamped() || request.attempt.chain == StampSharing::kChained;
  const Stamp stamp = request.is_stamped() ? request.stamp : upstream.upcoming_stamp();
  if (!is_first &&
      (!may_follow || stamp.session != end->second.session || stamp.sequence != end->second.sequence + 1)) {
    wave_->has_ended = true;
    hold_again(request);
    return false;
  }
  if (!request.is_stamped()) upstream.give_stamp(request);
  request.attempt.chain = is_first ? StampSharing::kChainHead : StampSharing::kChained;
  request.may_begin_run = false;
  (is_first ? wave_->chain_ends.emplace_back() : *end) = {&upstream, stamp};
  return true;
}

void ClientPipeline::on_chain_broken() {
  chain_commands_max_ = limits::kChainCommandsMin;
}

bool Order::has_barriers() {
  return !broken("scatter-overtaken");
}
bool Order::orders_transactions() {
  return !broken("pipeline-overtakes-transaction");
}
bool Order::orders_messages() {
  return !broken("message-overtakes-write");
}
bool Order::orders_pushes() {
  return !broken("push-overtakes-write");
}
bool Order::orders_databases() {
  return !broken("write-overtakes-other-slot");
}
bool Order::orders_short_pipelines() {
  return !broken("short-pipeline-overtakes");
}

bool Order::orders_reads() {
  return !broken("write-overtakes-read");
}

}  // namespace ringhold
