#include "dataserver/backup/journal_file.h"

#include <fmt/format.h>
#include <xxhash.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "common/base/byte_buffer.h"
#include "common/base/limits.h"
#include "common/base/text.h"
#include "common/wire/codec.h"

namespace ringhold {

namespace {

constexpr std::uint8_t kJournalVersion = 1;
constexpr std::size_t kJournalFrameHeadBytes = 24;
// The number of bytes in a frame's head that the head's checksum covers.
constexpr std::size_t kJournalCheckedBytes = 16;

// Reads `count` bytes. Returns fewer bytes only at the end of the file.
Result<std::string> read_journal_bytes(ReadableFile& file, std::size_t count) {
  std::string bytes;
  while (bytes.size() < count) {
    const Result<std::string> more = file.read(std::min(count - bytes.size(), limits::kMiB));
    if (!more) return more.error();
    if (more->empty()) break;
    bytes += *more;
  }
  return bytes;
}

bool is_journal_frame_head(std::string_view bytes, std::uint64_t offset) {
  return bytes.size() >= kJournalFrameHeadBytes &&
         XXH3_64bits_withSeed(bytes.data(), kJournalCheckedBytes, offset) ==
             load_fixed<std::uint64_t>(bytes, kJournalCheckedBytes);
}

// Returns true if a valid frame head occurs anywhere in `bytes` or in the rest of the file. `offset` is the
// position of `bytes` in the file.
Result<bool> has_later_journal_frame(ReadableFile& file, std::string bytes, std::uint64_t offset) {
  for (;;) {
    std::size_t at = 0;
    for (; at + kJournalFrameHeadBytes <= bytes.size(); ++at) {
      if (is_journal_frame_head(std::string_view(bytes).substr(at), offset + at)) return true;
    }
    const Result<std::string> more = file.read(limits::kMiB);
    if (!more) return more.error();
    if (more->empty()) return false;
    bytes = bytes.substr(at) + *more;
    offset += at;
  }
}

// Returns the body of the frame at `offset`. Returns nullopt at the end of the file, or for a torn last
// frame.
Result<std::optional<std::string>> read_journal_frame(ReadableFile& file, std::uint64_t offset) {
  const Error damaged{fmt::format("it is damaged at byte {}", offset)};
  const Result<std::string> head = read_journal_bytes(file, kJournalFrameHeadBytes);
  if (!head) return head.error();
  if (!is_journal_frame_head(*head, offset)) {
    const Result<bool> goes_on = has_later_journal_frame(file, *head, offset);
    if (!goes_on) return goes_on.error();
    if (*goes_on) return damaged;
    return std::optional<std::string>();
  }
  const auto length = load_fixed<std::uint64_t>(*head);
  const std::uint64_t left = file.size() - offset - kJournalFrameHeadBytes;
  if (length > left) return std::optional<std::string>();
  Result<std::string> body = read_journal_bytes(file, length);
  if (!body) return body.error();
  if (XXH3_64bits(body->data(), body->size()) == load_fixed<std::uint64_t>(*head, sizeof(length)))
    return std::optional(std::move(*body));
  if (length < left) return damaged;
  return std::optional<std::string>();
}

Result<bool> journal_head_names(std::string_view head, const BackupId& backup) {
  WireReader in(head);
  if (in.u8() != kJournalVersion) return Error{"it was written by a newer release"};
  while (in.left() > 0) {
    if (BackupId{in.u64(), in.u64()} == backup && in.ok()) return true;
  }
  return false;
}

}  // namespace

Result<BackupMark> read_backup_mark(Disk& disk, const std::string& path) {
  constexpr std::size_t kBytes = kBackupMarkOffset + sizeof(BackupMark);
  const Result<std::unique_ptr<ReadableFile>> file = disk.open_file(path);
  const Result<std::string> bytes = file ? read_journal_bytes(**file, kBytes) : file.error();
  if (!bytes) return bytes.error();
  if (bytes->size() < kBytes) return Error{fmt::format("the backup {} is incomplete", path)};
  return load_fixed<BackupMark>(*bytes, kBackupMarkOffset);
}

std::string directory_of_backup(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return slash == std::string::npos ? "." : path.substr(0, std::max<std::size_t>(slash, 1));
}

Result<JournalSegments> find_journal_segments(Disk& disk, const std::string& backup_file) {
  const std::string prefix = disk.follow_links(backup_file) + kJournalSuffix;
  const std::string directory = directory_of_backup(prefix);
  JournalSegments paths;
  const Result<PathInfo> found = disk.inspect_path(directory);
  if (!found || found->kind != PathInfo::Kind::kDirectory) return paths;
  const Result<std::vector<std::string>> names = disk.list_directory(directory);
  if (!names) return names.error();
  const std::string stem = prefix.substr(prefix.rfind('/') + 1);
  for (const std::string& name : *names) {
    if (!name.starts_with(stem)) continue;
    if (const auto number = parse_int64(name.substr(stem.size())); number && *number > 0)
      paths[static_cast<std::uint64_t>(*number)] = prefix + name.substr(stem.size());
  }
  return paths;
}

std::string encode_journal_head(const std::vector<BackupId>& backups) {
  ByteBuffer head;
  WireWriter out(head);
  out.u8(kJournalVersion);
  for (const BackupId& backup : backups) {
    out.u64(backup.hash_seed);
    out.u64(backup.created_ms);
  }
  return std::string(head.view());
}

std::string encode_journal_frame(std::uint64_t offset, const std::vector<std::string>& records) {
  ByteBuffer body;
  for (const std::string& record : records) WireWriter(body).bytes(record);
  ByteBuffer head;
  WireWriter out(head);
  out.u64(body.size());
  out.u64(XXH3_64bits(body.view().data(), body.size()));
  out.u64(XXH3_64bits_withSeed(head.view().data(), kJournalCheckedBytes, offset));
  return std::string(head.view()).append(body.view());
}

Result<bool> read_journal_segment(ReadableFile& file, const BackupId& backup, const TakeJournalRecord& take) {
  for (std::uint64_t offset = 0;;) {
    const Result<std::optional<std::string>> frame = read_journal_frame(file, offset);
    if (!frame) return frame.error();
    const std::optional<std::string>& body = *frame;
    if (!body) return offset > 0;
    WireReader in(*body);
    if (offset == 0) {
      if (Result<bool> continues = journal_head_names(in.bytes(), backup); !continues || !*continues)
        return continues;
    }
    while (in.left() > 0) {
      if (const std::string_view record = in.bytes(); !in.ok() || !take(record))
        return Error{fmt::format("the frame at byte {} has an invalid record", offset)};
    }
    offset += kJournalFrameHeadBytes + body->size();
  }
}

}  // namespace ringhold
