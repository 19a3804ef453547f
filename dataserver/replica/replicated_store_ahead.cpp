// What the leader executes ahead of the log: scripts, chains, and commands that may be refused.
#include <algorithm>
#include <utility>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/checksum.h"
#include "common/base/log.h"
#include "common/command/envelopes.h"
#include "common/command/key_reach.h"
#include "common/command/lookup_error.h"
#include "common/command/script_names.h"
#include "dataserver/commands/command_writes.h"
#include "dataserver/commands/nested_command.h"
#include "dataserver/commands/own_limits.h"
#include "dataserver/commands/script_runner.h"
#include "dataserver/replica/batch_ahead.h"
#include "dataserver/replica/client_order.h"
#include "dataserver/replica/client_stamps.h"
#include "dataserver/replica/kept_read_limits.h"
#include "dataserver/replica/replicated_store.h"
#include "dataserver/replica/running_batch.h"
#include "dataserver/replica/victim_commands.h"
#include "dataserver/scripts/long_work.h"
#include "dataserver/store/memory/evictor.h"

namespace ringhold {

bool ReplicatedStore::is_busy() const {
  return scripts_.work != nullptr && scripts_.work->is_busy();
}

// What a script reads does not change meanwhile. One that runs ahead for a leader that is none any more has
// nothing to come to.
bool ReplicatedStore::may_change(raft::Term term, bool is_urgent) {
  if (!is_busy()) return true;
  if (is_urgent || (is_ahead() && term > newest_ahead().term())) scripts_.runner->end_now();
  return false;
}

bool ReplicatedStore::can_add_batch_ahead() const {
  return flushes_.empty() && (job_ == nullptr || !job_->is_settling()) &&
         bytes_ahead() < limits::ordinary_command_bytes_max && undo_.bytes() < limits::undo_bytes_max;
}

std::size_t ReplicatedStore::bytes_ahead() const {
  std::size_t bytes = 0;
  for (const auto& batch : ahead_) bytes += batch->entry_bytes() + batch->held_bytes();
  return bytes;
}

std::string ReplicatedStore::run_ahead(std::string_view payload, raft::Term term) {
  RunningBatch batch(payload);
  return run_ahead(batch, term);
}

std::string ReplicatedStore::run_ahead(RunningBatch& batch, raft::Term term) {
  INVARIANT(!is_ahead() || (newest_ahead().term() == term && flushes_.empty()));
  const BatchHead& head = batch.head();
  BatchAhead& ahead =
      *ahead_.emplace_back(std::make_unique<BatchAhead>(head.origin, term, state_.records().changes()));
  state_.records().set_ahead_from(ahead_.front()->reply_changes_before());
  state_.locks().begin_batch_ahead(head.origin);
  undo_.begin(log_time_);
  begin_batch(head);
  const std::uint64_t own_value_bytes_max = store_.options().value_bytes_max;
  store_.set_value_bytes_max(head.value_bytes_max);
  BatchWriter log;
  log.begin(head);
  // A few words of a script may write, publish or return megabytes: the rest then goes into the next batch.
  for (BatchCommand command; batch.next(command);) {
    if (postpone_for_trial(head, command)) break;
    run_one_ahead(head, command, log);
    if (command.session_kind == SessionKind::kClient) mark_order_ahead(head, command, log);
    ahead.count_command();
    if (ahead.is_last_cancelled()) break;
    if (batch.after_command) batch.after_command(ahead.commands() - 1, ahead.reply());
    if (log.bytes() + bytes_ahead() >= limits::ordinary_command_bytes_max) break;
  }
  store_.set_value_bytes_max(own_value_bytes_max);
  std::string in_log = log.take();
  if (ahead.is_spoiled()) ahead.set_spoiled(!redo_ahead(in_log));
  ahead.set_entry(in_log.size(), digest_after(in_log));
  return in_log;
}

std::optional<std::uint64_t> ReplicatedStore::script_on_trial(const BatchHead& head, Database database,
                                                              const CommandRow& row,
                                                              std::span<const std::string_view> args) const {
  if (!has_foreign_keys(head, database) || !runs_scripts(row) || row.is_read_only()) return std::nullopt;
  std::uint64_t hash = 0;
  for_each_script(row, args, [&hash](const CommandRow& /*called*/, std::span<const std::string_view> words) {
    hash = checksum(words[1], hash);
  });
  return script_trials_.is_on_trial(hash) ? std::optional(hash) : std::nullopt;
}

bool ReplicatedStore::postpone_for_trial(const BatchHead& head, const BatchCommand& command) {
  if (newest_ahead().commands() == 0 || undo_.can_roll_back()) return false;
  std::vector<std::string_view> args;
  INVARIANT(decode_arguments(command.arguments, args));
  const auto script = script_on_trial(head, command.database, *find_command(args).row, args);
  if (script) script_trials_.count_cost(*script);
  return script.has_value();
}

// Takes the whole batch back, and applies what the log is to get of it, as any follower will. Replies and key
// events stay those of the first time.
bool ReplicatedStore::redo_ahead(std::string_view in_log) {
  const std::optional<UnixMs> time = is_lost_ ? std::nullopt : undo_.roll_back();
  if (!time) return false;
  log_time_ = *time;
  undo_.begin(log_time_);
  flushes_.clear();
  KeyEventQueue* const events = store_.event_queue();
  store_.set_event_queue(nullptr);
  BatchReader batch(in_log);
  run_batch(batch, in_log, nullptr);
  store_.set_event_queue(events);
  return true;
}

std::optional<std::string> ReplicatedStore::cancelled_reply() const {
  if (!is_ahead() || !newest_ahead().is_last_cancelled()) return std::nullopt;
  return std::string(newest_ahead().reply());
}

bool ReplicatedStore::is_spoiled() const {
  return is_ahead() && newest_ahead().is_spoiled();
}

namespace {

// As apply_batch counts.
std::uint64_t seed_of_next(const BatchHead& head, const BatchWriter& log) {
  return head.seed + log.commands() + 1;
}

}  // namespace

// Where the leader has decided something that replicas cannot, the log gets the outcome instead of the
// command: for scripts, for transactions that may reach a limit, and for what was
// refused for lack of memory.
void ReplicatedStore::run_one_ahead(const BatchHead& head, BatchCommand command, BatchWriter& log) {
  std::vector<std::string_view> args;
  INVARIANT(decode_arguments(command.arguments, args));
  const CommandRow& row = *find_command(args).row;
  if (command.session_kind == SessionKind::kClient && refuse_stamp(command, row, args)) return;
  std::vector<std::uint32_t> keys;
  const bool has_keys = key_positions(row, args, keys).ok() && !keys.empty();
  if (is_in_chain(command.stamp.sharing)) {
    if (breaks_chain(command.stamp)) return newest_ahead().take(ReplyStatus::kChainBroken, {});
    command.stamp.sharing = StampSharing::kNone;
    if (row.is_read_only()) return keep_read_ahead(head, command, args[keys.front()], log);
  }
  if (row.id == CommandId::kLoadStep) {
    newest_ahead().touch(row, args, command.database);
    return run_step_ahead(head, command, log);
  }
  const bool has_quota = quota_of(store_, command.database).bytes_max != 0;
  const bool is_bounded = (scripts_.memory().bytes_max != 0 || has_quota) && has_keys &&
                          !row.is_read_only() && !broken("memory-checked-too-early");
  const Effects effects = is_bounded ? effects_of(row, args) : Effects{};
  const Growth& growth = effects.growth;
  if (growth.adds || (is_bounded && runs_scripts(row))) {
    if (has_quota) evict_ahead(head, command.database, log);
    evict_ahead(head, std::nullopt, log);
  }

  const MemoryBound memory = is_bounded ? scripts_.memory() : MemoryBound{};
  const MemoryBound quota = is_bounded ? quota_of(store_, command.database) : MemoryBound{};
  const std::uint64_t seed = seed_of_next(head, log);
  CommandWrites writes(seed, state_.level(), memory.script_writes_max(store_));
  writes.can_undo = [this] { return undo_.can_roll_back(); };
  writes.clock = &world_.clock;
  Lead lead;
  const auto may_pass_ceiling = [&](const MemoryBound& bound) {
    return growth.is_costly || (growth.adds && bound.is_above_ceiling(store_, growth.extra_bytes));
  };
  if (runs_scripts(row) || (has_keys && may_stop_halfway(row, args)) ||
      (is_transaction(row) && (may_pass_ceiling(memory) || may_pass_ceiling(quota))))
    lead.writes = &writes;
  // A transaction that a limit refuses is likely to be sent again, so its rollback must not reload the keys.
  const std::optional<std::uint64_t> on_trial = script_on_trial(head, command.database, row, args);
  if (lead.writes != nullptr && (!runs_scripts(row) || on_trial))
    undo_.allow(scratch_bytes_max(store_, memory.ceiling(store_)));
  // Nothing may be refused within a transaction that enters the log as it is.
  if (lead.writes != nullptr || !is_transaction(row)) {
    lead.memory_ceiling = memory.ceiling(store_);
    lead.quota_ceiling = quota.ceiling(store_);
  }
  const auto refuses = [&](const MemoryBound& bound) {
    if (bound.bytes_max == 0 || !growth.adds) return false;
    if (effects.needs_room) return bound.used(store_) > bound.refuses_above(store_);
    return lead.writes == nullptr && bound.used(store_) > bound.ceiling(store_);
  };
  lead.is_refused = refuses(memory) || refuses(quota);
  // A repeated MSET gets past its stamp, since it may have slots left to write.
  if (lead.is_refused && state_.records().has(command.stamp)) lead.is_refused = false;
  if (lead.writes == nullptr) newest_ahead().touch(row, args, command.database);
  const std::size_t events = store_.event_queue() != nullptr ? store_.event_queue()->size() : 0;
  const MonoTime began = world_.clock.tick();
  const bool is_executed = run_stamped(head, command, seed, &newest_ahead(), lead);
  if (lead.writes != nullptr) newest_ahead().add_unlogged_time(world_.clock.tick() - began - writes.time);
  // A script that needs all keys comes again as a transaction across shards. A client cannot give it another
  // stamp for that, so the record under its stamp is rolled back.
  const bool needs_all_keys = writes.error().starts_with(kForeignKey);
  const bool frees_stamp = command.session_kind == SessionKind::kClient && needs_all_keys;
  if (frees_stamp) {
    command.stamp = {};
    command.session_kind = SessionKind::kProxy;
  }
  // A limit that has refused the command before its first write leaves nothing else to roll back.
  const bool ends_batch =
      frees_stamp || (writes.is_cancelled() && !(writes.is_refused() && writes.bytes().empty()));
  if (on_trial && undo_.has_met_costly_value()) script_trials_.count_cost(*on_trial);
  if (on_trial && needs_all_keys) script_trials_.begin_anew(*on_trial);
  if (!ends_batch) undo_.allow(0);
  undo_.after(row);
  if (ends_batch) {
    newest_ahead().cancel_last();
    newest_ahead().set_spoiled(frees_stamp || !writes.bytes().empty());
    if (newest_ahead().is_spoiled() && store_.event_queue() != nullptr)
      store_.event_queue()->drop_from(events);
    writes.clear();
  }
  if (!is_executed) return log.add(command);
  const std::string_view reply = newest_ahead().reply();
  // Other replicas skip a read, but would count an outcome as a write: see ChangedKeys.
  const bool is_refused_write = !row.is_read_only() && (lead.is_refused || is_out_of_memory(reply));
  if (lead.writes == nullptr && !is_refused_write) return log.add(command);

  const CommandRow& outcome_row = command_row(CommandId::kScriptWrites);
  const std::string_view written[] = {outcome_row.name, {}, {}, writes.bytes()};
  for_each_command(outcome_row, written, [&](const CommandRow& inner, Envelope::Args one) {
    newest_ahead().touch(inner, one, command.database);
  });
  // Replicas need the reply only to keep it.
  const bool is_kept = command.stamp.session != 0 && reply.size() <= ReplyRecords::reply_kept_max();
  INVARIANT(has_keys);
  const ByteBuffer outcome =
      encode_outcome(args[keys.front()], is_kept ? reply : std::string_view(), writes.bytes());
  command.arguments = outcome.view();
  log.add(command);
}

void ReplicatedStore::mark_order_ahead(const BatchHead& head, const BatchCommand& write, BatchWriter& log) {
  if (newest_ahead().is_last_cancelled() || !state_.records().has(write.stamp)) return;
  std::vector<std::string_view> args;
  INVARIANT(decode_arguments(write.arguments, args));
  for (const OrderMark& mark : marks_of(write, *find_command(args).row, args)) {
    if (state_.records().has(mark.stamp)) continue;
    const ByteBuffer outcome = encode_outcome(mark.key, mark.bytes, {});
    const BatchCommand logged{write.resp, mark.stamp, outcome.view(), write.database, SessionKind::kClient};
    run_stamped(head, logged, seed_of_next(head, log), nullptr, {});
    log.add(logged);
  }
}

// If a command in the step has no room, the log gets a step that fails there: see run_step.
void ReplicatedStore::run_step_ahead(const BatchHead& head, BatchCommand command, BatchWriter& log) {
  evict_ahead(head, std::nullopt, log);
  const std::uint64_t seed = seed_of_next(head, log);
  CommandWrites failed_step(seed);
  run_stamped(head, command, seed, &newest_ahead(),
              {.writes = &failed_step, .memory_ceiling = scripts_.memory().ceiling(store_)});
  undo_.after(command_row(CommandId::kLoadStep));
  if (!failed_step.bytes().empty()) command.arguments = failed_step.bytes();
  log.add(command);
}

// Only a command that has surely never been executed is sent back. Others get their stamp's verdict.
bool ReplicatedStore::breaks_chain(const Stamp& stamp) const {
  if (stamp.sharing != StampSharing::kChained || broken("broken-chain-goes-on")) return false;
  const ReplyRecords& records = state_.records();
  return !records.has({stamp.session, stamp.sequence - 1}) && !records.has(stamp) &&
         stamp.deadline >= std::max(log_time_, state_.moves().stamps_from());
}

// The log gets the reply, so no other replica executes the read, and no write depends on what it would
// answer there. A reply that is not kept leaves no record, and so breaks its chain.
void ReplicatedStore::keep_read_ahead(const BatchHead& head, BatchCommand command, std::string_view key,
                                      BatchWriter& log) {
  const std::uint64_t seed = seed_of_next(head, log);
  if (broken("kept-read-repeated") && state_.records().has(command.stamp)) command.stamp = {};
  if (!run(head, command, seed, &newest_ahead(), {.is_kept_read = true})) return log.add(command);
  const std::string_view reply = newest_ahead().reply();
  const ShardLoader& loader = state_.loader();
  const bool takes_writes =
      !loader.restricts() || loader.refusal(command_row(CommandId::kScriptWrites), command.database).empty();
  if (!takes_writes || reply.size() > limits::kept_read_bytes_max ||
      state_.records().room_bytes(SessionKind::kProxy) + reply.size() >
          store_.memory_limits().reply_records_bytes_max / limits::kKeptReadsShare)
    return log.add(command);
  const ByteBuffer outcome = encode_outcome(key, reply, {});
  command.arguments = outcome.view();
  run_stamped(head, command, seed, nullptr, {});
  log.add(command);
}

// A command that meets a fence may have been executed by the next owner.
bool ReplicatedStore::refuse_stamp(const BatchCommand& command, const CommandRow& row,
                                   std::span<const std::string_view> args) {
  const UnixMs now = std::max(log_time_, state_.moves().stamps_from());
  const std::string_view why = why_stamp_is_refused(state_.records(), command.stamp, now);
  if (why.empty() || (state_.moves().fence() && state_.touches_frozen_slot(row, args, command.database)))
    return false;
  ByteBuffer error;
  ReplyWriter(error, command.resp).error(why);
  newest_ahead().take(ReplyStatus::kDone, error.view());
  return true;
}

// LoggedEviction would come only behind the whole batch.
void ReplicatedStore::evict_ahead(const BatchHead& head, std::optional<Database> bounded, BatchWriter& log) {
  for (int slice = 0; slice < limits::kSlicesInOneStep; ++slice) {
    const MemoryBound memory = bounded ? quota_of(store_, *bounded) : scripts_.memory();
    if (memory.bytes_max == 0 || !memory.evictable || memory.used(store_) <= memory.bytes_max) return;
    const std::vector<NamedKey> keys = store_.evictor().pick_victims(
        log_time_, memory.used(store_) - memory.bytes_max, limits::kEvictKeysPerSlice, *memory.evictable);
    if (keys.empty()) return;
    const std::uint64_t before = store_.size();
    for (const auto& [database, args] : unlink_commands(keys)) {
      const ByteBuffer encoded = encoded_arguments(args);
      const BatchCommand unlink{.arguments = encoded.view(), .database = database};
      newest_ahead().touch(command_row(CommandId::kUnlink), args, database);
      is_evicting_ = true;
      run(head, unlink, seed_of_next(head, log), nullptr, {});
      is_evicting_ = false;
      log.add(unlink);
    }
    if (store_.size() == before) return;  // their slots are being handed over
    store_.count_evicted(before - store_.size());
  }
}

std::uint64_t ReplicatedStore::batch_ahead() const {
  return is_ahead() ? newest_ahead().origin() : 0;
}

bool ReplicatedStore::has_batch_ahead(std::uint64_t origin) const {
  return std::ranges::any_of(ahead_, [origin](const auto& batch) { return batch->origin() == origin; });
}

std::size_t ReplicatedStore::commands_ahead() const {
  return newest_ahead().commands();
}

MonoTime::duration ReplicatedStore::unlogged_time_ahead() const {
  return newest_ahead().unlogged_time();
}

bool ReplicatedStore::take_ahead(const BatchHead& head) {
  if (head.origin != ahead_.front()->origin()) return false;
  if (undo_.layers() == ahead_.size()) undo_.release_oldest();
  const std::unique_ptr<BatchAhead> oldest = std::move(ahead_.front());
  ahead_.pop_front();
  on_ahead_ended(*oldest);
  digest_ = oldest->digest();
  if (taker_.is_own(head)) oldest->tell(taker_);
  return true;
}

bool ReplicatedStore::is_ahead_at(std::optional<Slot> slot) const {
  if (!is_ahead() || broken("script-seen-before-commit")) return false;
  return std::ranges::any_of(ahead_, [slot](const auto& batch) { return batch->has_touched(slot); });
}

void ReplicatedStore::tell_ahead() const {
  newest_ahead().tell(taker_);
}

void ReplicatedStore::give_up_ahead() {
  if (is_ahead()) lose_state();
}

void ReplicatedStore::take_back_ahead() {
  if (!is_ahead()) return;
  const bool may_roll_back = !is_lost_ && !is_busy() && !broken("deposed-keeps-script-writes");
  const std::optional<UnixMs> time = may_roll_back ? undo_.roll_back() : std::nullopt;
  if (!time) return lose_state();
  log::info(
      "this replica lost the leadership before a script's writes were committed, and has taken them back");
  log_time_ = *time;
  flushes_.clear();
  const std::unique_ptr<BatchAhead> newest = std::move(ahead_.back());
  ahead_.pop_back();
  on_ahead_ended(*newest);
  if (broken("older-batch-not-taken-back")) forget_ahead();
}

void ReplicatedStore::on_ahead_ended(const BatchAhead& batch) {
  state_.locks().end_batch_ahead(batch.origin());
  state_.records().set_ahead_from(is_ahead() ? std::optional(ahead_.front()->reply_changes_before())
                                             : std::nullopt);
}

void ReplicatedStore::forget_ahead() {
  for (const auto& batch : std::exchange(ahead_, {})) on_ahead_ended(*batch);
  undo_.end();
}

void ReplicatedStore::lose_state() {
  if (broken("deposed-keeps-script-writes")) return forget_ahead();
  if (!std::exchange(is_lost_, true)) taker_.on_state_lost();
}

}  // namespace ringhold
