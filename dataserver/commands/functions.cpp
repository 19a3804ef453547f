// FUNCTION: libraries of scripts that are called by name. Each shard has all of them.
#include "dataserver/commands/functions.h"

#include <fmt/format.h>

#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "common/base/glob.h"
#include "common/base/limits.h"
#include "common/base/old_levels.h"
#include "common/base/text.h"
#include "common/command/error_text.h"
#include "common/command/script_names.h"
#include "common/formats/dump_payload.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/function_index.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/store/store.h"

namespace ringhold {

namespace {

constexpr std::string_view kNoFunctions = "ERR functions cannot be kept here";

Result<NewLibraries> read_loaded(std::span<const std::string_view> args, const FunctionLibraries& old) {
  bool replaces = false;
  for (const std::string_view option : args.subspan(2, args.size() - 3)) {
    if (!equals_ignore_case(option, "replace"))
      return Error{fmt::format("ERR Unknown option given: {}", until_nul(option))};
    replaces = true;
  }
  const Result<std::string> name = FunctionLibraries::name_of(args.back());
  if (!name) return name.error();
  if (!replaces && old.all().contains(*name))
    return Error{fmt::format("ERR Library '{}' already exists", *name)};
  NewLibraries added;
  added.codes.emplace(*name, args.back());
  return added;
}

std::string too_many_for_function(std::string_view subcommand) {
  return fmt::format("ERR unknown subcommand or wrong number of arguments for '{}'. Try FUNCTION HELP.",
                     subcommand);
}

Result<NewLibraries> read_restored(std::span<const std::string_view> args, const FunctionLibraries& old,
                                   ReleaseLevel level) {
  constexpr std::size_t kArgumentsMax = 4;
  if (args.size() > kArgumentsMax) return Error{too_many_for_function(args[1])};
  const std::string_view policy = args.size() == kArgumentsMax ? args.back() : "append";
  NewLibraries added{.replaces_all = equals_ignore_case(policy, "flush")};
  const bool replaces = added.replaces_all || equals_ignore_case(policy, "replace");
  if (!replaces && !equals_ignore_case(policy, "append"))
    return Error{"ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE."};
  const auto codes =
      dumps::read_libraries(args[2], level >= kLevelOfAllDumps ? dumps::Scope::kAll : dumps::Scope::kRedis70);
  if (!codes) return codes.error();
  for (const std::string& code : *codes) {
    const Result<std::string> name = FunctionLibraries::name_of(code);
    if (!name) return name.error();
    if (!replaces && old.all().contains(*name))
      return Error{fmt::format("ERR Library {} already exists", *name)};
    added.codes.insert_or_assign(*name, code);
  }
  return added;
}

}  // namespace

Result<NewLibraries> read_new_libraries(const CommandRow& row, std::span<const std::string_view> args,
                                        const FunctionLibraries& old, ReleaseLevel level) {
  Result<NewLibraries> added =
      row.id == CommandId::kFunctionLoad ? read_loaded(args, old) : read_restored(args, old, level);
  if (!added) return added;
  std::size_t bytes = added->replaces_all ? 0 : old.bytes();
  for (const auto& [name, code] : added->codes) bytes += name.size() + code.size();
  if (bytes > limits::kFunctionBytesMax)
    return Error{fmt::format("ERR function libraries are limited to {} MB in total",
                             limits::kFunctionBytesMax / limits::kMiB)};
  return added;
}

std::string check_new_libraries(const NewLibraries& added, const FunctionLibraries& old,
                                ScriptRunner& scripts) {
  const FunctionIndex* const present = added.replaces_all ? nullptr : &scripts.index_of(old);
  std::set<std::string> names;
  for (const auto& [library, code] : added.codes) {
    const auto functions = scripts.functions_of(code);
    if (!functions) return functions.error().message;
    for (const LibraryFunction& function : *functions) {
      const auto other = present != nullptr ? present->find(function.name) : FunctionIndex::FoundFunction();
      const bool is_taken = other.function != nullptr && !added.codes.contains(other.library);
      if (is_taken || !names.insert(to_lower(function.name)).second)
        return fmt::format("ERR Function {} already exists", function.name);
    }
  }
  return {};
}

namespace handlers {

namespace {

// Null after replying with an error.
FunctionLibraries* libraries_or_error(CommandContext& context) {
  if (context.functions == nullptr) context.reply.error(kNoFunctions);
  return context.functions;
}

// The names of what was added; nullopt after replying with an error.
std::optional<std::vector<std::string>> add_libraries(CommandContext& context) {
  FunctionLibraries* const functions = libraries_or_error(context);
  if (functions == nullptr) return std::nullopt;
  Result<NewLibraries> added =
      read_new_libraries(*find_command(context.args).row, context.args, *functions, context.store.level());
  std::string why = added ? std::string() : added.error().message;
  if (added && context.scripts != nullptr) why = check_new_libraries(*added, *functions, *context.scripts);
  if (!why.empty()) return refuse(context, why);
  context.store.note_change();
  if (added->replaces_all) functions->clear();
  std::vector<std::string> names;
  for (auto& [name, code] : added->codes) {
    functions->set(name, std::move(code));
    names.push_back(name);
  }
  return names;
}

void reply_library(CommandContext& context, const std::string& name, const std::string& code,
                   bool with_code) {
  ReplyWriter& reply = context.reply;
  const auto functions = context.scripts == nullptr
                             ? std::span<const LibraryFunction>()
                             : context.scripts->index_of(*context.functions).functions_in(name);
  reply.map(with_code ? 4 : 3);
  reply.bulk("library_name");
  reply.bulk(name);
  reply.bulk("engine");
  reply.bulk("LUA");
  reply.bulk("functions");
  reply.array(functions.size());
  for (const LibraryFunction& function : functions) {
    reply.map(3);
    reply.bulk("name");
    reply.bulk(function.name);
    reply.bulk("description");
    function.description ? reply.bulk(*function.description) : reply.null();
    reply.bulk("flags");
    reply.set(function.flags.size());
    for (const std::string& flag : function.flags) reply.simple(flag);
  }
  if (!with_code) return;
  reply.bulk("library_code");
  reply.bulk(code);
}

void reply_running(CommandContext& context) {
  ReplyWriter& reply = context.reply;
  const auto running = context.scripts == nullptr ? std::nullopt : context.scripts->running_function();
  if (!running) return reply.null();
  reply.map(3);
  reply.bulk("name");
  reply.bulk(running->name);
  reply.bulk("command");
  reply.array(running->command.size());
  for (const std::string_view word : running->command) reply.bulk(word);
  reply.bulk("duration_ms");
  reply.integer(running->duration_ms);
}

void function_load(CommandContext& context) {
  if (const auto names = add_libraries(context)) context.reply.bulk(names->front());
}

void function_restore(CommandContext& context) {
  if (add_libraries(context)) context.reply.ok();
}

void function_delete(CommandContext& context) {
  FunctionLibraries* const functions = libraries_or_error(context);
  if (functions == nullptr) return;
  if (!functions->remove(context.args[2])) return context.reply.error("ERR Library not found");
  context.store.note_change();
  context.reply.ok();
}

void function_flush(CommandContext& context) {
  if (context.args.size() > 3) return context.reply.error(too_many_for_function(context.args[1]));
  if (!is_flush_option(context.args.subspan(2)))
    return context.reply.error("ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
  if (context.functions != nullptr) context.functions->clear();
  context.store.note_change();
  context.reply.ok();
}

void function_dump(CommandContext& context) {
  const FunctionLibraries* const functions = libraries_or_error(context);
  if (functions == nullptr) return;
  std::vector<std::string_view> codes;
  for (const auto& [name, code] : functions->all()) codes.emplace_back(code);
  context.reply.bulk(dumps::write_libraries(codes));
}

void function_list(CommandContext& context) {
  bool with_code = false;
  std::optional<std::string_view> wanted;
  const auto args = context.args;
  for (std::size_t i = 2; i < args.size(); ++i) {
    if (!with_code && equals_ignore_case(args[i], "withcode")) {
      with_code = true;
    } else if (!wanted && equals_ignore_case(args[i], "libraryname")) {
      if (i + 1 == args.size()) return context.reply.error("ERR library name argument was not given");
      wanted = args[++i];
    } else {
      return context.reply.error(fmt::format("ERR Unknown argument {}", until_nul(args[i])));
    }
  }
  const Result<Glob> pattern = Glob::parse(wanted.value_or("*"), GlobCase::kIgnore);
  if (!pattern) return context.reply.error(pattern.error().message);
  std::vector<const FunctionLibraries::Codes::value_type*> shown;
  if (context.functions != nullptr) {
    for (const auto& library : context.functions->all()) {
      if (pattern->matches(library.first)) shown.push_back(&library);
    }
  }
  context.reply.array(shown.size());
  for (const auto* library : shown) reply_library(context, library->first, library->second, with_code);
}

void function_stats(CommandContext& context) {
  std::size_t libraries = 0;
  std::size_t functions = 0;
  if (context.functions != nullptr && context.scripts != nullptr) {
    libraries = context.functions->all().size();
    functions = context.scripts->index_of(*context.functions).size();
  }
  ReplyWriter& reply = context.reply;
  reply.map(2);
  reply.bulk("running_script");
  reply_running(context);
  reply.bulk("engines");
  reply.map(1);
  reply.bulk("LUA");
  reply.map(2);
  reply.bulk("libraries_count");
  reply.integer(static_cast<std::int64_t>(libraries));
  reply.bulk("functions_count");
  reply.integer(static_cast<std::int64_t>(functions));
}

}  // namespace

constinit const HandlerTable kFunctionsHandlers = {
    {CommandId::kFunctionDelete, function_delete}, {CommandId::kFunctionDump, function_dump},
    {CommandId::kFunctionFlush, function_flush},   {CommandId::kFunctionList, function_list},
    {CommandId::kFunctionLoad, function_load},     {CommandId::kFunctionRestore, function_restore},
    {CommandId::kFunctionStats, function_stats},
};

}  // namespace handlers

}  // namespace ringhold
