#include "dataserver/backup/backup_reading.h"

#include <fmt/format.h>

#include "dataserver/backup/value_items.h"

namespace ringhold {

Result<void> BackupReading::next() {
  if (reader_.at_end())
    return Error{
        fmt::format("it is incomplete: it ends at byte {} without its last chunk", reader_.offset())};
  const Result<Chunk> chunk = reader_.next();
  if (!chunk) return chunk.error();
  if (const Result<void> good = read_chunk(*chunk); !good)
    return Error{fmt::format("it is damaged at byte {}: {}", chunk->offset, good.error().message)};
  if (finished_ && !reader_.at_end())
    return Error{
        fmt::format("it is damaged at byte {}: there is data after its last chunk", reader_.offset())};
  summary_.chunks = reader_.chunks();
  summary_.bytes = reader_.file_bytes();
  return {};
}

Result<void> BackupReading::read_chunk(const Chunk& chunk) {
  if ((chunk.kind == ChunkKind::kHeader) != (reader_.chunks() == 1))
    return Error{"the header is not the first chunk"};
  switch (chunk.kind) {
    case ChunkKind::kHeader:
      return read_header(chunk.body);
    case ChunkKind::kEntries:
      return read_entries(chunk.body);
    case ChunkKind::kPart:
      return read_part(chunk.body);
    case ChunkKind::kFooter:
      return read_footer(chunk.body, chunk.offset);
  }
  return Error{fmt::format("a chunk of the unknown kind {}", static_cast<int>(chunk.kind))};
}

Result<void> BackupReading::read_header(std::string_view body) {
  Result<BackupHeader> decoded = decode_backup_header(body, reader_.version());
  if (!decoded) return decoded.error();
  summary_.header = std::move(*decoded);
  return {};
}

Result<void> BackupReading::read_entries(std::string_view body) {
  const auto records = decode_backup_entries(body);
  if (!records) return records.error();
  for (const BackupRecord& record : *records) {
    add_to_summary(record, /*new_key=*/true);
    if (Result<void> taken = on_record_(record, true, true); !taken) return taken;
  }
  return {};
}

Result<void> BackupReading::read_part(std::string_view body) {
  Result<BackupPart> decoded = decode_backup_part(body);
  if (!decoded) return decoded.error();
  BackupPart& part = *decoded;
  if (part.first == partial_values_.contains(part.number))
    return Error{"the parts of a value are out of order"};
  if (part.first) {
    partial_values_.emplace(part.number, PartialValue{part.record, part.record.key});
  } else {
    const PartialValue& value = partial_values_.at(part.number);
    static_cast<BackupKey&>(part.record) = value.about;
    part.record.key = value.key;
  }
  add_to_summary(part.record, part.first);
  if (part.last) partial_values_.erase(part.number);
  return on_record_(part.record, part.first, part.last);
}

Result<void> BackupReading::read_footer(std::string_view body, std::uint64_t bytes_before) {
  const Result<BackupFooter> footer = decode_backup_footer(body);
  if (!footer) return footer.error();
  if (!partial_values_.empty()) return Error{"parts of a value are missing"};
  if (footer->keys != summary_.keys || footer->chunks + 1 != reader_.chunks() ||
      footer->bytes != bytes_before) {
    return Error{"its totals do not match its content"};
  }
  finished_ = true;
  return {};
}

void BackupReading::add_to_summary(const BackupRecord& record, bool new_key) {
  const auto type = static_cast<std::size_t>(record.type);
  if (record.type != ValueType::kString) summary_.items_of[type] += count_members(record.type, record.items);
  if (!new_key) return;
  if (record.type == ValueType::kString) ++summary_.items_of[type];
  ++summary_.keys;
  ++summary_.keys_of[type];
  if (record.deadline != kNoDeadline) ++summary_.deadlines;
}

}  // namespace ringhold
