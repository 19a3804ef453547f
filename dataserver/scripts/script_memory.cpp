#include "dataserver/scripts/script_memory.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "common/base/limits.h"

namespace ringhold {

namespace {

constexpr std::size_t kTextsPart = 8;
constexpr std::size_t kIdleLuaPart = 4;

// Returns the sum of `bytes_of` over all engines, and the engine with the largest value.
template <typename BytesOf>
std::pair<std::size_t, HeldScripts*> sum_and_largest(const std::vector<HeldScripts*>& all, BytesOf bytes_of) {
  std::size_t sum = 0;
  HeldScripts* largest = all.front();
  for (HeldScripts* held : all) {
    sum += bytes_of(*held);
    if (bytes_of(*held) > bytes_of(*largest)) largest = held;
  }
  return {sum, largest};
}

}  // namespace

std::size_t ScriptMemory::bytes_max() const {
  return bytes_max_ != 0 ? bytes_max_ : limits::script_memory_bytes_max;
}

std::size_t ScriptMemory::used_bytes() const {
  std::size_t bytes = 0;
  for (const HeldScripts* held : engines_)
    bytes += held->lua_bytes() + (bytes_max_ != 0 ? held->known.bytes() : 0);
  return bytes;
}

void ScriptMemory::drop_old_texts() {
  while (bytes_max_ != 0) {
    const auto [bytes, largest] = sum_and_largest(
        engines_, [](const HeldScripts& held) { return held.known.bytes() - held.known.loaded_bytes(); });
    if (bytes <= bytes_max_ / kTextsPart) return;
    largest->known.drop_oldest([held = largest](const std::string& name) { held->forget_code(name); });
  }
}

std::size_t ScriptMemory::loaded_bytes_max() const {
  return std::min(limits::kLoadedScriptBytesMax, bytes_max_ != 0 ? bytes_max_ / kTextsPart : SIZE_MAX);
}

bool ScriptMemory::can_load(const HeldScripts& held, std::string_view name, std::size_t bytes) const {
  if (!held.known.can_load(name, bytes)) return false;
  if (bytes_max_ == 0 || held.known.is_loaded(name)) return true;
  const std::size_t room = bytes_max_ / kTextsPart;
  const auto loaded_bytes = [](const HeldScripts& one) { return one.known.loaded_bytes(); };
  return loaded_bytes(held) + bytes <= room / (kTenantDatabases + 1U) ||
         sum_and_largest(engines_, loaded_bytes).first + bytes <= room;
}

std::size_t ScriptMemory::claim_for(const HeldScripts& held) {
  const auto idle_bytes = [&](const HeldScripts& one) {
    return &one == &held || &one == engines_.front() ? 0 : one.lua_bytes();
  };
  while (engines_.size() > 1) {
    const auto [bytes, largest] = sum_and_largest(engines_, idle_bytes);
    if (bytes <= bytes_max() / kIdleLuaPart) break;
    largest->lua.reset();
  }
  // Return at least 1, because a limit of 0 would select the default limit.
  return bytes_max() - std::min(bytes_max() - 1, used_bytes() - held.lua_bytes());
}

// The result is at least half of the limit, because the success of loading a library must not depend on how
// much garbage other states currently hold.
std::size_t ScriptMemory::spare_bytes() const {
  return bytes_max() - std::min(bytes_max() / 2, used_bytes());
}

}  // namespace ringhold
