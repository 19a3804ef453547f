// ValueEdits records, in order, the changes to one large value. A shard that has an older copy of the value
// can apply the same changes (dataserver/backup/apply_edits.h). So a value that changes during a slot
// migration need not be sent again. An edit is encoded as:
//
//   edit   u8 kind | u8 count | count × varint number | bytes name | bytes value
//
// Omitted numbers are 0. Edits describe the contents of a value, and never its layout in memory.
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
  // These values are written to the log, so do not renumber them. Each comment lists the fields that the kind
  // uses. The end of a list is 0 for the front and 1 for the back. A stream ID takes two numbers.
  enum Kind : std::uint8_t {
    kDeadline = 1,  // numbers: expiry time or kNoDeadline
    // Strings
    kWriteBytes = 2,  // numbers: offset, minimum size of the string; value: bytes
    // Lists
    kPush = 3,         // numbers: end; value: item
    kSetItem = 4,      // numbers: index; value: item
    kInsertItem = 5,   // numbers: index; value: item
    kRemoveItems = 6,  // numbers: end, maximum count; value: item
    kDropItems = 7,    // numbers: end, count
    // Hashes, sets and sorted sets
    kPutMember = 8,     // numbers: bits of the score; name: member or field; value: the field's value
    kRemoveMember = 9,  // name: member or field
    kRemoveRanks = 10,  // numbers: first rank, count
    // Streams
    kAddEntry = 11,     // numbers: ID; value: StreamFields
    kRemoveEntry = 12,  // numbers: ID
    kCutEntries = 13,   // numbers: count
    kMarks = 14,        // numbers: last ID, largest deleted ID, entries ever added
    // Consumer groups. The name is always the group's name.
    kPutGroup = 15,  // numbers: last delivered ID, entries read
    kRemoveGroup = 16,
    kAddConsumer = 17,     // numbers: consumer's number, time last seen; value: consumer's name
    kConsumerSeen = 18,    // numbers: consumer's number, time last seen
    kRemoveConsumer = 19,  // value: consumer's name
    kPutPending = 20,      // numbers: ID, consumer's number, time of delivery, delivery count
    kRemovePending = 21,   // numbers: ID
    // Hashes, from kLevelOfFieldDeadlines on. kPutMember does not change a field's expiry time.
    kFieldDeadline = 22,  // numbers: expiry time or kNoDeadline; name: field
    // Streams, from kLevelOfRedis88 on. For a released entry, kPutPending has the consumer number 0.
    kProducerMarks = 23,   // numbers: the four fields of ProducerMarks
    kAddProduced = 24,     // numbers: ID; name: producer; value: idempotent ID
    kRemoveProduced = 25,  // name: producer; value: idempotent ID
    kClearProduced = 26,
    // JSON documents. One edit covers a whole command, so the text is valid JSON after every edit.
    kSplice = 27,  // numbers: offset, bytes removed, previous size; value: bytes added
    // Consumer groups, from kLevelOfSameResults on.
    kConsumerActive = 28,  // numbers: consumer's number, StreamConsumer::active_at
  };

  Kind kind = kDeadline;
  std::array<std::uint64_t, 5> numbers = {};
  std::string_view name = {};
  std::string_view value = {};
};

// Reads the next edit, whose views point into the reader's bytes. Returns nullopt if the bytes are malformed.
// The edit's kind is not validated.
std::optional<ValueEdit> read_value_edit(WireReader& in);

class ValueEdits {
 public:
  // The size of the edits is also counted in `total`, which must outlive this object.
  explicit ValueEdits(std::size_t& total) : total_bytes_(total) {}
  ~ValueEdits() { total_bytes_ -= bytes_; }
  ValueEdits(const ValueEdits&) = delete;
  ValueEdits& operator=(const ValueEdits&) = delete;

  void add(const ValueEdit& edit);
  // Records that `count` bytes of a string, from offset `first`, are about to be written. The string may
  // grow. The bytes are read only in take(). They may be newer by then, but the later edits contain those
  // changes anyway.
  void add_write(std::size_t first, std::size_t count);

  bool empty() const { return edits_.empty(); }
  // Returns the approximate size of the edits, in memory or encoded.
  std::size_t bytes() const { return bytes_; }
  // Encodes the oldest edits into `out`, and removes them. Takes at least one edit, and continues while `out`
  // has fewer than `bytes_max` bytes. `entry` is the value in its current state. Precondition: !empty().
  void take(const Entry& entry, std::size_t bytes_max, ByteBuffer& out);

 private:
  struct QueuedEdit {
    std::string encoded;    // Empty for an edit from add_write().
    std::size_t first = 0;  // The offset that was passed to add_write().
    std::size_t count = 0;
    std::size_t bytes() const { return sizeof(QueuedEdit) + encoded.size() + count; }
  };
  void push(QueuedEdit edit);

  // The edits, oldest first. This is a std::list, because a list allocates no memory while it is empty.
  std::list<QueuedEdit> edits_;
  std::size_t bytes_ = 0;
  std::size_t& total_bytes_;
};

}  // namespace ringhold
