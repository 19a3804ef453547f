#include "dataserver/scripts/script_engine.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "common/base/checksum.h"
#include "common/base/sha1.h"
#include "common/base/sha256.h"
#include "common/base/slot.h"
#include "common/base/text.h"
#include "common/command/command_table.h"
#include "common/command/lookup_error.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/bounded_reply.h"
#include "dataserver/commands/command_writes.h"
#include "dataserver/commands/key_copies.h"
#include "dataserver/commands/own_limits.h"
#include "dataserver/commands/runs_to_end.h"
#include "dataserver/commands/sent_message.h"
#include "dataserver/scripts/cache_savepoint.h"
#include "dataserver/store/store.h"

namespace ringhold {

namespace {

constexpr std::string_view kHeldUpOthers =
    "ERR the script was ended, because it held up others for longer than tenant-script-time-limit allows";
constexpr std::string_view kOnProbation =
    "ERR too many scripts of this tenant have just been ended for holding up others; this one was not run";
constexpr std::string_view kNoLuaMemory = "ERR not enough memory: scripts are limited by --script-memory";

}  // namespace

ScriptEngine::ScriptEngine(Options options) : options_(std::move(options)) {
  memory_->add(held_);
}

ScriptEngine::~ScriptEngine() {
  memory_->remove(held_);
}

ScriptEngine& ScriptEngine::of(TenantId tenant) {
  if (tenant == tenant_) return *this;
  std::unique_ptr<ScriptEngine>& engine = tenants_[tenant];
  if (engine == nullptr) {
    engine = std::make_unique<ScriptEngine>(options_);
    engine->hooks_ = hooks_;
    engine->tenant_ = tenant;
    engine->memory_ = memory_;
    memory_->add(engine->held_);
  }
  return *engine;
}

void ScriptEngine::keep_only(const TenantTable& tenants) {
  std::erase_if(tenants_, [&tenants](const auto& one) { return tenants.find(one.first) == nullptr; });
}

void ScriptEngine::end_if_dropped(const TenantTable& tenants) {
  const TenantId tenant = busy_engine().tenant_;
  if (tenant != kNoTenant && tenants.find(tenant) == nullptr) end_now();
}

ScriptEngine& ScriptEngine::busy_engine() {
  for (const auto& [tenant, engine] : tenants_) {
    if (engine->running_ != nullptr) return *engine;
  }
  return *this;
}

lua::Interpreter& ScriptEngine::interpreter() {
  if (lua_ != nullptr) return *lua_;
  lua_ = std::make_unique<lua::Interpreter>([this] { on_slice_end(); }, options_.is_slice_over);
  // A script can work out the state of its generator. That must reveal neither the seed nor another tenant's state.
  const std::string hash =
      sha256_hex(fmt::format("{} {} {}", options_.random_seed, tenant_, ++interpreters_made_));
  lua_->random_numbers() = lua::RandomNumbers(checksum(hash));
  return *lua_;
}

void ScriptEngine::claim_memory() {
  interpreter().set_memory_max(memory_->claim_for(held_));
}

void ScriptEngine::on_slice_end() {
  // A trial cannot pause. This also bounds the work that is done twice.
  if (is_on_trial_) {
    end_ = End::kFailedTrial;
    return lua_->kill();
  }
  // A script may catch the error of a limit, but it cannot go on.
  if (running_ != nullptr && running_->writes() != nullptr && running_->writes()->is_cancelled())
    return lua_->kill();
  options_.on_slice_end();
  if (running_ != nullptr && runs_to_end(running_->writes())) return;
  if (options_.time_limit == nullptr || !options_.time_limit->must_end()) return;
  end_ = End::kHeldUpOthers;
  lua_->kill();
}

ScriptEngine::Known ScriptEngine::add(lua::Script script, bool is_loaded) {
  const std::size_t bytes = script.text.size();
  auto known = std::make_shared<const lua::Script>(std::move(script));
  if (is_loaded && memory_->can_load(held_, known->name, bytes)) {
    known_.load(known->name, known, bytes);
  } else if (known_.find(known->name) == nullptr) {
    memory_->drop_old_texts();
    known_.add(known->name, known, bytes, [this](const std::string& name) { held_.forget_code(name); });
  }
  return known;
}

Result<std::string> ScriptEngine::add_text(std::string_view text, bool is_loaded) {
  Result<lua::Script> script = lua::Script::read(text);
  if (!script) return script.error();
  if (is_loaded && !memory_->can_load(held_, script->name, script->text.size())) {
    return Error{fmt::format(
        "ERR loaded scripts are limited to {} and {} MB: use EVAL for generated scripts, or SCRIPT FLUSH",
        limits::loaded_scripts_max, memory_->loaded_bytes_max() / limits::kMiB)};
  }
  if (std::string why = interpreter().compile(*script); !why.empty()) return Error{std::move(why)};
  return add(std::move(*script), is_loaded)->name;
}

Result<std::string> ScriptEngine::load(std::string_view text) {
  claim_memory();
  return add_text(text, /*is_loaded=*/true);
}

bool ScriptEngine::has(std::string_view name) {
  claim_memory();
  return compiled(name) != nullptr;
}

// Compiling may pause, and the script may be dropped from known_ meanwhile.
ScriptEngine::Known ScriptEngine::compiled(std::string_view name) {
  const Known* found = known_.find(name);
  Known script = found != nullptr ? *found : nullptr;
  return script != nullptr && interpreter().compile(*script).empty() ? script : nullptr;
}

void ScriptEngine::learn(std::string_view text, bool is_loaded) {
  if (Result<lua::Script> script = lua::Script::read(text); script.ok()) add(std::move(*script), is_loaded);
}

std::vector<ScriptText> ScriptEngine::texts(std::size_t bytes_max) const {
  std::vector<ScriptText> found;
  known_.for_each([&](const Known& script, bool is_loaded) {
    if (script->shebang.size() + script->text.size() > bytes_max) return;
    found.push_back({script->shebang + script->text, is_loaded, tenant_});
    bytes_max -= found.back().text.size();
  });
  return found;
}

ScriptEngine::Known ScriptEngine::find(CommandContext& context) {
  const std::string_view script = context.args[1];
  const CommandId id = find_command(context.args).row->id;
  if (id == CommandId::kFcall || id == CommandId::kFcallRo) return find_function(context);
  // A library that was deleted may still hold much of Lua's memory.
  if (!in_lua_.empty() && context.functions != nullptr) forget_changed_functions(*context.functions);
  const bool is_name = id == CommandId::kEvalsha || id == CommandId::kEvalshaRo;
  const Result<std::string> name =
      is_name ? Result<std::string>(to_lower(script)) : add_text(script, /*is_loaded=*/false);
  if (!name) {
    context.reply.error(name.error().message);
    return nullptr;
  }
  // One that was learnt, and makes no sense, is as good as unknown.
  if (Known found = compiled(*name)) return found;
  context.reply.error(kUnknownScript);
  return nullptr;
}

// --- functions ---

// In a state of Lua of its own: a script may be running.
Result<std::vector<LibraryFunction>> ScriptEngine::functions_of(std::string_view code) {
  constexpr int kSlicesMax = 10;  // about 100 ms
  constexpr std::size_t kRememberedMax = 1000;
  const std::string name = sha1_hex(code);
  if (const auto known = registered_.find(name); known != registered_.end()) return known->second;
  int slices = 0;
  std::function<void()> end;
  lua::Interpreter apart([&slices, &end] {
    if (++slices > kSlicesMax) end();
  });
  end = [&apart] { apart.kill(); };
  apart.set_memory_max(memory_->spare_bytes());
  std::vector<lua::Function> found;
  if (std::string why = apart.load_library({}, code, found); !why.empty()) return Error{std::move(why)};
  std::sort(found.begin(), found.end(),
            [](const lua::Function& a, const lua::Function& b) { return a.name < b.name; });
  std::vector<LibraryFunction> functions;
  functions.reserve(found.size());
  for (lua::Function& one : found)
    functions.push_back({std::move(one.name), std::move(one.description), std::move(one.flags)});
  if (registered_.size() >= kRememberedMax) registered_.clear();
  return registered_.emplace(name, std::move(functions)).first->second;
}

const FunctionIndex& ScriptEngine::index_of(const FunctionLibraries& libraries) {
  index_.update(libraries);
  return index_;
}

bool ScriptEngine::is_read_only_script(std::string_view name) {
  const Known* found = known_.find(to_lower(name));
  return found != nullptr && !(*found)->may_write;
}

bool ScriptEngine::is_read_only_function(const FunctionLibraries& libraries, std::string_view name) {
  const LibraryFunction* function = index_of(libraries).find(to_lower(name)).function;
  return function != nullptr && std::ranges::contains(function->flags, "no-writes");
}

std::size_t ScriptEngine::count_functions(const FunctionLibraries& libraries) {
  constexpr std::size_t kCompiledMax = 32;  // a few milliseconds
  index_.update_some(libraries, kCompiledMax);
  return index_.size();
}

// A library that is as it was keeps its local variables.
void ScriptEngine::forget_changed_functions(const FunctionLibraries& libraries) {
  if (functions_from_ == &libraries && functions_version_ == libraries.version()) return;
  std::erase_if(in_lua_, [&](const auto& library) {
    if (functions_from_ == &libraries && libraries.is_unchanged_since(library.first, functions_version_))
      return false;
    for (const std::string& name : library.second) interpreter().forget(name);
    interpreter().expect_garbage();
    return true;
  });
  functions_.clear();
  functions_from_ = &libraries;
  functions_version_ = libraries.version();
}

const ScriptEngine::KnownFunction* ScriptEngine::known_function(const FunctionLibraries& libraries,
                                                                const std::string& name) {
  forget_changed_functions(libraries);
  if (const auto known = functions_.find(name); known != functions_.end()) return &known->second;
  const FunctionIndex::FoundFunction found = index_of(libraries).find(name);
  if (found.function == nullptr) return nullptr;
  const auto& [library, code] = *libraries.all().find(found.library);
  const std::string digest = sha1_hex(code);
  if (const auto [names, is_new] = in_lua_.try_emplace(library); is_new) {
    for (const LibraryFunction& function : index_.functions_in(library))
      names->second.push_back(digest + function.name);
  }
  const auto has = [&flags = found.function->flags](std::string_view flag) {
    return std::find(flags.begin(), flags.end(), flag) != flags.end();
  };
  lua::Script script{.name = digest + found.function->name,
                     .function = found.function->name,
                     .text = {},
                     .has_flags = true,
                     .may_write = !has("no-writes"),
                     .may_run_without_memory = has("allow-oom")};
  return &(functions_[name] = {std::make_shared<const lua::Script>(std::move(script)), library});
}

ScriptEngine::Known ScriptEngine::find_function(CommandContext& context) {
  const KnownFunction* found =
      context.functions != nullptr ? known_function(*context.functions, to_lower(context.args[1])) : nullptr;
  if (found == nullptr) {
    context.reply.error("ERR Function not found");
    return nullptr;
  }
  const Known& script = found->script;
  if (!interpreter().has(script->name)) {
    const std::string& code = context.functions->all().find(found->library)->second;
    std::vector<lua::Function> unused;
    if (const std::string why = interpreter().load_library(sha1_hex(code), code, unused); !why.empty()) {
      context.reply.error(why);
      return nullptr;
    }
  }
  return script;
}

std::optional<RunningFunction> ScriptEngine::running_function() const {
  if (running_ == nullptr || running_function_.name.empty() || !options_.now) return std::nullopt;
  RunningFunction running = running_function_;
  running.duration_ms = options_.now() - running_since_;
  return running;
}

// --- running ---

acl::UserPtr ScriptEngine::caller_of(std::string_view text) {
  if (const auto known = callers_.find(text); known != callers_.end()) return known->second;
  std::optional<acl::User> user = acl::User::from_caller_text(text);
  if (!user) return nullptr;
  // Then at least half of them have outdated rules.
  if (caller_bytes_ > 2 * limits::kUsersBytesMax) {
    callers_.clear();
    caller_bytes_ = 0;
  }
  caller_bytes_ += text.size();
  return callers_[std::string(text)] = std::make_shared<const acl::User>(std::move(*user));
}

void ScriptEngine::run_whole(CommandContext& context, bool is_transaction, const std::function<void()>& run) {
  savepoint_ = std::make_unique<CacheSavepoint>(context);
  CommandWrites writes(0);
  writes.is_for_log = false;
  if (!context.store.is_on_trial()) writes.savepoint = savepoint_.get();
  const std::size_t start = context.reply.out().size();
  context.writes = &writes;
  run();
  context.writes = nullptr;
  const std::unique_ptr<CacheSavepoint> savepoint = std::move(savepoint_);
  if (!writes.is_cancelled()) return savepoint->commit();
  context.reply.out().truncate(start);
  if (runs_to_end(&writes)) {
    savepoint->commit();
    return context.reply.error(writes.error());
  }
  savepoint->roll_back();
  if (context.messages != nullptr) context.messages->clear();
  context.reply.error(writes.error_for(is_transaction));
}

// An import replays what a Redis has executed, and reports a script that fails.
void ScriptEngine::run(CommandContext& context) {
  if (context.writes != nullptr || context.is_imported) return run_within_limits(context);
  run_whole(context, /*is_transaction=*/false, [this, &context] { run_within_limits(context); });
}

void ScriptEngine::run_within_limits(CommandContext& context) {
  CommandWrites* const writes = context.writes;
  const Tenant* tenant = context.store.tenants().owner(context.store.database());
  TenantTimeLimit* const limit = tenant != nullptr ? options_.time_limit : nullptr;
  if (limit != nullptr && !limit->begin_script(tenant->id, tenant->all_databases())) {
    refuse_whole(context, kOnProbation);
    return context.reply.error(kOnProbation);
  }
  const std::size_t start = context.reply.out().size();
  claim_memory();
  const lua::Interpreter::Refusals before = lua_->refusals();
  is_on_trial_ = context.store.is_on_trial();
  const bool has_written = run_script(context);
  is_on_trial_ = false;
  const End end = std::exchange(end_, End::kNone);
  if (limit != nullptr) limit->end_script(end == End::kHeldUpOthers);
  if (end == End::kFailedTrial) {
    context.reply.out().truncate(start);
    return context.reply.error(kNeedsLog);
  }
  if (writes == nullptr) return;
  // After SCRIPT KILL, a script that has not written ends with Lua's error, as in Redis.
  if (end == End::kHeldUpOthers || (end == End::kKilled && has_written) ||
      (end == End::kEnded && writes->has_written)) {
    const std::string_view why = end == End::kKilled  ? "ERR Script killed by user with SCRIPT KILL"
                                 : end == End::kEnded ? "ERR the script was ended"
                                                      : kHeldUpOthers;
    const std::string_view effect = runs_to_end(writes) ? "the writes so far remain" : "it has had no effect";
    writes->cancel(fmt::format("{}; {}", why, effect));
  }
  if (runs_to_end(writes)) return;
  const lua::Interpreter::Refusals after = lua_->refusals();
  if (after.of_memory != before.of_memory) writes->refuse(std::string(kNoLuaMemory), /*in_script=*/true);
  if (after.of_replies != before.of_replies)
    writes->refuse(std::string(kTooLargeToReply), /*in_script=*/true);
  if (!writes->is_cancelled()) return;
  context.reply.out().truncate(start);
  context.reply.error(writes->error());
}

bool ScriptEngine::run_script(CommandContext& context) {
  const auto args = context.args;
  const CommandRow& row = *find_command(args).row;
  if (names_no_script(row, args)) return fail(context, kUnknownScript);
  std::vector<std::uint32_t> positions;
  if (const Result<void> keys = key_positions(row, args, positions); !keys)
    return fail(context, keys.error().message);
  // Compiling may pause, and other clients select their databases meanwhile.
  const Database database = context.store.database();
  const Known script = find(context);
  context.store.select(database);
  if (script == nullptr) return false;
  if (script->has_flags && script->may_write && row.is_read_only())
    return fail(context, "ERR Can not execute a script with write flag using *_ro command.");
  // A function may change the variables of its library, which a failed trial could not take back.
  if (is_on_trial_ && !script->function.empty()) return fail(context, kNeedsLog);
  ScriptCalls::Rights rights;
  if (context.caller != nullptr && !context.caller->empty()) {
    rights.user = caller_of(*context.caller);
    if (rights.user == nullptr)
      return fail(context, "NOPERM this user has rules of a later release: upgrade the data servers");
  }
  rights.may_write = script->may_write && !row.is_read_only();
  // As in Redis, a transaction that has begun to write is not stopped at --max-memory.
  const bool is_full =
      rights.may_write && options_.is_full() && (context.writes == nullptr || !context.writes->has_written);
  rights.may_add = !is_full || (script->has_flags && script->may_run_without_memory);
  if (is_full && !script->may_run_without_memory)
    return fail(context, "OOM command not allowed when used memory > 'maxmemory'.");
  if (!positions.empty()) {
    rights.slot = slot_of(args[positions.front()]);
    rights.keys = args.subspan(positions.front(), positions.size());
  }
  ScriptCalls calls(context, std::move(rights), options_.now, *hooks_);
  running_ = &calls;
  running_function_ = {script->function, args};
  running_since_ = options_.now ? options_.now() : 0;
  const std::size_t start = context.reply.out().size();
  // The reply to a write must pass through every proxy.
  const std::size_t reply_bytes_max =
      std::min(context.store.memory_limits().script_reply_bytes_max,
               row.is_read_only() ? SIZE_MAX : TransactionReplyBounds(context).whole);
  interpreter().run(*script,
                    {args.subspan(3, positions.size()), args.subspan(3 + positions.size()), reply_bytes_max},
                    calls, context.reply);
  if (calls.has_failed_trial()) end_ = End::kFailedTrial;
  if (end_ != End::kFailedTrial) calls.end(context.reply.out().view().substr(start));
  running_ = nullptr;
  // Others may have selected theirs meanwhile.
  context.store.select(database);
  return calls.has_written();
}

void ScriptEngine::forget_all() {
  known_.clear();
  if (lua_ != nullptr) lua_->forget_all();
}

void ScriptEngine::end_now() {
  ScriptEngine& busy = busy_engine();
  if (busy.running_ == nullptr) return;
  const CommandWrites* writes = busy.running_->writes();
  if (writes != nullptr && writes->copies != nullptr)
    writes->copies->fail("ERR the script was ended; it has had no effect");
  if (writes != nullptr && !writes->is_for_log && busy.end_ == End::kNone) busy.end_ = End::kEnded;
  busy.lua_->kill();
}

std::string ScriptEngine::kill() {
  ScriptEngine& busy = busy_engine();
  if (busy.running_ == nullptr) return "NOTBUSY No scripts in execution right now.";
  // Any neighbour's command would end such a script, too.
  const bool is_overdue = options_.time_limit != nullptr && options_.time_limit->is_overdue();
  // A tenant must not have the shard's keys rebuilt whenever it likes.
  const CommandWrites* writes = busy.running_->writes();
  // A cache could roll back, but answers as Redis does.
  const bool may_take_back = writes != nullptr && writes->is_for_log &&
                             (tenant_ == kNoTenant || (writes->can_undo && writes->can_undo()));
  if (busy.running_->has_written() && !may_take_back && !is_overdue)
    return "UNKILLABLE Sorry the script already executed write commands against the dataset. You can either "
           "wait the script termination or kill the server in a hard way using the SHUTDOWN NOSAVE command.";
  if (busy.end_ == End::kNone) busy.end_ = End::kKilled;
  end_now();
  return {};
}

}  // namespace ringhold
