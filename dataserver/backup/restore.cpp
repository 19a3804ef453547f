#include "dataserver/backup/restore.h"

#include <fmt/format.h>

#include <ctime>
#include <limits>
#include <utility>

#include "dataserver/backup/backup_reading.h"
#include "dataserver/backup/bounded_restorer.h"
#include "dataserver/backup/restorer.h"

namespace ringhold {

namespace {

std::string utc(std::uint64_t ms) {
  const auto seconds = static_cast<std::time_t>(ms / 1000);
  std::tm parts{};
  gmtime_r(&seconds, &parts);
  std::array<char, 32> text{};
  std::strftime(text.data(), text.size(), "%Y-%m-%d %H:%M:%S UTC", &parts);
  return text.data();
}

}  // namespace

Result<BackupSummary> read_backup(std::unique_ptr<ReadableFile> file, const TakeRecord& take,
                                  const BackupProgress& progress) {
  Result<ChunkReader> reader = ChunkReader::open(std::move(file));
  if (!reader) return reader.error();
  BackupReading reading(std::move(*reader), take);
  while (!reading.is_finished()) {
    if (const Result<void> good = reading.next(); !good) return good.error();
    if (progress) progress(reading.chunks().offset(), reading.chunks().file_bytes());
  }
  return std::move(reading.summary());
}

namespace {

Result<BackupSummary> read_records(Disk& disk, const std::string& path, const TakeRecord& take,
                                   const BackupProgress& progress, bool with_advice) {
  if (disk.file_exists(path + "/raft/identity")) {
    return Error{
        fmt::format("{} is the --data-dir of a durable server, not a backup; its snapshots, "
                    "{}/raft/snapshot-*.rh, can be read like backups",
                    path, path)};
  }
  Result<std::unique_ptr<ReadableFile>> file = disk.open_file(path);
  if (!file) return file.error();
  Result<BackupSummary> summary = read_backup(std::move(*file), take, progress);
  if (summary) return summary;
  return Error{fmt::format("the backup {} cannot be used: {}{}", path, summary.error().message,
                           with_advice ? "; " + advice_on_backup(disk, path, progress) : "")};
}

Result<BackupSummary> read_into(Disk& disk, const std::string& path, Restorer restorer,
                                const BackupProgress& progress, bool with_advice) {
  const TakeRecord take = [&restorer](const BackupRecord& record, bool first, bool last) {
    restorer.free_dropped(std::numeric_limits<std::size_t>::max());
    return restorer.take(record, first, last);
  };
  Result<BackupSummary> summary = read_records(disk, path, take, progress, with_advice);
  if (summary) summary->expired = restorer.expired();
  return summary;
}

Error does_not_fit(const std::string& path, EvictionPolicy policy, std::uint64_t bytes) {
  // The tables' free buckets are not counted yet.
  const std::uint64_t megabytes = (bytes + bytes / 8) / limits::kMiB + 1;
  return Error{fmt::format(
      "the backup {} does not fit: the keys that may not be evicted under {} need --max-memory {}mb; "
      "raise that, change --eviction, or move the file and the previous backup away to start empty",
      path, name_of(policy), megabytes)};
}

}  // namespace

Result<BackupHeader> read_backup_header(std::unique_ptr<ReadableFile> file) {
  Result<ChunkReader> reader = ChunkReader::open(std::move(file));
  if (!reader) return reader.error();
  if (reader->at_end()) return Error{"it has no header"};
  const Result<Chunk> chunk = reader->next();
  if (!chunk) return chunk.error();
  if (chunk->kind != ChunkKind::kHeader) return Error{"the header is not the first chunk"};
  return decode_backup_header(chunk->body, reader->version());
}

Result<BackupHeader> read_backup_header(Disk& disk, const std::string& path) {
  Result<std::unique_ptr<ReadableFile>> file = disk.open_file(path);
  if (!file) return file.error();
  Result<BackupHeader> header = read_backup_header(std::move(*file));
  if (!header) return Error{fmt::format("the backup {} cannot be used: {}", path, header.error().message)};
  return header;
}

Result<BackupSummary> restore_backup(Disk& disk, const std::string& path, Store& store, UnixMs now,
                                     const BackupProgress& progress) {
  return read_into(disk, path, Restorer(store, now), progress, /*with_advice=*/true);
}

Result<BackupSummary> restore_backup_within(const RestoreBound& bound, Disk& disk, const std::string& path,
                                            Store& store, UnixMs now, const BackupProgress& progress) {
  if (bound.bytes_max == 0) return restore_backup(disk, path, store, now, progress);
  std::set<NamedKey> too_large;
  const auto read = [&]() -> Result<BackupSummary> {
    BoundedRestorer restorer(store, now, bound, too_large);
    Result<BackupSummary> summary = read_records(
        disk, path, std::bind_front(&BoundedRestorer::take, &restorer), progress, /*with_advice=*/true);
    if (!summary) return summary;
    if (const std::uint64_t needed = restorer.finish(); needed != 0)
      return does_not_fit(path, bound.policy, needed);
    summary->expired = restorer.expired();
    return summary;
  };
  if (Result<BackupSummary> summary = read(); !summary || too_large.empty()) return summary;
  // Other keys have made room for values that did not fit in the end.
  store.flush();
  return read();
}

Result<BackupSummary> check_backup(Disk& disk, const std::string& path, const BackupProgress& progress,
                                   bool with_advice) {
  return read_into(disk, path, Restorer(), progress, with_advice);
}

std::string advice_on_backup(Disk& disk, const std::string& path, const BackupProgress& progress) {
  const std::string previous = disk.follow_links(path) + kPreviousBackupSuffix;
  const bool is_there = disk.file_exists(previous);
  if (is_there && read_into(disk, previous, Restorer(), progress, /*with_advice=*/false))
    return fmt::format(
        "to go on, replace it by the previous backup, {}, which is intact, or move both away to start empty",
        previous);
  return fmt::format("{}: to go on, replace it by an intact copy, or move {} away to start empty",
                     is_there ? previous + " is damaged too" : "there is no previous backup",
                     is_there ? "both" : "it");
}

std::string describe_backup(const std::string& path, const BackupSummary& summary) {
  const BackupHeader& header = summary.header;
  std::string text = fmt::format("{}: an intact backup\n", path);
  text += fmt::format("  made        {} by {}\n", utc(header.created_ms), header.software);
  text += fmt::format("  shard       {}\n", header.shard.empty() ? "(stand-alone)" : header.shard);
  if (header.cluster != Id128{}) text += fmt::format("  cluster     {}\n", header.cluster.hex());
  text += fmt::format("  size        {} bytes in {} chunks\n", summary.bytes, summary.chunks);
  text += fmt::format("  keys        {}, {} of them with an expiry\n", summary.keys, summary.deadlines);
  for (std::size_t type = 0; type < kValueTypes; ++type) {
    if (summary.keys_of[type] == 0) continue;
    text += fmt::format("  {:<11} {}", kValueTypeRows[type].plural, summary.keys_of[type]);
    if (!kValueTypeRows[type].is_text) text += fmt::format(" with {} items", summary.items_of[type]);
    text += '\n';
  }
  return text;
}

}  // namespace ringhold
