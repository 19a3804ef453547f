// Interpreter: runs scripts, one at a time, in one state of Lua 5.1 that they all share and none can change.
//
// It knows nothing of keys: what a script does to them goes through its ScriptHost. Lives on its server's
// loop.
//
// Whatever may allocate memory of Lua runs within protect(): elsewhere, a lack of it would end the process.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/memory_limits.h"
#include "dataserver/lua/heap.h"
#include "dataserver/lua/libraries.h"
#include "dataserver/lua/lua_api.h"
#include "dataserver/lua/random_numbers.h"
#include "dataserver/lua/redis_library.h"
#include "dataserver/lua/script.h"
#include "dataserver/lua/step_budget.h"

namespace ringhold::lua {

class Interpreter final : private StepBudget {
 public:
  // `on_slice_end` is called in the middle of a script after each limits::script_slice_steps, and may take
  // long to return. It is also called when `is_slice_over` says so, which is asked before each script, after
  // each of its commands, and every few instructions.
  explicit Interpreter(std::function<void()> on_slice_end, std::function<bool()> is_slice_over = {});
  ~Interpreter() override;
  Interpreter(const Interpreter&) = delete;
  Interpreter& operator=(const Interpreter&) = delete;

  void set_memory_max(std::size_t bytes) { heap_.set_bytes_max(bytes); }  // see Heap
  RandomNumbers& random_numbers() { return random_; }

  // Why a script cannot be run, as an error for clients; empty: it can. It is kept in compiled form until
  // forget().
  std::string compile(const Script& script);
  // The same for the code of a library, which is run, and adds to `functions` what it registers. Each is kept
  // in compiled form as `prefix` and its name say.
  std::string load_library(std::string_view prefix, std::string_view code, std::vector<Function>& functions);
  bool has(std::string_view name);
  void forget(std::string_view name);
  void forget_all();
  // Much of Lua's memory may have become garbage, for example a forgotten library's variables.
  void expect_garbage() { heap_.expect_garbage_above(0); }

  struct Arguments {
    std::span<const std::string_view> keys;
    std::span<const std::string_view> others;
    std::size_t reply_bytes_max = kDefaultMemoryLimits.script_reply_bytes_max;
  };
  // Writes one reply. Precondition: compile() has said that it can be run.
  void run(const Script& script, const Arguments& arguments, ScriptHost& host, ReplyWriter& reply);
  // The script that is running ends at its next step.
  void kill() { is_killed_ = true; }
  std::size_t memory_bytes() const { return heap_.bytes(); }
  // How often each of the two limits has been reached so far, also if a script has caught the error.
  struct Refusals {
    std::size_t of_memory = 0;
    std::size_t of_replies = 0;
  };
  Refusals refusals() const { return {heap_.refusals(), refused_replies_}; }

 private:
  static void* allocate(void* self, void* block, std::size_t old_bytes, std::size_t bytes);
  static void on_count(lua_State* lua, lua_Debug* where);
  static int add_place(lua_State* lua);
  static int write_result(lua_State* lua);
  void run_out() override;
  void require_final_run() override;
  bool is_time_up() const override { return is_slice_over_ && is_slice_over_(); }

  // Calls body(), and restores the stack. False: Lua has raised an error, as a rule for lack of memory.
  template <typename Body>
  bool protect(Body body);
  // The same, beyond the limit of memory: for bookkeeping.
  template <typename Body>
  void protect_unlimited(Body body);
  void collect_if_due();
  void collect();

  // Within protect().
  std::string add_script(const Script& script);
  std::string add_library(std::string_view prefix, std::string_view code, std::vector<Function>& functions);
  void call(const Script& script, const Arguments& arguments, ReplyWriter& reply);
  // Pushes the function, or why there is none.
  int load(std::string_view text, const char* source);
  void push_functions();
  void push_list(std::span<const std::string_view> values);
  void write_error(const Script& script, ReplyWriter& reply);

  struct CloseState {
    void operator()(lua_State* lua) const { lua_close(lua); }
  };

  std::function<void()> on_slice_end_;
  std::function<bool()> is_slice_over_;
  Heap heap_;
  bool is_killed_ = false;
  std::size_t refused_replies_ = 0;
  RandomNumbers random_;
  RedisLibrary redis_;
  std::unique_ptr<lua_State, CloseState> lua_;
};

}  // namespace ringhold::lua
