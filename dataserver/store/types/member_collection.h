// A large hash or set: a MemberTable behind an entry. In a hash, an element's value is the field's value.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include "dataserver/store/types/collection.h"
#include "dataserver/store/types/member_table.h"
#include "dataserver/store/types/zset/sorted_set.h"

namespace ringhold {

class MemberCollection final : public Collection {
 public:
  explicit MemberCollection(std::uint64_t seed) : members_(seed) {}

  MemberTable& members() { return members_; }
  const MemberTable& members() const { return members_; }

  // The fields that have deadlines, with these as scores. Null unless Entry::has_field_deadlines().
  SortedSet* deadlines() const { return deadlines_; }
  void make_deadlines(CountedHeap& heap) { deadlines_ = make_counted<SortedSet>(heap, members_.seed()); }

  std::size_t size() const override { return members_.size(); }
  std::size_t bytes() const override {
    return size_class(sizeof(*this)) + members_.bytes() + (deadlines_ != nullptr ? deadlines_->bytes() : 0);
  }
  std::size_t recount_bytes() const override {
    return size_class(sizeof(*this)) + members_.recount_bytes() +
           (deadlines_ != nullptr ? deadlines_->recount_bytes() : 0);
  }
  Collection* clone(CountedHeap& heap) const override { return clone_for_seed(heap, members_.seed()); }
  bool fits_seed(std::uint64_t seed) const override { return members_.seed() == seed; }
  Collection* clone_for_seed(CountedHeap& heap, std::uint64_t seed) const override {
    auto* copy = make_counted<MemberCollection>(heap, seed);
    members_.clone_to(heap, copy->members_);
    if (deadlines_ != nullptr)
      copy->deadlines_ = static_cast<SortedSet*>(deadlines_->clone_for_seed(heap, seed));
    return copy;
  }
  bool free_some(CountedHeap& heap, std::size_t& steps) override {
    if (deadlines_ != nullptr) {
      if (!deadlines_->free_some(heap, steps)) return false;
      std::exchange(deadlines_, nullptr)->dispose(heap);
    }
    return members_.free_some(heap, steps);
  }
  void dispose(CountedHeap& heap) override { release_counted(heap, this); }
  ReaderList& readers() override { return members_.readers(); }

 private:
  Collection* relocate(Relocator& relocator) override;
  bool compact(Relocator& relocator) override;
  bool is_pinned_by_readers() const override { return false; }

  MemberTable members_;
  SortedSet* deadlines_ = nullptr;
};

}  // namespace ringhold
