// The compaction of the store's data structures (see Relocator). Streams are in stream_compaction.cpp.
#include "dataserver/store/memory/relocator.h"
#include "dataserver/store/types/list/chunked_list.h"
#include "dataserver/store/types/member_collection.h"
#include "dataserver/store/types/zset/sorted_set.h"

namespace ringhold {

// --- keys ---

bool Entry::compact(Relocator& relocator, Entry*& entry) {
  entry = relocator.move(entry, entry->own_bytes());
  if (entry->payload() == Payload::kHeap) {
    HeapRef ref = entry->heap_ref();
    // Large blocks shrink in place. Size classes grow geometrically, so appending stays amortised O(1).
    if (relocator.trims(ref.capacity, ref.size, SIZE_MAX)) {
      const auto capacity = static_cast<std::uint32_t>(size_class(ref.size));
      ref.data = static_cast<char*>(relocator.heap().resize(ref.data, ref.capacity, capacity));
      ref.capacity = capacity;
    } else {
      ref.data = relocator.move(ref.data, ref.capacity);
    }
    entry->put_heap_ref(ref);
  }
  if (entry->payload() != Payload::kTable) return true;
  Collection* collection = entry->collection();
  const bool is_done = relocator.compact(collection);
  entry->put_collection(collection);
  return is_done;
}

void TagTable::compact(Relocator& relocator) {
  const std::uint32_t needed = count_ + count_ / 3 + 1;
  // A table that has never lost members is fuller than 60%, so it is not rebuilt.
  if (count_ < size_ / 5 * 3 && relocator.trims(bytes(), needed * sizeof(Bucket))) {
    rebuild(relocator.heap(), needed);
  } else {
    buckets_ = relocator.move_apart(buckets_, bytes());
  }
}

// --- hashes and sets ---

bool MemberTable::compact_leaves(Relocator& relocator) {
  if (directory_ == nullptr) return true;
  const GrowthCount count(relocator.heap(), bytes_);
  std::uint64_t& slot = relocator.cursor().at;
  if (slot == 0) directory_ = relocator.move(directory_, size_class(slots() * sizeof(Leaf*)));
  while (slot < slots()) {
    Leaf* leaf = relocator.move(directory_[slot], size_class(sizeof(Leaf)));
    enter(leaf);
    leaf->table.compact(relocator);
    slot = first_slot(*leaf) + slots_of(*leaf);
    if (relocator.is_spent()) break;
  }
  return slot >= slots();
}

bool MemberTable::compact_elements(Relocator& relocator) {
  std::uint64_t& from = relocator.cursor().at;
  for (Place place = first_from(from); place; place = next(place)) {
    if (relocator.is_spent() && hash_of(place) > from) {
      from = hash_of(place);
      return false;
    }
    TagTable::replace(place.bucket, relocator.move(place.element, place.element->bytes()));
  }
  return true;
}

const Element* MemberTable::compact_element(Relocator& relocator, const Element* element) {
  if (!relocator.selects(element, element->bytes())) return element;
  const Place place = find(element->name());
  auto* moved = static_cast<Element*>(relocator.heap().relocate(place.element, element->bytes()));
  TagTable::replace(place.bucket, moved);
  return moved;
}

Collection* MemberCollection::relocate(Relocator& relocator) {
  return relocator.move_object(this);
}

bool MemberCollection::compact(Relocator& relocator) {
  return relocator.part([&] { return members_.compact_leaves(relocator); }) &&
         relocator.part([&] { return members_.compact_elements(relocator); }) &&
         (deadlines_ == nullptr || relocator.compact(deadlines_));
}

// --- sorted sets ---

// `first` is the rank of the node's first element.
void ScoreTree::compact_node(Relocator& relocator, MemberTable& owner, Node*& node, std::uint64_t first) {
  std::uint64_t& rank = relocator.cursor().at;
  node = relocator.move(node, node_bytes(*node));
  if (node->is_leaf()) {
    for (std::size_t i = 0; i < node->items; ++i) __builtin_prefetch(node->elements()[i]);
    for (std::size_t i = 0; i < node->items; ++i)
      node->elements()[i] = owner.compact_element(relocator, node->elements()[i]);
    rank = first + node->items;
    return;
  }
  for (std::size_t i = 0; i < node->items; ++i) {
    Child& child = node->children()[i];
    if (rank < first + child.count) {
      compact_node(relocator, owner, child.node, first);
      child.low = first_of(*child.node);
      if (relocator.is_spent()) return;
    }
    first += child.count;
  }
}

bool ScoreTree::compact(Relocator& relocator, MemberTable& owner) {
  if (root_ != nullptr) compact_node(relocator, owner, root_, 0);
  return relocator.cursor().at >= size_;
}

Collection* SortedSet::relocate(Relocator& relocator) {
  return relocator.move_object(this);
}

bool SortedSet::compact(Relocator& relocator) {
  return relocator.part([&] { return members_.compact_leaves(relocator); }) &&
         relocator.part([&] { return order_.compact(relocator, members_); });
}

// --- lists ---

void ListChunk::compact(Relocator& relocator) {
  vacated_ = 0;
  if (relocator.trims(capacity_, used_)) {
    const ListChunk trimmed = clone(relocator.heap());
    release(relocator.heap());
    *this = trimmed;
  } else {
    data_ = relocator.move_apart(data_, capacity_);
  }
}

Collection* ChunkedList::relocate(Relocator& relocator) {
  return relocator.move_object(this);
}

// The cursor numbers the chunks as if all blocks were full. It is reset to 0 at the end, because a stream
// compacts several lists in a row.
bool ChunkedList::compact(Relocator& relocator) {
  const GrowthCount growth(relocator.heap(), bytes_);
  const auto move_array = [&relocator](auto* data, std::size_t size) { return relocator.move(data, size); };
  std::uint64_t& at = relocator.cursor().at;
  const std::uint64_t from = at;
  if (at == 0) blocks_.move_buffer(move_array);
  while (at / kBlockChunksMax < blocks_.size()) {
    if (at > from && relocator.is_spent()) return false;
    SlidingArray<ListChunk>& chunks = blocks_[at / kBlockChunksMax].chunks;
    const std::size_t chunk = at % kBlockChunksMax;
    if (chunk == 0) chunks.move_buffer(move_array);
    if (chunk < chunks.size()) chunks[chunk].compact(relocator);
    at += chunk + 1 < chunks.size() ? 1 : kBlockChunksMax - chunk;
  }
  at = 0;
  return true;
}

}  // namespace ringhold
