// JournalReplay applies the journal of a cache to the state that its backup file holds. The cache uses it at
// its start, and ringhold-transfer when it reads a cache's files, so both arrive at the same keys. The records
// are listed in dataserver/backup/README.md.
//
// Later records decide whether a flush counts. So all records go to survey() first, and then to apply().
#pragma once

#include <cstdint>
#include <set>
#include <string_view>
#include <vector>

#include "cluster/topology/slot_set.h"
#include "cluster/topology/topology.h"
#include "dataserver/backup/backup_mark.h"
#include "dataserver/backup/journal_file.h"
#include "dataserver/replica/shard_state.h"

namespace ringhold {

// These values are written to disk, so do not renumber them.
enum class JournalRecord : std::uint8_t {
  kTopology = 1,
  kDecision = 2,
  kArrival = 3,
  kFlush = 4,
  kDiscard = 5,
  kFunctions = 6,
  kMark = 7,
  kUnmarked = 8,
  kExports = 9
};

class JournalReplay {
 public:
  // Describes the backup file that the journal continues. The defaults mean that there is no file.
  struct Backup {
    BackupId id;
    BackupMark mark = 0;
    TopologyPtr topology;
    Id128 shard;
  };
  JournalReplay(ShardState& state, Backup backup);

  // Both functions return false if the record is malformed.
  bool survey(std::string_view record);
  bool apply(std::string_view record);
  // Applies a topology to the keys, which belong to `shard`.
  void apply_topology(const TopologyPtr& topology, Id128 shard);

  // The last topology that was applied, and the cache's shard in it. The id is none if the shard has left.
  const TopologyPtr& topology() const { return topology_; }
  const Id128& shard() const { return shard_; }
  // A topology that the cache has decided as the authority but has not applied, or null.
  const TopologyPtr& decided_topology() const { return decided_topology_; }
  // The slots and unsharded databases in which no key of the backup file is left.
  const SlotSet& emptied_units() const { return emptied_units_; }
  bool has_arrivals() const { return has_arrivals_; }
  // The number of flushes that were left out because the file's mark is from before them.
  std::uint64_t ignored_flushes() const { return ignored_flushes_; }

 private:
  // A record of the kind kMark or kUnmarked.
  struct Marking {
    BackupMark mark = 0;
    bool has_failed = false;  // True for kUnmarked, which has none of the following fields.
    std::uint64_t process = 0;
    BackupMark mark_at_start = 0;
    bool counts = false;  // True if the flush that follows the record is applied.
  };

  void judge_markings();
  // Reads the process id at the beginning of a flush record, and returns true if the flush is left out.
  bool skips_flush(WireReader& in);
  void flush(const SlotSet& units);

  ShardState& state_;
  const BackupId backup_id_;
  const BackupMark backup_mark_;
  TopologyPtr topology_;
  Id128 shard_;
  TopologyPtr decided_topology_;
  // The ids of earlier server processes that ended with SHUTDOWN NOSAVE. Their flushes are ignored.
  std::set<std::uint64_t> discarded_processes_;
  std::vector<Marking> markings_;
  std::size_t applied_markings_ = 0;
  // A flush without a preceding kMark, as releases before 0.5.0 wrote it, always counts.
  bool next_flush_counts_ = true;
  SlotSet emptied_units_;
  bool has_arrivals_ = false;
  std::uint64_t ignored_flushes_ = 0;
};

}  // namespace ringhold
