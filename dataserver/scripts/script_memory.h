// ScriptMemory divides --script-memory among the script engines of all tenants. It covers both the memory of
// Lua and the texts of scripts.
//
// Only one script runs at a time, and it may use all memory that is not otherwise held. The memory that is
// held between scripts is limited, so that no tenant can take the memory that another tenant's scripts need:
//
// - Texts from EVAL may use 1/8. Beyond that, the engine with the most text drops its oldest script.
// - Texts from SCRIPT LOAD may use 1/8. Another 1/8 is reserved for them in equal shares for each engine.
// - The idle Lua states of tenants may use 1/4. Beyond that, the largest state is closed, and its engine
//   later compiles its scripts again.
//
// The first ScriptEngine owns the only instance.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>
#include <vector>

#include "common/base/script_cache.h"
#include "dataserver/lua/interpreter.h"

namespace ringhold {

// The data that one engine keeps between scripts.
struct HeldScripts {
  // The pointer is shared, because a running script must survive its removal from the cache.
  using Known = std::shared_ptr<const lua::Script>;

  std::size_t lua_bytes() const { return lua == nullptr ? 0 : lua->memory_bytes(); }
  void forget_code(std::string_view name) const {
    if (lua != nullptr) lua->forget(name);
  }

  ScriptCache<Known> known;
  std::unique_ptr<lua::Interpreter> lua;  // Null until Lua is needed.
};

class ScriptMemory {
 public:
  // If `bytes_max` is 0, Lua is limited by limits::script_memory_bytes_max, and texts only by each
  // ScriptCache.
  explicit ScriptMemory(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // Registers an engine. The first engine serves the clients that belong to no tenant. Its Lua state is never
  // closed, because it holds the variables of function libraries.
  void add(HeldScripts& held) { engines_.push_back(&held); }
  void remove(HeldScripts& held) { std::erase(engines_, &held); }

  // Drops the oldest EVAL scripts while their texts exceed their share of the memory. Must be called before a
  // text from EVAL is added.
  void drop_old_texts();
  bool can_load(const HeldScripts& held, std::string_view name, std::size_t bytes) const;
  std::size_t loaded_bytes_max() const;
  // Closes idle Lua states if necessary, and returns the memory limit for this engine's Lua state.
  // Precondition: no other engine has a paused script.
  std::size_t claim_for(const HeldScripts& held);
  // Returns the memory limit for an additional Lua state that lives for only one call.
  std::size_t spare_bytes() const;

 private:
  std::size_t bytes_max() const;
  std::size_t used_bytes() const;

  std::size_t bytes_max_;
  std::vector<HeldScripts*> engines_;
};

}  // namespace ringhold
