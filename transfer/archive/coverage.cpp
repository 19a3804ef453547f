#include "transfer/archive/coverage.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "common/base/bug.h"

namespace ringhold::transfer {

namespace {

// Records that a shard has stopped serving some slots or databases, because they migrate to another shard.
struct Departure {
  // The topology version in the shard's log when the slots were frozen for their hand-over. The hand-over
  // itself has a later version.
  TopologyVersion version;
  Id128 new_owner;
  // The index of the log entry that deleted the slots' keys, or 0 if the slots are only frozen.
  std::uint64_t dropped_by = 0;
};

// Tracks which slots and databases (units) one shard serves, as time advances through a snapshot's archived
// log.
class SpanState {
 public:
  explicit SpanState(const Span& span) : span_(&span), version_(span.snapshot->version) {
    for (const UnitChange& change : span.snapshot->units) apply(change);
  }

  void advance(UnixMs time) {
    for (; next_ < span_->changes.size() && span_->changes[next_]->time <= time; ++next_)
      apply(*span_->changes[next_]);
  }

  const Span& span() const { return *span_; }
  const SlotSet& served() const { return served_; }
  TopologyVersion version() const { return version_; }
  // Returns how the slot or database `unit` has left the shard. Returns null if the shard serves it, or has
  // never had it.
  const Departure* departure(std::uint32_t unit) const {
    return served_[unit] || departure_of_.empty() || departure_of_[unit] == 0
               ? nullptr
               : &departures_[departure_of_[unit] - 1];
  }

 private:
  void apply(const UnitChange& change) {
    const TopologyVersion before = std::exchange(version_, change.version);
    if (change.state == UnitChange::State::kServed) {
      served_ |= change.units;
      return;
    }
    const bool drops = change.state == UnitChange::State::kGone;
    // Maps each previous value in `departure_of_` to its new value.
    std::map<std::uint32_t, std::uint32_t> successors;
    departure_of_.resize(kUnitCount);
    for_each_unit(change.units, [&](std::uint32_t unit) {
      const Departure* fence = drops ? departure(unit) : nullptr;
      std::uint32_t& successor = successors[fence != nullptr ? departure_of_[unit] : 0];
      if (successor == 0) {
        Departure next =
            fence != nullptr ? *fence : Departure{drops ? before : change.version, change.new_owner};
        next.dropped_by = drops ? change.index : 0;
        departures_.push_back(next);
        successor = static_cast<std::uint32_t>(departures_.size());
      }
      departure_of_[unit] = successor;
    });
    served_ &= ~change.units;
  }

  const Span* span_;
  std::size_t next_ = 0;
  TopologyVersion version_;
  SlotSet served_;
  std::vector<Departure> departures_;
  // For each slot and unsharded database, its index in `departures_` plus 1, or 0. Empty until the first of
  // them leaves the shard.
  std::vector<std::uint32_t> departure_of_;
};

// The snapshot and log from which one slot or database is restored.
struct Origin {
  const SpanState* state = nullptr;  // Null if the archive does not have the slot or database.
  std::uint64_t dropped_by = 0;
};

class CoverageSweep {
 public:
  explicit CoverageSweep(const std::vector<Span>& spans) : states_(spans.begin(), spans.end()) {}

  // Advances to `time`, which must not decrease from one call to the next.
  void advance(UnixMs time, bool is_partial) {
    time_ = time;
    usable_.clear();
    for (SpanState& state : states_) {
      if (state.span().snapshot->time > time) continue;
      state.advance(time);
      usable_.push_back(&state);
    }
    is_partial_ = is_partial;
  }

  // Returns the slots and databases that some shard serves. Their state is current, because no other shard
  // accepts writes for a slot while one shard serves it.
  SlotSet served() const {
    SlotSet units;
    for (const SpanState* state : usable_) {
      if (reaches(*state)) units |= state->served();
    }
    return units;
  }

  bool is_covered(const SlotSet& wanted) const {
    bool is_covered = true;
    for_each_unit(wanted & ~served(),
                  [&](std::uint32_t unit) { is_covered = is_covered && origin(unit).state != nullptr; });
    return is_covered;
  }

  Origin origin(std::uint32_t unit) const {
    const SpanState* serving = best([&](const SpanState& state) {
      return reaches(state) && state.served()[unit] ? std::optional(state.version()) : std::nullopt;
    });
    if (serving != nullptr && !is_partial_ && !broken("unit-from-old-owner")) return {serving};
    const SpanState* departed = best([&](const SpanState& state) {
      const Departure* departure = state.departure(unit);
      return departure != nullptr ? std::optional(departure->version) : std::nullopt;
    });
    if (departed == nullptr) return {serving};
    const Departure& departure = *departed->departure(unit);
    if (broken("unit-from-old-owner") && departure.dropped_by != 0 && reaches(*departed))
      return {departed, departure.dropped_by};
    if (serving != nullptr &&
        (!is_partial_ || serving->version() > departure.version || serving->span().reaches(time_)))
      return {serving};
    // Frozen slots count as final only if the archived log reaches the time, because the hand-over may have
    // been cancelled after the end of that log.
    const bool is_final = departure.dropped_by != 0 || reaches(*departed);
    return is_partial_ || (is_final && has_not_adopted(departure)) ? Origin{departed, departure.dropped_by}
                                                                   : Origin();
  }

 private:
  bool reaches(const SpanState& state) const { return is_partial_ || state.span().reaches(time_); }

  // Returns the snapshot and log (span) with the newest topology version. Ties go to the span that reaches
  // furthest, and then to the span with the least log to replay.
  template <typename VersionOf>
  const SpanState* best(VersionOf version_of) const {
    const SpanState* best = nullptr;
    std::tuple<TopologyVersion, UnixMs, UnixMs> best_rank;
    for (const SpanState* state : usable_) {
      const std::optional<TopologyVersion> version = version_of(*state);
      if (!version) continue;
      const auto rank =
          std::tuple(*version, std::min(state->span().end_time - 1, time_), state->span().snapshot->time);
      if (best != nullptr && rank < best_rank) continue;
      best = state;
      best_rank = rank;
    }
    return best;
  }

  // Returns true if the new owner has provably not begun to serve the migrating slots yet. The proof is an
  // archived log of the new owner that begins before the hand-over and reaches the time, because that log
  // would show the slots' arrival.
  bool has_not_adopted(const Departure& departure) const {
    return std::any_of(usable_.begin(), usable_.end(), [&](const SpanState* state) {
      const SnapshotRecord& snapshot = *state->span().snapshot;
      return snapshot.shard == departure.new_owner && reaches(*state) &&
             snapshot.version <= departure.version;
    });
  }

  std::vector<SpanState> states_;
  std::vector<const SpanState*> usable_;
  UnixMs time_ = 0;
  bool is_partial_ = false;
};

}  // namespace

std::vector<Period> covered_periods(const std::vector<Span>& spans, const SlotSet& wanted) {
  std::set<UnixMs> events;
  for (const Span& span : spans) {
    events.insert({span.snapshot->time, span.end_time});
    for (const UnitChange* change : span.changes) events.insert(change->time);
  }
  std::vector<Period> periods;
  CoverageSweep sweep(spans);
  for (auto event = events.begin(); event != events.end() && std::next(event) != events.end(); ++event) {
    sweep.advance(*event, /*is_partial=*/false);
    if (!sweep.is_covered(wanted)) continue;
    if (periods.empty() || periods.back().to + 1 != *event) periods.push_back({*event, 0});
    periods.back().to = *std::next(event) - 1;
  }
  return periods;
}

std::optional<Period> first_log_gap(std::vector<Span> spans, UnixMs time, const SlotSet& wanted) {
  for (Span& span : spans) {
    if (span.snapshot->is_cache) span.end_time = std::numeric_limits<UnixMs>::max();
  }
  const std::vector<Period> periods = covered_periods(spans, wanted);
  const auto period = std::find_if(periods.begin(), periods.end(),
                                   [time](const Period& one) { return one.from <= time && time <= one.to; });
  if (period == periods.end()) return std::nullopt;
  if (std::next(period) != periods.end()) return Period{period->to, std::next(period)->from};
  // An interrupted backup may have new snapshots of some shards, but no time at which all shards can be
  // restored. That counts as a gap too.
  for (const Span& span : spans) {
    const SnapshotRecord& snapshot = *span.snapshot;
    const auto is_wanted = [&wanted](const UnitChange& change) { return (change.units & wanted).any(); };
    const auto leads_there = [&snapshot](const Span& other) {
      return other.snapshot->shard == snapshot.shard && other.snapshot->time < snapshot.time &&
             other.end_time >= snapshot.time;
    };
    if (!snapshot.is_cache && snapshot.time > period->to &&
        std::any_of(snapshot.units.begin(), snapshot.units.end(), is_wanted) &&
        std::none_of(spans.begin(), spans.end(), leads_there))
      return Period{period->to, snapshot.time};
  }
  return std::nullopt;
}

SlotSet Pick::units() const {
  SlotSet all = at_end;
  for (const auto& [index, dropped] : before) all |= dropped;
  return all;
}

Cut choose_cut(const std::vector<Span>& spans, UnixMs time, bool is_partial) {
  CoverageSweep sweep(spans);
  sweep.advance(time, is_partial);
  Cut cut{.time = time};
  std::map<const Span*, Pick> picks;
  for (std::uint32_t unit = 0; unit < kUnitCount; ++unit) {
    const Origin origin = sweep.origin(unit);
    cut.missing[unit] = origin.state == nullptr;
    if (origin.state == nullptr || (broken("moving-unit-omitted") && !origin.state->served()[unit])) continue;
    Pick& pick = picks[&origin.state->span()];
    pick.span = &origin.state->span();
    (origin.dropped_by != 0 ? pick.before[origin.dropped_by] : pick.at_end).set(unit);
  }
  for (auto& [span, pick] : picks) cut.picks.push_back(std::move(pick));
  return cut;
}

}  // namespace ringhold::transfer
