#include "dataserver/replica/flush_record.h"

#include <utility>

#include "common/wire/codec.h"

namespace ringhold {

std::string encode_flush_record(const FlushRecord& record) {
  ByteBuffer bytes;
  WireWriter out(bytes);
  out.varint(static_cast<std::uint64_t>(record.time));
  out.u64(record.id);
  out.varint(record.databases.bits());
  out.varint(record.epoch);
  out.u32(record.slots);
  out.varint(record.whole.bits());
  out.varint(record.keys.size());
  for (const auto& [database, keys] : record.keys) {
    out.u8(database.number);
    out.varint(keys);
  }
  out.u32(record.tenant);
  out.bytes(record.tenant_name);
  out.u8(record.is_unusual ? 1 : 0);
  if (record.cause == FlushCause::kCommand && !record.undone.any() && !record.is_forgotten)
    return std::string(bytes.view());
  out.u8(static_cast<std::uint8_t>(record.cause));
  out.bytes(record.tenants);
  out.u64(record.job);
  out.bytes(record.title);
  out.varint(record.libraries);
  out.varint(record.loaded.bits());
  out.varint(record.undone.bits());
  out.u8(record.is_forgotten ? 1 : 0);
  return std::string(bytes.view());
}

std::optional<FlushRecord> decode_flush_record(std::string_view bytes) {
  WireReader in(bytes);
  FlushRecord record;
  record.time = static_cast<UnixMs>(in.varint());
  record.id = in.u64();
  record.databases = DatabaseSet(in.varint());
  record.epoch = in.varint();
  record.slots = in.u32();
  record.whole = DatabaseSet(in.varint());
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const Database database{in.u8()};
    if (database.number > kWholeDatabases) return std::nullopt;
    record.keys[database] = in.varint();
  }
  record.tenant = in.u32();
  record.tenant_name = in.bytes();
  record.is_unusual = in.u8() != 0;
  if (in.done()) return record;
  record.cause = static_cast<FlushCause>(in.u8());
  record.tenants = in.bytes();
  record.job = in.u64();
  record.title = in.bytes();
  record.libraries = in.varint();
  record.loaded = DatabaseSet(in.varint());
  record.undone = DatabaseSet(in.varint());
  record.is_forgotten = in.u8() != 0;
  return in.ok() && record.cause <= FlushCause::kDrop ? std::optional(std::move(record)) : std::nullopt;
}

}  // namespace ringhold
