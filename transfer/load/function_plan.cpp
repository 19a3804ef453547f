#include "transfer/load/function_plan.h"

#include <fmt/format.h>

#include <utility>

#include "common/formats/dump_payload.h"
#include "dataserver/commands/functions.h"
#include "dataserver/scripts/script_engine.h"

namespace ringhold::transfer {

Result<FunctionLibraries::Codes> read_libraries(Cluster& cluster) {
  const Result<std::string> payload =
      ShardLink(cluster, {cluster.address().text(), ""}).call_for_text({"FUNCTION", "DUMP"});
  if (!payload) return payload.error();
  Result<std::vector<std::string>> codes = dumps::read_libraries(*payload);
  if (!codes) return codes.error();
  FunctionLibraries::Codes libraries;
  for (std::string& code : *codes) {
    if (const Result<std::string> name = FunctionLibraries::name_of(code)) libraries[*name] = std::move(code);
  }
  return libraries;
}

Result<FunctionPlan> plan_functions(Cluster& cluster, const FunctionLibraries::Codes& source,
                                    Existing existing, bool replaces_all) {
  NewLibraries added{.replaces_all = replaces_all && existing == Existing::kReplace};
  if (source.empty() && !added.replaces_all) return FunctionPlan();
  const Result<FunctionLibraries::Codes> present = read_libraries(cluster);
  if (!present) return present.error();
  FunctionLibraries old;
  for (const auto& [name, code] : *present) old.set(name, code);
  FunctionPlan plan{.flushes = added.replaces_all};
  for (const auto& [name, code] : source) {
    const bool differs = present->contains(name) && present->at(name) != code;
    if (differs && existing == Existing::kRefuse)
      return Error{fmt::format(
          "the cluster has another library '{}'; nothing was changed. Say --merge keep or --merge overwrite",
          name)};
    if (differs && existing == Existing::kKeep) continue;
    added.codes.emplace(name, code);
    plan.codes.push_back(code);
  }
  ScriptEngine scripts{ScriptEngine::Options{}};
  if (const std::string why = check_new_libraries(added, old, scripts); !why.empty())
    return Error{
        fmt::format("the source's functions do not go with the cluster's; nothing was changed: {}", why)};
  return plan;
}

std::string find_function_conflict(const std::vector<std::string>& added,
                                   const std::vector<std::string>& present) {
  NewLibraries libraries;
  for (const std::string& code : added) {
    if (const Result<std::string> name = FunctionLibraries::name_of(code))
      libraries.codes.emplace(*name, code);
  }
  FunctionLibraries old;
  for (const std::string& code : present) {
    if (const Result<std::string> name = FunctionLibraries::name_of(code)) old.set(*name, code);
  }
  ScriptEngine scripts{ScriptEngine::Options{}};
  return check_new_libraries(libraries, old, scripts);
}

Result<void> send_functions(LoadRun& run, const FunctionPlan& plan, const std::string& position) {
  for (std::size_t shard = 0; shard < run.shards() && !plan.is_empty(); ++shard) {
    if (run.is_done(shard)) continue;
    const std::string_view flush[] = {"FUNCTION", "FLUSH"};
    if (plan.flushes) run.writer(shard).add_command({}, flush);
    for (const std::string& code : plan.codes) {
      if (run.writer(shard).bytes() + code.size() > run.step_bytes()) {
        if (Result<void> sent = run.send(shard, position); !sent) return sent;
      }
      const std::string_view load[] = {"FUNCTION", "LOAD", "REPLACE", code};
      run.writer(shard).add_command({}, load);
    }
    if (Result<void> sent = run.send(shard, position); !sent) return sent;
  }
  return {};
}

}  // namespace ringhold::transfer
