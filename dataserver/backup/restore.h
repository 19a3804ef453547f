// Reads a backup file, into a store or only to verify it.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "common/base/result.h"
#include "common/reactor/disk.h"
#include "dataserver/backup/backup_file.h"
#include "dataserver/backup/backup_records.h"
#include "dataserver/store/store.h"

namespace ringhold {

// The previous backup is kept as FILE with this suffix.
inline constexpr const char* kPreviousBackupSuffix = ".previous";

// The content of a backup file in figures.
struct BackupSummary {
  BackupHeader header;
  std::uint64_t keys = 0;
  std::uint64_t expired = 0;                          // keys that had expired when the file was read
  std::uint64_t deadlines = 0;                        // keys that have one
  std::array<std::uint64_t, kValueTypes> keys_of{};   // by ValueType
  std::array<std::uint64_t, kValueTypes> items_of{};  // by ValueType; strings count as one
  std::uint64_t chunks = 0;
  std::uint64_t bytes = 0;  // of the file
};

// Called at intervals with the number of bytes read so far, for a progress line.
using BackupProgress = std::function<void(std::uint64_t bytes, std::uint64_t bytes_total)>;

// Reads the whole file in order. `take` gets every record; the parts of a value are records with the same
// key, of which only the first has the key's attributes. Errors say what is wrong, and at which byte.
using TakeRecord = std::function<Result<void>(const BackupRecord& record, bool first_part, bool last_part)>;
Result<BackupSummary> read_backup(std::unique_ptr<ReadableFile> file, const TakeRecord& take,
                                  const BackupProgress& progress);

// Reads only the header.
Result<BackupHeader> read_backup_header(std::unique_ptr<ReadableFile> file);
Result<BackupHeader> read_backup_header(Disk& disk, const std::string& path);

// Loads the backup into `store`, which must be empty, without keys that have expired at `now`. After an error
// the store is incomplete and must not be used. Errors name the file and say what to do.
Result<BackupSummary> restore_backup(Disk& disk, const std::string& path, Store& store, UnixMs now,
                                     const BackupProgress& progress);
// The same for a cache with a memory bound: keys that do not fit are evicted.
struct RestoreBound {
  std::uint64_t bytes_max = 0;  // 0: there is none
  // Keys that may not be evicted are loaded up to this, since a server with that bound may have held as much.
  std::uint64_t ceiling = 0;
  EvictionPolicy policy = EvictionPolicy::kNone;
};
Result<BackupSummary> restore_backup_within(const RestoreBound& bound, Disk& disk, const std::string& path,
                                            Store& store, UnixMs now, const BackupProgress& progress);
// Verifies the file like restore_backup, without loading it. The advice in an error suits only caches.
Result<BackupSummary> check_backup(Disk& disk, const std::string& path, const BackupProgress& progress,
                                   bool with_advice = true);
// The end of an error message: what to do when `path` cannot be used. It recommends the previous backup only
// after reading all of it successfully.
std::string advice_on_backup(Disk& disk, const std::string& path, const BackupProgress& progress);
// A description for people, several lines long.
std::string describe_backup(const std::string& path, const BackupSummary& summary);

}  // namespace ringhold
