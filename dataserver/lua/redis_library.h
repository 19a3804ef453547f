// The table `redis` of scripts: redis.call and what belongs to it.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "common/base/byte_buffer.h"
#include "common/resp/reply_writer.h"
#include "dataserver/lua/lua_api.h"
#include "dataserver/lua/step_budget.h"

namespace ringhold::lua {

// What a script does outside of Lua.
class ScriptHost {
 public:
  virtual ~ScriptHost() = default;
  // Executes a command; writes one reply, which may be an error. `args` has one at least.
  virtual void call(std::span<const std::string_view> args, ReplyWriter& reply) = 0;
  // Whether the rules of the script's caller allow the command.
  virtual bool may_call(std::span<const std::string_view> /*args*/) { return true; }
  // The time in milliseconds, which goes on while the script runs.
  virtual std::int64_t now_ms() { return 0; }
  // See StepBudget::require_final_run. After answering false, the host runs the script again from the start.
  virtual bool is_final_run() { return true; }
};

class RedisLibrary {
 public:
  // Pushes the table. The library and the budget outlive the state.
  void push(lua_State* lua, StepBudget& budget);
  // Pushes the table `os`, which has only clock().
  void push_os(lua_State* lua);
  // Before a script runs.
  void begin(ScriptHost& host);
  void end() { host_ = nullptr; }
  bool is_final_run() const { return host_ == nullptr || host_->is_final_run(); }
  // Whether the script has asked for replies of RESP3.
  bool is_resp3() const { return resp_ == RespVersion::k3; }

 private:
  template <int (RedisLibrary::*function)(lua_State*)>
  static int call_member(lua_State* lua);
  template <int (RedisLibrary::*function)(lua_State*)>
  void add(lua_State* lua, const char* name);

  int call(lua_State* lua);
  int call_protected(lua_State* lua);
  int check_command(lua_State* lua);
  int read_clock(lua_State* lua);
  int write_log(lua_State* lua);
  // Fills args_. False: it has pushed an error.
  bool take_arguments(lua_State* lua);
  // Pushes the reply; false: it is an error.
  bool execute(lua_State* lua);
  int set_resp(lua_State* lua);
  int sha1hex(lua_State* lua);

  StepBudget* budget_ = nullptr;
  ScriptHost* host_ = nullptr;  // Null between scripts, and while a library is being loaded.
  RespVersion resp_ = RespVersion::k2;
  std::vector<std::string_view> args_;
  ByteBuffer reply_;
  std::optional<std::int64_t> clock_read_at_ms_;
  std::int64_t clock_ms_ = 0;
};

// Pushes {err=text}, where text begins with a code: "ERR", if none is given.
void push_error(lua_State* lua, std::string_view text);
// Raises that as a Lua error. Never returns; written as `return raise_error_reply(...)`, like lua_error.
int raise_error_reply(lua_State* lua, std::string_view text);

}  // namespace ringhold::lua
