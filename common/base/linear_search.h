// Linear searches in short lists. The functions that find an element return a pointer to the first match, or
// nullptr if there is none.
#pragma once

#include <algorithm>
#include <iterator>

namespace ringhold {

template <typename List, typename Value>
bool contains(const List& list, const Value& value) {
  return std::find(std::begin(list), std::end(list), value) != std::end(list);
}

template <typename List, typename Predicate>
auto* find_where(List& list, Predicate matches) {
  const auto found = std::find_if(std::begin(list), std::end(list), matches);
  return found == std::end(list) ? nullptr : &*found;
}

// Finds the element whose `member` equals `value`.
template <typename List, typename Member, typename Value>
auto* find_by(List& list, Member member, const Value& value) {
  return find_where(list, [&](const auto& element) { return element.*member == value; });
}

}  // namespace ringhold
