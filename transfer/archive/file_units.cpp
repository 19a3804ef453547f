#include "transfer/archive/file_units.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "dataserver/backup/restore.h"
#include "transfer/archive/journaled_backup.h"
#include "transfer/archive/log_salvage.h"
#include "transfer/archive/shard_replay.h"

namespace ringhold::transfer {

namespace {

struct FileUnits {
  ServerFile* file = nullptr;
  TopologyPtr topology;
  Id128 shard;  // Unset for a replica's snapshot that has no keys.
  SlotSet units;
};

// A replica's snapshot does not name its shard, so the shard is found as the owner of the snapshot's first
// key.
Id128 shard_of_file(Disk& disk, const std::string& path, const BackupHeader& header,
                    const Topology& topology) {
  if (const Shard* named = topology.find_shard(header.shard); named != nullptr) return named->id;
  Id128 shard;
  const TakeRecord take_first = [&](const BackupRecord& record, bool /*first*/, bool /*last*/) {
    const Slot slot = slot_of(record.key, record.database);
    if (!topology.has_owner(slot)) return Result<void>();
    shard = topology.shards[topology.owner_index(slot)].id;
    return Result<void>(Error{"enough"});
  };
  Result<std::unique_ptr<ReadableFile>> file = disk.open_file(path);
  if (file) static_cast<void>(read_backup(std::move(*file), take_first, {}));
  return shard;
}

// Returns the slots and databases that the file holds, or nullopt if the file has no topology.
std::optional<FileUnits> units_of_file(Tasks& tasks, ServerFile& file) {
  Disk& disk = tasks.world().disk;
  auto replay = std::make_unique<ShardReplay>(tasks.world(), file.shard);
  const Result<BackupHeader> header =
      file.snapshot.empty() ? Result<BackupHeader>(Error{}) : read_backup_header(disk, file.snapshot);
  if (header && !replay->load_header(*header))
    replay = std::make_unique<ShardReplay>(tasks.world(), file.shard);
  LogScanner::State state = replay->scanner_state();
  const bool is_file = file.folder.empty();
  std::optional<Id128> journaled_shard;
  if (is_file && header) {
    const auto journal = JournaledBackup::read(disk, file.snapshot, *header);
    if (journal && *journal != nullptr) {
      state.topology = (*journal)->replay().topology();
      journaled_shard = (*journal)->replay().shard();
    }
  }
  if (is_file && state.topology == nullptr) return std::nullopt;
  const Id128 shard = journaled_shard ? *journaled_shard
                      : is_file       ? shard_of_file(disk, file.snapshot, *header, *state.topology)
                                      : file.shard;
  LogScanner scanner(shard, /*is_standalone=*/false, state);
  const auto scan = [&scanner](const raft::Entry& entry) {
    LogRecord unused;
    scanner.scan(entry, unused);
    return Result<void>();
  };
  if (!is_file) static_cast<void>(salvage_log(tasks, file.folder, replay->position().index, scan));
  if (scanner.topology() == nullptr) return std::nullopt;
  FileUnits holding{&file, scanner.topology(), shard, {}};
  for (const UnitChange& change : scanner.units()) holding.units |= change.units;
  return holding;
}

// Returns a message that names the missing shards according to the newest topology. Precondition: all
// `holdings` belong to one cluster.
std::string missing_shards(const std::vector<FileUnits>& holdings, const SlotSet& wanted) {
  SlotSet missing = wanted;
  const Topology* newest = holdings.front().topology.get();
  std::size_t unnamed = 0;
  for (const FileUnits& holding : holdings) {
    missing &= ~holding.units;
    unnamed += holding.shard.is_none() ? 1U : 0U;
    if (holding.topology->version > newest->version) newest = holding.topology.get();
  }
  std::string names;
  std::size_t shards = 0;
  for (const Shard& shard : newest->shards) {
    if ((newest->units_of(&shard) & missing).none()) continue;
    names += fmt::format("{}'{}'", shards++ == 0 ? "" : ", ", shard.name);
  }
  if (shards <= unnamed) return {};
  return fmt::format("no file or directory has all slots of shard{} {}", shards == 1 ? "" : "s", names);
}

Result<void> supersede(const std::vector<FileUnits>& holdings) {
  std::set<Id128> shards;
  for (const FileUnits& holding : holdings) {
    ServerFile& file = *holding.file;
    if (!holding.shard.is_none() && !shards.insert(holding.shard).second)
      return Error{fmt::format("{} is of the same shard as one before it: give one for each shard",
                               file.folder.empty() ? file.snapshot : file.folder)};
    for (const FileUnits& other : holdings) {
      if (other.topology->version > holding.topology->version) file.superseded |= other.units;
    }
  }
  return {};
}

}  // namespace

Result<std::string> assign_units(Tasks& tasks, std::vector<ServerFile>& files, const SlotSet& wanted,
                                 SourceUsers& users) {
  std::map<Id128, std::vector<FileUnits>> by_cluster;
  for (ServerFile& file : files) {
    if (const std::optional<FileUnits> holding = units_of_file(tasks, file))
      by_cluster[holding->topology->cluster].push_back(*holding);
  }
  std::string missing;
  for (const auto& [cluster, holdings] : by_cluster) {
    if (const Result<void> apart = supersede(holdings); !apart) return apart.error();
    for (const FileUnits& holding : holdings) {
      if (by_cluster.size() > 1 && holding.topology->units() > kSharedUnits)
        return Error{"the files are of several clusters, and have tenants: restore one cluster at a time"};
      users.add(holding.topology, holding.units);
    }
    if (missing.empty()) missing = missing_shards(holdings, wanted);
  }
  return missing;
}

}  // namespace ringhold::transfer
