// StreamGroup: a consumer group of a stream. It knows up to where the stream has been given out, to whom, and
// what has not been acknowledged yet.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>

#include "common/base/ids.h"
#include "dataserver/store/keyspace/value_edits.h"
#include "dataserver/store/types/stream/items_by_id.h"

namespace ringhold {

class StreamRecorder;

// An entry that a consumer has got, and has not acknowledged.
struct PendingEntry {
  static constexpr std::uint32_t kReleased = 0;

  StreamId id;
  std::uint32_t consumer = kReleased;  // StreamConsumer::number, unless XNACK has taken it from there
  UnixMs delivered_at = 0;             // last; of a released entry, when that was released
  std::uint64_t deliveries = 1;

  bool is_released() const { return consumer == kReleased; }
  // As clients see it: a released entry has been idle since 1970.
  UnixMs idle_since() const { return is_released() ? 0 : delivered_at; }
  bool is_idle_for(std::int64_t ms, UnixMs now) const {
    return is_released() || std::max<std::int64_t>(now - delivered_at, 0) >= ms;
  }
};

struct StreamConsumer {
  static constexpr UnixMs kNeverActive = -1;

  std::uint32_t number;  // within the group; ascending, until the numbers run out
  UnixMs seen_at;
  ItemsById pending;
  // When it last got a new pending entry, or kNeverActive. Data from below kLevelOfSameResults, or from before Redis 7.2,
  // does not have this time.
  std::optional<UnixMs> active_at = std::nullopt;

  UnixMs last_active() const { return active_at.value_or(seen_at); }
};

class StreamGroup {
 public:
  using Consumers = std::map<std::string, StreamConsumer, std::less<>>;
  static constexpr std::int64_t kNotKnown = -1;

  explicit StreamGroup(CountedHeap& heap) : pending_(heap) {}
  StreamGroup(CountedHeap& heap, const StreamGroup& from);
  StreamGroup(StreamGroup&&) = default;  // for Relocator: the source may only be destroyed
  StreamGroup(const StreamGroup&) = delete;
  StreamGroup& operator=(const StreamGroup&) = delete;
  // As Collection::free_some; then nothing is left but the object itself.
  bool free_some(CountedHeap& heap, std::size_t& steps);
  bool compact(Relocator& relocator);
  std::size_t recount_bytes() const;

  StreamId last;                  // the last entry that was given out
  std::int64_t read = kNotKnown;  // how many entries up to there there have ever been

  const Consumers& consumers() const { return consumers_; }
  const StreamConsumer* consumer(std::string_view name) const;
  std::string_view name_of(std::uint32_t consumer) const {
    return consumer == PendingEntry::kReleased ? std::string_view() : by_number_.at(consumer)->first;
  }
  // Precondition: there is none of that name.
  const StreamConsumer& add_consumer(CountedHeap& heap, std::string_view name, UnixMs now);
  // The same with its number, which has to be larger than 0 and that of any other; null: it is not.
  // While a consumer has the largest possible number, any free one will do.
  const StreamConsumer* add_consumer(CountedHeap& heap, std::string_view name, UnixMs now,
                                     std::uint32_t number);
  // Precondition: has_consumer(consumer)
  void set_seen_at(std::uint32_t consumer, UnixMs now);
  // Records that the consumer, if it exists, has asked for entries. As in Redis, that is no change of the
  // stream, so it needs no commit, and other replicas do not learn of it. No write may depend on that time.
  void record_attempt(std::string_view consumer, UnixMs now);
  // What it has not acknowledged goes with it.
  void remove_consumer(CountedHeap& heap, std::string_view name);
  bool has_consumer(std::uint32_t number) const { return by_number_.contains(number); }

  // Each has an ID, and a rest for read_pending().
  const ItemsById& pending() const { return pending_; }
  static PendingEntry read_pending(const ItemById& item);
  std::optional<PendingEntry> find_pending(const StreamId& id) const;
  // Replaces any pending entry with the same ID, whichever consumer had it. Precondition: it is not released;
  // for those, see StreamValue::put_pending.
  void put_pending(CountedHeap& heap, const PendingEntry& entry);
  bool remove_pending(CountedHeap& heap, const StreamId& id);
  std::size_t released() const { return released_; }

  // The order in which XREADGROUP claims pending entries: released ones first, then the longest idle. Only
  // groups that are read with CLAIM pay for this index, which is part of the layout.
  static constexpr std::size_t kIdleIndexBytes = 64;  // for each entry
  bool has_idle_index() const { return by_idle_.has_value(); }
  // Until `visit` says false. The entries have neither their consumer's number nor their deliveries.
  // Precondition: has_idle_index()
  void walk_longest_idle(const std::function<bool(const PendingEntry&)>& visit) const;

 private:
  friend class StreamRecorder;
  friend class StreamValue;
  using IdleOrder = std::tuple<bool, UnixMs, StreamId>;
  static IdleOrder idle_order(const PendingEntry& entry) {
    return {!entry.is_released(), entry.delivered_at, entry.id};
  }
  std::uint32_t highest_number() const { return by_number_.empty() ? 0 : by_number_.rbegin()->first; }
  void put_any_pending(CountedHeap& heap, const PendingEntry& entry);
  void index(CountedHeap& heap, const PendingEntry& entry);
  void unindex(CountedHeap& heap, const PendingEntry& entry);
  void make_idle_index(CountedHeap& heap);
  void drop_idle_index(CountedHeap& heap);
  void record(const ValueEdit& edit) const;
  // The size of a consumer, without its pending entries.
  static std::size_t bytes_of(std::string_view name);

  ItemsById pending_;
  Consumers consumers_;
  std::map<std::uint32_t, Consumers::iterator> by_number_;
  std::size_t released_ = 0;
  std::optional<std::set<IdleOrder>> by_idle_;
  StreamRecorder* recorder_ = nullptr;  // during a change that is recorded
};

}  // namespace ringhold
