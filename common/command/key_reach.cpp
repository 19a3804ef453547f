#include "common/command/key_reach.h"

#include <algorithm>
#include <bitset>
#include <cstddef>
#include <utility>

#include "common/base/limits.h"
#include "common/base/slot.h"
#include "common/base/text.h"
#include "common/command/envelopes.h"

namespace ringhold {

namespace {

// Collects names, and keeps only their slots once there are too many.
class NameCollector {
 public:
  void add(std::string_view key) {
    if (takes_whole_slots_) return void(slots_.set(slot_of(key).value));
    names_.push_back(LockName::of(key, slot_of(key)));
    if (names_.size() <= limits::kLockNamesMax) return;
    for (const LockName name : names_) slots_.set(name.slot.value);
    names_.clear();
    takes_whole_slots_ = true;
  }
  void add_keys(const CommandRow& row, Envelope::Args args) {
    if (!key_positions(row, args, positions_)) return;
    for (const std::uint32_t at : positions_) add(args[at]);
  }
  LockNames take() {
    for (std::uint16_t slot = 0; takes_whole_slots_ && slot < kSlotCount; ++slot) {
      if (slots_[slot]) names_.push_back({Slot{slot}, 0});
    }
    put_in_order(names_);
    return std::move(names_);
  }

 private:
  bool takes_whole_slots_ = false;
  LockNames names_;
  std::bitset<kSlotCount> slots_;
  std::vector<std::uint32_t> positions_;
};

}  // namespace

std::vector<std::string_view> key_patterns_of(const CommandRow& row, std::span<const std::string_view> args) {
  std::vector<std::string_view> patterns;
  if (!row.keys.patterns || row.has(kInternal)) return patterns;
  for (std::size_t i = 2; i + 1 < args.size(); ++i) {
    if (equals_ignore_case(args[i], "by") || equals_ignore_case(args[i], "get")) {
      if (args[++i].contains('*')) patterns.push_back(args[i]);
    } else if (equals_ignore_case(args[i], "store")) {
      ++i;
    }
  }
  return patterns;
}

bool stays_in_slot_of(std::string_view key, std::string_view pattern) {
  const std::string_view front = pattern.substr(0, pattern.find('*'));
  return hash_tag(front).size() < front.size() && slot_of(front) == slot_of(key);
}

KeyReach reach_of(const CommandRow& row, std::span<const std::string_view> args, bool on_copies) {
  KeyReach reach = row.id == CommandId::kAtomicAll ? KeyReach::kAllKeys : KeyReach::kNamedKeys;
  for_each_command(row, args, [&](const CommandRow& inner, Envelope::Args command) {
    const auto leads_away = [&](std::string_view pattern) {
      return on_copies || !stays_in_slot_of(command[1], pattern);
    };
    if (inner.id == CommandId::kFlushall) {
      reach = KeyReach::kAllDatabases;
    } else if (is_about_all_keys(inner) || std::ranges::any_of(key_patterns_of(inner, command), leads_away)) {
      reach = std::max(reach, KeyReach::kAllKeys);
    }
  });
  return reach;
}

LockNames named_locks(const CommandRow& row, std::span<const std::string_view> args) {
  const KnownCommand outer = without_atomic(row, args);
  if (outer.row == nullptr) return {};
  NameCollector names;
  if (is_transaction(*outer.row)) {
    const Envelope::Args watched = Envelope(*outer.row, outer.args).watched();
    for (std::size_t i = 0; i < watched.size(); i += 2) names.add(watched[i]);
  }
  for_each_command(*outer.row, outer.args, [&names](const CommandRow& inner, Envelope::Args command) {
    if (!inner.has(kPubSub)) names.add_keys(inner, command);
  });
  return names.take();
}

// The result is part of applying the log. The key list of a transaction has only one key of each slot.
LockNames awaited_locks(const CommandRow& row, std::span<const std::string_view> args, Database database) {
  if (database.is_whole()) return {LockName::whole(first_slot_of(unit_of(database)))};
  const bool takes_whole_slots = row.keys.patterns || row.has(kBlocking);
  std::vector<std::uint32_t> positions;
  if (!key_positions(row, args, positions)) return {};
  LockNames names = is_transaction(row) && !takes_whole_slots ? named_locks(row, args) : LockNames();
  for (const std::uint32_t at : positions) {
    const Slot slot = slot_of(args[at]);
    names.push_back(takes_whole_slots ? LockName::whole(slot) : LockName::of(args[at], slot));
  }
  put_in_order(names);
  return names;
}

}  // namespace ringhold
