// RecentlyUsed: a map with a limited number of values and bytes. The least recently used values are dropped
// first.
#pragma once

#include <cstddef>
#include <list>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

namespace ringhold {

template <typename Value>
class RecentlyUsed {
 public:
  RecentlyUsed(std::size_t count_max, std::size_t bytes_max) : count_max_(count_max), bytes_max_(bytes_max) {}

  // Null if there is none. Valid until the next call of add() or clear().
  Value* find(std::string_view name) {
    const auto found = by_name_.find(name);
    if (found == by_name_.end()) return nullptr;
    items_.splice(items_.begin(), items_, found->second);
    return &items_.front().value;
  }
  bool has(std::string_view name) const { return by_name_.contains(name); }
  // Does not replace an existing value. Calls `on_gone(name)` for each value that is dropped.
  template <typename OnGone>
  void add(std::string name, Value value, std::size_t bytes, OnGone&& on_gone) {
    if (find(name) != nullptr) return;
    items_.push_front({std::move(name), std::move(value), bytes});
    by_name_.emplace(items_.front().name, items_.begin());
    bytes_ += bytes;
    while (items_.size() > 1 && (items_.size() > count_max_ || bytes_ > bytes_max_)) drop_oldest(on_gone);
  }
  // Precondition: size() > 0.
  template <typename OnGone>
  void drop_oldest(OnGone&& on_gone) {
    const Item& oldest = items_.back();
    on_gone(oldest.name);
    bytes_ -= oldest.bytes;
    by_name_.erase(oldest.name);
    items_.pop_back();
  }
  // False if there is none.
  bool drop_oldest() {
    if (items_.empty()) return false;
    erase(items_.back().name);
    return true;
  }
  void erase(std::string_view name) {
    const auto found = by_name_.find(name);
    if (found == by_name_.end()) return;
    const auto item = found->second;
    by_name_.erase(found);
    bytes_ -= item->bytes;
    items_.erase(item);
  }
  // Calls `visit(value)` for each, the most recently used first.
  template <typename Visit>
  void for_each(Visit&& visit) const {
    for (const Item& item : items_) visit(item.value);
  }
  void clear() {
    by_name_.clear();
    items_.clear();
    bytes_ = 0;
  }
  std::size_t size() const { return items_.size(); }
  std::size_t bytes() const { return bytes_; }

 private:
  struct Item {
    std::string name;
    Value value;
    std::size_t bytes = 0;
  };
  std::size_t count_max_;
  std::size_t bytes_max_;
  std::list<Item> items_;  // most recently used first
  std::unordered_map<std::string_view, typename std::list<Item>::iterator> by_name_;
  std::size_t bytes_ = 0;
};

}  // namespace ringhold
