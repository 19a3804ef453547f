// A part is the share of a transaction across shards that one shard executes when it unlocks its slots.
//
//   part   u64 seed | u8 RESP version | if 128 is added to that: varint reply shares
//          | if 64 is added: varint milliseconds from the time of the lock to the time of the part
//          | bytes: the arguments of a TRANSACT, or nothing | write ... to the end
//   write  u8 0 | bytes arguments                    a command that the home has run on its copy of the key
//          u8 1 | bytes key | bytes KeyBundle        the key's new value; without one, the key is gone
//          u8 2 | bytes key | u8 KeyEvent            the key events of such a value
//          u8 3 | bytes key | u8 class | bytes name
//          u8 4 | bytes name of the command | u64 id of the flush     FLUSHDB or FLUSHALL, of the locked slots only
//
// The writes and the commands of the TRANSACT have no key in common.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "dataserver/commands/handler.h"
#include "dataserver/replica/slot_locks.h"

namespace ringhold {

using CommandArguments = std::span<const std::string_view>;

// Builds a TRANSACT, the internal command that wraps the commands of a transaction, without declared keys or
// watches. It is executed locally, or sent to a shard as its work for a transaction across shards.
class BareTransaction {
 public:
  // `caller` identifies the user whose permissions apply. See kAsUser.
  explicit BareTransaction(std::string_view caller = {});
  BareTransaction(BareTransaction&&) = default;
  BareTransaction& operator=(BareTransaction&&) = default;
  BareTransaction(const BareTransaction&) = delete;
  BareTransaction& operator=(const BareTransaction&) = delete;
  ~BareTransaction() = default;

  void add(CommandArguments command);
  bool empty() const { return command_count_ == 0; }
  // The result points into this object and into the added commands.
  CommandArguments arguments() const { return words_; }

 private:
  std::vector<std::string_view> words_;
  // Owns the text of the argument counts in `words_`.
  std::map<std::size_t, std::string> argument_count_texts_;
  std::size_t command_count_ = 0;
};

// Collects and encodes the writes that a transaction across shards has for one shard.
class TransactionPartWriter {
 public:
  void add_command(CommandArguments command);
  // Adds the new value of a key. `entry` is null if the key has been deleted.
  void add_value(std::string_view key, const Entry* entry, UnixMs now);
  // `row` is that of FLUSHDB or FLUSHALL, and `id` is the same at all shards.
  void add_flush(const CommandRow& row, std::uint64_t id);
  void add_event(KeyEvent event, std::string_view key);
  void add_event(std::string_view name, KeyEventClass which, std::string_view key);
  std::size_t bytes() const { return writes_.size(); }

  // Encodes one shard's work for the transaction, or returns an empty string if there is nothing to do. The
  // replies of `commands` are limited to 1/`reply_shares` of the usual size.
  std::string encode(const BareTransaction& commands, RespVersion resp, std::uint64_t seed,
                     std::size_t reply_shares = 1, std::uint64_t after_lock_ms = 0) const;

 private:
  ByteBuffer writes_;
};

// Returns the rows of the flushes in a part.
std::vector<const CommandRow*> flushes_in_part(std::string_view part);

// Returns the first time after `now` at which this key of database 0 or one of its fields expires, or
// kNoDeadline.
UnixMs next_expiry(Store& store, std::string_view key, UnixMs now);

// `part` is this shard's work for a transaction. Returns true if executing it now would make one of its keys
// expire early, because the transaction's time comes from a clock that is ahead of `now`. All replicas give
// the same answer.
bool is_part_early(std::string_view part, const SlotLock& lock, Store& store, UnixMs now);

// Executes `part`, this shard's work for a transaction, at the transaction's time and just after its lock has
// been removed. Returns the replies of its commands as an array. No command is refused for lack of memory.
// For `logged_reply_bytes_max`, see CostBounds.
std::string execute_part(std::string_view part, const SlotLock& lock, Store& store, SlotLocks& locks,
                         std::size_t logged_reply_bytes_max);

}  // namespace ringhold
