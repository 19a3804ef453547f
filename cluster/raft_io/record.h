// The log's files: the stream of records that its sectors carry.
//
//   record  varint length of what follows | u8 type | fields
//   1 entry     varint index | varint term | u8 kind | payload, to the record's end
//               an index that the log already has replaces that entry and all later ones
//   2 commit    varint index: entries up to here are committed
//   3 header    the first record of a segment, and nowhere else:
//               u8 version = 1 | 16 bytes shard id | 16 bytes replica id
//               varint index | varint term: of the last entry before this segment
//               varint index: committed up to here
//               varint sectors of the previous segment that belong to the log
//               u64 checksum of the last of those sectors
//               u8 1 if the log begins anew here, behind a snapshot, else 0
//               if it does: 16 bytes id | varint index | varint term | varint bytes
//                           | the snapshot's members, to the record's end
//
// Varints are LEB128. A segment has begun when its header is whole.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "cluster/raft/membership.h"
#include "cluster/raft/types.h"
#include "common/base/ids.h"
#include "common/base/result.h"

namespace ringhold::raft_io {

struct CommitRecord {
  raft::LogIndex index;
};

struct SegmentHeader {
  Id128 shard;
  raft::ReplicaId replica;
  raft::Position last;
  raft::LogIndex commit;
  std::uint32_t sectors_before = 0;
  std::uint64_t checksum_before = 0;
  std::optional<raft::SnapshotMeta> anew;
  bool operator==(const SegmentHeader&) const = default;
};

using Record = std::variant<raft::Entry, CommitRecord, SegmentHeader>;

// A sequence of encoded records to be written. The payloads of entries are not copied.
class Records {
 public:
  void add(const raft::Entry& entry);
  void add(CommitRecord record);
  void add(const SegmentHeader& header);
  // Appends whole records that were read from disk.
  void add_encoded(std::string_view records);

  // The size in bytes so far, which is where the next record begins.
  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  // Appends the pieces that make up the records to `pieces`, in order. Valid until the next change.
  void list_pieces(std::vector<std::string_view>& pieces) const;

 private:
  // It stands behind so many of the small bytes.
  struct PayloadAt {
    std::size_t behind = 0;
    raft::Payload payload;
  };

  void add_record(std::string_view body, const raft::Payload& payload);

  std::string small_;  // all but payloads
  std::vector<PayloadAt> payloads_;
  std::size_t size_ = 0;
};

// Decodes what follows a record's length. Errors name the invalid part.
Result<Record> decode_record(std::string_view body);

// Cuts a stream, which comes in pieces, into records.
class RecordParser {
 public:
  struct Found {
    std::size_t length = 0;  // of the record, with its length field
    Record record;
  };

  void feed(std::string_view bytes) { buffer_ += bytes; }
  // The next whole record; nullopt if more bytes are needed.
  Result<std::optional<Found>> next();
  // The bytes of the record that next() gave last.
  std::string_view last_bytes() const { return last_; }
  // Bytes that have arrived of the next record.
  std::size_t left() const { return buffer_.size() - at_; }
  void clear();

 private:
  std::string buffer_;
  std::size_t at_ = 0;
  std::string_view last_;
};

}  // namespace ringhold::raft_io
