// The format of a journal's segments, which README.md describes. A segment is a series of frames, and each
// frame is synced before the next one is written. So a crash can tear only the last frame.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"
#include "common/reactor/disk.h"
#include "dataserver/backup/backup_mark.h"
#include "dataserver/backup/backup_records.h"

namespace ringhold {

// A segment's path is that of the backup file, this suffix, and a number.
inline constexpr const char* kJournalSuffix = ".journal-";

// Identifies one of the successive backups that are written to the same path. The default value means that
// there is no backup file.
struct BackupId {
  std::uint64_t hash_seed = 0;
  std::uint64_t created_ms = 0;
  bool operator==(const BackupId&) const = default;
};
inline BackupId id_of_backup(const BackupHeader& header) {
  return {header.hash_seed, header.created_ms};
}

// Returns the mark of the backup file at `path`.
Result<BackupMark> read_backup_mark(Disk& disk, const std::string& path);

// Returns the directory that contains the file at `path`.
std::string directory_of_backup(const std::string& path);
// The paths of segments, by their numbers.
using JournalSegments = std::map<std::uint64_t, std::string>;
// Returns the segments beside `backup_file`, whichever backups they continue. A missing directory has none.
Result<JournalSegments> find_journal_segments(Disk& disk, const std::string& backup_file);

// Encodes the first record of a segment, which names the backups that the segment continues.
std::string encode_journal_head(const std::vector<BackupId>& backups);
// Encodes a frame that will be written at `offset` of its segment.
std::string encode_journal_frame(std::uint64_t offset, const std::vector<std::string>& records);

// A callback that receives one record, and returns false if the record is malformed.
using TakeJournalRecord = std::function<bool(std::string_view record)>;
// Returns whether the segment continues `backup`. If it does, its records are passed to `take`. A torn last
// frame is ignored. An error says at which byte the segment is damaged.
Result<bool> read_journal_segment(ReadableFile& file, const BackupId& backup, const TakeJournalRecord& take);

}  // namespace ringhold
