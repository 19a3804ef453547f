#include "transfer/redis/function_writes.h"

#include <fmt/format.h>

#include "common/base/text.h"
#include "common/formats/dump_payload.h"
#include "dataserver/commands/function_libraries.h"
#include "dataserver/scripts/script_engine.h"

namespace ringhold::transfer {

namespace {

void add_for_every_shard(WriteBatch& batch, std::initializer_list<std::string_view> words) {
  batch.add_command(WriteBatch::kEveryShard, {}, Items(words.begin(), words.size()));
}

// Adds the deletion of a function library to `batch`. A library that --skip may have left out is created
// before it is deleted, because deleting a missing library is an error that would end the job.
void add_library_deletion(std::string_view name, const Selection& selection, WriteBatch& batch) {
  if (selection.skips(IncompatibilityKind::kFunction)) {
    const std::string code = fmt::format(
        "#!lua name={}\nredis.register_function('ringhold_deleted_library', function() end)", name);
    add_for_every_shard(batch, {"FUNCTION", "LOAD", "REPLACE", code});
  }
  add_for_every_shard(batch, {"FUNCTION", "DELETE", name});
}

Result<void> add_library(std::string_view code, const Selection& selection, Progress& progress,
                         WriteBatch& batch) {
  const Result<std::string> name = FunctionLibraries::name_of(code);
  ScriptEngine scripts{ScriptEngine::Options{}};
  const auto functions = name ? scripts.functions_of(code) : name.error();
  if (functions) {
    add_for_every_shard(batch, {"FUNCTION", "LOAD", "REPLACE", code});
    return {};
  }
  const std::string text =
      fmt::format("library '{}' does not fit: {}", printable(name ? *name : code), functions.error().message);
  if (!selection.skips(IncompatibilityKind::kFunction))
    return Error{text + "; to import the rest, say --skip function"};
  progress.warn(text);
  if (name) add_library_deletion(*name, selection, batch);
  return {};
}

}  // namespace

Result<void> add_function_write(const CommandRow& row, Items words, const Selection& selection,
                                Progress& progress, WriteBatch& batch) {
  if (row.id == CommandId::kFunctionLoad) return add_library(words.back(), selection, progress, batch);
  if (row.id == CommandId::kFunctionDelete) {
    add_library_deletion(words.back(), selection, batch);
    return {};
  }
  if (row.id == CommandId::kFunctionFlush || equals_ignore_case(words.back(), "flush"))
    add_for_every_shard(batch, {"FUNCTION", "FLUSH"});
  if (row.id == CommandId::kFunctionFlush) return {};
  const Result<std::vector<std::string>> codes = dumps::read_libraries(words[2]);
  if (!codes) return Error{"the source's FUNCTION RESTORE cannot be read: " + codes.error().message};
  for (const std::string& code : *codes) {
    if (Result<void> added = add_library(code, selection, progress, batch); !added) return added;
  }
  return {};
}

}  // namespace ringhold::transfer
