// Batches that the leader runs before they are in the log. See ReplicatedStore::run_ahead.
#include <iterator>
#include <utility>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/log.h"
#include "dataserver/commands/script_runner.h"
#include "dataserver/replica/replica.h"
#include "dataserver/scripts/long_work.h"

namespace ringhold {

namespace {
// As long as a write to a fast disk takes.
constexpr std::chrono::milliseconds kAheadPause{1};
}  // namespace

// The open batch must if it has scripts, or if it may take the store beyond its bound: replicas count their
// memory differently, so only the leader can say where it ends. Once true, it stays so for that batch.
bool Replica::must_run_ahead() {
  if (open_.runs_ahead || open_.growth == Growth::kNone) return open_.runs_ahead;
  if (log_level() < kLevelOfScripts || broken(Bug::kMemoryCheckedTooEarly)) return false;
  const std::uint64_t added = limits::kGrowthPerByte * (proposed_bytes_ + writer_.bytes());
  const auto check = [&](const MemoryBound& bound, std::uint64_t most) {
    if (bound.bytes_max != 0 && (open_.growth == Growth::kAny || bound.used(store_) + added > most))
      open_.runs_ahead = true;
  };
  const MemoryBound memory = options_.scripts.memory();
  check(memory, memory.refuses_above());
  (open_.growing & DatabaseSet::for_tenants()).for_each([&](Database database) {
    const MemoryBound quota = quota_of(store_, database);
    check(quota, quota.bytes_max);
  });
  return open_.runs_ahead;
}

// They run on the state behind all that is in the log.
bool Replica::may_run_ahead() const {
  return batches_.empty() && others_.empty() && options_.scripts.work != nullptr &&
         !options_.scripts.work->is_busy() && !state_.is_snapshot_settling() && core()->leads_with_all() &&
         !core()->transferring() && core()->applied() == core()->log().last_index();
}

void Replica::run_ahead() {
  if (!may_run_ahead()) {
    // Not everything that it may wait for says when it is over.
    if (batches_.empty() && !ahead_timer_->active()) ahead_timer_->start(kAheadPause);
    return;
  }
  Batch& batch = seal_batch();
  batch.is_running = true;
  batch.term = core()->term();
  has_ended_script_ = false;
  const auto in_log = std::make_shared<std::string>();  // shared by the work and its end
  const auto run = [this, in_log, payload = batch.payload, term = batch.term] {
    const MonoTime began = world_.clock.tick();
    *in_log = state_.run_ahead(*payload, term);
    driver_.count_work_ahead(world_.clock.tick() - began);
  };
  const auto propose =
      guard_.wrap([this, in_log, origin = batch.origin] { propose_ahead(origin, std::move(*in_log)); });
  if (options_.scripts.work->run(run, propose)) propose();
}

std::uint64_t Replica::noloop_client() const {
  const auto client_at = [](const Batch& batch, std::size_t index) {
    return index < batch.waiting.size() ? batch.waiting[index].noloop_client : 0;
  };
  if (taking_ != nullptr) return client_at(*taking_, taken_);
  const bool runs_ahead =
      !batches_.empty() && batches_.front().is_running && state_.batch_ahead() == batches_.front().origin;
  return runs_ahead && !state_.is_evicting() ? client_at(batches_.front(), state_.commands_ahead()) : 0;
}

void Replica::propose_ahead(std::uint64_t origin, std::string in_log) {
  const auto batch = find_batch(origin);
  INVARIANT(batch != batches_.end());
  batch->is_running = false;
  if (!leads() || core()->term() != batch->term) {
    state_.take_back_ahead();
    Batch ended = std::move(*batch);
    batches_.erase(batch);
    // A script that had to be ended must not block the next leader, too.
    give_back(std::move(ended), has_ended_script_ ? CommandEnd::kGivenUp : CommandEnd::kMoved);
    return propose_behind_scripts();
  }
  // The time for a majority starts after the scripts.
  for (Waiting& waiting : batch->waiting) waiting.since = world_.clock.turn_time();
  put_back(*batch, state_.commands_ahead());
  if (broken(Bug::kScriptRepliedBeforeCommit)) {
    taking_ = &*batch;
    taken_ = 0;
    state_.tell_ahead(*this);
    taking_ = nullptr;
  }
  add_parts(origin, raft::make_payload(std::move(in_log)));
  propose_parts();
  propose_behind_scripts();
}

// The commands that were not executed come first in the open batch.
void Replica::put_back(Batch& batch, std::size_t executed) {
  if (executed == batch.waiting.size()) return;
  const std::string later = writer_.take();
  begin_batch();
  BatchCommand command;
  BatchReader sent(*batch.payload);
  for (std::size_t index = 0; sent.next(command); ++index) {
    if (index >= executed) writer_.add(command);
  }
  for (BatchReader behind(later); behind.next(command);) writer_.add(command);
  const auto rest = batch.waiting.begin() + static_cast<std::ptrdiff_t>(executed);
  open_.waiting.insert(open_.waiting.begin(), std::make_move_iterator(rest),
                       std::make_move_iterator(batch.waiting.end()));
  batch.waiting.erase(rest, batch.waiting.end());
  open_.runs_ahead = true;
}

void Replica::propose_behind_scripts() {
  for (const auto& propose : std::exchange(behind_scripts_, {})) propose();
}

void Replica::on_state_lost() {
  driver_.distrust_state();
  world_.scheduler.defer(guard_.wrap([this] { rebuild_state(); }));
}

void Replica::rebuild_state() {
  if (!state_.is_lost()) return;
  if (options_.scripts.work->is_busy()) {
    options_.scripts.runner->end_now();
    has_ended_script_ = true;
    if (std::exchange(rebuilds_soon_, true)) return;
    return world_.scheduler.post(guard_.wrap([this] {
      rebuilds_soon_ = false;
      rebuild_state();
    }));
  }
  log::info(
      "this replica lost the leadership while a script was running: rebuilding its keys from the log to undo "
      "the script's writes");
  give_back_unproposed();
  // Some of these may be in the log and take effect again, so their outcome is unknown here.
  for (Batch& batch : std::exchange(batches_, {})) give_back(std::move(batch), CommandEnd::kUnknown);
  taking_ = nullptr;
  driver_.rebuild_state();
}

}  // namespace ringhold
