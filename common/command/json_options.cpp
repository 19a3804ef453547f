#include "common/command/json_options.h"

#include "common/base/limits.h"

namespace ringhold {

namespace {

// Returns the arguments that may be paths. For JSON.MSET, only every third of the returned arguments is a
// path.
std::span<const std::string_view> path_words(const CommandRow& row, std::span<const std::string_view> args) {
  if (row.id == CommandId::kJsonMget) return args.last(1);
  const auto rest = args.subspan(static_cast<std::size_t>(row.keys.first) + 1);
  return row.id == CommandId::kJsonGet || row.id == CommandId::kJsonMset || rest.empty() ? rest
                                                                                         : rest.first(1);
}

}  // namespace

void effects_of_json(const CommandRow& row, std::span<const std::string_view> args, Effects& effects) {
  // One more byte may push a document of the maximum size into the next allocation size class.
  if (effects.growth.adds) effects.growth.extra_bytes = 4 * limits::kMiB;
  const auto paths = path_words(row, args);
  for (std::size_t i = 0; i < paths.size(); i += row.id == CommandId::kJsonMset ? 3 : 1) {
    if (may_match_several(paths[i])) effects.growth.is_costly = true;
    // The result of a filter reveals something about the value, so a filter counts as a read.
    if (paths[i].find('?') == std::string_view::npos) continue;
    effects.first_key_flags |= kKeyAccess;
    effects.other_key_flags |= kKeyAccess;
  }
}

}  // namespace ringhold
