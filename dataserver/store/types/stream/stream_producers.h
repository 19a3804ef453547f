// StreamProducers: what a stream remembers of the entries that were added with IDMP, so that a producer's
// retry adds no second one.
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

// An entry, by the names that its producer has given it.
struct ProducedEntry {
  std::string_view producer;
  std::string_view name;  // the idempotent ID
  StreamId id;
};

// The settings have Redis's defaults.
struct ProducerMarks {
  std::uint64_t seconds = 100;   // for how long an entry is remembered, from the time in its ID
  std::uint64_t each_max = 100;  // how many of one producer
  std::uint64_t added = 0;
  std::uint64_t duplicates = 0;

  bool is_over(const StreamId& id, UnixMs now) const {
    const auto time = static_cast<std::uint64_t>(now);
    return id.ms <= time && (time - id.ms) / 1000 >= seconds;
  }
};

// Views that it returns are valid until it changes.
class StreamProducers {
 public:
  ProducerMarks marks;

  std::size_t size() const { return ids_.size(); }
  std::size_t recount_bytes() const;
  std::optional<StreamId> find(std::string_view producer, std::string_view name) const;
  std::size_t count_of(std::string_view producer) const;
  // Precondition: there is one.
  ProducedEntry oldest() const { return entry_of(*by_age_.begin()); }
  ProducedEntry oldest_of(std::string_view producer) const;
  // The numbers of producers and of entries that are not over.
  std::pair<std::size_t, std::size_t> count_remembered(UnixMs now) const;
  // By producer, and then by age.
  void for_each(const std::function<void(const ProducedEntry&)>& visit) const;

  // False: it has an entry with these names.
  bool add(CountedHeap& heap, const ProducedEntry& entry);
  bool remove(CountedHeap& heap, std::string_view producer, std::string_view name);
  // As Collection::free_some.
  bool free_some(CountedHeap& heap, std::size_t& steps);
  bool compact(Relocator& relocator);

 private:
  using Names = std::pair<std::string_view, std::string_view>;
  // The views of all three containers are into `bytes`.
  struct Kept {
    StreamId id;
    std::string bytes;
  };
  using ByAge = std::pair<StreamId, Names>;
  static ProducedEntry entry_of(const ByAge& one) { return {one.second.first, one.second.second, one.first}; }
  static std::size_t bytes_of(const Names& names);

  std::map<Names, Kept> ids_;
  std::set<ByAge> by_age_;
  std::set<std::tuple<std::string_view, StreamId, std::string_view>> by_producer_;
  std::map<std::string, std::size_t, std::less<>> counts_;  // by producer
};

}  // namespace ringhold
