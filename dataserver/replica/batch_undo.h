// BatchUndo saves the parts of a ShardState that a batch changes when the leader executes the batch before
// its commit ("runs ahead"). The leader can then roll the batch back without reading its disk, if it loses
// the leadership or a script is aborted.
//
// A small value is copied before its first change. A large value gets an ItemReader, which keeps seeing the
// old contents, as in a backup. Keys that expire during the batch are saved, too, because a rollback also
// sets the log's time back. A rollback becomes impossible after a flush, a change of functions or a command
// of a restore or import, and when the saved data exceeds limits::undo_bytes_max.
//
// The ReplicatedStore owns the only instance.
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

  // Starts saving changes. The state must be exactly the result of the log, whose time is `log_time`.
  void begin(UnixMs log_time);
  UnixMs log_time() const { return log_time_; }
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
  // The previous state of a key. If there is neither a copy nor a reader, the key did not exist.
  struct SavedKey {
    Entry* copy = nullptr;  // A copy of a small value, allocated in `heap_`.
    // Reads the old contents of a large value.
    std::unique_ptr<ItemReader> reader;
    ItemForm form;
    UnixMs deadline = kNoDeadline;
  };

  void before_change(const HashedKey& key) override;
  void before_flush(std::uint32_t /*first*/, std::uint32_t /*end*/) override {
    has_saved_everything_ = false;
  }
  bool fits_undo_limit(std::size_t bytes) const {
    return saved_bytes_ + heap_.used_bytes() + bytes <= limits::undo_bytes_max;
  }
  void restore_key(const NamedKey& name, const SavedKey& before);

  ShardState& state_;
  Store& store_;
  // Holds the copies of small values.
  CountedHeap heap_{store_.options().small_blocks};
  std::size_t saved_bytes_ = 0;  // The number of bytes that `saved_keys_` and its ItemReaders hold.
  std::map<NamedKey, SavedKey> saved_keys_;
  UnixMs log_time_ = 0;
  // The version of the function libraries at begin(). A rollback is impossible if the version has changed.
  std::uint64_t functions_version_ = 0;
  bool has_saved_everything_ = false;
};

}  // namespace ringhold
