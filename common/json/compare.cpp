#include "common/json/compare.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "common/base/checksum.h"
#include "common/json/number.h"
#include "common/json/text.h"

namespace ringhold::json {

namespace {

using NamedValue = std::pair<std::string_view, std::string_view>;

std::vector<NamedValue> members_by_name(std::string_view object, Budget& budget) {
  std::vector<NamedValue> members;
  for (Children child(object); child.next() && budget.step(4 * limits::kValueSteps);) {
    if (budget.hold_item<NamedValue>()) members.emplace_back(child.name(), child.value());
  }
  std::sort(members.begin(), members.end());
  return members;
}

bool have_equal_members(std::string_view one, std::string_view other, Numbers numbers, Budget& budget) {
  const std::uint64_t bytes = budget.bytes_left();
  const std::vector<NamedValue> ones = members_by_name(one, budget);
  const std::vector<NamedValue> others = members_by_name(other, budget);
  const bool is_equal = std::equal(
      ones.begin(), ones.end(), others.begin(), others.end(), [&](const NamedValue& a, const NamedValue& b) {
        return a.first == b.first && are_equal(a.second, b.second, numbers, budget);
      });
  budget.restore_bytes(bytes);
  return is_equal;
}

bool have_equal_elements(std::string_view one, std::string_view other, Numbers numbers, Budget& budget) {
  Children others(other);
  for (Children ones(one); ones.next();) {
    if (!others.next() || !are_equal(ones.value(), others.value(), numbers, budget)) return false;
  }
  return !others.next();
}

// Returns the digest of the value at `at`, and advances `at` past the value.
std::uint64_t take_digest(std::string_view text, std::size_t& at) {
  const Kind kind = kind_of(text.substr(at));
  if (!is_container(kind)) {
    const std::size_t start = std::exchange(at, value_end(text, at));
    std::string_view scalar = text.substr(start, at - start);
    if (kind == Kind::kNumber && scalar.ends_with(".0")) scalar.remove_suffix(2);
    return checksum(scalar == "-0" ? "0" : scalar);
  }
  std::uint64_t sum = 0;
  std::uint64_t count = 0;
  Children child(text, at);
  while (child.enter()) {
    at = child.at();
    sum += checksum(child.name(), take_digest(text, at) + (kind == Kind::kArray ? count : 0));
    ++count;
    child.leave_at(at);
  }
  at = std::min(child.end() + (count == 0 ? 2 : 1), text.size());
  return checksum(kind == Kind::kArray ? "[]" : "{}", sum);
}

}  // namespace

bool are_equal(std::string_view one, std::string_view other, Numbers numbers, Budget& budget) {
  const Kind kind = kind_of(one);
  const bool needs_same_size = numbers == Numbers::kByText || kind == Kind::kString;
  if (kind != kind_of(other) || (needs_same_size && one.size() != other.size())) return false;
  if (!budget.step(limits::kValueSteps + one.size() + other.size())) return false;
  if (one == other) return true;
  if (kind == Kind::kObject) return have_equal_members(one, other, numbers, budget);
  if (kind == Kind::kArray) return have_equal_elements(one, other, numbers, budget);
  return kind == Kind::kNumber && numbers == Numbers::kByValue && std::is_eq(order_of(one, other));
}

std::partial_ordering order_of(std::string_view one, std::string_view other) {
  const Kind kind = kind_of(one);
  if (kind != kind_of(other)) return std::partial_ordering::unordered;
  if (kind == Kind::kNumber)
    return Number::parse(one).value_or(Number()).compare(Number::parse(other).value_or(Number()));
  if (kind == Kind::kBoolean) return one <=> other;
  if (kind != Kind::kString) return std::partial_ordering::unordered;
  std::string scratch;
  std::string other_scratch;
  return unescaped(one, scratch) <=> unescaped(other, other_scratch);
}

std::uint64_t digest_of(std::string_view value) {
  std::size_t at = 0;
  return value.empty() ? 0 : take_digest(value, at);
}

}  // namespace ringhold::json
