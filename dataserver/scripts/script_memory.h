// ScriptMemory: divides --script-memory among the engines of all tenants, for Lua and for the texts of
// scripts.
//
// One script runs at a time, and gets all that is not held otherwise. What is held is bounded, so that no
// tenant can take the memory that another one's scripts need:
//
//   1/8   texts of EVAL. The engine that has most drops its oldest
//   1/8   texts of SCRIPT LOAD, and as much again in equal shares that others cannot use up
//   1/4   tenants' idle states of Lua. The largest is closed, and compiles its scripts again
//
// Owned by the first ScriptEngine.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>
#include <vector>

#include "common/base/script_cache.h"
#include "dataserver/lua/interpreter.h"

namespace ringhold {

// What one engine keeps between scripts.
struct HeldScripts {
  using Known = std::shared_ptr<const lua::Script>;  // shared with the one that is running

  std::size_t lua_bytes() const { return lua == nullptr ? 0 : lua->memory_bytes(); }
  void forget_code(std::string_view name) const {
    if (lua != nullptr) lua->forget(name);
  }

  ScriptCache<Known> known;
  std::unique_ptr<lua::Interpreter> lua;  // null until it is needed
};

class ScriptMemory {
 public:
  // 0: limits::kScriptMemoryBytesMax for Lua, and each ScriptCache's own bounds for texts.
  explicit ScriptMemory(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // The first one is that of clients outside of tenants. Its state of Lua is never closed, because it has the
  // variables of libraries.
  void add(HeldScripts& held) { all_.push_back(&held); }
  void remove(HeldScripts& held) { std::erase(all_, &held); }

  // Call it before a text of EVAL is added.
  void drop_old_texts();
  bool can_load(const HeldScripts& held, std::string_view name, std::size_t bytes) const;
  std::size_t loaded_bytes_max() const;
  // Makes room, and returns the limit for this engine's Lua. Precondition: no other one has a paused script.
  std::size_t claim_for(const HeldScripts& held);
  // The limit for a further state of Lua, which lives for one call.
  std::size_t spare_bytes() const;

 private:
  std::size_t bytes_max() const;
  std::size_t used_bytes() const;

  std::size_t bytes_max_;
  std::vector<HeldScripts*> all_;
};

}  // namespace ringhold
