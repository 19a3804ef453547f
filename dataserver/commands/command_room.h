// CommandRoom is the memory budget of a costly command (kCostly). The handler checks the budget before it
// allocates memory or changes a key, so a refused command has no effect.
//
// The budget is limited only where a single server decides the outcome, on a cache or a leader (see
// CostBounds). A leader logs a refusal instead of the command, so followers execute only commands that
// fitted.
#pragma once

#include <cstdint>
#include <string_view>

#include "dataserver/commands/handler.h"
#include "dataserver/store/memory/scratch.h"

namespace ringhold {

inline constexpr std::string_view kNoScratch =
    "OOM the command needs more memory than is left for it; ask for less at a time";

// Returns true if adding `added_bytes` would take the store or the selected database more than
// `allowed_bytes` above its memory ceiling.
bool exceeds_ceiling(const CommandContext& context, std::uint64_t added_bytes,
                     std::uint64_t allowed_bytes = 0);

// Returns the most memory that a tenant's command may hold or return. There is no limit without a quota.
std::uint64_t tenant_bytes_max(const CostBounds& bounds);

class CommandRoom : public Scratch {
 public:
  explicit CommandRoom(CommandContext& context);

  // Each of these three functions returns true if it has refused the command and replied with an error.
  //
  // Charges `bytes` to the command's budget of temporary memory, and refuses the command if the budget is
  // exceeded.
  bool refuses(std::uint64_t bytes = 0);
  // Like refuses(), but also refuses the command if a new value of this size would exceed the store's memory
  // limit.
  bool refuses_value(std::uint64_t bytes);
  // Refuses the command if growing the string at `key` to this size would exceed the store's memory limit.
  bool refuses_string(std::string_view key, std::uint64_t size);

 private:
  CommandContext& context_;
};

}  // namespace ringhold
