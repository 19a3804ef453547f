// StreamProducers remembers the entries that were added to a stream with IDMP, so that a producer's retry
// does not add a second entry.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "common/base/ids.h"
#include "common/types/stream_id.h"
#include "dataserver/store/memory/counted_heap.h"

namespace ringhold {

// Maps a producer and an idempotent ID to the ID of the stream entry.
struct ProducedEntry {
  std::string_view producer;
  std::string_view name;  // The idempotent ID.
  StreamId id;
};

// The settings and counters of a stream's producers. The defaults are the same as in Redis.
struct ProducerMarks {
  // How long an entry is remembered, counted from the time in its ID.
  std::uint64_t seconds = 100;
  // The most entries that are remembered for one producer.
  std::uint64_t entries_per_producer_max = 100;
  std::uint64_t added = 0;
  std::uint64_t duplicates = 0;

  bool is_over(const StreamId& id, UnixMs now) const {
    const auto time = static_cast<std::uint64_t>(now);
    return id.ms <= time && (time - id.ms) / 1000 >= seconds;
  }
};

// The views that the methods return are valid until the object changes.
class StreamProducers {
 public:
  ProducerMarks marks;

  std::size_t size() const { return ids_.size(); }
  std::size_t recount_bytes() const;
  std::optional<StreamId> find(std::string_view producer, std::string_view name) const;
  std::size_t count_of(std::string_view producer) const;
  // Precondition for both functions: such an entry exists.
  ProducedEntry oldest() const { return entry_of(*by_age_.begin()); }
  ProducedEntry oldest_of(std::string_view producer) const;
  // Returns the number of producers and the number of entries, ignoring entries that have expired.
  std::pair<std::size_t, std::size_t> count_remembered(UnixMs now) const;
  // Visits the entries, ordered by producer and then by age.
  void for_each(const std::function<void(const ProducedEntry&)>& visit) const;

  // Returns false if an entry with the same producer and idempotent ID already exists.
  bool add(CountedHeap& heap, const ProducedEntry& entry);
  bool remove(CountedHeap& heap, std::string_view producer, std::string_view name);
  // See Collection::free_some.
  bool free_some(CountedHeap& heap, std::size_t& steps);
  bool compact(Relocator& relocator);

 private:
  using Names = std::pair<std::string_view, std::string_view>;
  // The views in `ids_`, `by_age_` and `by_producer_` all point into `bytes`.
  struct RememberedEntry {
    StreamId id;
    std::string bytes;
  };
  using ByAge = std::pair<StreamId, Names>;
  static ProducedEntry entry_of(const ByAge& one) { return {one.second.first, one.second.second, one.first}; }
  static std::size_t bytes_of(const Names& names);

  std::map<Names, RememberedEntry> ids_;
  std::set<ByAge> by_age_;
  std::set<std::tuple<std::string_view, StreamId, std::string_view>> by_producer_;
  // The number of entries of each producer.
  std::map<std::string, std::size_t, std::less<>> counts_by_producer_;
};

}  // namespace ringhold
