// StreamGroup: a consumer group of a stream. It knows up to where the stream has been given out, to whom, and
// what has not been acknowledged yet.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/ids.h"
#include "dataserver/store/items_by_id.h"
#include "dataserver/store/value_edits.h"

namespace ringhold {

class StreamRecorder;

// An entry that a consumer has got, and has not acknowledged.
struct PendingEntry {
  StreamId id;
  std::uint32_t consumer = 0;  // StreamConsumer::number
  UnixMs delivered_at = 0;     // last
  std::uint64_t deliveries = 1;
};

struct StreamConsumer {
  std::uint32_t number;  // within the group, ascending
  UnixMs seen_at;
  ItemsById pending;
};

class StreamGroup {
 public:
  using Consumers = std::map<std::string, StreamConsumer, std::less<>>;
  static constexpr std::int64_t kNotKnown = -1;

  explicit StreamGroup(CountedHeap& heap) : pending_(heap) {}
  StreamGroup(CountedHeap& heap, const StreamGroup& from);
  StreamGroup(const StreamGroup&) = delete;
  StreamGroup& operator=(const StreamGroup&) = delete;
  // As Collection::free_some; then nothing is left but the object itself.
  bool free_some(CountedHeap& heap, std::size_t& steps);
  std::size_t recount_bytes() const;

  StreamId last;                  // the last entry that was given out
  std::int64_t read = kNotKnown;  // how many entries up to there there have ever been

  const Consumers& consumers() const { return consumers_; }
  const StreamConsumer* consumer(std::string_view name) const;
  const std::string& name_of(std::uint32_t consumer) const { return by_number_.at(consumer)->first; }
  // Precondition: there is none of that name.
  const StreamConsumer& add_consumer(CountedHeap& heap, std::string_view name, UnixMs now);
  // The same with its number, which has to be larger than that of any other; null: it is not.
  const StreamConsumer* add_consumer(CountedHeap& heap, std::string_view name, UnixMs now,
                                     std::uint32_t number);
  // Precondition: has_consumer(consumer)
  void set_seen_at(std::uint32_t consumer, UnixMs now);
  // What it has not acknowledged goes with it.
  void remove_consumer(CountedHeap& heap, std::string_view name);
  bool has_consumer(std::uint32_t number) const { return by_number_.contains(number); }

  // Each has an ID, and a rest for read_pending().
  const ItemsById& pending() const { return pending_; }
  static PendingEntry read_pending(const ItemById& item);
  std::optional<PendingEntry> find_pending(const StreamId& id) const;
  // Replaces any pending entry with the same ID, whichever consumer had it.
  void put_pending(CountedHeap& heap, const PendingEntry& entry);
  bool remove_pending(CountedHeap& heap, const StreamId& id);

 private:
  friend class StreamRecorder;
  void record(const ValueEdit& edit) const;
  // The size of a consumer, without its pending entries.
  static std::size_t bytes_of(std::string_view name);

  ItemsById pending_;
  Consumers consumers_;
  std::map<std::uint32_t, Consumers::iterator> by_number_;
  StreamRecorder* recorder_ = nullptr;  // during a change that is recorded
};

}  // namespace ringhold
