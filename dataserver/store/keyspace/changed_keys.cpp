#include "dataserver/store/keyspace/changed_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/base/old_levels.h"
#include "common/base/text.h"
#include "dataserver/store/types/hash/field_deadlines.h"

namespace ringhold {

namespace {

UnixMs watched_field_deadline(std::string_view state) {
  if (std::count(state.begin(), state.end(), '.') != 3) return kNoDeadline;
  state = state.substr(0, state.rfind('.'));
  return parse_int64(state.substr(state.rfind('.') + 1)).value_or(kNoDeadline);
}

}  // namespace

void ChangedKeys::next_command(UnixMs now) {
  if (now > until_) return end();
  ++command_;
  if (!is_full()) return;
  changed_.clear();
  known_since_ = command_;
}

bool ChangedKeys::is_full() const {
  return changed_.size() >= limits::changed_keys_max;
}

void ChangedKeys::on_write(const HashedKey& key) {
  if (is_full() && !broken("changed-keys-unbounded")) return;
  const auto [place, is_new] = changed_.try_emplace(id_of(key));
  if (can_roll_back() && savepoints_.back().moment.era != 0)
    savepoints_.back().changed.try_emplace(place->first,
                                           is_new ? std::nullopt : std::optional(place->second));
  place->second = command_;
}

bool ChangedKeys::can_roll_back() const {
  if (savepoints_.empty()) return false;
  const Moment& then = savepoints_.back().moment;
  return then.era == 0 || (then.era == era_ && known_since_ <= then.command);
}

void ChangedKeys::roll_back() {
  INVARIANT(can_roll_back());
  const Savepoint& savepoint = savepoints_.back();
  if (savepoint.moment.era == 0) end();
  for (const auto& [id, command] : savepoint.changed) {
    if (command) {
      changed_[id] = *command;
    } else {
      changed_.erase(id);
    }
  }
  command_ = savepoint.moment.command;
  until_ = savepoint.until;
  savepoints_.pop_back();
}

void ChangedKeys::end() {
  era_ = 0;
  changed_ = {};
  store_.stop_observing(*this);
}

void ChangedKeys::watch(std::uint64_t random, UnixMs now) {
  if (store_.is_on_trial() && era_ != 0 && !is_full() && until_ - now >= limits::kWatchTime.count()) return;
  store_.refuse_if_on_trial();
  if (era_ == 0) {
    era_ = std::max<std::uint64_t>(random, 1);
    command_ = known_since_ = 0;
    store_.observe(*this, kWrites);
  }
  // For the length of this reserve, further watches need not prolong the era.
  const auto reserve = store_.level() >= kLevelOfIdleWrites ? limits::kWatchTime.count() / 2 : 0;
  until_ = now + limits::kWatchTime.count() + reserve;
}

bool ChangedKeys::exists(const HashedKey& key, UnixMs now) const {
  const Entry* entry = store_.peek(key);
  return entry != nullptr && !store_.is_due(*entry, database_of(key.slot), now);
}

// ERA.COMMAND.EXISTS, or ERA.COMMAND.DEADLINE.1 for a hash whose next field expires then.
std::string ChangedKeys::state_of(std::string_view key, UnixMs now) {
  const HashedKey hashed = store_.hash(key);
  if (!exists(hashed, now)) return with_moment("0", moment());
  const Entry& entry = *store_.peek(hashed);
  const UnixMs time = store_.expiry_time(store_.database(), now);
  const UnixMs next = entry.has_field_deadlines() ? FieldDeadlines(entry).first_after(time) : kNoDeadline;
  return next == kNoDeadline ? with_moment("1", moment()) : fmt::format("{}.{}.{}.1", era_, command_, next);
}

std::string ChangedKeys::with_moment(std::string_view state, const Moment& moment) {
  return fmt::format("{}.{}.{}", moment.era, moment.command, state.ends_with("1") ? 1 : 0);
}

std::optional<ChangedKeys::Moment> ChangedKeys::moment_of(std::string_view state) {
  const std::size_t first = std::min(state.find('.'), state.size());
  const std::size_t second = std::min(state.find('.', first + 1), state.size());
  const auto command = parse_uint64(state.substr(std::min(first + 1, state.size()), second - first - 1));
  const auto era = parse_uint64(state.substr(0, first));
  if (!era || !command) return std::nullopt;
  return Moment{*era, *command};
}

bool ChangedKeys::is_unchanged(std::string_view key, std::string_view state, UnixMs now) {
  if (broken("watch-not-checked")) return true;
  const std::optional<Moment> watched = moment_of(state);
  if (era_ == 0 || !watched || watched->era != era_ || watched->command < known_since_ || is_full())
    return false;
  const HashedKey hashed = store_.hash(key);
  const bool has_gone = state.ends_with("1") && !exists(hashed, now);
  if (has_gone && !broken("watch-overlooks-expiry")) return false;
  if (has_passed(watched_field_deadline(state), store_.expiry_time(store_.database(), now))) return false;
  const auto changed = changed_.find(id_of(hashed));
  if (broken("watch-checked-before-log") && changed != changed_.end() && changed->second + 1 == command_)
    return true;
  return changed == changed_.end() || changed->second <= watched->command;
}

void ChangedKeys::write(WireWriter& out) const {
  out.u64(era_);
  out.varint(static_cast<std::uint64_t>(until_));
  out.varint(command_);
  out.varint(known_since_);
  out.varint(changed_.size());
  // In one order on all replicas.
  std::vector<std::pair<std::uint64_t, std::uint64_t>> keys(changed_.begin(), changed_.end());
  std::sort(keys.begin(), keys.end());
  for (const auto& [id, command] : keys) {
    out.u64(id);
    out.varint(command);
  }
}

bool ChangedKeys::read(WireReader& in) {
  end();
  const std::uint64_t era = in.u64();
  const auto until = static_cast<UnixMs>(in.varint());
  command_ = in.varint();
  known_since_ = in.varint();
  const std::uint64_t keys = in.varint();
  if (!in.ok() || era == 0) return false;
  if (broken("changed-keys-unbounded") && keys > limits::changed_keys_max) return false;
  for (std::uint64_t i = 0; i < keys && in.ok(); ++i) {
    const std::uint64_t id = in.u64();
    const std::uint64_t command = in.varint();
    // Releases below kLevelOfBounds write more. A full table means the same, whatever is in it.
    if (!is_full()) changed_[id] = command;
  }
  if (!in.ok()) return false;
  era_ = era;
  until_ = until;
  return true;
}

}  // namespace ringhold
