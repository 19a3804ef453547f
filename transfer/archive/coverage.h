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
// Returns the periods in which the archive has all `wanted` units. The periods are in ascending order, with
// gaps between them.
std::vector<Period> covered_periods(const std::vector<Span>& spans, const SlotSet& wanted = ~SlotSet());

// Returns the first gap in the logs of the `wanted` units after `time`, which must be a covered time. The
// result runs from the last time before the gap to the first time after it. Caches are ignored, because they
// have no log.
std::optional<Period> first_log_gap(std::vector<Span> spans, UnixMs time, const SlotSet& wanted);

// The units that a restore takes from the replay of one span.
struct Pick {
  const Span* span = nullptr;
  // Units that migrated away, by the index of the log entry that deletes them. They are read just before that
  // entry is applied.
  std::map<std::uint64_t, SlotSet> before;
  SlotSet at_end;  // The units that are read at the time of the cut, or at the span's end if that is earlier.

  SlotSet units() const;  // Returns all units that are taken from this span.
};

struct Cut {
  UnixMs time = 0;
  std::vector<Pick> picks;
  SlotSet missing;  // The units for which the archive has no state at `time`.
};

// Chooses the span that supplies each unit at `time`. If `is_partial` is true, spans that end before `time`
// are used too. The result points into `spans`.
Cut choose_cut(const std::vector<Span>& spans, UnixMs time, bool is_partial);

}  // namespace ringhold::transfer
