#include "dataserver/dispatch/idle_writes.h"

#include <algorithm>
#include <functional>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/command/envelopes.h"
#include "dataserver/commands/trial.h"

namespace ringhold {

namespace {

// A command's kind includes its number of words, which distinguishes `SET key value` from `SET key value NX`.
// All commands of one name with at least this many words share a kind.
constexpr std::size_t kKindsPerCommand = 8;
// Scripts are told apart by a hash of their text or name.
constexpr std::size_t kKindsOfScripts = 1024;

std::size_t kind_of_script(const Call& call) {
  Envelope::Args script;
  if (!Envelope(*call.row, call.args).next(script) || script.size() < 2) return 0;
  return std::hash<std::string_view>()(script[1]) % kKindsOfScripts;
}

}  // namespace

IdleWrites::IdleWrites(LocalShard& shard)
    : shard_(shard),
      budgets_(shard.deduplicates() ? 2 * (kKindsOfScripts + kCommandCount * kKindsPerCommand) : 0) {}

std::string_view IdleWrites::answer(const Call& call, MonoTime fresh_now) {
  if (!may_run_on_trial(*call.row)) return {};
  TrialBudget& budget = budget_of(call);
  if (!budget.allows(fresh_now) || call.encoded.size() > limits::kTrialBytesMax || !may_read(call, fresh_now))
    return {};
  if (!run_trial(call, fresh_now)) {
    budget.record_failure(fresh_now);
    reply_.clear();
    reply_.release_if_empty();
    return {};
  }
  budget.record_success();
  return reply_.view();
}

// For most commands, the existence of the first key decides whether they change anything. So each kind has
// one budget for existing keys and one for missing keys.
TrialBudget& IdleWrites::budget_of(const Call& call) {
  const std::size_t kind = call.row->id == CommandId::kCallScript
                               ? kind_of_script(call)
                               : kKindsOfScripts + static_cast<std::size_t>(call.row->id) * kKindsPerCommand +
                                     std::min(call.args.size(), kKindsPerCommand) - 1;
  const Store& store = shard_.store();
  const bool exists = store.peek(store.hash(call.args[call.keys.front()], call.database)) != nullptr;
  return budgets_[2 * kind + (exists ? 1 : 0)];
}

bool IdleWrites::may_read(const Call& call, MonoTime fresh_now) {
  // If the log has a lower level, it might refuse a script's calls that a trial would allow.
  if (shard_.log_level() < kOwnLevel || shard_.work().is_busy() || shard_.state().loader().restricts())
    return false;
  if (!shard_.may_read(fresh_now) && !broken("idle-without-lease")) return false;
  if (shard_.follows_write(call.sender, call.slot) && !broken("idle-overtakes-write")) return false;
  // WATCH returns the number of commands applied so far. That number is not final while a batch has been
  // executed before its commit, because the batch may be rolled back.
  if (call.row->id == CommandId::kWatch && shard_.batch_ahead() != 0) return false;
  const Store& store = shard_.store();
  return std::ranges::none_of(call.keys, [&](std::uint32_t at) {
    return store.is_due_since(call.args[at], store.slot(call.args[at], call.database), 0, shard_.log_time());
  });
}

bool IdleWrites::run_trial(const Call& call, MonoTime fresh_now) {
  const auto execute = [&] {
    reply_.clear();
    ReplyWriter reply(reply_, call.resp);
    shard_.execute(call, reply, {.now = fresh_now});
    return is_valid_trial_reply(reply_.view());
  };
  if (!runs_scripts(*call.row)) return shard_.store().try_without_change(std::ref(execute));
  // Lua must run on the separate stack that LongWork provides.
  bool is_idle = false;
  const bool has_ended =
      shard_.work().run([&] { is_idle = shard_.store().try_without_change(std::ref(execute)); }, nullptr);
  INVARIANT(has_ended);
  return is_idle;
}

}  // namespace ringhold
