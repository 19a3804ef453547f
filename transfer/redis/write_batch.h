// WriteBatch: the operations on the shards that result from one command or transaction of the source. They
// are collected first, so that either all of them are sent or none. The batch reuses its memory after
// clear().
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "dataserver/load/load_step.h"

namespace ringhold::transfer {

class WriteBatch {
 public:
  static constexpr std::size_t kEveryShard = std::numeric_limits<std::size_t>::max();
  // The `shard` of a command whose keys are in several slots. See SpanningWrite.
  static constexpr std::size_t kSpanning = kEveryShard - 1;
  struct Operation {
    StepOperation::Kind kind = StepOperation::Kind::kCommand;
    std::size_t shard = kEveryShard;
    // The key's type, expiry time and database.
    BackupKey about;
    const SlotSet* slots = nullptr;  // The slots to clear, for Kind::kClear.
    std::size_t first_word = 0;
    std::size_t words = 0;
  };

  void add_command(std::size_t shard, Database database, Items words);
  // Begins a key. Add its items with add_words().
  void add_key(std::size_t shard, const BackupKey& about, std::string_view name);
  void add_words(Items words);
  // Clears `slots`, or all keys if `slots` is null. `slots` must outlive the batch.
  void add_clear(Database database, const SlotSet* slots);
  void clear();

  const std::vector<Operation>& operations() const { return operations_; }
  // Returns an upper bound for the size of the operations when they are encoded for the shards.
  std::size_t bytes() const;
  std::size_t bytes_for(std::size_t shard) const;
  bool has_clear() const { return has_clear_; }
  // Returns the operation's arguments. The result is valid until the next call of words() or write().
  Items words(const Operation& operation);
  void write(const Operation& operation, StepWriter& writer);

 private:
  std::size_t start_of(std::size_t word) const { return word == 0 ? 0 : word_ends_[word - 1]; }

  std::vector<Operation> operations_;
  std::string word_bytes_;              // All words, concatenated.
  std::vector<std::size_t> word_ends_;  // The end offset of each word in `word_bytes_`.
  bool has_clear_ = false;
  std::vector<std::string_view> views_;  // A buffer that words() reuses.
};

}  // namespace ringhold::transfer
