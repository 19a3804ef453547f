// BatchUndo saves the parts of a ShardState that a batch changes when the leader executes the batch before
// its commit ("runs ahead"). The leader can then roll the batch back without reading its disk, if it loses
// the leadership or a script is aborted.
//
// Each batch has a layer. A commit frees the oldest layer, and a rollback restores the newest. Keys that expire
// during or after a batch are saved, too, because a rollback also sets the log's time back.
//
// A rollback becomes impossible after a flush, a change of functions or a command of a restore or import, and
// when a layer exceeds limits::undo_bytes_max. The older layers are then useless, and are freed too. So the
// layers always belong to the newest batches.
//
// The ReplicatedStore owns the only instance.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>

#include "dataserver/backup/key_undo.h"
#include "dataserver/replica/shard_state.h"

namespace ringhold {

class BatchUndo final : private KeyObserver {
 public:
  explicit BatchUndo(ShardState& state) : state_(state), store_(state.store()) {}
  ~BatchUndo() override { end(); }
  BatchUndo(const BatchUndo&) = delete;
  BatchUndo& operator=(const BatchUndo&) = delete;

  // Adds a layer, which saves all further changes. `log_time` is the time of the state.
  void begin(UnixMs log_time);
  std::size_t layers() const { return layers_.size(); }
  // Returns the size of the data that all layers have saved.
  std::size_t bytes() const;
  // From now on, this much may be saved if that is more than the usual limit, and no value counts as too costly
  // to save. 0 returns to the usual limit.
  void allow(std::uint64_t bytes) {
    allowed_bytes_ = bytes;
    has_met_costly_value_ = false;
  }
  // Returns true if a value has changed since allow() that the usual limit would not have saved.
  bool has_met_costly_value() const { return has_met_costly_value_; }
  // Must be called after each command of the batch. Frees the saved data if a rollback has become impossible.
  void after(const CommandRow& row);
  // Returns true if everything that has changed since the last begin() was saved.
  bool can_roll_back() const;
  // Restores the state as it was when the newest layer began, removes that layer, and returns its time. If
  // can_roll_back() is false, changes nothing and returns nullopt.
  std::optional<UnixMs> roll_back();
  // Frees the oldest layer. Precondition: layers() > 0.
  void release_oldest();
  // Stops saving changes, and frees all layers.
  void end();

 private:
  struct Layer {
    Layer(Store& store, UnixMs time, std::uint64_t version)
        : keys(store), log_time(time), functions_version(version) {}

    KeyUndo keys;
    UnixMs log_time;
    // The version of the function libraries at begin(). A rollback is impossible if the version has changed.
    std::uint64_t functions_version;
  };

  void before_change(const HashedKey& key) override;
  void before_flush(std::uint32_t /*first*/, std::uint32_t /*end*/) override {
    has_saved_everything_ = false;
  }
  bool fits_undo_limit(std::size_t bytes) const {
    return layers_.back().keys.bytes() + bytes <=
           std::max<std::uint64_t>(limits::undo_bytes_max, allowed_bytes_);
  }
  // Observes the store if a layer is left, and otherwise stops observing it.
  void update_observing();

  ShardState& state_;
  Store& store_;
  std::deque<Layer> layers_;  // oldest first
  std::uint64_t allowed_bytes_ = 0;
  // False if there is no layer, or if the newest layer has missed a change.
  bool has_saved_everything_ = false;
  bool has_met_costly_value_ = false;
};

}  // namespace ringhold
