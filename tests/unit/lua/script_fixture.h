// A Lua state with a budget of steps and of memory, for tests of the functions that scripts call.
#pragma once

#include <doctest/doctest.h>

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <initializer_list>
#include <memory>
#include <string>
#include <utility>

#include "dataserver/lua/lua_api.h"
#include "dataserver/lua/step_budget.h"

namespace ringhold::lua {

// Ends a script after so many steps, as SCRIPT KILL does.
class LimitedSteps final : public StepBudget {
 public:
  explicit LimitedSteps(std::uint64_t steps_max) : steps_max_(steps_max) { renew(); }
  void renew() { refill(steps_max_); }

 private:
  void run_out() override { throw ScriptEnded(); }

  std::uint64_t steps_max_;
};

// All of it must have been given back in the end.
class LimitedMemory {
 public:
  explicit LimitedMemory(std::size_t bytes_max) : bytes_max_(bytes_max) {}
  ~LimitedMemory() { CHECK(used_bytes_ == 0); }
  LimitedMemory(const LimitedMemory&) = delete;
  LimitedMemory& operator=(const LimitedMemory&) = delete;

  // A lua_Alloc.
  static void* allocate(void* memory, void* block, std::size_t old_bytes, std::size_t bytes) {
    auto& self = *static_cast<LimitedMemory*>(memory);
    const std::size_t others = self.used_bytes_ - old_bytes;
    if (bytes > old_bytes && bytes > self.bytes_max_ - others) return nullptr;
    self.used_bytes_ = others + bytes;
    if (bytes != 0) return std::realloc(block, bytes);
    std::free(block);
    return nullptr;
  }

 private:
  std::size_t bytes_max_;
  std::size_t used_bytes_ = 0;
};

struct ScriptLimits {
  std::uint64_t steps = 10'000'000;  // of each call
  std::size_t memory_bytes = std::size_t{1} << 30;
};

// Has the libraries of Lua, and functions for tests: list() puts values side by side, hex() and bytes() write
// and read bytes as digits.
struct ScriptFixture {
  explicit ScriptFixture(ScriptLimits limits = {}) : memory(limits.memory_bytes), budget(limits.steps) {
    luaL_openlibs(state.get());
    run(R"(
      function hex(s) return (s:gsub('.', function(c) return ('%02x'):format(c:byte()) end)) end
      function bytes(s) return (s:gsub('%x%x', function(h) return string.char(tonumber(h, 16)) end)) end
      function list(...)
        local t = {...}
        for i = 1, select('#', ...) do t[i] = tostring(t[i]) end
        return table.concat(t, ' ')
      end)");
  }

  void load(const std::string& source) const {
    REQUIRE(luaL_loadbuffer(state.get(), source.data(), source.size(), "@user_script") == 0);
  }

  // Calls the function that lies below its arguments. Its results, each with its type, or its error.
  std::string call(int arguments) {
    lua_State* lua = state.get();
    const int base = lua_gettop(lua) - arguments - 1;
    budget.renew();
    std::string text = lua_pcall(lua, arguments, LUA_MULTRET, 0) == 0 ? "" : "error ";
    for (int i = base + 1; i <= lua_gettop(lua); ++i) {
      if (i > base + 1) text += ", ";
      const int type = lua_type(lua, i);
      if (type == LUA_TSTRING) {
        text += "'" + text_at(i) + "'";
      } else if (type == LUA_TNUMBER) {
        text += text_at(i);
      } else if (type == LUA_TBOOLEAN) {
        text += lua_toboolean(lua, i) != 0 ? "true" : "false";
      } else {
        text += lua_typename(lua, type);
      }
    }
    lua_settop(lua, base);
    return text;
  }

  std::string run(const std::string& source) {
    load(source);
    return call(0);
  }

  // The value of an expression, a string or a number, or its error.
  std::string value(const std::string& expression) {
    load("return " + expression);
    budget.renew();
    lua_pcall(state.get(), 0, 1, 0);
    std::string text = text_at(-1);
    lua_pop(state.get(), 1);
    return text;
  }

  // Pairs of an expression and its value.
  void check(std::initializer_list<std::pair<std::string, std::string>> cases) {
    for (const auto& item : cases) {
      INFO(item.first);
      CHECK(value(item.first) == item.second);
    }
  }

  std::string text_at(int index) const {
    std::size_t size = 0;
    const char* data = lua_tolstring(state.get(), index, &size);
    return data == nullptr ? "no text" : std::string(data, size);
  }

  LimitedMemory memory;
  LimitedSteps budget;
  std::unique_ptr<lua_State, decltype(&lua_close)> state{lua_newstate(LimitedMemory::allocate, &memory),
                                                         &lua_close};
};

}  // namespace ringhold::lua
