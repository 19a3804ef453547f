#include "transfer/base/records.h"

#include <array>

#include "common/base/text.h"

namespace ringhold::transfer {

namespace {

// Indexed by IncompatibilityKind.
constexpr std::array<std::string_view, 6> kIncompatibilityNames = {
    "field-deadlines", "module", "too-large", "database", "function", "not-exact"};

}  // namespace

std::string source_database_name(SourceDatabase database) {
  if (is_of_tenant(database)) return std::to_string(own_database(database).number);
  return database == kOneRedisSource ? "one-redis" : std::to_string(database);
}

std::string_view incompatibility_name(IncompatibilityKind reason) {
  return kIncompatibilityNames.at(static_cast<std::size_t>(reason));
}

std::optional<IncompatibilityKind> parse_incompatibility(std::string_view name) {
  for (std::size_t i = 0; i < kIncompatibilityNames.size(); ++i) {
    if (equals_ignore_case(name, kIncompatibilityNames[i])) return static_cast<IncompatibilityKind>(i);
  }
  return std::nullopt;
}

std::string all_incompatibility_names() {
  std::string names;
  for (const std::string_view name : kIncompatibilityNames)
    names.append(names.empty() ? "" : ", ").append(name);
  return names;
}

}  // namespace ringhold::transfer
