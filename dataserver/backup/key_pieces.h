// Keys packed for a transfer to another shard, or for a snapshot, in pieces of about
// limits::move_piece_bytes.
// A piece has whole keys, or a part of one large value.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/byte_buffer.h"
#include "common/base/ids.h"
#include "common/wire/codec.h"
#include "dataserver/backup/backup_records.h"
#include "dataserver/backup/item_reader.h"
#include "dataserver/store/keyspace/entry.h"
#include "dataserver/store/store.h"

namespace ringhold {

class Restorer;

// Bodies as in backup_records.h; one of them is empty.
struct KeyPiece {
  std::string entries;
  std::string part;
};

// Packs keys one after the other. Tables are read piece by piece, and may change meanwhile: the packed value
// is the one at the time of add().
class KeyPacker {
 public:
  // Idle times are relative to `log_time`.
  void add(const Entry& entry, Database database, UnixMs log_time);
  // Whether there is enough data for a piece.
  bool is_full() const;
  // Whether the last value that was added comes in parts, and not all have been taken.
  bool has_parts() const { return large_ || !parts_.empty(); }
  bool empty() const { return encoder_.empty() && parts_.empty() && !large_; }
  // The next piece. Precondition: !empty()
  KeyPiece take();
  void clear();

 private:
  EntriesEncoder encoder_;           // for whole keys
  std::deque<std::string> parts_;    // parts of a value that was read at once
  EntriesEncoder part_;              // for large_
  std::size_t held_ = 0;             // memory held by large_
  std::optional<ItemReader> large_;  // the table that is being read
};

// Packs whole keys of database 0 into one text, which unpack_keys() reads.
class KeyBundle {
 public:
  void add(const Entry& entry, UnixMs log_time);
  std::string take();

 private:
  KeyPacker packer_;
  ByteBuffer bytes_;
};

// Adds those keys to the store, which has none of them, except for the ones that are due at `now`.
Result<void> unpack_keys(std::string_view bundle, Store& store, UnixMs now);

// The same format, one piece at a time. `open` is the value whose parts follow; keep it for the next piece.
void append_piece(ByteBuffer& bundle, const KeyPiece& piece);
Result<void> unpack_piece(WireReader& bundle, Restorer& restorer, BackupRecord& open);

}  // namespace ringhold
