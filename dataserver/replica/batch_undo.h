// BatchUndo: sets aside what a batch that runs ahead of the log changes in a ShardState, so that the leader
// can take it back without reading its disk: when it is deposed, or a script is ended.
//
// A small value is copied before its first change; a large one gets a slow reader, as in a backup. Keys that
// expire meanwhile are set aside too, because the log's time goes back. It gives up at a flush, at a change
// of functions or of a load, and at limits::kUndoBytesMax.
//
// Owned by the ReplicatedStore.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "dataserver/backup/item_reader.h"
#include "dataserver/replica/shard_state.h"

namespace ringhold {

class BatchUndo final : private KeyObserver {
 public:
  explicit BatchUndo(ShardState& state) : state_(state), store_(state.store()) {}
  ~BatchUndo() override { end(); }
  BatchUndo(const BatchUndo&) = delete;
  BatchUndo& operator=(const BatchUndo&) = delete;

  // The state is that of the log, at that time.
  void begin(UnixMs log_time);
  UnixMs log_time() const { return log_time_; }
  // Call it after each command of the batch.
  void after(const CommandRow& row);
  // Whether all that has changed was set aside.
  bool can_roll_back() const;
  // Returns to the state at begin(), and ends. False, with nothing changed, unless can_roll_back().
  bool roll_back();
  // Frees what was set aside.
  void end();

 private:
  // A key as it was. It was absent if it has neither a copy nor a reader.
  struct Before {
    Entry* copy = nullptr;  // in heap_
    std::unique_ptr<ItemReader> reader;
    ItemForm form;
    UnixMs deadline = kNoDeadline;
  };

  void before_change(const HashedKey& key) override;
  void before_flush(std::uint32_t /*first*/, std::uint32_t /*end*/) override { is_complete_ = false; }
  bool has_room(std::size_t bytes) const {
    return held_ + heap_.used_bytes() + bytes <= limits::kUndoBytesMax;
  }
  void restore(const NamedKey& name, const Before& before);

  ShardState& state_;
  Store& store_;
  CountedHeap heap_{store_.options().small_blocks};
  std::size_t held_ = 0;  // by keys_ and its readers
  std::map<NamedKey, Before> keys_;
  UnixMs log_time_ = 0;
  std::uint64_t functions_version_ = 0;
  bool is_complete_ = false;
};

}  // namespace ringhold
