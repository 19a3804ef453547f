// Pure functions that compute which times an archive can restore, and which snapshot and log supply each unit
// at such a time. A unit is a slot or an unsharded database. README.md has the rules.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "transfer/archive/catalog.h"

namespace ringhold::transfer {

// A range of times that includes both ends.
struct Period {
  UnixMs from = 0;
  UnixMs to = 0;
};
// Returns the periods in which the archive has all `wanted` slots and databases. The periods are in ascending
// order, with gaps between them.
std::vector<Period> covered_periods(const std::vector<Span>& spans, const SlotSet& wanted = ~SlotSet());

// Returns the first gap after `time` in the archived logs of the `wanted` slots and databases. `time` must be
// restorable. The result runs from the last time before the gap to the first time after it. Caches are
// ignored, because they have no log.
std::optional<Period> first_log_gap(std::vector<Span> spans, UnixMs time, const SlotSet& wanted);

// The slots and databases that a restore takes from the replay of one snapshot and its log.
struct Pick {
  const Span* span = nullptr;
  // The slots and databases that migrated away, by the index of the log entry that deletes them. They are
  // read just before that entry is applied.
  std::map<std::uint64_t, SlotSet> before;
  // The slots and databases that are read at the restored point in time, or at the log's end if that is
  // earlier.
  SlotSet at_end;

  SlotSet units() const;  // Returns the union of `before` and `at_end`.
};

// The state of a cluster at one point in time, as the snapshots and logs from which each slot is taken.
struct Cut {
  UnixMs time = 0;
  std::vector<Pick> picks;
  SlotSet missing;  // The slots and databases for which the archive has no state at `time`.
};

// Chooses the snapshot and log (span) that supply each slot and database at `time`. If `is_partial` is true,
// logs that end before `time` are used too. The result points into `spans`.
Cut choose_cut(const std::vector<Span>& spans, UnixMs time, bool is_partial);

}  // namespace ringhold::transfer
