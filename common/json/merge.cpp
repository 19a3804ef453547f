#include "common/json/merge.h"

#include <algorithm>
#include <span>
#include <vector>

#include "common/json/text.h"

namespace ringhold::json {

namespace {

struct PatchMember {
  std::string_view name;
  std::string_view value;
  bool is_used = false;
};

void append_merged(std::string& out, std::string_view value, std::string_view patch, Budget& budget) {
  if (!budget.step(limits::kValueSteps + patch.size())) return;
  if (kind_of(patch) != Kind::kObject) {
    out += patch;
    return;
  }
  const std::uint64_t bytes = budget.bytes_left();
  std::vector<PatchMember> members;
  for (Children child(patch); child.next() && budget.step(4 * limits::kValueSteps);) {
    if (budget.hold_item<PatchMember>()) members.push_back({child.name(), child.value()});
  }
  std::ranges::sort(members, {}, &PatchMember::name);
  const std::size_t start = out.size();
  const auto append_name = [&](std::string_view name) {
    out.append(1, out.size() == start ? '{' : ',').append(name).append(1, ':');
  };
  const auto apply = [&](PatchMember& member, std::string_view old) {
    member.is_used = true;
    if (member.value == "null") return;
    append_name(member.name);
    append_merged(out, old, member.value, budget);
  };
  if (kind_of(value) == Kind::kObject && budget.step(value.size())) {
    for (Children child(value); child.next() && budget.step(limits::kValueSteps);) {
      const auto found = std::ranges::lower_bound(members, child.name(), {}, &PatchMember::name);
      if (found != members.end() && found->name == child.name()) {
        apply(*found, child.value());
      } else {
        append_name(child.name());
        out += child.value();
      }
    }
  }
  // New members follow in the patch's order.
  std::ranges::sort(members, {}, [](const PatchMember& member) { return member.name.data(); });
  for (PatchMember& member : members) {
    if (!member.is_used) apply(member, {});
  }
  out += out.size() == start ? "{}" : "}";
  budget.restore_bytes(bytes);
}

// Removes the first value, and the values nested in it, from `values`. Returns the first value's merged text.
std::string take_merged(std::string_view document, std::span<const Match>& values, std::string_view patch,
                        Budget& budget) {
  const Match outer = values.front();
  values = values.subspan(1);
  std::string inner;
  std::size_t at = outer.at;
  while (!values.empty() && values.front().at < outer.end) {
    // A patch that is not an object replaces the whole outer value, so nested values can be skipped.
    if (kind_of(patch) != Kind::kObject || budget.is_spent()) {
      values = values.subspan(1);
      continue;
    }
    inner += document.substr(at, values.front().at - at);
    at = values.front().end;
    inner += take_merged(document, values, patch, budget);
    if (inner.size() > limits::kDocumentBytesMax) break;
  }
  if (at > outer.at) inner += document.substr(at, outer.end - at);
  if (inner.size() <= limits::kDocumentBytesMax)
    inner = merged(at > outer.at ? inner : outer.in(document), patch, budget);
  return inner;
}

}  // namespace

std::string merged(std::string_view value, std::string_view patch, Budget& budget) {
  std::string out;
  if (!budget.hold(2 * (value.size() + patch.size()))) return out;
  append_merged(out, value, patch, budget);
  return out;
}

void merge_into(std::string_view document, Matches values, std::string_view patch, Splices& splices,
                Budget& budget) {
  sort_by_offset(values);
  std::size_t added = 0;
  for (std::span<const Match> left = values; !left.empty() && !budget.is_spent();) {
    const Match value = left.front();
    const std::string after = take_merged(document, left, patch, budget);
    if ((added += after.size()) > limits::kDocumentBytesMax)
      return splices.replace_by_copy(value.at, value.end, after);
    // Replace only the bytes that differ. While the key migrates to another shard, only the replaced bytes
    // are sent there.
    const std::string_view before = value.in(document);
    const auto front = static_cast<std::size_t>(std::ranges::mismatch(before, after).in1 - before.begin());
    std::size_t back = 0;
    while (front + back < std::min(before.size(), after.size()) &&
           before[before.size() - 1 - back] == after[after.size() - 1 - back])
      ++back;
    splices.replace_by_copy(value.at + front, value.end - back,
                            std::string_view(after).substr(front, after.size() - front - back));
  }
}

}  // namespace ringhold::json
