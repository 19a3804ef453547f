// Converts streams to and from the payloads of DUMP and RESTORE.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "common/formats/dump_payload.h"
#include "dataserver/store/store.h"
#include "dataserver/store/types/stream/stream_value.h"

namespace ringhold {

void dump_stream(const StreamValue& stream, dumps::Writer& writer);

// Estimates the memory that the stream would take in the store, counting the field names of every entry.
// Returns nullopt if a field is longer than `field_bytes_max`.
std::optional<std::uint64_t> restored_stream_bytes(const rdb::Stream& stream, std::uint64_t field_bytes_max);

// Creates the stream at `key`. Precondition: the key does not exist.
void restore_stream(const rdb::Stream& stream, Store& store, std::string_view key, UnixMs now);

}  // namespace ringhold
