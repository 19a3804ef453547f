#include "dataserver/commands/command_room.h"

#include <algorithm>

#include "common/base/limits.h"
#include "common/command/lookup_error.h"
#include "dataserver/commands/memory_bound.h"

namespace ringhold {

bool exceeds_ceiling(const CommandContext& context, std::uint64_t added_bytes, std::uint64_t allowed_bytes) {
  const CostBounds& bounds = context.bounds;
  const Store& store = context.store;
  const auto passes = [=](std::uint64_t used, std::uint64_t ceiling) {
    return used + added_bytes > ceiling + allowed_bytes;
  };
  return (bounds.memory_ceiling != 0 && passes(store.live_bytes(), bounds.memory_ceiling)) ||
         (bounds.quota_ceiling != 0 && passes(store.figures(store.database()).bytes, bounds.quota_ceiling));
}

std::uint64_t tenant_bytes_max(const CostBounds& bounds) {
  if (bounds.quota_ceiling == 0) return UINT64_MAX;
  return std::max<std::uint64_t>(2 * bounds.quota_ceiling, limits::kTenantScratchBytesMin);
}

CommandRoom::CommandRoom(CommandContext& context)
    : Scratch(std::min(scratch_bytes_max(context.store, context.bounds.memory_ceiling),
                       tenant_bytes_max(context.bounds))),
      context_(context) {}

bool CommandRoom::refuses(std::uint64_t bytes) {
  if (take(bytes)) return false;
  context_.reply.error(kNoScratch);
  return true;
}

bool CommandRoom::refuses_value(std::uint64_t bytes) {
  if (is_spent() || !exceeds_ceiling(context_, bytes)) return refuses(bytes);
  context_.reply.error(kOutOfMemory);
  return true;
}

bool CommandRoom::refuses_string(std::string_view key, std::uint64_t size) {
  const Store& store = context_.store;
  // If the size exceeds the limit for values, the handler replies with a different error.
  if (!exceeds_ceiling(context_, size) || size > store.options().value_bytes_max) return false;
  const Entry* entry = store.peek(store.hash(key));
  const bool is_string = entry != nullptr && entry->type() == ValueType::kString &&
                         !store.is_due(*entry, store.database(), context_.now);
  const std::uint64_t had = is_string ? entry->text_size() : 0;
  return size > had && refuses_value(size - had);
}

}  // namespace ringhold
