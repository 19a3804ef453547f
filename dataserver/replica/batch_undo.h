// BatchUndo saves the parts of a ShardState that a batch changes when the leader executes the batch before
// its commit ("runs ahead"). The leader can then roll the batch back without reading its disk, if it loses
// the leadership or a script is aborted.
//
// Keys that expire during the batch are saved, too, because a rollback also sets the log's time back. A
// rollback becomes impossible after a flush, a change of functions or a command of a restore or import, and
// when the saved data exceeds limits::undo_bytes_max.
//
// The ReplicatedStore owns the only instance.
#pragma once

#include <algorithm>
#include <cstdint>

#include "dataserver/backup/key_undo.h"
#include "dataserver/replica/shard_state.h"

namespace ringhold {

class BatchUndo final : private KeyObserver {
 public:
  explicit BatchUndo(ShardState& state) : state_(state), store_(state.store()) {}
  ~BatchUndo() override { end(); }
  BatchUndo(const BatchUndo&) = delete;
  BatchUndo& operator=(const BatchUndo&) = delete;

  // Starts saving changes. The state must be exactly the result of the log, whose time is `log_time`.
  void begin(UnixMs log_time);
  UnixMs log_time() const { return log_time_; }
  // From now on, this much may be saved if that is more than the usual limit, and no value counts as too costly
  // to save. 0 returns to the usual limit.
  void allow(std::uint64_t bytes) { allowed_bytes_ = bytes; }
  // Must be called after each command of the batch. Frees the saved data if a rollback has become impossible.
  void after(const CommandRow& row);
  // Returns true if everything that has changed was saved.
  bool can_roll_back() const;
  // Restores the state as it was at begin(), and calls end(). If can_roll_back() is false, changes nothing
  // and returns false.
  bool roll_back();
  // Stops saving changes, and frees the saved data.
  void end();

 private:
  void before_change(const HashedKey& key) override;
  void before_flush(std::uint32_t /*first*/, std::uint32_t /*end*/) override {
    has_saved_everything_ = false;
  }
  bool fits_undo_limit(std::size_t bytes) const {
    return keys_.bytes() + bytes <= std::max<std::uint64_t>(limits::undo_bytes_max, allowed_bytes_);
  }

  ShardState& state_;
  Store& store_;
  KeyUndo keys_{store_};
  std::uint64_t allowed_bytes_ = 0;
  UnixMs log_time_ = 0;
  // The version of the function libraries at begin(). A rollback is impossible if the version has changed.
  std::uint64_t functions_version_ = 0;
  bool has_saved_everything_ = false;
};

}  // namespace ringhold
