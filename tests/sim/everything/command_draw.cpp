#include "tests/sim/everything/command_draw.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "common/base/check.h"
#include "common/base/limits.h"

namespace ringhold::sim {

namespace {

constexpr std::uint64_t kKeysOfAType = 3;
// More items than the largest packed encoding holds.
constexpr std::int64_t kManyItems = 700;

const std::vector<SyntaxNode>& syntax_of(const CommandRow& row) {
  static const auto all = [] {
    std::vector<std::vector<SyntaxNode>> parsed;
    for (const CommandRow& one : command_rows()) parsed.push_back(parse_syntax(one.syntax));
    return parsed;
  }();
  return all[static_cast<std::size_t>(&row - command_rows().data())];
}

bool names_a_key(std::string_view name) {
  constexpr std::array<std::string_view, 4> kOthers = {"source", "src", "destination", "dst"};
  return name != "numkeys" && (name.find("key") != std::string_view::npos ||
                               std::find(kOthers.begin(), kOthers.end(), name) != kOthers.end());
}

}  // namespace

const std::vector<std::string_view>& key_types() {
  static const auto types = [] {
    std::vector<std::string_view> found;
    for (const CommandRow& row : command_rows()) {
      const bool adds = entrance_of(row) == Entrance::kOnKeys && row.has(kDenyOom);
      if (adds && row.group != CommandGroup::kGeneric &&
          std::find(found.begin(), found.end(), group_name(row.group)) == found.end())
        found.push_back(group_name(row.group));
    }
    return found;
  }();
  return types;
}

std::string CommandDraw::key(const KeyGroup& group, std::string_view type) {
  const std::uint64_t number = rng_.below(kKeysOfAType);
  return fmt::format("{}{}{}", group.prefix, rng_.one_in(60) ? rng_.pick(key_types()) : type, number);
}

// Arguments may make it another row (SET key value 60 is a short form), or too long.
Call CommandDraw::draw(const CommandRow& row, const Wish& wish) {
  constexpr int kAttemptsMax = 1000;
  wish_ = wish;
  if (std::find(key_types().begin(), key_types().end(), group_name(row.group)) != key_types().end())
    wish_.type = group_name(row.group);
  for (int attempts = 0;; ++attempts) {
    INVARIANT(attempts < kAttemptsMax);
    Words words = attempt(row);
    if (words.size() <= wish.words_max && find_command_row(views_of(words)) == &row)
      return {.row = &row,
              .words = std::move(words),
              .group = wish.groups.front(),
              .has_near_date = vocabulary_.has_near_date()};
  }
}

Words CommandDraw::attempt(const CommandRow& row) {
  row_ = &row;
  numkeys_at_ = keys_ = std::nullopt;
  option_percent_ = rng_.pick(std::array<std::uint64_t, 3>{10, 30, 60});
  vocabulary_.begin_command(row, wish_.now);
  const std::size_t bar = row.name.find('|');
  words_ = {std::string(row.name.substr(0, bar))};
  if (row.is_subcommand()) words_.emplace_back(row.name.substr(bar + 1));
  for (const SyntaxNode& node : syntax_of(row)) add(node);
  return std::exchange(words_, {});
}

void CommandDraw::add(const SyntaxNode& node) {
  if (node.token == "..." || (node.optional && !rng_.percent(option_percent_))) return;
  if (!node.token.empty()) words_.push_back(node.token);
  node.multiple ? add_repeated(node) : add_once(node);
}

void CommandDraw::add_once(const SyntaxNode& node) {
  switch (node.kind) {
    case SyntaxNode::Kind::kValue:
      return add_value(node);
    case SyntaxNode::Kind::kToken:
      return;
    case SyntaxNode::Kind::kOneOf:
      return add(rng_.pick(node.children));
    case SyntaxNode::Kind::kBlock:
      for (const SyntaxNode& child : node.children) add(child);
  }
}

// Mostly a few; now and then many, or as many as the command has room for.
void CommandDraw::add_repeated(const SyntaxNode& node) {
  const bool are_counted = numkeys_at_.has_value() || words_.back() == "STREAMS";
  const bool may_be_many = entrance_of(*row_) == Entrance::kOnKeys && !row_->keys.patterns;
  const bool are_many = may_be_many && rng_.one_in(row_->has(kDenyOom) ? 5 : 20);
  const std::size_t wanted = keys_.value_or(rng_.between(1, are_many ? kManyItems >> rng_.below(6) : 3));
  std::size_t count = 0;
  for (std::size_t each = 0; count < wanted && (keys_ || words_.size() + each <= wish_.words_max); ++count) {
    const std::size_t before = words_.size();
    add_once(node);
    each = words_.size() - before;
  }
  if (are_counted) keys_ = count;
  // Two of a polygon's vertices stand before those that are repeated.
  if (numkeys_at_ && words_[*numkeys_at_ - 1] == "BYPOLYGON") count += 2;
  if (numkeys_at_) words_[*std::exchange(numkeys_at_, std::nullopt)] = std::to_string(count);
}

void CommandDraw::add_value(const SyntaxNode& node) {
  if (node.name == "numkeys" || node.name == "numfields" || node.name == "numids" ||
      node.name == "num-vertices")
    numkeys_at_ = words_.size();
  if (names_a_key(node.name)) {
    const KeyGroup& group = row_->routing == Routing::kSplit ? rng_.pick(wish_.groups) : wish_.groups.front();
    return words_.push_back(key(group, wish_.type));
  }
  words_.push_back(
      vocabulary_.draw({*row_, node.name, words_.back(), wish_.groups.front().prefix, wish_.type}));
}

}  // namespace ringhold::sim
