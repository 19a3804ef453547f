#include "tests/sim/check/own_keys.h"

#include <fmt/format.h>

#include <utility>

#include "common/base/text.h"

namespace ringhold::sim {

namespace {

// Each append in doubt doubles them.
constexpr std::size_t kPossibleValuesMax = 64;

struct AccessOutcome {
  OwnKeys::Text value;
  OwnKeys::Text reply;
};

AccessOutcome outcome_of_access(const KeyAccess& access, const OwnKeys::Text& value) {
  const std::string exists = value ? "1" : "0";
  switch (access.kind) {
    case KeyAccess::Kind::kGet:
      return {value, value};
    case KeyAccess::Kind::kLength:
      return {value, std::to_string(value ? value->size() : 0)};
    case KeyAccess::Kind::kExpire:
      return {value, exists};
    case KeyAccess::Kind::kSet:
      return {access.argument, "OK"};
    case KeyAccess::Kind::kSwap:
      return {access.argument, value};
    case KeyAccess::Kind::kAppend: {
      const std::string longer = value.value_or("") + access.argument;
      return {longer, std::to_string(longer.size())};
    }
    case KeyAccess::Kind::kIncrement: {
      const std::string next = std::to_string(parse_int64(value.value_or("0")).value_or(0) + 1);
      return {next, next};
    }
    case KeyAccess::Kind::kDelete:
      return {std::nullopt, exists};
  }
  return {};
}

bool replaces_value(const KeyAccess& access) {
  using enum KeyAccess::Kind;
  return access.kind == kSet || access.kind == kSwap || access.kind == kDelete;
}

std::string quote_text(const OwnKeys::Text& text) {
  constexpr std::size_t kEndBytes = 40;
  if (!text) return "nil";
  if (text->size() <= 2 * kEndBytes) return "'" + *text + "'";
  return fmt::format("'{}...{}' ({} bytes)", text->substr(0, kEndBytes),
                     text->substr(text->size() - kEndBytes), text->size());
}

}  // namespace

OwnKeys::Values& OwnKeys::values_of(const std::string& key) {
  return keys_.try_emplace(key, Values{std::nullopt}).first->second;
}

std::string OwnKeys::answered(const KeyAccess& access, const Text& reply) {
  Values& values = values_of(access.key);
  if (values.empty()) {
    access.kind == KeyAccess::Kind::kGet ? void(values.insert(reply)) : executed(access);
    return {};
  }
  Values next;
  for (const Text& value : values) {
    AccessOutcome outcome = outcome_of_access(access, value);
    if (outcome.reply == reply) next.insert(std::move(outcome.value));
  }
  if (next.empty()) {
    return fmt::format("got {} for key {}; by the order sent it is {}{}", quote_text(reply), access.key,
                       quote_text(outcome_of_access(access, *values.begin()).reply),
                       values.size() > 1 ? fmt::format(", or one of {} others", values.size() - 1) : "");
  }
  values = std::move(next);
  return {};
}

void OwnKeys::executed(const KeyAccess& access) {
  Values& values = values_of(access.key);
  if (replaces_value(access)) values = {std::nullopt};
  for (const Text& value : std::exchange(values, {})) values.insert(outcome_of_access(access, value).value);
}

void OwnKeys::in_doubt(const KeyAccess& access) {
  Values& values = values_of(access.key);
  for (const Text& value : Values(values)) values.insert(outcome_of_access(access, value).value);
  if (values.size() > kPossibleValuesMax) values.clear();
}

}  // namespace ringhold::sim
