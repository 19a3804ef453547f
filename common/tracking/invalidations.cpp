#include "common/tracking/invalidations.h"

#include "common/wire/codec.h"

namespace ringhold {

void append_invalidation(ByteBuffer& out, const Invalidation& invalidation) {
  WireWriter writer(out);
  writer.u8(invalidation.database.number);
  writer.varint(invalidation.writer);
  writer.bytes(invalidation.key);
}

std::vector<Invalidation> decode_invalidations(std::string_view bytes) {
  std::vector<Invalidation> all;
  for (WireReader in(bytes); in.left() > 0;) {
    Invalidation& one = all.emplace_back();
    one.database.number = in.u8();
    one.writer = in.varint();
    one.key = in.bytes();
    if (!in.ok() || one.database.number > kWholeDatabases) return {};
  }
  return all;
}

}  // namespace ringhold
