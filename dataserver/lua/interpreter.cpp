#include "dataserver/lua/interpreter.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/base/work_count.h"
#include "dataserver/lua/lua_text.h"
#include "dataserver/lua/lua_to_resp.h"
#include "dataserver/lua/safe_load.h"
#include "dataserver/lua/sandbox.h"
#include "dataserver/lua/string_table.h"
#include "dataserver/lua/until_ended.h"

namespace ringhold::lua {

namespace {

// In the registry: the compiled scripts, by their names.
constexpr const char* kCompiled = "ringhold.functions";
// What scripts are called where errors name a line.
constexpr const char* kScriptSource = "@user_script";
constexpr const char* kLibrarySource = "@user_function";
// Lua's own words for it.
constexpr std::string_view kNoMemory = "not enough memory";
// Lua counts instructions, of 5 to 10 ns each as a rule. One that joins or compares large strings takes
// milliseconds, so only a few may pass between two looks at the clock.
constexpr int kInstructionsPerCount = 120;
constexpr std::uint64_t kStepsPerCount = 9;
constexpr std::uint64_t kWorkPerCountNs = 1000;

struct Output {
  ReplyWriter& reply;
  bool has_booleans;
  StepBudget& budget;
  std::size_t bytes_max;
};

Interpreter* owner_of(lua_State* lua) {
  void* owner = nullptr;
  lua_getallocf(lua, &owner);
  return static_cast<Interpreter*>(owner);
}

// Of a table that was thrown.
std::string field(lua_State* lua, const char* name) {
  lua_pushstring(lua, name);
  lua_rawget(lua, -2);
  std::string text(text_at(lua, -1));
  lua_pop(lua, 1);
  return text;
}

// Without this, Lua would exit without a word.
int on_panic(lua_State* /*lua*/) {
  check_failed("Lua raises errors only within a protected call", __FILE__, __LINE__);
}

const std::string& shown_name(const Script& script) {
  return script.function.empty() ? script.name : script.function;
}

}  // namespace

// --- memory ---

void* Interpreter::allocate(void* self, void* block, std::size_t old_bytes, std::size_t bytes) {
  return static_cast<Interpreter*>(self)->heap_.reallocate(block, old_bytes, bytes);
}

template <typename Body>
bool Interpreter::protect(Body body) {
  lua_State* const lua = lua_.get();
  const int top = lua_gettop(lua);
  const lua_CFunction call_body = [](lua_State* state) {
    (*static_cast<Body*>(lua_touserdata(state, 1)))();
    return 0;
  };
  int status = 0;
  if (broken("lua-unprotected")) {
    body();
  } else {
    status = lua_cpcall(lua, call_body, &body);
  }
  lua_settop(lua, top);
  return status == 0;
}

template <typename Body>
void Interpreter::protect_unlimited(Body body) {
  const Heap::Unlimited unlimited(heap_);
  protect(body);
}

void Interpreter::collect_if_due() {
  if (heap_.is_collection_due()) collect();
}

void Interpreter::collect() {
  if (broken("lua-unprotected")) return;
  // A collection allocates too, when it shrinks the table of strings.
  protect_unlimited([this] { lua_gc(lua_.get(), LUA_GCCOLLECT, 0); });
  heap_.on_collected();
}

Interpreter::Interpreter(std::function<void()> on_slice_end, std::function<bool()> is_slice_over)
    : on_slice_end_(std::move(on_slice_end)), is_slice_over_(std::move(is_slice_over)) {
  const Heap::Unlimited unlimited(heap_);
  lua_.reset(lua_newstate(allocate, this));
  if (lua_ == nullptr) allocation_failed();
  lua_State* lua = lua_.get();
  lua_atpanic(lua, on_panic);
  INVARIANT(has_expected_layout(lua));
  StepBudget& budget = *this;
  refill(limits::script_slice_steps);
  open_libraries(lua, budget);
  replace_random(lua, random_, budget);
  redis_.push(lua, budget);
  lua_setfield(lua, -2, "redis");
  redis_.push_os(lua);
  lua_setfield(lua, -2, "os");
  close_sandbox(lua);
  forget_all();
}

Interpreter::~Interpreter() = default;

void Interpreter::require_final_run() {
  if (!redis_.is_final_run()) throw ScriptEnded();
}

// --- compiled scripts ---

void Interpreter::push_functions() {
  lua_getfield(lua_.get(), LUA_REGISTRYINDEX, kCompiled);
}

void Interpreter::forget_all() {
  protect_unlimited([lua = lua_.get()] {
    lua_newtable(lua);
    lua_setfield(lua, LUA_REGISTRYINDEX, kCompiled);
  });
  expect_garbage();
}

void Interpreter::forget(std::string_view name) {
  protect_unlimited([this, name, lua = lua_.get()] {
    push_functions();
    push_text(lua, name);
    lua_pushnil(lua);
    lua_rawset(lua, -3);
  });
}

bool Interpreter::has(std::string_view name) {
  bool is_there = false;
  protect_unlimited([&, lua = lua_.get()] {
    push_functions();
    push_text(lua, name);
    lua_rawget(lua, -2);
    is_there = !lua_isnil(lua, -1);
  });
  return is_there;
}

int Interpreter::load(std::string_view text, const char* source) {
  lua_State* lua = lua_.get();
  StepBudget& budget = *this;
  try {
    return load_text(lua, text, source, budget);
  } catch (const ScriptEnded&) {
  }
  lua_pushstring(lua, kScriptKilled);
  return LUA_ERRRUN;
}

std::string Interpreter::compile(const Script& script) {
  if (has(script.name)) return {};
  is_killed_ = false;
  collect_if_due();
  std::string why;
  if (!protect([&] { why = add_script(script); })) why = kNoMemory;
  return why.empty() ? why : fmt::format("ERR Error compiling script (new function): {}", why);
}

// Returns Lua's reason if it fails.
std::string Interpreter::add_script(const Script& script) {
  lua_State* lua = lua_.get();
  push_functions();
  push_text(lua, script.name);
  if (load(script.text, kScriptSource) != 0) return std::string(text_at(lua, -1));
  lua_rawset(lua, -3);
  return {};
}

std::string Interpreter::load_library(std::string_view prefix, std::string_view code,
                                      std::vector<Function>& functions) {
  collect_if_due();
  std::string why;
  if (!protect([&] { why = add_library(prefix, code, functions); }))
    why = fmt::format("ERR Error registering functions: {}", kNoMemory);
  if (!why.empty()) expect_garbage();
  return why;
}

std::string Interpreter::add_library(std::string_view prefix, std::string_view code,
                                     std::vector<Function>& functions) {
  lua_State* lua = lua_.get();
  is_killed_ = false;
  refill(limits::script_slice_steps);
  lua_sethook(lua, on_count, LUA_MASKCOUNT, kInstructionsPerCount);
  lua_pushcfunction(lua, add_place);
  const int errors = lua_gettop(lua);
  const int registered = errors + 1;
  lua_newtable(lua);
  push_registration(lua, registered);
  push_library_globals(lua);
  const int globals = lua_gettop(lua);
  std::string why;
  // The line feed behind the first line stays: errors count lines from there.
  if (load(code.substr(std::min(code.find('\n'), code.size())), kLibrarySource) != 0) {
    why = fmt::format("ERR Error compiling function: {}", text_at(lua, -1));
  } else {
    lua_pushvalue(lua, globals);
    lua_setfenv(lua, -2);
    if (lua_pcall(lua, 0, 0, errors) != 0) {
      const std::string text = lua_istable(lua, -1) ? field(lua, "err") : std::string(text_at(lua, -1));
      why =
          fmt::format("ERR Error registering functions: {}", is_killed_ ? "ERR FUNCTION LOAD timeout" : text);
    }
  }
  lua_settop(lua, globals);
  open_library_globals(lua);
  push_functions();
  for (lua_pushnil(lua); why.empty() && lua_next(lua, registered) != 0; lua_pop(lua, 1)) {
    functions.push_back(registered_function(lua));
    const std::string name = std::string(prefix) + functions.back().name;
    push_callback(lua);
    push_text(lua, name);
    lua_insert(lua, -2);
    lua_rawset(lua, globals + 1);
  }
  end_registration(lua, registered);
  if (why.empty() && functions.empty()) why = "ERR No functions registered";
  return why;
}

// --- running ---

void Interpreter::run_out() {
  refill(limits::script_slice_steps);
  on_slice_end_();
  if (is_killed_) throw ScriptEnded();
}

void Interpreter::on_count(lua_State* lua, lua_Debug* /*where*/) {
  Interpreter& self = *owner_of(lua);
  count_work_ns(kWorkPerCountNs);
  self.collect_if_due();
  try {
    self.spend(kStepsPerCount);
    self.look_at_clock();
  } catch (const ScriptEnded&) {
  }
  if (!self.is_killed_) {
    if (lua_gethookcount(lua) == 1) lua_sethook(lua, on_count, LUA_MASKCOUNT, kInstructionsPerCount);
    return;
  }
  // It may catch the error: then the next instruction is its last chance, and so on.
  lua_sethook(lua, on_count, LUA_MASKCOUNT, 1);
  luaL_error(lua, "%s", kScriptKilled);
}

void Interpreter::push_list(std::span<const std::string_view> values) {
  lua_State* lua = lua_.get();
  lua_createtable(lua, static_cast<int>(values.size()), 0);
  int place = 0;
  for (const std::string_view value : values) {
    push_text(lua, value);
    lua_rawseti(lua, -2, ++place);
  }
}

// Makes a table of the error, and notes in which line it was raised.
int Interpreter::add_place(lua_State* lua) {
  if (lua_type(lua, 1) != LUA_TTABLE) {
    lua_pushliteral(lua, "ERR ");
    lua_getglobal(lua, "tostring");
    lua_pushvalue(lua, 1);
    lua_call(lua, 1, 1);
    lua_concat(lua, 2);
    lua_createtable(lua, 0, 3);
    lua_insert(lua, -2);
    lua_setfield(lua, -2, "err");
    lua_replace(lua, 1);
  }
  lua_settop(lua, 1);
  lua_Debug where{};
  for (int level = 1; lua_getstack(lua, level, &where) != 0; ++level) {
    lua_getinfo(lua, "Sl", &where);
    if (std::string_view(where.what) == "C") continue;
    lua_pushstring(lua, where.source);
    lua_setfield(lua, 1, "source");
    lua_pushinteger(lua, where.currentline);
    lua_setfield(lua, 1, "line");
    break;
  }
  return 1;
}

int Interpreter::write_result(lua_State* lua) {
  const Output& output = *static_cast<const Output*>(lua_touserdata(lua, 2));
  lua_settop(lua, 1);
  write_value(lua, output.reply, output.has_booleans, output.budget, output.bytes_max);
  return 0;
}

void Interpreter::run(const Script& script, const Arguments& arguments, ScriptHost& host,
                      ReplyWriter& reply) {
  lua_State* lua = lua_.get();
  is_killed_ = false;
  refill(limits::script_slice_steps);
  redis_.begin(host);
  // The scripts before it may have used up the time, each too short to look at the clock.
  lua_sethook(lua, on_count, LUA_MASKCOUNT, is_time_up() ? 1 : kInstructionsPerCount);
  collect_if_due();
  const std::size_t memory_before = heap_.bytes();
  const std::size_t start = reply.out().size();
  if (!protect([&] { call(script, arguments, reply); })) {
    reply.out().truncate(start);
    reply.error(fmt::format("ERR {} script: {}", kNoMemory, shown_name(script)));
  }
  redis_.end();
  // These tables would keep alive whatever the script has put into them.
  protect_unlimited([lua] {
    for (const char* name : {"KEYS", "ARGV"}) {
      lua_pushnil(lua);
      set_global(lua, name);
    }
  });
  heap_.expect_garbage_above(memory_before);
  if (heap_.is_collection_due() || heap_.has_much_garbage()) collect();
}

void Interpreter::call(const Script& script, const Arguments& arguments, ReplyWriter& reply) {
  lua_State* lua = lua_.get();
  // Functions get their arguments as such.
  const bool is_function = !script.function.empty();
  if (!is_function) {
    push_list(arguments.keys);
    set_global(lua, "KEYS");
    push_list(arguments.others);
    set_global(lua, "ARGV");
  }
  lua_pushcfunction(lua, add_place);
  push_functions();
  push_text(lua, script.name);
  lua_rawget(lua, -2);
  lua_remove(lua, -2);
  if (is_function) {
    push_list(arguments.keys);
    push_list(arguments.others);
  }
  const std::size_t start = reply.out().size();
  bool is_done = (is_function ? lua_pcall(lua, 2, 1, -4) : lua_pcall(lua, 0, 1, -2)) == 0;
  if (is_done) {
    Output output{reply, redis_.is_resp3(), *this, arguments.reply_bytes_max};
    lua_pushcfunction(lua, until_ended<write_result>);
    lua_insert(lua, -2);
    lua_pushlightuserdata(lua, &output);
    is_done = lua_pcall(lua, 2, 0, -4) == 0;
    if (!is_done) reply.out().truncate(start);
    if (!is_done && !is_killed_) ++refused_replies_;
  }
  if (!is_done) write_error(script, reply);
}

void Interpreter::write_error(const Script& script, ReplyWriter& reply) {
  lua_State* lua = lua_.get();
  const std::string& name = shown_name(script);
  // Without memory there is no table.
  if (lua_type(lua, -1) != LUA_TTABLE)
    return reply.error(fmt::format("ERR {} script: {}", text_at(lua, -1), name));
  const std::string line = field(lua, "line");
  const std::string text = field(lua, "err");
  if (line.empty()) return reply.error(fmt::format("{} script: {}", text, name));
  reply.error(fmt::format("{} script: {}, on {}:{}.", text, name, field(lua, "source"), line));
}

}  // namespace ringhold::lua
