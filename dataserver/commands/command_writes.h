// CommandWrites: the writes of scripts, as a list of commands for replicas, which do not run the scripts.
// Envelope reads it. A transaction that may reach a limit is logged in the same way. A cache uses the class
// without the list, to learn whether it must roll back.
//
//   a command   varint number of arguments | for each: varint length, bytes
//
// All replicas derive the same seeds for random picks: each command has the next seed after the previous
// one's, beginning with the seed of the whole.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "common/base/byte_buffer.h"
#include "common/base/database.h"
#include "common/base/memory_limits.h"
#include "common/base/release_level.h"
#include "common/reactor/clock.h"
#include "dataserver/commands/handler.h"

namespace ringhold {

struct CommandRow;
class KeyCopies;

// Saves what a transaction or script changes on a cache.
class Savepoint {
 public:
  virtual ~Savepoint() = default;
  // Must be called before each write. Returns false if there is no memory to save more.
  virtual bool before_write(const CommandRow& row, std::span<const std::string_view> args) = 0;
  // Removes all keys of the databases, in place of Store::flush.
  virtual void flush(DatabaseSet databases) = 0;
};

class CommandWrites {
 public:
  using Args = std::span<const std::string_view>;

  // `level`: the level that all replicas support.
  explicit CommandWrites(std::uint64_t seed, ReleaseLevel level = kOwnLevel,
                         std::size_t bytes_max = kDefaultMemoryLimits.script_writes_bytes_max)
      : seed_(seed), level_(level), bytes_max_(bytes_max) {}

  // Adds a command that is about to be executed; returns its seed.
  std::uint64_t add(Args args);
  // That command has had no effect.
  void remove_last();
  // The script, with its transaction if it is in one, is to have no effect, and this error as its reply.
  void cancel(std::string error) { error_ = std::move(error); }
  // The same, because one of Ringhold's own limits was reached (own_limits.h). Only the first error counts.
  void refuse(std::string error, bool in_script);
  bool is_refused() const { return is_refused_; }
  // Returns the reply to a cancelled command, which is a transaction or a script.
  std::string error_for(bool is_transaction) const;
  bool is_cancelled() const { return !error_.empty(); }
  const std::string& error() const { return error_; }
  void clear() { bytes_.clear(); }
  // Whether the writes so far can be taken back without rebuilding the keys from the disk. May be empty.
  std::function<bool()> can_undo;
  // False if no log needs the writes, so that they are not recorded.
  bool is_for_log = true;
  Savepoint* savepoint = nullptr;
  // True once a write of the transaction or script has been executed.
  bool has_written = false;
  // If set, the commands run on copies, and their writes are recorded there instead.
  KeyCopies* copies = nullptr;
  // If there is a clock, `time` is how long the recorded commands took.
  const Clock* clock = nullptr;
  MonoTime::duration time{};
  // If so, a script may not write any more.
  bool is_full() const { return bytes_.size() > bytes_max_; }
  std::string_view bytes() const { return bytes_.view(); }
  ReleaseLevel level() const { return level_; }

 private:
  std::uint64_t seed_;
  ReleaseLevel level_;
  std::size_t bytes_max_;
  ByteBuffer bytes_;
  std::size_t last_at_ = 0;
  std::string error_;
  bool is_refused_ = false;
};

// Null unless the command runs on copies.
inline KeyCopies* copies_of(const CommandContext& context) {
  return context.writes == nullptr ? nullptr : context.writes->copies;
}

}  // namespace ringhold
