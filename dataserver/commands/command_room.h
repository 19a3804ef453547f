// CommandRoom: the memory that a costly command (kCostly) may take. Its handler asks here before it takes
// any, and before it changes a key, so a refusal has no effect.
//
// There is a bound only where one server decides (CostBounds). A leader logs a refusal in place of the
// command, so replicas execute only what had room.
#pragma once

#include <cstdint>
#include <string_view>

#include "dataserver/commands/handler.h"
#include "dataserver/store/scratch.h"

namespace ringhold {

inline constexpr std::string_view kNoScratch =
    "OOM the command needs more memory than is left for it; ask for less at a time";

// Whether `added_bytes` would take the store, or the selected database, more than `allowed_bytes` above its
// ceiling.
bool passes_ceiling(const CommandContext& context, std::uint64_t added_bytes,
                    std::uint64_t allowed_bytes = 0);

// The most that a tenant's command may hold or return; no bound without a quota.
std::uint64_t tenant_bytes_max(const CostBounds& bounds);

class CommandRoom : public Scratch {
 public:
  explicit CommandRoom(CommandContext& context);

  // These return true after replying with an error.
  // If the scratch memory is spent, or would be with `bytes` more.
  bool refuses(std::uint64_t bytes = 0);
  // The same, or if the store has no room for a new value of this size.
  bool refuses_value(std::uint64_t bytes);
  // If the string at `key` may not grow to this size.
  bool refuses_string(std::string_view key, std::uint64_t size);

 private:
  CommandContext& context_;
};

}  // namespace ringhold
