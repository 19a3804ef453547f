#include "common/command/effects.h"

#include <algorithm>
#include <vector>

#include "common/base/limits.h"
#include "common/command/envelopes.h"

namespace ringhold {

namespace {

bool names_destination(const CommandRow& row, std::span<const std::string_view> args) {
  std::vector<std::uint32_t> keys;
  return key_positions(row, args, keys) && keys.size() > 1;
}

Effects effects_of_plain(const CommandRow& row, std::span<const std::string_view> args) {
  const KeySpec& keys = row.keys;
  Effects effects{.level = row.level, .only_reads = row.is_read_only(), .needs_room = row.has(kDenyOom)};
  effects.first_key_flags = keys.flags & static_cast<std::uint16_t>(~kKeyVariableFlags);
  const std::uint16_t others = keys.second_flags | keys.store_flags;
  effects.other_key_flags = others != 0 ? others : effects.first_key_flags;
  if (row.has(kMayStore)) effects.only_reads = !names_destination(row, args);
  const bool updates = ((keys.flags | others) & (kKeyInsert | kKeyUpdate)) != 0 && !row.has(kNeverAdds);
  effects.growth.is_costly = row.has(kCostly);
  effects.growth.adds =
      row.is_write() && !effects.only_reads && (updates || effects.needs_room || effects.growth.is_costly);
  if (effects.growth.adds && row.group != CommandGroup::kString)
    effects.growth.extra_bytes = limits::kUnpackedBytesMax;
  if (row.effects != nullptr) row.effects(row, args, effects);
  return effects;
}

bool may_add_elements(CommandGroup group) {
  return group == CommandGroup::kList || group == CommandGroup::kSortedSet || group == CommandGroup::kGeo ||
         group == CommandGroup::kGeneric || group == CommandGroup::kStream;
}

}  // namespace

Effects effects_of(const CommandRow& row, std::span<const std::string_view> args) {
  Effects all = effects_of_plain(row, args);
  if (!is_envelope(row)) return all;
  all.growth = {};
  for_each_command(row, args, [&](const CommandRow& inner, std::span<const std::string_view> command) {
    const Effects one = effects_of_plain(inner, command);
    all.level = std::max(all.level, one.level);
    all.growth.add(one.growth);
    // A blocking command inside an internal command already passed the memory check when it arrived. So only
    // the commands of a transaction are checked here.
    all.needs_room = all.needs_room || (one.needs_room && is_transaction(row));
  });
  return all;
}

void for_each_pushed_key(const CommandRow& row, std::span<const std::string_view> args,
                         const std::function<void(std::string_view key, std::size_t count)>& visit) {
  std::vector<std::uint32_t> keys;
  for_each_command(row, args, [&](const CommandRow& inner, std::span<const std::string_view> command) {
    if (!inner.is_write() || !may_add_elements(inner.group)) return;
    const Effects effects = effects_of_plain(inner, command);
    if (effects.pushed > 0) return visit(command[1], effects.pushed);
    if (!key_positions(inner, command, keys)) return;
    for (std::size_t i = 0; i < keys.size(); ++i) {
      const std::uint16_t flags = effects.flags_of_key(i);
      // A key that is overwritten may get any number of elements.
      if ((flags & (kKeyInsert | kKeyOw)) != 0) visit(command[keys[i]], (flags & kKeyOw) != 0 ? SIZE_MAX : 1);
    }
  });
}

void effects_of_push(const CommandRow& row, std::span<const std::string_view> args, Effects& effects) {
  const std::size_t words_of_one = row.group == CommandGroup::kGeo         ? 3
                                   : row.group == CommandGroup::kSortedSet ? 2
                                                                           : 1;
  effects.pushed = (args.size() - 2) / words_of_one;
}

void effects_of_rename(const CommandRow& /*row*/, std::span<const std::string_view> args, Effects& effects) {
  effects.growth = {.adds = args[2].size() > args[1].size()};
}

}  // namespace ringhold
