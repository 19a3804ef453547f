#include "transfer/redis/record_spool.h"

#include <vector>

#include "common/base/checksum.h"
#include "common/wire/codec.h"
#include "transfer/redis/limits.h"

namespace ringhold::transfer {

namespace {

// A frame consists of its size and its checksum, with 8 bytes each, followed by a SpooledKind and the fields
// of that kind.
enum class SpooledKind : std::uint8_t { kRecord, kLibrary, kIncompatibleKey };
constexpr std::size_t kSpooledHeadBytes = 16;

Result<void> replay_frame(WireReader in, std::vector<std::string_view>& items, RecordSink& sink) {
  const auto kind = static_cast<SpooledKind>(in.u8());
  if (kind == SpooledKind::kLibrary) return sink.take_library(in.bytes());
  Record record{.database = static_cast<SourceDatabase>(in.varint()), .key = in.bytes()};
  if (kind == SpooledKind::kIncompatibleKey) {
    const Incompatibility cause{static_cast<IncompatibilityKind>(in.u8()), std::string(in.bytes()),
                                std::string(in.bytes())};
    return sink.take_incompatible(record.database, record.key, cause);
  }
  record.set_form(ItemForm::of_byte(in.u8()));
  record.deadline = static_cast<UnixMs>(in.u64());
  record.is_first = in.u8() != 0;
  record.is_last = in.u8() != 0;
  for (items.clear(); in.left() > 0;) items.push_back(in.bytes());
  record.items = items;
  return sink.take(record);
}

}  // namespace

RecordSpool::RecordSpool(SpoolSpace& space) : spool_(space, limits::kSpooledCopyBytesMax) {}

Result<void> RecordSpool::take(const Record& record) {
  WireWriter out(frame_);
  out.u8(static_cast<std::uint8_t>(SpooledKind::kRecord));
  out.varint(record.database);
  out.bytes(record.key);
  out.u8(record.form().byte());
  out.u64(static_cast<std::uint64_t>(record.deadline));
  out.u8(record.is_first ? 1 : 0);
  out.u8(record.is_last ? 1 : 0);
  for (const std::string_view item : record.items) out.bytes(item);
  return append_frame();
}

Result<void> RecordSpool::take_library(std::string_view code) {
  WireWriter out(frame_);
  out.u8(static_cast<std::uint8_t>(SpooledKind::kLibrary));
  out.bytes(code);
  return append_frame();
}

Result<void> RecordSpool::take_incompatible(SourceDatabase database, std::string_view key,
                                            const Incompatibility& cause) {
  WireWriter out(frame_);
  out.u8(static_cast<std::uint8_t>(SpooledKind::kIncompatibleKey));
  out.varint(database);
  out.bytes(key);
  out.u8(static_cast<std::uint8_t>(cause.reason));
  out.bytes(cause.detail);
  out.bytes(cause.foreign_type);
  return append_frame();
}

Result<void> RecordSpool::append_frame() {
  const std::size_t size = frame_.size();
  const std::uint64_t sum = checksum(frame_.view());
  WireWriter out(frame_);
  out.u64(size);
  out.u64(sum);
  Result<void> kept = spool_.append(frame_.view().substr(size));
  if (kept) kept = spool_.append(frame_.view().substr(0, size));
  frame_.clear();
  return kept;
}

Result<void> RecordSpool::replay(RecordSink& sink) {
  const Error damaged{"a file in --work-dir has been damaged: repeat the command"};
  for (const std::string& text : warnings_.all()) sink.warn(text);
  ByteBuffer input;
  std::vector<std::string_view> items;
  for (std::uint64_t offset = 0; offset < spool_.size();) {
    const Result<std::string> bytes = spool_.read(offset);
    if (!bytes) return bytes.error();
    offset += bytes->size();
    input.append(*bytes);
    while (input.size() >= kSpooledHeadBytes) {
      WireReader head(input.view());
      const std::uint64_t size = head.u64();
      const std::uint64_t sum = head.u64();
      if (head.left() < size) break;
      const std::string_view frame = head.rest().substr(0, size);
      if (checksum(frame) != sum) return damaged;
      if (Result<void> taken = replay_frame(WireReader(frame), items, sink); !taken) return taken;
      input.consume(kSpooledHeadBytes + size);
    }
    sink.advance(offset, spool_.size());
  }
  return input.empty() ? Result<void>() : damaged;
}

}  // namespace ringhold::transfer
