#include "dataserver/lua/redis_library.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <string>

#include "common/base/compatibility.h"
#include "common/base/limits.h"
#include "common/base/log.h"
#include "common/base/sha1.h"
#include "common/command/command_table.h"
#include "common/resp/double_text.h"
#include "dataserver/lua/lua_text.h"
#include "dataserver/lua/resp_to_lua.h"
#include "dataserver/lua/spending.h"
#include "dataserver/lua/until_ended.h"

namespace ringhold::lua {

namespace {

// A small command takes about a microsecond; a large one, or a hash, takes time by its bytes.
constexpr std::uint64_t kStepsPerCommand = 10;
constexpr std::size_t kBytesPerStep = 32;

struct Number {
  const char* name;
  int value;
};
constexpr std::array kNumbers = {Number{"LOG_DEBUG", 0},   Number{"LOG_VERBOSE", 1},  Number{"LOG_NOTICE", 2},
                                 Number{"LOG_WARNING", 3}, Number{"REPL_NONE", 0},    Number{"REPL_AOF", 1},
                                 Number{"REPL_SLAVE", 2},  Number{"REPL_REPLICA", 2}, Number{"REPL_ALL", 3}};

int error_reply(lua_State* lua) {
  if (lua_gettop(lua) != 1 || lua_type(lua, 1) != LUA_TSTRING) {
    push_error(lua, "ERR wrong number or type of arguments");
    return 1;
  }
  const std::string_view text = lua_tostring(lua, 1);
  push_error(lua, text.substr(text.starts_with('-') ? 1 : 0));
  return 1;
}

int status_reply(lua_State* lua) {
  if (lua_gettop(lua) != 1 || lua_type(lua, 1) != LUA_TSTRING) {
    push_error(lua, "ERR wrong number or type of arguments");
    return 1;
  }
  lua_createtable(lua, 0, 1);
  lua_pushvalue(lua, 1);
  lua_setfield(lua, -2, "ok");
  return 1;
}

// Pushes the text that a command gets for a number. Lua's own text has too few digits. Unlike in a reply, zero has no
// sign, and NaN may have one.
void push_number_argument(lua_State* lua, lua_Number number) {
  if (std::isnan(number) && std::signbit(number)) return push_text(lua, "-nan");
  push_text(lua, DoubleText::shortest(number == 0 ? 0 : number).view());
}

int log_text(lua_State* lua) {
  const int count = lua_gettop(lua);
  if (count < 2) return raise_error_reply(lua, "ERR redis.log() requires two arguments or more.");
  if (lua_isnumber(lua, 1) == 0)
    return raise_error_reply(lua, "ERR First argument must be a number (log level).");
  const auto level = static_cast<int>(lua_tonumber(lua, 1));
  if (level < 0 || level > 3) return raise_error_reply(lua, "ERR Invalid log level.");
  std::string text;
  for (int i = 2; i <= count && text.size() < limits::kKiB; ++i) {
    if (lua_isstring(lua, i) == 0) continue;
    if (!text.empty()) text += ' ';
    text += text_at(lua, i).substr(0, limits::kKiB);
  }
  if (level == 3) {
    log::warn("script: {}", text);
  } else if (level == 2) {
    log::info("script: {}", text);
  } else {
    log::debug("script: {}", text);
  }
  return 0;
}

// Scripts are always replicated by what they have written: there is nothing to choose.
int replicate_commands(lua_State* lua) {
  lua_pushboolean(lua, 1);
  return 1;
}

int set_repl(lua_State* lua) {
  if (lua_gettop(lua) != 1) return raise_error_reply(lua, "ERR redis.set_repl() requires one argument.");
  const auto flags = static_cast<int>(lua_tonumber(lua, 1));
  if ((flags & ~3) != 0)
    return raise_error_reply(
        lua, "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
  return 0;
}

int breakpoint(lua_State* lua) {
  lua_pushboolean(lua, 0);
  return 1;
}

int debug_text(lua_State* /*lua*/) {
  return 0;
}

}  // namespace

void push_error(lua_State* lua, std::string_view text) {
  while (text.ends_with('\r') || text.ends_with('\n')) text.remove_suffix(1);
  lua_createtable(lua, 0, 3);
  if (text.find(' ') == std::string_view::npos) {
    lua_pushliteral(lua, "ERR ");
    push_text(lua, text);
    lua_concat(lua, 2);
  } else {
    push_text(lua, text);
  }
  lua_setfield(lua, -2, "err");
}

int raise_error_reply(lua_State* lua, std::string_view text) {
  push_error(lua, text);
  return lua_error(lua);
}

template <int (RedisLibrary::*function)(lua_State*)>
int RedisLibrary::call_member(lua_State* lua) {
  return (static_cast<RedisLibrary*>(lua_touserdata(lua, lua_upvalueindex(1)))->*function)(lua);
}

template <int (RedisLibrary::*function)(lua_State*)>
void RedisLibrary::add(lua_State* lua, const char* name) {
  lua_pushlightuserdata(lua, this);
  lua_pushcclosure(lua, until_ended<call_member<function>>, 1);
  lua_setfield(lua, -2, name);
}

void RedisLibrary::push(lua_State* lua, StepBudget& budget) {
  budget_ = &budget;
  constexpr luaL_Reg kFunctions[] = {{"error_reply", error_reply},
                                     {"status_reply", status_reply},
                                     {"replicate_commands", replicate_commands},
                                     {"set_repl", set_repl},
                                     {"breakpoint", breakpoint},
                                     {"debug", debug_text},
                                     {nullptr, nullptr}};
  lua_newtable(lua);
  luaL_register(lua, nullptr, kFunctions);
  add<&RedisLibrary::check_command>(lua, "acl_check_cmd");
  add<&RedisLibrary::call>(lua, "call");
  add<&RedisLibrary::write_log>(lua, "log");
  add<&RedisLibrary::call_protected>(lua, "pcall");
  add<&RedisLibrary::set_resp>(lua, "setresp");
  add<&RedisLibrary::sha1hex>(lua, "sha1hex");
  for (const Number& one : kNumbers) {
    lua_pushinteger(lua, one.value);
    lua_setfield(lua, -2, one.name);
  }
  push_text(lua, kCompatibleRedisVersion);
  lua_setfield(lua, -2, "REDIS_VERSION");
  lua_pushinteger(lua, kCompatibleRedisVersionNumber);
  lua_setfield(lua, -2, "REDIS_VERSION_NUM");
}

void RedisLibrary::push_os(lua_State* lua) {
  lua_newtable(lua);
  add<&RedisLibrary::read_clock>(lua, "clock");
}

// Counts the seconds since its first call, and never goes back.
int RedisLibrary::read_clock(lua_State* lua) {
  budget_->require_final_run();
  const std::int64_t now_ms = host_->now_ms();
  clock_ms_ += std::max<std::int64_t>(now_ms - clock_read_at_ms_.value_or(now_ms), 0);
  clock_read_at_ms_ = now_ms;
  lua_pushnumber(lua, static_cast<double>(clock_ms_) / 1000);
  return 1;
}

void RedisLibrary::begin(ScriptHost& host) {
  host_ = &host;
  resp_ = RespVersion::k2;
}

int RedisLibrary::write_log(lua_State* lua) {
  budget_->require_final_run();
  return log_text(lua);
}

int RedisLibrary::call(lua_State* lua) {
  return execute(lua) ? 1 : lua_error(lua);
}

int RedisLibrary::call_protected(lua_State* lua) {
  execute(lua);
  return 1;
}

int RedisLibrary::check_command(lua_State* lua) {
  if (!take_arguments(lua)) return lua_error(lua);
  if (find_row(args_.front()) == nullptr)
    return raise_error_reply(lua, "ERR Invalid command passed to redis.acl_check_cmd()");
  const bool is_allowed = host_->may_call(args_);
  lua_settop(lua, 0);
  lua_pushboolean(lua, is_allowed ? 1 : 0);
  spend_all(*budget_, kStepsPerCommand);
  budget_->look_at_clock();
  return 1;
}

bool RedisLibrary::take_arguments(lua_State* lua) {
  const int count = lua_gettop(lua);
  if (count == 0) {
    push_error(lua, "ERR Please specify at least one argument for this redis lib call");
    return false;
  }
  args_.clear();
  for (int i = 1; i <= count; ++i) {
    const int type = lua_type(lua, i);
    if (type == LUA_TNUMBER) {
      push_number_argument(lua, lua_tonumber(lua, i));
      lua_replace(lua, i);
    } else if (type != LUA_TSTRING) {
      push_error(lua, "ERR Lua redis lib command arguments must be strings or integers");
      return false;
    }
    args_.push_back(text_at(lua, i));
  }
  return true;
}

bool RedisLibrary::execute(lua_State* lua) {
  if (!take_arguments(lua)) return false;
  std::size_t bytes = 0;
  for (const std::string_view argument : args_) bytes += argument.size();
  reply_.clear();
  ReplyWriter writer(reply_, resp_);
  host_->call(args_, writer);
  // The arguments may have filled the stack, and the reply needs room.
  lua_settop(lua, 0);
  const std::string_view reply = reply_.view();
  bytes += reply.size();
  const bool is_error = reply.starts_with('-');
  if (is_error) {
    push_error(lua, reply.substr(1));
    lua_pushboolean(lua, 1);
    lua_setfield(lua, -2, "ignore_error_stats_update");
  } else {
    push_reply(lua, reply);
  }
  if (reply_.capacity() > limits::kMiB) {
    reply_.clear();
    reply_.release_if_empty();
  }
  spend_all(*budget_, kStepsPerCommand + bytes / kBytesPerStep);
  budget_->look_at_clock();
  return !is_error;
}

int RedisLibrary::set_resp(lua_State* lua) {
  if (lua_gettop(lua) != 1) return raise_error_reply(lua, "ERR redis.setresp() requires one argument.");
  const auto version = static_cast<int>(lua_tonumber(lua, 1));
  if (version != 2 && version != 3) return raise_error_reply(lua, "ERR RESP version must be 2 or 3.");
  resp_ = version == 3 ? RespVersion::k3 : RespVersion::k2;
  return 0;
}

int RedisLibrary::sha1hex(lua_State* lua) {
  if (lua_gettop(lua) != 1) return raise_error_reply(lua, "ERR wrong number of arguments");
  const std::string_view text = lua_tostring(lua, 1) == nullptr ? std::string_view() : text_at(lua, 1);
  push_text(lua, sha1_hex(text));
  spend_all(*budget_, kStepsPerCommand + text.size() / kBytesPerStep);
  return 1;
}

}  // namespace ringhold::lua
