#include "transfer/files/json_paths.h"

#include <fmt/format.h>

#include <algorithm>
#include <compare>

#include "common/json/compare.h"
#include "common/json/text.h"

namespace ringhold::transfer {

namespace {

using SelectorKind = json::Selector::Kind;

// Returns false if the path has special characters, because the JSON modules disagree on which characters end
// an unquoted name.
bool has_plain_spelling(std::string_view path) {
  char quote = 0;
  for (const char byte : path.substr(path.starts_with('$') ? 1 : 0)) {
    if (std::string_view(quote != 0 ? "\\/~" : "\\/~ $@<>=!&|").find(byte) != std::string_view::npos ||
        static_cast<unsigned char>(byte) < ' ')
      return false;
    if (quote == 0 ? byte == '"' || byte == '\'' : byte == quote) quote = quote == 0 ? byte : '\0';
  }
  return true;
}

// A filter that consists of one comparison with a literal, in the form that Path::parse produces.
class LiteralComparison {
 public:
  static std::optional<LiteralComparison> parse(std::string_view filter) {
    const Result<json::Path> path = json::Path::parse(fmt::format("${}", filter));
    if (!path || path->selectors.size() != 1 || path->operands.size() != 2) return std::nullopt;
    const json::Operand& subject = path->operands[0];
    const json::Operand& literal = path->operands[1];
    LiteralComparison made;
    made.subject_.selectors = subject.selectors;
    made.literal_ = literal.literal;
    made.test_ = path->expressions.front();
    made.is_negated_ = path->expressions.size() > 1;
    const bool is_simple =
        filter.starts_with("[?(@") && made.test_.parts.size() == 2 && made.subject_.is_definite() &&
        (subject.selectors.empty() ||
         (subject.selectors.size() == 1 && subject.selectors[0].kind == SelectorKind::kName));
    const json::Kind kind = json::kind_of(literal.literal);
    const bool is_comparable =
        kind == json::Kind::kNumber || kind == json::Kind::kString ||
        (kind == json::Kind::kBoolean && made.test_.kind == json::Expression::Kind::kEqual);
    if (!is_simple || !is_comparable || filter.find('\\') != std::string_view::npos) return std::nullopt;
    return made;
  }

  bool tests_member() const { return !subject_.is_root(); }

  // Evaluates the comparison for one value. Returns nullopt for long numbers, which the modules round or wrap
  // before they compare them.
  std::optional<bool> holds_for(std::string_view candidate, JsonFlavour flavour) const {
    constexpr std::size_t kExactDigitsMax = 15;
    const std::optional<json::Matches> found = matches_in(candidate, subject_);
    if (!found) return std::nullopt;
    const std::string_view value = found->empty() ? "null" : found->front().in(candidate);
    if (json::kind_of(value) != json::kind_of(literal_))
      return is_negated_ && flavour != JsonFlavour::kValkey;
    if (json::kind_of(value) == json::Kind::kNumber &&
        std::max(value.size(), literal_.size()) > kExactDigitsMax)
      return std::nullopt;
    const std::partial_ordering order =
        test_.parts[0] == 0 ? json::order_of(value, literal_) : json::order_of(literal_, value);
    if (test_.kind == json::Expression::Kind::kEqual) return std::is_eq(order) != is_negated_;
    return test_.kind == json::Expression::Kind::kLess ? std::is_lt(order) : std::is_lteq(order);
  }

 private:
  json::Path subject_;
  std::string literal_;
  json::Expression test_;
  bool is_negated_ = false;
};

// Returns the path segment that replaces the filter for each match: an index, or an empty string if `value`
// itself matches.
std::optional<std::vector<std::string>> matching_segments(std::string_view value,
                                                          const LiteralComparison& comparison,
                                                          JsonFlavour flavour) {
  std::vector<std::string> places;
  const auto consider = [&](std::string_view candidate, std::string place) {
    const std::optional<bool> holds = comparison.holds_for(candidate, flavour);
    if (holds.value_or(false)) places.push_back(std::move(place));
    return holds.has_value() && places.size() <= kFilterMatchesMax;
  };
  const json::Kind kind = json::kind_of(value);
  if (kind == json::Kind::kObject && (flavour != JsonFlavour::kValkey || !comparison.tests_member()))
    return std::nullopt;
  if (kind != json::Kind::kArray) return consider(value, "") ? std::optional(places) : std::nullopt;
  std::size_t index = 0;
  for (json::Children element(value); element.next(); ++index) {
    if (!consider(element.value(), fmt::format("[{}]", index))) return std::nullopt;
  }
  std::ranges::reverse(places);
  return places;
}

}  // namespace

std::optional<json::Path> parse_plain_path(std::string_view text) {
  Result<json::Path> path = json::Path::parse(text);
  if (!path || !has_plain_spelling(text)) return std::nullopt;
  if (json::Path::is_legacy(text) && (text.starts_with('$') || !path->is_definite())) return std::nullopt;
  for (const json::Selector& one : path->selectors) {
    if (one.kind == SelectorKind::kSlice || one.kind == SelectorKind::kFilter || !one.ends_segment)
      return std::nullopt;
    if (one.descends && (one.kind != SelectorKind::kName || &one != &path->selectors.back()))
      return std::nullopt;
  }
  return std::move(*path);
}

bool has_negative_index(const json::Path& path) {
  return std::ranges::any_of(path.selectors,
                             [](const json::Selector& one) { return one.first.value_or(0) < 0; });
}

std::optional<json::Matches> matches_in(std::string_view document, const json::Path& path) {
  json::Budget budget;
  json::Matches matches = json::select(document, path, budget);
  if (budget.is_spent()) return std::nullopt;
  return matches;
}

std::optional<std::vector<std::string>> resolve_filter(std::string_view text, std::string_view document,
                                                       JsonFlavour flavour) {
  const std::size_t begin = text.find("[?(");
  const std::size_t end = text.find(")]", begin);
  if (end == std::string_view::npos || json::Path::is_legacy(text)) return std::nullopt;
  std::string_view front = text.substr(0, begin);
  const std::string_view back = text.substr(end + 2);
  if (flavour == JsonFlavour::kValkey && front.ends_with("[*]")) front.remove_suffix(3);
  const auto comparison = LiteralComparison::parse(text.substr(begin, end + 2 - begin));
  const auto parent = parse_plain_path(front);
  const auto rest = parse_plain_path(fmt::format("${}", back));
  const auto is_fixed = [](const json::Path& path) {
    return path.is_definite() && !has_negative_index(path);
  };
  if (!comparison || !parent || !rest || !is_fixed(*parent) || !is_fixed(*rest)) return std::nullopt;
  const std::optional<json::Matches> found = matches_in(document, *parent);
  if (!found) return std::nullopt;
  if (found->empty()) return std::vector<std::string>();
  auto paths = matching_segments(found->front().in(document), *comparison, flavour);
  if (!paths) return std::nullopt;
  for (std::string& path : *paths) {
    path = fmt::format("{}{}{}", front, path, back);
    // A write to `$` differs from a filter that matches the root, because it replaces or deletes the key.
    if (path == "$") return std::nullopt;
  }
  return paths;
}

}  // namespace ringhold::transfer
