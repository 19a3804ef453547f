// ScriptEngine: runs the scripts of a data server on its keys.
//
//   EVAL ─▶ the scripts that are known ─▶ lua::Interpreter ─▶ redis.call ─▶ a handler ─▶ Store
//                                                                  └▶ CommandWrites: for the log
//
// Lives on the server's loop. Lua itself is set up when the first script comes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/script_cache.h"
#include "common/tenants/tenants.h"
#include "dataserver/commands/function_index.h"
#include "dataserver/commands/script_runner.h"
#include "dataserver/lua/interpreter.h"
#include "dataserver/scripts/script_calls.h"
#include "dataserver/scripts/script_memory.h"
#include "dataserver/scripts/tenant_time_limit.h"

namespace ringhold {

class CacheSavepoint;

class ScriptEngine final : public ScriptRunner {
 public:
  struct Options {
    // Memory is at its bound, and nothing can make room.
    std::function<bool()> is_full;
    // A script has run for a while, and does not touch a key now. See lua::Interpreter.
    std::function<void()> on_slice_end;
    // The time, which goes on while a script runs.
    std::function<UnixMs()> now;
    // Whether on_slice_end is due by the clock. See lua::Interpreter.
    std::function<bool()> is_slice_over;
    std::size_t memory_bytes_max = 0;       // see ScriptMemory
    TenantTimeLimit* time_limit = nullptr;  // null: there is none
    // It differs between servers and between their starts, so that scripts do not draw the same random numbers.
    std::uint64_t random_seed = 0;
  };
  explicit ScriptEngine(Options options);
  ~ScriptEngine() override;

  // Each tenant has an engine, and so a state of Lua, of its own.
  ScriptEngine& of(TenantId tenant) override;
  // Destroys those of tenants that were dropped. Precondition: no script has paused.
  void keep_only(const TenantTable& tenants);
  // Ends the script that has paused if its tenant was dropped: its databases may get another owner.
  void end_if_dropped(const TenantTable& tenants);

  void run(CommandContext& context) override;
  void run_whole(CommandContext& context, bool is_transaction, const std::function<void()>& run) override;
  Result<std::string> load(std::string_view text) override;
  bool has(std::string_view name) override;
  // Makes it known, if it makes sense. At any time. `is_loaded`: by SCRIPT LOAD, so it stays if there is
  // room.
  void learn(std::string_view text, bool is_loaded = false);
  // The scripts that fit into `bytes_max`: those of SCRIPT LOAD first, then the most recently used.
  std::vector<ScriptText> texts(std::size_t bytes_max) const;
  void forget_all() override;
  std::string kill() override;
  void end_now() override;
  Result<std::vector<LibraryFunction>> functions_of(std::string_view code) override;
  const FunctionIndex& index_of(const FunctionLibraries& libraries) override;
  std::optional<RunningFunction> running_function() const override;

  // Acts like math.randomseed.
  void seed_random_numbers(std::int32_t seed) { interpreter().random_numbers().seed(seed); }

  // Whether a script or function of that name is known, and has the flag `no-writes`. At any time.
  bool is_read_only_script(std::string_view name);
  bool is_read_only_function(const FunctionLibraries& libraries, std::string_view name);

  // For INFO, which must not wait for Lua: when many libraries have come at once, it takes several calls to
  // count them all.
  std::size_t count_functions(const FunctionLibraries& libraries);
  std::size_t scripts() const { return known_.size(); }
  std::size_t script_bytes() const { return known_.bytes(); }
  std::size_t memory_bytes() const { return held_.lua_bytes(); }

  ScriptCalls::Hooks hooks;

 private:
  enum class End : std::uint8_t { kNone, kKilled, kEnded, kHeldUpOthers, kFailedTrial };

  void run_within_limits(CommandContext& context);
  // True if the script has written.
  bool run_script(CommandContext& context);
  void on_slice_end();
  // Null if the text has rules of a later release.
  acl::UserPtr caller_of(std::string_view text);
  lua::Interpreter& interpreter();
  // Call it before Lua compiles or runs something.
  void claim_memory();
  // The tenant's engine that is running a script, or else this one.
  ScriptEngine& busy_engine();
  using Known = HeldScripts::Known;
  Known add(lua::Script script, bool is_loaded);
  // Compiles it and makes it known; returns its name.
  Result<std::string> add_text(std::string_view text, bool is_loaded);
  // Null if it is unknown, or cannot be compiled.
  Known compiled(std::string_view name);
  // Null: it cannot be run, and the client has been told why.
  Known find(CommandContext& context);
  Known find_function(CommandContext& context);
  struct KnownFunction {
    Known script;
    std::string library;
  };
  // Null if there is none of that name, which is in lower case.
  const KnownFunction* known_function(const FunctionLibraries& libraries, const std::string& name);
  void forget_changed_functions(const FunctionLibraries& libraries);

  Options options_;
  const ScriptCalls::Hooks* hooks_ = &hooks;  // in the engine of a tenant: those of the first engine
  TenantId tenant_ = kNoTenant;
  ScriptMemory all_memory_{options_.memory_bytes_max};
  ScriptMemory* memory_ = &all_memory_;  // likewise
  std::map<TenantId, std::unique_ptr<ScriptEngine>> tenants_;
  HeldScripts held_;
  ScriptCache<Known>& known_ = held_.known;
  std::unique_ptr<lua::Interpreter>& lua_ = held_.lua;
  std::uint64_t interpreters_made_ = 0;
  std::map<std::string, acl::UserPtr, std::less<>> callers_;  // by their texts
  std::size_t caller_bytes_ = 0;
  const ScriptCalls* running_ = nullptr;
  // That of the command in run_whole(). It is not on the stack, because a server that ends abandons the stack
  // of a paused script, and the savepoint must be destroyed before the store.
  std::unique_ptr<CacheSavepoint> savepoint_;
  End end_ = End::kNone;              // why the present script is to end
  bool is_on_trial_ = false;          // the present script: see Store::try_without_change
  RunningFunction running_function_;  // without its duration
  UnixMs running_since_ = 0;
  FunctionIndex index_{*this};
  // The functions that have been called, by their names in lower case.
  std::map<std::string, KnownFunction> functions_;
  std::map<std::string, std::vector<std::string>> in_lua_;  // by library: Lua's names for its functions
  const FunctionLibraries* functions_from_ = nullptr;       // what those two are of
  std::uint64_t functions_version_ = 0;
  // The last results of functions_of, by the SHA-1 of the code: a library is checked, and then indexed.
  std::map<std::string, std::vector<LibraryFunction>> registered_;
};

}  // namespace ringhold
