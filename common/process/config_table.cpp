#include "common/process/config_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "common/base/glob.h"
#include "common/base/text.h"

namespace ringhold {
namespace {

Error failed(std::string_view name, std::string_view reason) {
  return Error{fmt::format("ERR CONFIG SET failed (possibly related to argument '{}') - {}", name, reason)};
}

bool name_less(const ConfigParameter& parameter, std::string_view name) {
  return parameter.name < name;
}

}  // namespace

void ConfigTable::add(ConfigParameter parameter) {
  const auto at = std::lower_bound(parameters_.begin(), parameters_.end(), parameter.name, name_less);
  if (at != parameters_.end() && at->name == parameter.name) {
    *at = std::move(parameter);
  } else {
    parameters_.insert(at, std::move(parameter));
  }
}

const ConfigParameter* ConfigTable::find(std::string_view name) const {
  const std::string lower = to_lower(name);
  const auto at = std::lower_bound(parameters_.begin(), parameters_.end(), lower, name_less);
  return at != parameters_.end() && at->name == lower ? &*at : nullptr;
}

Result<std::vector<ConfigPair>> ConfigTable::match(std::span<const std::string_view> patterns) const {
  std::vector<std::string> shown(parameters_.size());  // the names; empty: not wanted
  for (const std::string_view text : patterns) {
    const Result<Glob> pattern = Glob::parse(text, GlobCase::kIgnore);
    if (!pattern) return pattern.error();
    for (std::size_t i = 0; i < parameters_.size(); ++i) {
      const std::string& name = parameters_[i].name;
      if (!shown[i].empty() || !pattern->matches(name)) continue;
      shown[i] = equals_ignore_case(text, name) ? std::string(text) : name;
    }
  }
  std::vector<ConfigPair> pairs;
  for (std::size_t i = 0; i < parameters_.size(); ++i) {
    if (!shown[i].empty()) pairs.emplace_back(shown[i], parameters_[i].get());
  }
  return pairs;
}

Result<void> ConfigTable::set(std::span<const std::string_view> names_and_values) {
  return try_values(names_and_values, /*keeps_them=*/true);
}

Result<void> ConfigTable::check(std::span<const std::string_view> names_and_values) {
  return try_values(names_and_values, /*keeps_them=*/false);
}

Result<void> ConfigTable::try_values(std::span<const std::string_view> names_and_values, bool keeps_them) {
  std::vector<const ConfigParameter*> wanted;
  std::set<const ConfigParameter*> seen;
  for (std::size_t i = 0; i + 1 < names_and_values.size(); i += 2) {
    const ConfigParameter* parameter = find(names_and_values[i]);
    if (parameter == nullptr) {
      return Error{fmt::format("ERR Unknown option or number of arguments for CONFIG SET - '{}'",
                               names_and_values[i])};
    }
    if (!parameter->set) return failed(parameter->name, "can't set immutable config");
    if (!seen.insert(parameter).second) return failed(parameter->name, "duplicate parameter");
    wanted.push_back(parameter);
  }

  std::vector<std::string> before;
  before.reserve(wanted.size());
  const auto restore = [&](std::size_t count) {
    for (; count > 0; --count) {
      if (!wanted[count - 1]->is_only_checked) INVARIANT(wanted[count - 1]->set(before[count - 1]).ok());
    }
  };
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    before.push_back(wanted[i]->is_only_checked ? "" : wanted[i]->get());
    const Result<void> outcome = wanted[i]->set(names_and_values[2 * i + 1]);
    if (outcome.ok()) continue;
    restore(i);
    return failed(wanted[i]->name, outcome.error().message);
  }
  if (!keeps_them) restore(wanted.size());
  return {};
}

Result<void> ConfigTable::set(std::span<const ConfigPair> pairs) {
  std::vector<std::string_view> names_and_values;
  names_and_values.reserve(2 * pairs.size());
  for (const auto& [name, value] : pairs) {
    names_and_values.push_back(name);
    names_and_values.push_back(value);
  }
  return set(names_and_values);
}

}  // namespace ringhold
