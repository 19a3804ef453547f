// Does to the copy of a value that is moving what was done to the value (store/value_edits.h). Pure.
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
// Nothing if the bytes are malformed.
std::optional<EditedKey> read_edited_key(WireReader& in);

// A deadline on a clock that is `later` ms ahead, in a log of this level.
UnixMs shifted_deadline(UnixMs deadline, UnixMs later, ReleaseLevel level);

// No key expires, and times become `later` ms later. False if an edit is malformed or does not fit the value;
// those before it have been applied.
bool apply_edits(Store& store, const EditedKey& key, UnixMs later);

}  // namespace ringhold
