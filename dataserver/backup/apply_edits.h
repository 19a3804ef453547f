// While a large value migrates to another shard, its changes follow it as edits
// (store/keyspace/value_edits.h). These functions apply the edits to the copy at the target. The edits of
// several keys are encoded as:
//
//   edits of keys   (u8 database | bytes key | bytes: its edits)...
#pragma once

#include <optional>
#include <string_view>

#include "common/base/byte_buffer.h"
#include "common/wire/codec.h"
#include "dataserver/store/store.h"

namespace ringhold {

struct EditedKey {
  Database database;
  std::string_view name;
  std::string_view edits;
};
void write_edited_key(ByteBuffer& out, const EditedKey& key);
// Returns nullopt if the bytes are malformed.
std::optional<EditedKey> read_edited_key(WireReader& in);

// Converts an expiry time to a clock that is `later` ms ahead. `level` is the level of the shard's log.
UnixMs shifted_deadline(UnixMs deadline, UnixMs later, ReleaseLevel level);

// Applies the edits of one key, and adds `later` ms to all times in them. No key expires meanwhile. Returns
// false if an edit is malformed or does not fit the value. The edits before it remain applied.
bool apply_edits(Store& store, const EditedKey& key, UnixMs later);

}  // namespace ringhold
