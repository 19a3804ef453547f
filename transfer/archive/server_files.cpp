#include "transfer/archive/server_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "cluster/raft_io/file_names.h"
#include "cluster/raft_io/identity.h"
#include "cluster/raft_io/log_recovery.h"
#include "common/base/checksum.h"
#include "transfer/archive/file_units.h"
#include "transfer/archive/journaled_backup.h"
#include "transfer/archive/log_salvage.h"
#include "transfer/archive/shard_replay.h"
#include "transfer/files/store_records.h"

namespace ringhold::transfer {

namespace {

bool is_snapshot_name(std::string_view name) {
  return name.starts_with("snapshot-") && name.ends_with(".rh");
}

// Reads the shard's id from the identity file, or else from the header of a log segment.
Result<Id128> shard_of_directory(Disk& disk, const std::string& folder) {
  const auto identity = raft_io::read_identity(disk, folder);
  if (identity && identity->has_value()) return (*identity)->shard;
  const Result<std::vector<std::uint32_t>> segments = raft_io::list_segments(disk, folder);
  for (const std::uint32_t number : segments ? *segments : std::vector<std::uint32_t>()) {
    const auto header = raft_io::read_header(disk, raft_io::segment_path(folder, number), number);
    if (header && header->has_value()) return (*header)->shard;
  }
  return Error{
      fmt::format("{} does not say which shard it is of; restore its newest snapshot-*.rh instead", folder)};
}

class ServerFilesSource final : public Source {
 public:
  using Part = ServerFile;

  ServerFilesSource(Tasks& tasks, std::vector<Part> parts, bool is_partial, DatabaseSet databases,
                    DatabaseSet* half_loaded)
      : tasks_(tasks),
        disk_(tasks.world().disk),
        parts_(std::move(parts)),
        is_partial_(is_partial),
        databases_(databases),
        half_loaded_(half_loaded) {}

  Result<void> read(RecordSink& sink) override {
    constexpr std::uint64_t kShare = 1000;
    fingerprint_ = 0;
    libraries_.clear();
    for (std::size_t at = 0; at < parts_.size(); ++at) {
      const ShardKeys::Scale scale{at * kShare, kShare, parts_.size() * kShare};
      const Part& part = parts_[at];
      if (Result<void> read =
              part.folder.empty() ? read_file(part, sink, scale) : read_directory(part, sink, scale);
          !read)
        return read;
    }
    for (const auto& [name, code] : libraries_) {
      if (Result<void> taken = sink.take_library(code); !taken) return taken;
    }
    return {};
  }
  std::uint64_t fingerprint() const override { return fingerprint_; }

 private:
  // Turns `damage` into a warning with --partial, and otherwise returns it as an error.
  Result<void> tolerate(const Error& damage, RecordSink& sink) const {
    if (!is_partial_) return Error{damage.message + "; to take what can be read, say --partial"};
    sink.warn(damage.message);
    return {};
  }

  Result<BackupHeader> load_header(const Part& part, ShardReplay& replay) {
    Result<std::unique_ptr<ReadableFile>> file = disk_.open_file(part.snapshot);
    if (!file) return file.error();
    const std::uint64_t size = (*file)->size();
    Result<BackupHeader> header = read_header_of(std::move(*file), part.snapshot);
    if (!header) return header.error();
    fingerprint_ = checksum(encode_backup_header(*header), fingerprint_ + size);
    const Result<void> loaded = replay.load_header(*header);
    if (loaded) return header;
    return Error{fmt::format("{} cannot be used: {}", part.snapshot, loaded.error().message)};
  }

  Result<void> adopt(const FunctionLibraries::Codes& libraries, const LoadJobs& jobs) {
    for (const auto& [name, code] : libraries) libraries_[name] = code;
    return check_not_half_loaded(jobs, databases_, half_loaded_);
  }

  Result<void> read_file(const Part& part, RecordSink& sink, ShardKeys::Scale scale) {
    ShardReplay replay(tasks_.world(), part.shard);
    const Result<BackupHeader> header = load_header(part, replay);
    if (!header) return header.error();
    const auto found = JournaledBackup::read(disk_, part.snapshot, *header);
    if (Result<void> tolerated = found ? Result<void>() : tolerate(found.error(), sink); !tolerated)
      return tolerated;
    JournaledBackup* journal = found ? found->get() : nullptr;
    if (Result<void> whole =
            adopt(journal != nullptr ? journal->libraries() : replay.libraries(), replay.jobs());
        !whole)
      return whole;
    Result<std::unique_ptr<ReadableFile>> file = disk_.open_file(part.snapshot);
    if (!file) return file.error();
    const SlotSet emptied = journal != nullptr ? journal->replay().emptied_units() : SlotSet();
    ShardKeys keys(sink, ~(part.superseded | emptied), replay.jobs(), scale);
    Result<void> read = yield_backup(std::move(*file), part.snapshot, keys);
    if (!read && !keys.has_failed()) read = tolerate(read.error(), sink);
    if (!read || journal == nullptr) return read;
    fingerprint_ += journal->fingerprint();
    ShardKeys arrived(sink, ~part.superseded, replay.jobs(), {scale.done + scale.share, 0, scale.total});
    return yield_keys(journal->arrived_keys(), ~SlotSet(), header->log_time, arrived);
  }

  Result<void> load_snapshot(const Part& part, ShardReplay& replay) {
    if (part.snapshot.empty()) return {};
    if (const Result<BackupHeader> header = load_header(part, replay); !header) return header.error();
    Result<std::unique_ptr<ReadableFile>> file = disk_.open_file(part.snapshot);
    const Result<void> loaded = file ? replay.load_keys(std::move(*file)) : file.error();
    return loaded ? loaded
                  : Error{fmt::format("{} cannot be used: {}", part.snapshot, loaded.error().message)};
  }

  Result<void> read_directory(const Part& part, RecordSink& sink, ShardKeys::Scale scale) {
    auto replay = std::make_unique<ShardReplay>(tasks_.world(), part.shard);
    if (const Result<void> loaded = load_snapshot(part, *replay); !loaded) {
      replay = std::make_unique<ShardReplay>(tasks_.world(), part.shard);
      // A log that still starts at its first entry needs no snapshot. Any other log would be applied to the
      // wrong values.
      bool has_first_entry = false;
      (void)salvage_log(tasks_, part.folder, {}, [&has_first_entry](const raft::Entry& /*entry*/) {
        has_first_entry = true;
        return Result<void>(Error{"enough"});
      });
      if (!has_first_entry) {
        if (is_partial_)
          sink.warn(fmt::format("the log in {} is left out, since its snapshot is damaged", part.folder));
        return read_file(part, sink, scale);
      }
      sink.warn(loaded.error().message + "; the log has all of it");
    }
    const Result<void> read =
        salvage_log(tasks_, part.folder, replay->position().index,
                    [&replay](const raft::Entry& entry) { return replay->apply(entry); });
    if (Result<void> tolerated = read ? read : tolerate(read.error(), sink); !tolerated) return tolerated;
    fingerprint_ = checksum(part.shard.hex(), fingerprint_ + replay->position().index.value);
    if (Result<void> whole = adopt(replay->libraries(), replay->jobs()); !whole) return whole;
    ShardKeys keys(sink, ~part.superseded, replay->jobs(), scale);
    return yield_keys(replay->store(), ~SlotSet(), replay->log_time(), keys);
  }

  Tasks& tasks_;
  Disk& disk_;
  std::vector<Part> parts_;
  bool is_partial_;
  DatabaseSet databases_;
  DatabaseSet* half_loaded_;
  std::uint64_t fingerprint_ = 0;
  FunctionLibraries::Codes libraries_;
};

Result<ServerFilesSource::Part> describe_directory(Disk& disk, const std::string& folder) {
  const Result<Id128> shard = shard_of_directory(disk, folder);
  const Result<std::vector<std::string>> names = shard ? disk.list_directory(folder) : shard.error();
  if (!names) return names.error();
  // The names of snapshots begin with their log index, so the last name is the newest snapshot.
  const auto newest = std::find_if(names->rbegin(), names->rend(), is_snapshot_name);
  return ServerFilesSource::Part{folder, newest == names->rend() ? "" : folder + "/" + *newest, *shard, {}};
}

}  // namespace

std::string raft_folder(Disk& disk, const std::string& path) {
  for (const std::string& folder : {path + "/raft", path}) {
    const Result<std::vector<std::string>> names = disk.list_directory(folder);
    const auto shows_it = [](const std::string& name) {
      return name == "identity" || raft_io::segment_number(name);
    };
    if (names && std::any_of(names->begin(), names->end(), shows_it)) return folder;
  }
  return {};
}

bool is_data_directory(Disk& disk, const std::string& path) {
  return !raft_folder(disk, path).empty();
}

Result<ServerFiles> open_server_files(Tasks& tasks, const std::vector<std::string>& paths, bool is_partial,
                                      DatabaseSet databases, DatabaseSet* half_loaded) {
  Disk& disk = tasks.world().disk;
  std::vector<ServerFilesSource::Part> parts;
  std::set<Id128> shards;
  UnixMs time = 0;
  for (const std::string& path : paths) {
    if (const std::string folder = raft_folder(disk, path); !folder.empty()) {
      Result<ServerFilesSource::Part> part = describe_directory(disk, folder);
      if (!part) return part.error();
      if (!shards.insert(part->shard).second)
        return Error{fmt::format(
            "{} is of the same shard as a directory before it: give one replica of each shard", path)};
      parts.push_back(std::move(*part));
      continue;
    }
    Result<std::unique_ptr<ReadableFile>> file = disk.open_file(path);
    const Result<BackupHeader> header = file ? read_header_of(std::move(*file), path) : file.error();
    if (!header) {
      file = disk.open_file(path);
      const Result<std::string> start = file ? (*file)->read(kBackupMagic.size()) : file.error();
      const bool is_foreign = start && !kBackupMagic.starts_with(*start);
      return Error{header.error().message +
                   (is_foreign ? "; for the files of a Redis, use `ringhold import`" : "")};
    }
    time = std::max(time, header->log_time);
    parts.push_back({{}, path, {}, {}});
  }
  SourceUsers users;
  Result<std::string> missing = assign_units(tasks, parts, units_of(databases), users);
  if (!missing) return missing.error();
  return ServerFiles{
      std::make_unique<ServerFilesSource>(tasks, std::move(parts), is_partial, databases, half_loaded),
      shards.empty() ? time : 0, std::move(*missing), std::move(users)};
}

}  // namespace ringhold::transfer
