#include "dataserver/replica/proposal_queue.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/limits.h"
#include "dataserver/commands/script_runner.h"
#include "dataserver/replica/running_batch.h"
#include "dataserver/scripts/long_work.h"

namespace ringhold {

namespace {

// A batch of this size is proposed without waiting for other batches. It usually still fits into one entry if
// one more command is added.
std::size_t full_batch_bytes() {
  return limits::entry_payload_bytes / 8 * 7;
}
// The longest time for which a batch waits for more commands. See should_keep_gathering().
constexpr std::chrono::milliseconds kGatherTimeMax{16};
// The delay before proposing is tried again. This is about the duration of a write to a fast disk.
constexpr std::chrono::milliseconds kPumpRetryPause{1};

constexpr std::string_view kNoMajority = "no majority of the shard's replicas is answering";
constexpr std::string_view kAwaitsMajority = "a majority of the replicas has not stored earlier entries yet";
constexpr std::string_view kAwaitsScript = "a script is running";

std::size_t cost_of_part(const raft::Payload& part) {
  return part->size() + raft::Entry::kOverheadBytes;
}

// Tells the client that the outcome is unknown. The command may still take effect, so its slots stay marked
// as being written, and the client's later reads of them keep going through the log.
void report_unknown_outcome(CommandOutcomes& outcomes, PendingCommand& command) {
  std::optional<TouchedSlots> counted = std::exchange(command.counted, std::nullopt);
  outcomes.end(command, CommandEnd::kUnknown, kNoMajority);
  command.counted = std::move(counted);
}

}  // namespace

ProposalQueue::ProposalQueue(const World& world, Dependencies dependencies)
    : world_(world),
      driver_(dependencies.driver),
      state_(dependencies.state),
      outcomes_(dependencies.outcomes),
      scripts_(dependencies.scripts),
      next_log_time_(std::move(dependencies.next_log_time)),
      on_command_ran_ahead_(std::move(dependencies.on_ran_ahead)),
      deadline_(dependencies.deadline),
      retry_timer_(world.scheduler.make_timer([this] { pump(); })) {}

// --- adding to the queue ---

void ProposalQueue::submit(const ReplicaCommand& command, ReplicaClient& client, std::uint64_t tag) {
  if (batch_for_insertions_ != nullptr) [[unlikely]]
    return insert_into_running_batch(command, client, tag);
  if (open_batch_ == nullptr) open_batch_ = &begin_batch(queued_.end());
  Proposal& batch = *open_batch_;
  batch.write(command.command);
  batch.commands.push_back(outcomes_.begin(command, client, tag));
  batch.runs_ahead = batch.runs_ahead || command.runs_ahead;
  batch.databases.add(command.command.database);
  if (!command.growth.is_none()) {
    batch.growth.add(command.growth);
    batch.growing_databases.add(command.command.database);
  }
  // One event-loop turn may bring many megabytes. Propose a full batch now, because splitting a larger batch
  // needs another copy. But no batch may run ahead here, because the caller may hold references into the
  // shard's state.
  const bool is_full = batch.writer.bytes() >= full_batch_bytes();
  if (is_full && &batch == &queued_.front() && !must_run_ahead(batch)) pump();
  pump_at_turn_end();
}

void ProposalQueue::add(std::string payload, bool is_barrier, ProposalDone done) {
  Proposal entry;
  entry.done = std::move(done);
  if (!leads()) return schedule_done_callback(entry, /*is_applied=*/false);
  entry.origin = world_.rng.next();
  entry.since = world_.clock.turn_time();
  split_into_entries(entry, raft::make_payload(std::move(payload)));
  auto place = queued_.end();
  if (is_barrier) {
    close_open_batch();
  } else if (broken("entries-pass-script")) {
    place = std::find_if(queued_.begin(), queued_.end(),
                         [](const Proposal& one) { return one.runs_ahead && one.payload == nullptr; });
  }
  queued_.insert(place, std::move(entry));
  pump_at_turn_end();
}

void ProposalQueue::add_level(ReleaseLevel level, ProposalDone done) {
  INVARIANT(leads());
  add(encode_level_payload(level), /*is_barrier=*/true, std::move(done));
  queued_.back().raises_level = true;
  if (state_.log_level() < kOldestPeerLevel)
    queued_.splice(queued_.begin(), queued_, std::prev(queued_.end()));
}

void ProposalQueue::add_empty_batch() {
  open_batch_ = &begin_batch(queued_.end());
}

ProposalQueue::Proposal& ProposalQueue::begin_batch(Proposals::iterator before) {
  Proposal& batch = *queued_.emplace(before);
  batch.since = world_.clock.turn_time();
  write_batch_head(batch);
  return batch;
}

void ProposalQueue::write_batch_head(Proposal& batch) {
  BatchHead head;
  head.wall_ms = next_log_time_();
  head.seed = world_.rng.next();
  head.origin = batch.origin = world_.rng.next();
  head.clustered = !state_.topology_version().is_none();
  head.value_bytes_max = state_.shard().store().options().value_bytes_max;
  const std::size_t of_peers = state_.shard().peer_reply_bytes_max();
  head.reply_bytes_max = of_peers != 0 ? of_peers : state_.shard().store().memory_limits().reply_bytes_max;
  batch.writer.begin(head);
}

void ProposalQueue::close_open_batch() {
  if (open_batch_ != nullptr) bytes_ += std::exchange(open_batch_, nullptr)->writer.bytes();
}

void ProposalQueue::pump_at_turn_end() {
  if (std::exchange(is_pump_scheduled_, true)) return;
  is_gathering_ = true;
  world_.scheduler.at_turn_end(guard_.wrap([this] {
    is_pump_scheduled_ = false;
    is_gathering_ = should_keep_gathering();
    if (is_gathering_) world_.scheduler.post(guard_.wrap([this] { pump_at_turn_end(); }));
    pump();
  }));
}

// Returns true if the open batch should wait for more commands. Clients that were answered by the previous
// batch will send more commands, but not all in the same event-loop turn. Without a wait, the first command
// would get a batch of its own, and all others would wait for that batch. So the batch stays open while every
// turn brings more commands, but no longer than the previous batch took.
bool ProposalQueue::should_keep_gathering() {
  const std::size_t before =
      std::exchange(commands_at_last_check_, open_batch_ == nullptr ? 0 : open_batch_->commands.size());
  return proposed_.empty() && commands_at_last_check_ != before && world_.clock.turn_time() < gather_until_;
}

// --- from the queue into the log ---

void ProposalQueue::pump() {
  if (std::exchange(is_pumping_, true)) return;
  const Guard::Watch life = guard_.watch();
  while (!queued_.empty() && leads() && why_front_waits().empty()) {
    advance_first_proposal();
    if (life.expired()) return;
  }
  is_pumping_ = false;
  // pump() is called again when a proposal, an event-loop turn or a script ends. If the queue waits for
  // anything else, the timer must retry.
  const bool is_notified = !proposed_.empty() || is_gathering_ || state_.is_busy();
  if (!queued_.empty() && leads() && !is_notified && !retry_timer_->active())
    retry_timer_->start(kPumpRetryPause);
}

std::string_view ProposalQueue::why_front_waits() const {
  const Proposal& first = queued_.front();
  if (first.is_running) return kAwaitsScript;
  if (core()->transferring()) return "the leadership is being transferred";
  if (state_.log_level() < kOldestPeerLevel && !first.raises_level)
    return "the log's release level is being raised";
  if (!first.parts.empty()) return proposed_bytes_ < limits::kProposedBytesMax ? "" : kAwaitsMajority;
  // A batch waits for more commands only if nothing is queued behind it.
  const bool may_grow =
      &first == open_batch_ && queued_.size() == 1 && first.writer.bytes() < full_batch_bytes();
  if (may_grow && is_gathering_) return "more commands are arriving";
  if (!must_run_ahead(first) && !prefers_to_run_ahead(first))
    return may_grow && !may_overlap() ? kAwaitsMajority : "";
  if (scripts_.work == nullptr || state_.is_busy()) return kAwaitsScript;
  return may_run_ahead() ? "" : kAwaitsMajority;
}

// A batch that is executed before its commit needs the state that results from all entries in the log.
bool ProposalQueue::may_run_ahead() const {
  if (!core()->leads_with_all()) return false;
  if (proposed_.empty()) return core()->applied() == core()->log().last_index();
  return proposed_.size() < limits::kBatchesAheadMax && has_executed_all_proposed() &&
         state_.can_add_batch_ahead() && may_overlap();
}

bool ProposalQueue::has_executed_all_proposed() const {
  const auto has_run = [this](const Proposal& one) { return one.runs_ahead && one.term == core()->term(); };
  return proposed_.size() == state_.batches_ahead() && std::ranges::all_of(proposed_, has_run);
}

// Running ahead copies the commands once more, which is not worthwhile for a full batch.
bool ProposalQueue::prefers_to_run_ahead(const Proposal& batch) const {
  return pace_.expects_script(world_.clock.turn_time()) && !batch.commands.empty() &&
         batch.writer.bytes() < full_batch_bytes() && has_executed_all_proposed();
}

// Returns true if the leader must execute the batch before its commit. This is so if one of its commands
// requires it, or if it may take the store beyond its memory limit. Replicas count their memory differently,
// so only the leader can decide which commands fit.
bool ProposalQueue::must_run_ahead(const Proposal& batch) const {
  if (batch.runs_ahead || batch.growth.is_none()) return batch.runs_ahead;
  if (broken("memory-checked-too-early")) return false;
  Store& store = state_.shard().store();
  std::uint64_t added =
      limits::kGrowthPerByte * (proposed_bytes_ + batch.writer.bytes()) + batch.growth.extra_bytes;
  for (const Proposal& earlier : proposed_) added += earlier.growth.extra_bytes;
  const auto may_exceed = [&](const MemoryBound& bound, std::uint64_t most) {
    return bound.bytes_max != 0 && (batch.growth.is_costly || bound.used(store) + added > most);
  };
  const MemoryBound memory = scripts_.memory();
  bool must = may_exceed(memory, memory.refuses_above(store));
  (batch.growing_databases & DatabaseSet::for_tenants()).for_each([&](Database database) {
    const MemoryBound quota = quota_of(store, database);
    must = must || may_exceed(quota, quota.bytes_max);
  });
  return must;
}

bool ProposalQueue::may_overlap() const {
  std::size_t batches = 0;
  const Proposal* last = nullptr;
  for (const Proposal& one : proposed_) {
    if (!one.is_batch()) continue;
    ++batches;
    last = &one;
  }
  return last == nullptr || pace_.may_overlap(batches, world_.clock.turn_time() - last->sealed_at);
}

void ProposalQueue::advance_first_proposal() {
  Proposal& first = queued_.front();
  if (!first.parts.empty()) return propose_next_entry();
  const bool must = must_run_ahead(first);
  if (must) pace_.record_script(world_.clock.turn_time());
  first.runs_ahead = must || prefers_to_run_ahead(first);
  seal(first);
  first.runs_ahead ? run_ahead(first) : split_into_entries(first, first.payload);
}

void ProposalQueue::seal(Proposal& batch) {
  const UnixMs time = next_log_time_();
  if (batch.first_deadline < time) recall_late_commands(time);
  if (&batch == open_batch_) close_open_batch();
  bytes_ -= batch.writer.bytes();
  // Use the current time, and not the time at which the batch was opened. The batch may have waited for the
  // disk, and that wait would shorten the time to live of its last keys.
  if (!broken("time-of-first-command")) batch.writer.set_time(time);
  batch.payload = raft::make_payload(batch.writer.take());
  batch.sealed_at = world_.clock.turn_time();
}

void ProposalQueue::split_into_entries(Proposal& proposal, const raft::Payload& payload) {
  if (payload->size() <= limits::entry_payload_bytes) {
    proposal.parts.push_back(payload);
  } else {
    for (std::string& part : split_payload(*payload, limits::entry_payload_bytes))
      proposal.parts.push_back(raft::make_payload(std::move(part)));
  }
  for (const raft::Payload& part : proposal.parts) bytes_ += cost_of_part(part);
}

void ProposalQueue::propose_next_entry() {
  Proposal& first = queued_.front();
  raft::Payload part = std::move(first.parts[first.parts_proposed++]);
  const std::size_t bytes = cost_of_part(part);
  proposed_bytes_ += bytes;
  if (first.parts_proposed == first.parts.size()) proposed_.splice(proposed_.end(), queued_, queued_.begin());
  driver_.propose(std::move(part),
                  [this, origin = first.origin, bytes](raft_io::ProposalEnd end, const std::string& /*why*/) {
                    on_entry_ended(origin, bytes, end);
                  });
}

// Called when one of the log entries of a proposal has ended. If one entry is not applied, the whole proposal
// fails.
void ProposalQueue::on_entry_ended(std::uint64_t origin, std::size_t bytes, raft_io::ProposalEnd end) {
  proposed_bytes_ -= bytes;
  bytes_ -= bytes;
  Proposal* proposal = find_proposal(origin);
  if (proposal != nullptr && end != raft_io::ProposalEnd::kApplied) {
    if (end == raft_io::ProposalEnd::kRefused && proposal->runs_ahead) state_.give_up_ahead();
    fail(*proposal, end == raft_io::ProposalEnd::kUnknown ? CommandEnd::kUnknown : CommandEnd::kMoved);
  } else if (proposal != nullptr && ++proposal->parts_applied == proposal->parts.size()) {
    if (!proposal->is_batch()) {
      Proposal entry = remove(*proposal);
      schedule_done_callback(entry, /*is_applied=*/true);
    } else if (proposal == replying_batch_) {
      record_commit(remove(*proposal));
    } else {
      // The state machine has lost its state, and so has delivered no replies.
      fail(*proposal, CommandEnd::kUnknown);
    }
  } else if (proposal != nullptr && world_.clock.turn_time() - proposal->since > deadline_ / 4) {
    // A large proposal may need longer than a deadline. Nobody is given up while its parts are committed.
    backlog_until_ = world_.clock.turn_time() + limits::kLinkQueueTime;
  }
  if (queued_.empty()) return;
  world_.scheduler.defer(guard_.wrap([this] {
    pump_at_turn_end();
    pump();
  }));
}

void ProposalQueue::record_commit(const Proposal& batch) {
  const MonoTime now = world_.clock.turn_time();
  // A single client need not wait for other clients.
  if (batch.commands.size() > 1)
    gather_until_ = now + std::min<MonoTime::duration>(now - batch.sealed_at, kGatherTimeMax);
  commands_at_last_check_ = 0;
  pace_.record_commit(batch.sealed_at, now);
  // Only a long wait counts as a backlog. Shorter waits are normal for deep pipelines on a slow disk, and
  // holding those clients back would leave the disk idle.
  if (now - batch.since > deadline_ / 2 && bytes() >= full_batch_bytes())
    backlog_until_ = now + limits::kLinkQueueTime;
}

// --- batches that run ahead of the log: see ReplicatedStore::run_ahead ---

void ProposalQueue::run_ahead(Proposal& batch) {
  state_.let_snapshot_begin();
  batch.is_running = true;
  batch.term = core()->term();
  has_aborted_script_ = false;
  const auto in_log = std::make_shared<std::string>();  // Shared by the two lambdas below.
  const auto run = [this, in_log, payload = batch.payload, term = batch.term] {
    const MonoTime began = world_.clock.tick();
    RunningBatch running(*payload);
    running.after_command = [this, &running](std::size_t position, std::string_view reply) {
      after_command(running, position, reply);
    };
    *in_log = state_.run_ahead(running, term);
    if (running.has_insertions()) queued_.front().payload = raft::make_payload(running.payload());
    driver_.count_work_ahead(world_.clock.tick() - began - state_.unlogged_time_ahead());
  };
  const auto ran = guard_.wrap([this, in_log] { on_ran_ahead(std::move(*in_log)); });
  if (scripts_.work->run(run, ran)) ran();
}

void ProposalQueue::after_command(RunningBatch& running, std::size_t position, std::string_view reply) {
  const PendingCommand& command = queued_.front().commands[position];
  if (command.client != nullptr) command.client->on_ran_ahead(command.tag, reply);
  batch_for_insertions_ = broken("script-wakes-late") ? nullptr : &running;
  on_command_ran_ahead_();
  batch_for_insertions_ = nullptr;
}

void ProposalQueue::insert_into_running_batch(const ReplicaCommand& command, ReplicaClient& client,
                                              std::uint64_t tag) {
  std::vector<PendingCommand>& commands = queued_.front().commands;
  const auto position = static_cast<std::ptrdiff_t>(batch_for_insertions_->insert(command.command));
  commands.insert(commands.begin() + position, outcomes_.begin(command, client, tag));
}

void ProposalQueue::on_ran_ahead(std::string in_log) {
  INVARIANT(is_running_ahead());
  Proposal& batch = queued_.front();
  const std::optional<std::string> cancelled = state_.cancelled_reply();
  const std::size_t executed = state_.commands_ahead();
  if (state_.is_spoiled()) state_.give_up_ahead();
  batch.is_running = false;
  // Keys with blocked clients may have received elements while the aborted script was paused.
  if (cancelled)
    world_.scheduler.defer(guard_.wrap([this] {
      if (!is_running_ahead()) on_command_ran_ahead_();
    }));
  if (!leads() || core()->term() != batch.term) {
    state_.take_back_ahead();
    PendingCommand script = cancelled ? std::exchange(batch.commands[executed - 1], {}) : PendingCommand{};
    // A script that had to be aborted is not forwarded to the next leader, because it would block that
    // leader, too.
    fail(batch, has_aborted_script_ ? CommandEnd::kGivenUp : CommandEnd::kMoved);
    if (cancelled) {
      // The script's client continues when it gets this reply. Return its other commands first, so that its
      // new commands cannot overtake them.
      if (!leads()) give_back_unproposed();
      outcomes_.end(script, CommandEnd::kDone, *cancelled);
    }
    return pump_at_turn_end();
  }
  // The deadline for reaching a majority starts after the scripts have run.
  for (PendingCommand& command : batch.commands) command.since = world_.clock.turn_time();
  requeue_unexecuted(batch, executed);
  if (broken("script-replied-before-commit")) {
    replying_batch_ = &batch;
    replies_taken_ = 0;
    state_.tell_ahead();
    replying_batch_ = nullptr;
  }
  split_into_entries(batch, raft::make_payload(std::move(in_log)));
  pump();
}

// Moves the commands that were not executed into a new batch, which comes next.
void ProposalQueue::requeue_unexecuted(Proposal& batch, std::size_t executed) {
  if (executed == batch.commands.size()) return;
  Proposal& rest = begin_batch(std::next(queued_.begin()));
  rest.runs_ahead = true;
  BatchReader sent(*batch.payload);
  BatchCommand command;
  for (std::size_t index = 0; sent.next(command); ++index) {
    if (index < executed) continue;
    rest.write(command);
    rest.databases.add(command.database);
  }
  bytes_ += rest.writer.bytes();
  const auto first = batch.commands.begin() + static_cast<std::ptrdiff_t>(executed);
  rest.commands.assign(std::make_move_iterator(first), std::make_move_iterator(batch.commands.end()));
  batch.commands.erase(first, batch.commands.end());
}

// Tells the TenantTimeLimit which databases wait for the running script. On a follower all databases count,
// because a follower must keep up with the whole log.
void ProposalQueue::report_waiting_databases() const {
  TenantTimeLimit& limit = scripts_.work->time_limit();
  if (!leads()) return limit.record_waiting(DatabaseSet::all());
  for (const Proposals* proposals : {&queued_, &proposed_}) {
    for (const Proposal& one : *proposals)
      limit.record_waiting(one.is_batch() ? one.databases : DatabaseSet::all());
  }
}

void ProposalQueue::end_script() {
  scripts_.runner->end_now();
  has_aborted_script_ = true;
}

// --- replies ---

bool ProposalQueue::is_own(const BatchHead& head) {
  replying_batch_ = find_proposal(head.origin);
  replies_taken_ = 0;
  return replying_batch_ != nullptr;
}

std::uint64_t ProposalQueue::noloop_client() const {
  const auto client_at = [](const Proposal& batch, std::size_t index) {
    return index < batch.commands.size() ? batch.commands[index].noloop_client : 0;
  };
  if (replying_batch_ != nullptr) return client_at(*replying_batch_, replies_taken_);
  const bool runs_ahead = is_running_ahead() && state_.batch_ahead() == queued_.front().origin;
  return runs_ahead && !state_.is_evicting() ? client_at(queued_.front(), state_.commands_ahead()) : 0;
}

void ProposalQueue::forget(const ReplicaClient& client) {
  for (Proposals* proposals : {&queued_, &proposed_}) {
    for (Proposal& proposal : *proposals) {
      for (PendingCommand& command : proposal.commands) {
        if (command.client == &client) command.client = nullptr;
      }
    }
  }
}

// --- failures ---

ProposalQueue::Proposal* ProposalQueue::find_proposal(std::uint64_t origin) {
  for (Proposal& proposal : proposed_) {
    if (proposal.origin == origin) return &proposal;
  }
  return !queued_.empty() && queued_.front().origin == origin ? &queued_.front() : nullptr;
}

ProposalQueue::Proposal ProposalQueue::remove(Proposal& proposal) {
  if (&proposal == open_batch_) close_open_batch();
  if (&proposal == replying_batch_) replying_batch_ = nullptr;
  bytes_ -= proposal.writer.bytes();
  for (std::size_t i = proposal.parts_proposed; i < proposal.parts.size(); ++i)
    bytes_ -= cost_of_part(proposal.parts[i]);
  const bool is_proposed = !proposal.parts.empty() && proposal.parts_proposed == proposal.parts.size();
  Proposals& list = is_proposed ? proposed_ : queued_;
  const auto place =
      std::find_if(list.begin(), list.end(), [&](const Proposal& one) { return &one == &proposal; });
  Proposal removed = std::move(*place);
  list.erase(place);
  return removed;
}

// Ends a proposal that was not applied, or whose outcome is unknown.
void ProposalQueue::fail(Proposal& proposal, CommandEnd end) {
  Proposal failed = remove(proposal);
  if (!failed.is_batch()) return schedule_done_callback(failed, /*is_applied=*/false);
  if (failed.payload == nullptr) failed.payload = raft::make_payload(failed.writer.take());
  BatchReader reader(*failed.payload);
  for (PendingCommand& pending : failed.commands) {
    BatchCommand command;
    INVARIANT(reader.next(command));
    outcomes_.end(pending, end,
                  end == CommandEnd::kMoved ? command.arguments : "the shard has changed its leader",
                  command.stamp_as_sent());
  }
}

void ProposalQueue::schedule_done_callback(Proposal& entry, bool is_applied) {
  world_.scheduler.defer(guard_.wrap([done = std::move(entry.done), is_applied] { done(is_applied); }));
}

// Returns the queued commands to their clients. A batch that is being executed is returned later, by
// on_ran_ahead().
void ProposalQueue::give_back_unproposed() {
  for (auto next = queued_.begin(); next != queued_.end();) {
    Proposal& proposal = *next++;
    if (!proposal.is_running) fail(proposal, CommandEnd::kMoved);
  }
}

void ProposalQueue::give_up_batches() {
  give_back_unproposed();
  for (auto next = proposed_.begin(); next != proposed_.end();) {
    Proposal& proposal = *next++;
    if (proposal.is_batch()) fail(proposal, CommandEnd::kUnknown);
  }
}

// --- deadlines ---

// A proposal that is in the log stays there, and its clients are told that the outcome is unknown. A proposal
// that has not begun to enter the log is dropped.
void ProposalQueue::end_overdue() {
  if (state_.is_busy()) report_waiting_databases();
  if (was_delayed_by_work()) delayed_by_work_at_ = world_.clock.turn_time();
  const MonoTime since = world_.clock.turn_time() - deadline_;
  if (delayed_by_work_at_ > since) return;
  for (Proposals* proposals : {&proposed_, &queued_}) {
    for (auto next = proposals->begin(); next != proposals->end();) {
      Proposal& proposal = *next++;
      if (!proposal.is_batch()) {
        if (proposal.parts_proposed > 0 || proposal.since > since) continue;
        broken("fence-left-waiting") ? void(remove(proposal)) : fail(proposal, CommandEnd::kGivenUp);
      } else if (proposal.payload == nullptr) {
        drop_overdue_commands(proposal, since);
      } else {
        for (PendingCommand& command : proposal.commands) {
          if (command.since > since) break;
          if (command.client != nullptr) report_unknown_outcome(outcomes_, command);
        }
      }
    }
  }
}

// Returns true if commands were delayed by work since the last call, as opposed to a missing majority.
bool ProposalQueue::was_delayed_by_work() {
  const auto busy_time = world_.clock.busy_time();
  const bool was_busy = std::exchange(busy_time_, busy_time) != busy_time;
  return is_running_ahead() || has_backlog() ||
         (leads() && (was_busy || driver_.has_busy_peer() || state_.is_busy()));
}

// Drops the commands that have waited too long. A stamped write stays in the batch, because its sender will
// repeat it and has already sent later commands.
void ProposalQueue::drop_overdue_commands(Proposal& batch, MonoTime since) {
  const auto is_overdue = [since](const PendingCommand& command) {
    return command.since <= since && command.client != nullptr;
  };
  if (std::none_of(batch.commands.begin(), batch.commands.end(), is_overdue)) return;
  retain_commands(batch, [this, since](PendingCommand& pending, const BatchCommand& command) {
    if (pending.since > since) return true;
    const bool is_stamped = command.stamp.session != 0;
    is_stamped ? report_unknown_outcome(outcomes_, pending)
               : outcomes_.end(pending, CommandEnd::kGivenUp, kNoMajority);
    return is_stamped;
  });
  if (batch.commands.empty()) remove(batch);
}

// Filter all batches now, because a client that is destroyed in the meantime could not recall its remaining
// commands later.
void ProposalQueue::recall_late_commands(UnixMs time) {
  const auto keeps = [this, time](PendingCommand& pending, const BatchCommand& command) {
    const bool is_late = command.stamp.session != 0 && command.stamp.deadline < time;
    if (pending.client == nullptr || !pending.client->recall(pending.tag, is_late)) return true;
    outcomes_.end(pending, CommandEnd::kTooLate, {});
    return false;
  };
  for (Proposal& proposal : queued_) {
    if (proposal.is_batch() && proposal.payload == nullptr) retain_commands(proposal, keeps);
  }
}

void ProposalQueue::retain_commands(Proposal& batch,
                                    const std::function<bool(PendingCommand&, const BatchCommand&)>& keeps) {
  if (&batch != open_batch_) bytes_ -= batch.writer.bytes();
  const std::string payload = batch.writer.take();
  write_batch_head(batch);
  batch.first_deadline = INT64_MAX;
  BatchReader reader(payload);
  for (PendingCommand& pending : std::exchange(batch.commands, {})) {
    BatchCommand command;
    INVARIANT(reader.next(command));
    if (!keeps(pending, command)) continue;
    batch.write(command);
    batch.commands.push_back(std::move(pending));
  }
  if (&batch != open_batch_) bytes_ += batch.writer.bytes();
}

// --- state ---

bool ProposalQueue::has_batch() const {
  const auto is_batch = [](const Proposal& one) { return one.is_batch(); };
  return std::any_of(queued_.begin(), queued_.end(), is_batch) ||
         std::any_of(proposed_.begin(), proposed_.end(), is_batch);
}

// The driver reports the waits of entries that are already in the log.
void ProposalQueue::report_waits(WaitReport& waits) const {
  if (queued_.empty() || is_running_ahead() || !leads()) return;
  waits.add(WaitName("proposal"), queued_.front().since, "{} cannot enter the log: {}",
            queued_.front().is_batch() ? "commands" : "an entry", why_front_waits());
}

}  // namespace ringhold
