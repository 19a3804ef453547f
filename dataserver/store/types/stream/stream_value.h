// StreamValue: the value of a stream, its entries and its consumer groups.
//
// However small, it is no packed value: a stream is there without any entry, too.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/old_levels.h"
#include "common/base/release_level.h"
#include "common/wire/codec.h"
#include "dataserver/store/types/collection.h"
#include "dataserver/store/types/stream/stream_fields.h"
#include "dataserver/store/types/stream/stream_group.h"
#include "dataserver/store/types/stream/stream_nodes.h"
#include "dataserver/store/types/stream/stream_producers.h"

namespace ringhold {

// What a stream remembers of entries that have gone.
struct StreamMarks {
  StreamId last;         // the ID that was given last
  StreamId max_deleted;  // the largest that was deleted one by one (XDEL)
  std::uint64_t added = 0;
  bool operator==(const StreamMarks&) const = default;
};

class StreamValue final : public Collection {
 public:
  using Groups = std::map<std::string, std::unique_ptr<StreamGroup>, std::less<>>;

  explicit StreamValue(CountedHeap& heap) : entries_(heap) {}

  std::size_t size() const override { return entries_.size(); }
  std::size_t bytes() const override { return bytes_; }
  std::size_t recount_bytes() const override;
  Collection* clone(CountedHeap& heap) const override;
  bool free_some(CountedHeap& heap, std::size_t& steps) override;
  void dispose(CountedHeap& heap) override { release_counted(heap, this); }
  ReaderList& readers() override { return readers_; }

  StreamMarks marks;
  // Each is an ID, and its fields in a form that only schemas() can read.
  const ItemsById& entries() const { return entries_; }
  const StreamSchemas& schemas() const { return schemas_; }
  StreamId first_id() const { return entries_.empty() ? StreamId() : entries_.at(0).id; }
  StreamId top_id() const { return entries_.empty() ? StreamId() : entries_.at(size() - 1).id; }
  // How many entries there have ever been up to this one; none: nobody knows, as some were deleted.
  std::optional<std::uint64_t> count_up_to(const StreamId& id) const;
  // Whether entries were deleted one by one from there on, between others.
  bool has_gap_from(const StreamId& id) const {
    return size() > 0 && id <= marks.max_deleted && first_id() <= marks.max_deleted;
  }

  // How many of the first `count` entries would fill whole nodes in Redis.
  std::size_t count_in_whole_nodes(std::size_t count, std::size_t node_entries_max) const {
    return nodes_.count_in_whole(entries_, schemas_, {.count = count, .node_entries_max = node_entries_max});
  }

  const Groups& groups() const { return groups_; }
  StreamGroup* group(std::string_view name) const;
  // They are freed by the next change that finds no reader.
  bool has_removed_groups() const { return !removed_.empty(); }
  // The IDs of up to `count` pending entries that have been idle for so long and are still in the stream, in
  // the order of claims. Precondition of both: the group has_idle_index().
  std::vector<StreamId> claimable(const StreamGroup& group, std::int64_t idle_ms, UnixMs now,
                                  std::size_t count) const;
  std::optional<PendingEntry> longest_idle(const StreamGroup& group) const;

  // Null until an entry has been added with IDMP, or XCFGSET has been used.
  const StreamProducers* producers() const { return producers_.get(); }
  // Returns the lowest release level that knows every feature that this stream has ever used.
  ReleaseLevel level() const { return level_; }

  // Changes: all of them, those of groups too, within change(heap, [&] { ... }).
  template <typename Change>
  auto change(CountedHeap& heap, Change&& change) {
    const GrowthCount bytes(heap, bytes_);
    if (!removed_.empty() && !is_being_read()) free_removed(heap);
    return change();
  }
  // Precondition: its ID is larger than that of any other, and its fields are plain (StreamFields).
  void add(CountedHeap& heap, const ItemById& entry);
  bool remove(CountedHeap& heap, const StreamId& id);
  // Takes the first ones away. Null, or what is to be freed: it is not counted here any more.
  ChunkedList* cut(CountedHeap& heap, std::size_t count);
  // Null: there is one of that name.
  StreamGroup* add_group(CountedHeap& heap, std::string_view name);
  bool remove_group(CountedHeap& heap, std::string_view name);
  // As StreamGroup::put_pending, but the entry may be released.
  void put_pending(CountedHeap& heap, StreamGroup& group, const PendingEntry& entry);
  // Precondition: group.has_consumer(consumer)
  void set_active_at(StreamGroup& group, std::uint32_t consumer, UnixMs time);
  // Makes the group's idle index, and takes entries that have left the stream off its front. They stay
  // pending for ever, and every claim would have to pass them.
  void prepare_claims(CountedHeap& heap, StreamGroup& group);
  void set_producer_marks(CountedHeap& heap, const ProducerMarks& producer_marks);
  // See StreamProducers.
  bool add_produced(CountedHeap& heap, const ProducedEntry& entry);
  bool remove_produced(CountedHeap& heap, std::string_view producer, std::string_view name);
  void clear_produced(CountedHeap& heap);

 private:
  friend class StreamRecorder;
  Collection* relocate(Relocator& relocator) override;
  bool compact(Relocator& relocator) override;
  bool compact_groups(Relocator& relocator);
  static std::size_t bytes_of(std::string_view name);
  void free_removed(CountedHeap& heap);
  StreamProducers& made_producers(CountedHeap& heap);

  ItemsById entries_;
  StreamSchemas schemas_;
  mutable StreamNodes nodes_;
  Groups groups_;
  std::unique_ptr<StreamProducers> producers_;
  ReleaseLevel level_ = kLevelOfStreams;
  StreamId last_unindexed_;  // the greatest ID that prepare_claims has taken off
  std::size_t bytes_ = size_class(sizeof(StreamValue)) + entries_.recount_bytes();
  ReaderList readers_;
  StreamRecorder* recorder_ = nullptr;  // during a change that is recorded
  std::vector<std::pair<std::string, std::unique_ptr<StreamGroup>>>
      removed_;  // readers are not done with them
};

// Entry::bytes(), plus the field names that a stream's entries share. Use it to estimate the serialised size.
std::size_t expanded_bytes(const Entry& entry);

}  // namespace ringhold
