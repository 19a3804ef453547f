// Which times an archive can restore, and from where each unit comes then. Pure. README.md has the rules.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "transfer/archive/catalog.h"

namespace ringhold::transfer {

// Both ends belong to it.
struct Period {
  UnixMs from = 0;
  UnixMs to = 0;
};
// Ascending, with gaps between them.
std::vector<Period> covered_periods(const std::vector<Span>& spans);

// What one replay yields.
struct Pick {
  const Span* span = nullptr;
  std::map<std::uint64_t, SlotSet>
      before;      // by entry: the units that it drops, which are taken just before it
  SlotSet at_end;  // those that are taken at the cut, or at the end of the span
};

struct Cut {
  UnixMs time = 0;
  std::vector<Pick> picks;
  SlotSet missing;  // units that it has no state for
};

// `is_partial`: a span that ends before the time counts too. The result points into `spans`.
Cut choose_cut(const std::vector<Span>& spans, UnixMs time, bool is_partial);

}  // namespace ringhold::transfer
