#include "transfer/archive/journaled_backup.h"

#include <fmt/format.h>

#include <utility>
#include <vector>

#include "common/base/checksum.h"
#include "common/base/limits.h"

namespace ringhold::transfer {

namespace {

// Returns whether the segment continues the backup.
Result<bool> read_journal_file(Disk& disk, const std::string& path, const BackupHeader& header,
                               const TakeJournalRecord& take) {
  const Result<std::unique_ptr<ReadableFile>> file = disk.open_file(path);
  if (!file) return file.error();
  Result<bool> continues = read_journal_segment(**file, id_of_backup(header), take);
  if (continues) return continues;
  return Error{fmt::format("the journal {} cannot be used: {}", path, continues.error().message)};
}

}  // namespace

Result<std::unique_ptr<JournaledBackup>> JournaledBackup::read(Disk& disk, const std::string& path,
                                                               const BackupHeader& header) {
  const Result<JournalSegments> segments = find_journal_segments(disk, path);
  if (!segments) return segments.error();
  if (segments->empty() || !ShardState::is_cache_state(header.snapshot))
    return std::unique_ptr<JournaledBackup>();
  auto backup = std::make_unique<JournaledBackup>();
  if (const Result<void> loaded = backup->load_header(disk, path, header); !loaded) return loaded.error();
  JournalReplay& replay = *backup->replay_;
  std::vector<std::string> continuing;
  for (const auto& [number, segment] : *segments) {
    const Result<bool> continues = read_journal_file(
        disk, segment, header, [&replay](std::string_view record) { return replay.survey(record); });
    if (!continues) return continues.error();
    if (*continues) continuing.push_back(segment);
  }
  if (continuing.empty()) return std::unique_ptr<JournaledBackup>();
  for (const std::string& segment : continuing) {
    const Result<bool> applied = read_journal_file(
        disk, segment, header, [&backup](std::string_view record) { return backup->apply(record); });
    if (!applied) return applied.error();
  }
  if (const TopologyPtr decided = replay.decided_topology(); decided != nullptr)
    replay.apply_topology(decided, replay.shard());
  backup->fingerprint_ += replay.ignored_flushes();
  return backup;
}

Result<void> JournaledBackup::load_header(Disk& disk, const std::string& path, const BackupHeader& header) {
  const Result<BackupMark> mark = read_backup_mark(disk, path);
  if (!mark) return mark.error();
  JournalReplay::Backup backup{.id = id_of_backup(header), .mark = *mark};
  const Error invalid{fmt::format("{} cannot be used: its header is invalid", path)};
  if (!header.topology.empty()) {
    Result<Topology> topology = decode_topology(header.topology);
    if (!topology) return invalid;
    backup.topology = std::make_shared<const Topology>(std::move(*topology));
    if (const Shard* own = backup.topology->find_shard(header.shard); own != nullptr) backup.shard = own->id;
  }
  state_.moves().reset(backup.topology, backup.shard);
  if (!state_.decode_cache_state(header.snapshot, header.log_time)) return invalid;
  replay_ = std::make_unique<JournalReplay>(state_, std::move(backup));
  return {};
}

bool JournaledBackup::apply(std::string_view record) {
  const bool is_valid = replay_->apply(record);
  if (is_valid && static_cast<JournalRecord>(record.front()) != JournalRecord::kExports)
    fingerprint_ = checksum(record, fingerprint_);
  while (store_.free_slice(limits::free_slice_entries)) {
  }
  return is_valid;
}

}  // namespace ringhold::transfer
