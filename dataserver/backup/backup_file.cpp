#include "dataserver/backup/backup_file.h"

#include <fmt/format.h>
#include <lz4.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "common/base/check.h"
#include "common/base/checksum.h"
#include "common/base/limits.h"
#include "common/wire/codec.h"
#include "dataserver/backup/backup_mark.h"

namespace ringhold {

namespace {

constexpr std::size_t kChunkHeaderBytes = 13;
constexpr std::size_t kLengthAndKindBytes = 5;
constexpr std::uint8_t kCompressed = 0x80;
constexpr std::size_t kCompressedHeadBytes = 4;

template <typename Number>
void append_number(std::string& out, Number value) {
  for (std::size_t i = 0; i < sizeof value; ++i) out.push_back(static_cast<char>(value >> (8 * i)));
}

// The checksum of a chunk, of which `front` is length and kind.
std::uint64_t chunk_checksum(std::string_view front, std::string_view body, std::uint64_t before) {
  return checksum(body, checksum(front, before));
}

std::string file_header(std::uint32_t version) {
  std::string header(kBackupMagic);
  append_number(header, version);
  append_number(header, std::uint32_t{0});
  return header;
}

Error cut_off(std::uint64_t offset) {
  return Error{fmt::format("it is incomplete: it ends at byte {}", offset)};
}

// Nothing: it is not what the writer makes.
std::optional<std::string> decompress(std::string_view stored) {
  if (stored.size() <= kCompressedHeadBytes) return std::nullopt;
  const std::size_t bytes = load_fixed<std::uint32_t>(stored, 0);
  if (bytes > limits::kBackupCompressedBytesMax) return std::nullopt;
  stored.remove_prefix(kCompressedHeadBytes);
  std::string body(bytes, '\0');
  const int written = LZ4_decompress_safe(stored.data(), body.data(), static_cast<int>(stored.size()),
                                          static_cast<int>(bytes));
  if (written < 0 || static_cast<std::size_t>(written) != bytes) return std::nullopt;
  return body;
}

}  // namespace

ChunkWriter::ChunkWriter(std::string& out, std::uint32_t version) : version_(version) {
  const std::string header = file_header(version);
  checksum_ = checksum(header);
  bytes_ = header.size();
  out += header;
}

std::string_view ChunkWriter::compress(std::string_view body) {
  if (version_ <= kBackupVersionUncompressed || body.size() > limits::kBackupCompressedBytesMax) return {};
  const std::size_t bytes_max = body.size() - body.size() / 8;
  compressed_.clear();
  append_number(compressed_, static_cast<std::uint32_t>(body.size()));
  compressed_.resize(kCompressedHeadBytes + bytes_max);
  const int bytes = LZ4_compress_default(body.data(), compressed_.data() + kCompressedHeadBytes,
                                         static_cast<int>(body.size()), static_cast<int>(bytes_max));
  if (bytes <= 0) return {};
  return std::string_view(compressed_).substr(0, kCompressedHeadBytes + static_cast<std::size_t>(bytes));
}

void ChunkWriter::append(std::string& out, ChunkKind kind, std::string_view body) {
  INVARIANT(body.size() <= limits::kBackupChunkBytesMax);
  auto stored_kind = static_cast<std::uint8_t>(kind);
  if (const std::string_view compressed = compress(body); !compressed.empty()) {
    body = compressed;
    stored_kind |= kCompressed;
  }
  const std::size_t start = out.size();
  append_number(out, static_cast<std::uint32_t>(body.size()));
  append_number(out, stored_kind);
  checksum_ = chunk_checksum(std::string_view(out).substr(start), body, checksum_);
  append_number(out, checksum_);
  out += body;
  bytes_ += out.size() - start;
  ++chunks_;
}

Result<ChunkReader> ChunkReader::open(std::unique_ptr<ReadableFile> file) {
  ChunkReader reader(std::move(file));
  if (reader.file_bytes() < kBackupFileHeaderBytes) return cut_off(reader.file_bytes());
  Result<std::string> header = reader.read(kBackupFileHeaderBytes);
  if (!header) return header.error();
  if (!header->starts_with(kBackupMagic))
    return Error{"it is not a Ringhold backup (it does not begin with RINGHOLD)"};
  const auto version = load_fixed<std::uint32_t>(*header, kBackupMagic.size());
  if (version < kBackupVersionMin || version > kBackupVersion) {
    return Error{fmt::format("it has format version {}, but this release reads only versions {} to {}",
                             version, kBackupVersionMin, kBackupVersion)};
  }
  if (!is_backup_mark(load_fixed<std::uint32_t>(*header, kBackupMarkOffset)))
    return Error{fmt::format("it is damaged at byte {}: its mark is invalid", kBackupMarkOffset)};
  header->replace(kBackupMarkOffset, sizeof(BackupMark), sizeof(BackupMark), '\0');
  reader.version_ = version;
  reader.checksum_ = checksum(*header);
  return reader;
}

// The next `bytes` bytes; an error at the end of the file.
Result<std::string> ChunkReader::read(std::uint64_t bytes) {
  if (bytes > file_->size() - offset_) return cut_off(file_->size());
  std::string result;
  result.reserve(bytes);
  while (result.size() < bytes) {
    if (ahead_at_ == ahead_.size()) {
      Result<std::string> more = file_->read(limits::backup_read_bytes);
      if (!more) return more.error();
      if (more->empty()) return cut_off(offset_ + result.size());
      ahead_ = std::move(*more);
      ahead_at_ = 0;
    }
    const std::size_t step = std::min<std::size_t>(bytes - result.size(), ahead_.size() - ahead_at_);
    result.append(ahead_, ahead_at_, step);
    ahead_at_ += step;
  }
  offset_ += bytes;
  return result;
}

std::uint64_t ChunkReader::bytes_of_chunk(std::string_view front) {
  const std::uint64_t length = front.size() < kChunkHeaderBytes ? 0 : load_fixed<std::uint32_t>(front, 0);
  // A longer one is refused by its header.
  return kChunkHeaderBytes + (length > limits::kBackupChunkBytesMax ? 0 : length);
}

Result<Chunk> ChunkReader::next() {
  Chunk chunk;
  chunk.offset = offset_;
  const Result<std::string> header = read(kChunkHeaderBytes);
  if (!header) return header.error();
  const auto length = load_fixed<std::uint32_t>(*header, 0);
  const auto kind = load_fixed<std::uint8_t>(*header, 4);
  const bool is_compressed = version_ > kBackupVersionUncompressed && (kind & kCompressed) != 0;
  chunk.kind = static_cast<ChunkKind>(is_compressed ? kind - kCompressed : kind);
  const auto checksum = load_fixed<std::uint64_t>(*header, kLengthAndKindBytes);
  if (length > limits::kBackupChunkBytesMax || length > file_bytes() - offset_) {
    return Error{fmt::format(
        "it is damaged or incomplete at byte {}: a chunk should have {} bytes, but only {} are left",
        chunk.offset, length, file_bytes() - offset_)};
  }
  Result<std::string> body = read(length);
  if (!body) return body.error();
  checksum_ = chunk_checksum(std::string_view(*header).substr(0, kLengthAndKindBytes), *body, checksum_);
  if (checksum_ != checksum) {
    return Error{fmt::format("it is damaged at byte {}: the chunk's checksum is wrong", chunk.offset)};
  }
  std::optional<std::string> plain = is_compressed ? decompress(*body) : std::move(*body);
  if (!plain)
    return Error{fmt::format("it is damaged at byte {}: the chunk cannot be decompressed", chunk.offset)};
  chunk.body = std::move(*plain);
  ++chunks_;
  return chunk;
}

}  // namespace ringhold
