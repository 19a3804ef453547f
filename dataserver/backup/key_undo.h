// KeyUndo saves keys as they are before their first change, and can put them back.
//
// A small value is copied. A large value gets an ItemReader, which keeps seeing the old contents, as in a
// backup. Putting it back builds the value anew, and so takes its memory a second time for a moment.
//
// Its owner observes the store, and decides how much may be saved.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "dataserver/backup/item_reader.h"
#include "dataserver/store/store.h"

namespace ringhold {

class KeyUndo {
 public:
  explicit KeyUndo(Store& store) : store_(store) {}
  ~KeyUndo() { clear(); }
  KeyUndo(const KeyUndo&) = delete;
  KeyUndo& operator=(const KeyUndo&) = delete;

  bool has(const HashedKey& key) const;
  // `entry` is the key's entry, or null if the key is absent. Precondition: !has(key).
  void save(const HashedKey& key, const Entry* entry);
  // Returns the memory that is held, which includes the large values that have been deleted since.
  std::size_t bytes() const {
    return heap_.used_bytes() + reader_bytes_ + keys_.size() * (sizeof(SavedKey) + 4 * sizeof(std::uint32_t));
  }
  // The saved keys of the slots in [first, end) will not be put back.
  void leave_out(std::uint32_t first, std::uint32_t end);
  // Puts all keys back at the time `now`, without keyspace notifications. May select another database.
  // Precondition: the owner has stopped observing the store.
  void restore(UnixMs now);
  // Frees what was saved. Call it only between commands, because a running command may still use memory that
  // an ItemReader keeps alive.
  void clear();

 private:
  enum class Kind : std::uint8_t { kAbsent, kCopied, kLarge };
  struct SavedKey {
    Entry* entry = nullptr;  // Allocated in `heap_`. Its value means something only for Kind::kCopied.
    std::uint32_t hash = 0;
    Slot slot;
    Kind kind = Kind::kAbsent;
    bool is_left_out = false;
  };
  struct LargeValue {
    std::unique_ptr<ItemReader> reader;
    ItemForm form;
  };

  void add_to_index(std::size_t position);
  void restore_large(const SavedKey& saved, const LargeValue& value, UnixMs now);

  Store& store_;
  CountedHeap heap_{store_.options().small_blocks};
  std::size_t reader_bytes_ = 0;
  std::vector<SavedKey> keys_;
  std::vector<LargeValue> large_values_;  // One for each key of Kind::kLarge, in the same order.
  // An open-addressing table of positions in `keys_`, plus 1. It is empty while there are only a few keys.
  std::vector<std::uint32_t> index_;
};

}  // namespace ringhold
