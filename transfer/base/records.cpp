#include "transfer/base/records.h"

#include <array>

#include "common/base/text.h"

namespace ringhold::transfer {

namespace {

// Indexed by Misfit.
constexpr std::array<std::string_view, 6> kMisfitNames = {"field-deadlines", "module",   "too-large",
                                                          "database",        "function", "not-exact"};

}  // namespace

std::string source_database_name(SourceDatabase database) {
  if (is_of_tenant(database)) return std::to_string(own_database(database).number);
  return database == kOneRedisSource ? "one-redis" : std::to_string(database);
}

std::string_view misfit_name(Misfit reason) {
  return kMisfitNames.at(static_cast<std::size_t>(reason));
}

std::optional<Misfit> parse_misfit(std::string_view name) {
  for (std::size_t i = 0; i < kMisfitNames.size(); ++i) {
    if (equals_ignore_case(name, kMisfitNames[i])) return static_cast<Misfit>(i);
  }
  return std::nullopt;
}

std::string all_misfit_names() {
  std::string names;
  for (const std::string_view name : kMisfitNames) names.append(names.empty() ? "" : ", ").append(name);
  return names;
}

}  // namespace ringhold::transfer
