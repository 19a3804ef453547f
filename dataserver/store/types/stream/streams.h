// The stream at one key, for the time of one command: what the commands on streams change goes through here.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string_view>

#include "common/base/ids.h"
#include "dataserver/store/store.h"
#include "dataserver/store/types/stream/stream_recorder.h"
#include "dataserver/store/types/stream/stream_value.h"

namespace ringhold::streams {

// For XREADGROUP with CLAIM. It is no change of the value.
void prepare_claims(Store& store, const HashedKey& key, StreamValue& stream, StreamGroup& group);

class Stream {
 public:
  Stream(Store& store, std::string_view key, UnixMs now, Use use)
      : store_(store), now_(now), place_(store.find(key, now, use, key_)) {}

  bool exists() const { return static_cast<bool>(place_); }
  // Then nothing else may be asked.
  bool is_wrong_type() const { return place_ && place_.entry->type() != ValueType::kStream; }
  // Precondition: exists()
  const StreamValue& value() const { return static_cast<const StreamValue&>(*place_.entry->collection()); }

  // Precondition: !exists()
  void create();
  // Gives `change(CountedHeap&, StreamValue&)` the value. As in Redis, only a change of the entries counts for
  // WATCH, and none of the groups. Precondition: exists()
  template <typename Change>
  auto edit(Change&& change) {
    auto& value = static_cast<StreamValue&>(*place_.entry->collection());
    const ChangeReport report{store_, key_, value, value.size()};
    const Store::Unwatched unwatched(store_);
    std::optional<StreamRecorder> recorder;
    return store_.edit(
        key_, [&](ValueEdits& edits) { recorder.emplace(value, edits); },
        [&](CountedHeap& heap) { return value.change(heap, [&] { return change(heap, value); }); });
  }
  // Precondition: it exists, and has no ID as large.
  void add(const StreamId& id, std::span<const std::string_view> fields);
  // Takes the first entries away.
  void cut(std::size_t count);
  void prepare_claims(StreamGroup& group) {
    streams::prepare_claims(store_, key_, static_cast<StreamValue&>(*place_.entry->collection()), group);
  }
  // Those who wait for entries may have to hear of it.
  void tell_waiting() { store_.notify_ready(key_); }

 private:
  // Tells the store, at the end of a change, what the stream has come to need, and whether entries have come
  // or gone.
  struct ChangeReport {
    Store& store;
    const HashedKey& key;
    const StreamValue& value;
    std::size_t entries_before;
    ~ChangeReport() {
      store.raise_values_level(value.level());
      if (value.size() != entries_before) store.count_for_watch(key);
    }
  };

  Store& store_;
  HashedKey key_;
  UnixMs now_;
  Place place_;
};

}  // namespace ringhold::streams
