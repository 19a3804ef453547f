#include "common/wire/codec.h"

#include <algorithm>

namespace ringhold {

void WireWriter::u32(std::uint32_t value) {
  ByteBuffer& out = *out_;
  store_fixed(out.prepare(sizeof value), value);
  out.commit(sizeof value);
}
void WireWriter::u64(std::uint64_t value) {
  ByteBuffer& out = *out_;
  store_fixed(out.prepare(sizeof value), value);
  out.commit(sizeof value);
}

void WireWriter::long_varint(std::uint64_t value) {
  char* at = out_->prepare(kVarintBytesMax);
  out_->commit(static_cast<std::size_t>(store_varint(at, value) - at));
}

void WireWriter::bytes(std::string_view value) {
  varint(value.size());
  out_->append(value);
}

void WireWriter::id(const Id128& value) {
  out_->append({reinterpret_cast<const char*>(value.bytes.data()), value.bytes.size()});
}

std::uint64_t WireReader::long_varint() {
  std::uint64_t value = 0;
  const std::size_t count = std::min(in_.size(), kVarintBytesMax);
  for (std::size_t i = 0; i < count; ++i) {
    const auto byte = static_cast<unsigned char>(in_[i]);
    value |= static_cast<std::uint64_t>(byte & 0x7FU) << (7 * i);
    if (byte >= 0x80U) continue;
    // The tenth byte has room for one bit; more would be lost.
    if (i + 1 == kVarintBytesMax && byte > 1) break;
    in_.remove_prefix(i + 1);
    return value;
  }
  fail();
  return 0;
}

Id128 WireReader::id() {
  Id128 value;
  const std::string_view raw = take(value.bytes.size());
  if (ok_) {
    std::transform(raw.begin(), raw.end(), value.bytes.begin(),
                   [](char c) { return static_cast<std::uint8_t>(c); });
  }
  return value;
}

}  // namespace ringhold
