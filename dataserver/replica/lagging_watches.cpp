#include "dataserver/replica/lagging_watches.h"

#include <xxhash.h>

#include <algorithm>

#include "common/base/limits.h"
#include "common/command/envelopes.h"

namespace ringhold {

namespace {

std::uint64_t hash_of_watched(std::string_view key, Database database) {
  return XXH3_64bits_withSeed(key.data(), key.size(), database.number);
}

}  // namespace

void LaggingWatches::forget_outdated_watches(const ChangedKeys::Moment& now, raft::Term term) {
  if (now.era != era_ || term != term_) {
    *this = {};
    era_ = now.era;
    term_ = term;
    first_known_command_ = now.command;
  }
  if (unused_watches_.size() < limits::changed_keys_max) return;
  unused_watches_.clear();
  first_known_command_ = now.command;
}

void LaggingWatches::before(const CommandRow& row, const BatchCommand& command,
                            std::vector<std::string_view>& args, const ChangedKeys::Moment& now,
                            raft::Term term) {
  if (now.era == 0) return;
  forget_outdated_watches(now, term);
  if (command.stamp.session == 0) {
    const bool may_be_read_only = row.id == CommandId::kScriptWrites && args[3].empty();
    candidate_scripts_ += may_be_read_only ? 1 : 0;
    has_unstamped_writes_ = has_unstamped_writes_ || !may_be_read_only;
  }
  if (!is_transaction(row)) return;
  const std::span<const std::string_view> watched = Envelope(row, args).watched();
  if (watched.empty()) return;
  const auto first = static_cast<std::size_t>(watched.data() - args.data());
  correct_watch_states(std::span(args).subspan(first, watched.size()), command.database);
}

void LaggingWatches::after_watch(std::span<const std::string_view> keys, Database database,
                                 const ChangedKeys::Moment& now, raft::Term term) {
  forget_outdated_watches(now, term);
  for (const std::string_view key : keys)
    unused_watches_[{hash_of_watched(key, database), now.command}] = candidate_scripts_;
}

void LaggingWatches::correct_watch_states(std::span<std::string_view> watched, Database database) {
  corrected_states_.clear();
  // Maps each number that the leader returned to its correction, because one WATCH may name many keys.
  std::map<std::uint64_t, std::uint64_t> found;
  for (std::size_t i = 0; i < watched.size(); i += 2) {
    std::string_view& state = watched[i + 1];
    const auto reported = ChangedKeys::moment_of(state);
    if (!reported || reported->era != era_ || reported->command < first_known_command_) continue;
    const std::uint64_t key = hash_of_watched(watched[i], database);
    const auto [count, is_new] = found.try_emplace(reported->command);
    if (is_new) count->second = find_true_count(key, reported->command);
    unused_watches_.erase({key, count->second});
    if (count->second != reported->command)
      state = corrected_states_.emplace_back(ChangedKeys::with_moment(state, {era_, count->second}));
  }
}

// The lag grows by at most one with each script. If there is a lag, clients use read-only scripts, so prefer
// the WATCH for which all candidate scripts were read-only. Otherwise take the latest WATCH within the
// possible lag. If there is none, the leader already lagged before the first known command.
std::uint64_t LaggingWatches::find_true_count(std::uint64_t key, std::uint64_t reported) {
  const auto is_of_key = [&](auto watch) {
    return watch != unused_watches_.end() && watch->first.first == key;
  };
  const auto lag_of = [reported](auto watch) { return watch->first.second - reported; };
  auto best = unused_watches_.lower_bound({key, reported});
  if (!is_of_key(best)) return reported;
  const bool may_be_exact = lag_ == 0 && lag_of(best) == 0;
  if (may_be_exact && has_unstamped_writes_) return reported;
  for (auto watch = best; is_of_key(watch) && lag_of(watch) <= lag_ + watch->second; ++watch) {
    const bool are_all_read_only = lag_of(watch) == watch->second;
    const std::uint64_t scripts_since = std::max(watch->second, scripts_at_lag_) - scripts_at_lag_;
    if (are_all_read_only || (!may_be_exact && lag_of(watch) <= lag_ + scripts_since)) best = watch;
    if (are_all_read_only) break;
  }
  lag_ = lag_of(best);
  scripts_at_lag_ = best->second;
  return best->first.second;
}

}  // namespace ringhold
