// ItemsById: items that begin with a StreamId, in the order of these: the entries of a stream, what a group
// has yet to acknowledge, and each consumer's part of that.
//
//   | time, varint | number, varint | anything |
//
// They lie in a ChunkedList, so that the end grows, and the front goes, at next to no cost; an item in the
// middle is found by binary search. The owner must release it.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "common/base/limits.h"
#include "common/types/stream_id.h"
#include "dataserver/store/types/list/chunked_list.h"

namespace ringhold {

// An item in two parts.
struct ItemById {
  StreamId id;
  std::string_view rest;
};

class ItemsById {
 public:
  explicit ItemsById(CountedHeap& heap) : list_(make_counted<ChunkedList>(heap, kChunkBytesMax)) {}
  // Adopts a list that was cloned from another ItemsById.
  explicit ItemsById(Collection* list) : list_(static_cast<ChunkedList*>(list)) {}
  ItemsById clone(CountedHeap& heap) const { return ItemsById(list_->clone(heap)); }
  // As Collection::free_some. Once it has said true, release().
  bool free_some(CountedHeap& heap, std::size_t& steps) { return list_->free_some(heap, steps); }
  void release(CountedHeap& heap) { list_->dispose(heap); }
  void destroy(CountedHeap& heap);
  bool compact(Relocator& relocator);

  std::size_t size() const { return list_->size(); }
  bool empty() const { return size() == 0; }
  std::size_t recount_bytes() const { return list_->recount_bytes(); }
  ChunkedList& list() const { return *list_; }

  // Views are valid until something changes. Precondition: index < size().
  ItemById at(std::size_t index) const { return read(list_->at(index)); }
  // How many have a smaller ID.
  std::size_t count_before(const StreamId& id) const;
  // How many have this ID or a smaller one.
  std::size_t count_through(const StreamId& id) const {
    const auto next = id.next();
    return next ? count_before(*next) : size();
  }
  std::optional<std::size_t> find(const StreamId& id) const;
  // Calls visit(const ItemById&) for items from `index` on, towards the back or the front, until it says
  // false or there are no more.
  template <typename Visit>
  void walk(std::size_t index, ListEnd towards, Visit&& visit) const {
    if (index >= size()) return;
    list_->walk(index, towards, [&visit](const StringValue& item) { return visit(read(item)); });
  }

  // The same for `count` of them at most.
  template <typename Visit>
  void walk(std::size_t index, ListEnd towards, std::size_t count, Visit&& visit) const {
    if (count == 0) return;
    walk(index, towards, [&](const ItemById& item) { return visit(item) && --count > 0; });
  }

  // Puts it in its place, in which there may be another one with its ID.
  void put(CountedHeap& heap, const ItemById& item);
  bool remove(CountedHeap& heap, const StreamId& id);
  // Takes `count` items off the front. Null, or what is to be freed.
  ChunkedList* cut(CountedHeap& heap, std::size_t count);

 private:
  static constexpr std::size_t kChunkBytesMax = 4 * limits::kKiB;
  static ItemById read(const StringValue& item);
  void remove_at(CountedHeap& heap, std::size_t index);

  ChunkedList* list_;
};

}  // namespace ringhold
