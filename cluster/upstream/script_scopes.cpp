#include "cluster/upstream/script_scopes.h"

#include <algorithm>
#include <vector>

#include "cluster/upstream/limits.h"
#include "common/base/checksum.h"
#include "common/command/script_names.h"

namespace ringhold {

std::uint64_t ScriptScopes::id_of(const CommandRow& row, std::span<const std::string_view> args) {
  std::vector<std::uint64_t> ids;
  for_each_script(row, args, [&ids](const CommandRow& /*script*/, std::span<const std::string_view> command) {
    ids.push_back(checksum(command[1]));
  });
  std::ranges::sort(ids);
  std::uint64_t sum = 0;
  for (auto id = ids.begin(); id != ids.end(); id = std::upper_bound(id, ids.end(), *id)) sum += *id;
  return ids.empty() ? 0 : sum | 1U;
}

// A script that is forgotten only has to be tried once more.
void ScriptScopes::add(std::unordered_set<std::uint64_t>& ids, std::uint64_t id) {
  if (ids.size() >= limits::kScriptScopesMax && !ids.contains(id)) ids.clear();
  ids.insert(id);
}

}  // namespace ringhold
