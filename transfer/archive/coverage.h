// Which times an archive can restore, and from where each unit comes then. Pure. README.md has the rules.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "transfer/archive/catalog.h"

namespace ringhold::transfer {

// Both ends belong to it.
struct Period {
  UnixMs from = 0;
  UnixMs to = 0;
};
// The times at which it has all wanted units. Ascending, with gaps between them.
std::vector<Period> covered_periods(const std::vector<Span>& spans, const SlotSet& wanted = ~SlotSet());

// The first place after a covered `time` at which the logs of the wanted units break off and begin again:
// from the last time before it to the first one after it. Caches do not count, since they never have a log.
std::optional<Period> first_log_gap(std::vector<Span> spans, UnixMs time, const SlotSet& wanted);

// What one replay yields.
struct Pick {
  const Span* span = nullptr;
  std::map<std::uint64_t, SlotSet>
      before;      // by entry: the units that it drops, which are taken just before it
  SlotSet at_end;  // those that are taken at the cut, or at the end of the span

  SlotSet units() const;  // all that are taken
};

struct Cut {
  UnixMs time = 0;
  std::vector<Pick> picks;
  SlotSet missing;  // units that it has no state for
};

// `is_partial`: a span that ends before the time counts too. The result points into `spans`.
Cut choose_cut(const std::vector<Span>& spans, UnixMs time, bool is_partial);

}  // namespace ringhold::transfer
