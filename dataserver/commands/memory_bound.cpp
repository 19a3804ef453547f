#include "dataserver/commands/memory_bound.h"

#include <vector>

#include "common/base/bug.h"
#include "common/base/text.h"
#include "common/command/lookup_error.h"
#include "common/command/stream_options.h"
#include "common/command/transact_arguments.h"

namespace ringhold {

namespace {

// Each entry that XREADGROUP delivers becomes pending. Consumers usually ask for a few.
bool delivers_few_entries(std::span<const std::string_view> args) {
  constexpr std::int64_t kFew = 100;
  const StreamOptions options = find_stream_options(args);
  std::int64_t count = 0;
  for (std::size_t at = 1; at + 2 < options.keys_at; ++at) {
    if (equals_ignore_case(args[at], "group")) {
      at += 2;
    } else if (equals_ignore_case(args[at], "count")) {
      count = parse_int64(args[++at]).value_or(0);
    }
  }
  return count > 0 && count <= kFew;
}

}  // namespace

MemoryBound quota_of(const Store& store, Database database) {
  const Tenant* tenant = store.tenants().owner(database);
  if (tenant == nullptr) return {};
  Evictable which{tenant->settings.eviction, database};
  if (broken(Bug::kNeighbourEvicted)) which.database.reset();
  return {tenant->settings.memory, store.evictable(which) > 0 ? std::optional(which) : std::nullopt,
          database};
}

Growth growth_of(const CommandRow& row, std::span<const std::string_view> args) {
  if (is_transaction(row)) {
    Growth most = Growth::kNone;
    TransactArguments commands(args);
    for (std::span<const std::string_view> one; most != Growth::kAny && commands.next(one);) {
      const CommandRow* nested = find_command_row(one);
      if (nested != nullptr && !nested->has(kInternal)) most = std::max(most, growth_of(*nested, one));
    }
    return most;
  }
  switch (row.id) {
    case CommandId::kBitfield:
    case CommandId::kRestore:
    case CommandId::kSetbit:
    case CommandId::kSetrange:
      return Growth::kAny;
    case CommandId::kTakeTurn: {
      const CommandRow* waiting = find_command_row(args.subspan(2));
      return waiting != nullptr && waiting->id == CommandId::kXreadgroupWait
                 ? growth_of(*waiting, args.subspan(2))
                 : Growth::kNone;
    }
    case CommandId::kXreadgroup:
    case CommandId::kXreadgroupWait:
      return delivers_few_entries(args) ? Growth::kNone : Growth::kAny;
    default:
      break;
  }
  if (!row.has(kDenyOom)) return Growth::kNone;
  // It makes a value from other keys, unless it takes away from these what it adds.
  std::vector<std::uint32_t> keys;
  const bool has_source = row.keys.second_flags != 0 ||
                          (row.keys.store_flags != 0 && key_positions(row, args, keys) && keys.size() > 1);
  return has_source && (row.keys.flags & kKeyDelete) == 0 ? Growth::kAny : Growth::kByArguments;
}

bool needs_room(const CommandRow& row, std::span<const std::string_view> args) {
  if (row.id != CommandId::kTransactScripts) return row.has(kDenyOom);
  TransactArguments commands(args);
  for (std::span<const std::string_view> one; commands.next(one);) {
    const CommandRow* nested = find_command_row(one);
    if (nested != nullptr && nested->has(kDenyOom)) return true;
  }
  return false;
}

std::string_view no_room_error(const CommandRow& row) {
  return is_transaction(row) ? kTransactionOutOfMemory : kOutOfMemory;
}

}  // namespace ringhold
