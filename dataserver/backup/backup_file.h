// The outer format of a backup file: a file header, chunks, and a footer, each verified before it is decoded.
//
//   "RINGHOLD" | u32 version | u32 mark           the file header, 16 bytes; see backup_mark.h
//   u32 length | u8 kind | u64 checksum | body    a chunk: `length` bytes of body
//
// All numbers are little-endian. From version 3 on, bodies are compressed where that helps: their kind has
// kCompressed added to it, and they are
//
//   u32 length before | a block of LZ4
//
// A checksum is XXH3-64 over length, kind and body, seeded with the checksum before it (the first: XXH3-64 of
// the file header with the mark 0). So flipped bits and missing, duplicated or misplaced chunks are detected, with their
// offset. The last chunk is the footer: a file without it was cut off.
//
// A file is written in the oldest version that can express its content: 4 if there are keys in whole
// databases, 5 if there have been streams, 6 if there are hashes with deadlines on fields.
//
// Bodies are cereal portable binary archives: see backup_records.h. The reader returns a body only after its
// checksum was verified.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "common/base/result.h"
#include "common/reactor/disk.h"

namespace ringhold {

inline constexpr std::string_view kBackupMagic = "RINGHOLD";
inline constexpr std::uint32_t kBackupVersion = 8;
inline constexpr std::uint32_t kBackupVersionActiveTimes = 8;
inline constexpr std::uint32_t kBackupVersionDocuments = 7;
inline constexpr std::uint32_t kBackupVersionFieldDeadlines = 6;
inline constexpr std::uint32_t kBackupVersionStreams = 5;
inline constexpr std::uint32_t kBackupVersionDatabases = 4;
inline constexpr std::uint32_t kBackupVersionOneDatabase = 3;
inline constexpr std::uint32_t kBackupVersionMin = 1;  // the oldest version that can be read
inline constexpr std::uint32_t kBackupVersionUncompressed = 2;
inline constexpr std::size_t kBackupFileHeaderBytes = 16;

// Values are part of the format.
enum class ChunkKind : std::uint8_t {
  kHeader = 1,   // general information; the first chunk
  kEntries = 2,  // whole keys
  kPart = 3,     // a part of one large value
  kFooter = 9,   // totals; the last chunk
};

// Produces the bytes of a backup file; the caller writes them to disk.
class ChunkWriter {
 public:
  // Appends the file header.
  explicit ChunkWriter(std::string& out, std::uint32_t version = kBackupVersion);
  // `out` may be a different string each time, as long as all are written to the file in order.
  void append(std::string& out, ChunkKind kind, std::string_view body);
  std::uint64_t chunks() const { return chunks_; }
  std::uint64_t bytes() const { return bytes_; }  // of the file so far

 private:
  // Empty if compressing would not save much.
  std::string_view compress(std::string_view body);

  std::uint32_t version_;
  std::string compressed_;  // kept for the next one
  std::uint64_t checksum_;
  std::uint64_t chunks_ = 0;
  std::uint64_t bytes_ = 0;
};

struct Chunk {
  ChunkKind kind{};
  std::uint64_t offset = 0;  // of the chunk in the file
  std::string body;
};

// Reads chunks one after the other. Errors say at which offset what is wrong.
class ChunkReader {
 public:
  // Reads the file header.
  static Result<ChunkReader> open(std::unique_ptr<ReadableFile> file);
  // How many bytes next() needs for the chunk that begins with `front`, as far as that shows it.
  static std::uint64_t bytes_of_chunk(std::string_view front);
  // Precondition: !at_end().
  Result<Chunk> next();
  bool at_end() const { return offset_ == file_->size(); }
  std::uint32_t version() const { return version_; }
  std::uint64_t offset() const { return offset_; }
  std::uint64_t file_bytes() const { return file_->size(); }
  std::uint64_t chunks() const { return chunks_; }

 private:
  explicit ChunkReader(std::unique_ptr<ReadableFile> file) : file_(std::move(file)) {}
  Result<std::string> read(std::uint64_t bytes);

  std::unique_ptr<ReadableFile> file_;
  std::string ahead_;         // bytes that were read and are not used yet
  std::size_t ahead_at_ = 0;  // number of used bytes in it
  std::uint64_t offset_ = 0;
  std::uint64_t checksum_ = 0;
  std::uint64_t chunks_ = 0;
  std::uint32_t version_ = kBackupVersion;
};

}  // namespace ringhold
