// ValueEdits: what has been done to one large value, in order. Whoever has a copy of the value as it was can
// do the same to it (dataserver/backup/apply_edits.h), so a value that changes while it moves to another
// shard need not be sent again.
//
//   edit   u8 kind | u8 count | count × varint number | bytes name | bytes value
//
// Numbers that are left out are 0. Edits speak of contents, never of the layout.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/byte_buffer.h"
#include "common/wire/codec.h"

namespace ringhold {

class Entry;

struct ValueEdit {
  // Values are part of the log's format. Behind each: its numbers; its name; its value. An end of a list is 0
  // for the front and 1 for the back. An ID is two numbers.
  enum Kind : std::uint8_t {
    kDeadline = 1,  // deadline, or kNoDeadline
    // Strings
    kWriteBytes = 2,  // first byte, size that the string has at least; ; bytes
    // Lists
    kPush = 3,         // end; ; item
    kSetItem = 4,      // index; ; item
    kInsertItem = 5,   // index; ; item
    kRemoveItems = 6,  // end, how many at most; ; item
    kDropItems = 7,    // end, count
    // Hashes, sets and sorted sets
    kPutMember = 8,     // bits of its score; member or field; the field's value
    kRemoveMember = 9,  // ; member or field
    kRemoveRanks = 10,  // first, count
    // Streams
    kAddEntry = 11,     // ID; ; StreamFields
    kRemoveEntry = 12,  // ID
    kCutEntries = 13,   // count
    kMarks = 14,        // last ID, largest ID deleted, entries ever added
    // Their groups: the name is the group's
    kPutGroup = 15,  // last ID given out, entries read
    kRemoveGroup = 16,
    kAddConsumer = 17,     // number, seen at; ; consumer
    kConsumerSeen = 18,    // number, seen at
    kRemoveConsumer = 19,  // ; ; consumer
    kPutPending = 20,      // ID, consumer's number, delivered at, deliveries
    kRemovePending = 21,   // ID
    // Hashes, from kLevelOfFieldDeadlines on. kPutMember keeps a deadline.
    kFieldDeadline = 22,  // deadline, or kNoDeadline; field
    // Streams, from kLevelOfRedis88 on. kPutPending has the consumer 0 for a released entry.
    kProducerMarks = 23,   // seconds, most of one producer, added, duplicates
    kAddProduced = 24,     // ID; producer; idempotent ID
    kRemoveProduced = 25,  // ; producer; idempotent ID
    kClearProduced = 26,
    // Documents. One edit has all that a command does, so the text is valid between any two.
    kSplice = 27,  // first byte, bytes removed, size before; ; bytes added
  };

  Kind kind = kDeadline;
  std::array<std::uint64_t, 5> numbers = {};
  std::string_view name = {};
  std::string_view value = {};
};

// The next edit, with views into the reader's bytes; nothing if they are malformed. Its kind may be unknown.
std::optional<ValueEdit> read_value_edit(WireReader& in);

class ValueEdits {
 public:
  // It adds its bytes to `total`, which outlives it.
  explicit ValueEdits(std::size_t& total) : total_(total) {}
  ~ValueEdits() { total_ -= bytes_; }
  ValueEdits(const ValueEdits&) = delete;
  ValueEdits& operator=(const ValueEdits&) = delete;

  void add(const ValueEdit& edit);
  // A string may grow, and these of its bytes are about to be written. They are read when the edit is taken:
  // what has been written to them since is among the later edits anyway.
  void add_write(std::size_t first, std::size_t count);

  bool empty() const { return edits_.empty(); }
  // About what they take, here or when they are sent.
  std::size_t bytes() const { return bytes_; }
  // Moves the oldest edits to `out`: one, and more while that has fewer than `bytes_max` bytes. `entry` has
  // the value as it is now. Precondition: !empty()
  void take(const Entry& entry, std::size_t bytes_max, ByteBuffer& out);

 private:
  struct Waiting {
    std::string encoded;    // empty: a write
    std::size_t first = 0;  // of a write
    std::size_t count = 0;
    std::size_t bytes() const { return sizeof(Waiting) + encoded.size() + count; }
  };
  void push(Waiting edit);

  std::list<Waiting> edits_;  // takes no memory while it is empty
  std::size_t bytes_ = 0;
  std::size_t& total_;
};

}  // namespace ringhold
