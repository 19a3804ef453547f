#include "transfer/archive/nearest_times.h"

#include <algorithm>
#include <limits>
#include <map>
#include <optional>
#include <utility>

#include "cluster/peer/messages.h"
#include "common/base/text.h"
#include "transfer/archive/coverage.h"
#include "transfer/archive/span_reading.h"

namespace ringhold::transfer {

namespace {

constexpr UnixMs kEndOfAllTimes = std::numeric_limits<UnixMs>::max();

// Facts about a snapshot's archived log that only its entries reveal. A damaged log is used as far as it can
// be read.
struct SpanFacts {
  UnixMs first_write = 0;
  // The periods in which a restore or import had filled the databases only partly.
  std::vector<Period> loads;
};

bool has_load_command(std::string_view payload) {
  if (payload.empty() || static_cast<PayloadKind>(payload.front()) != PayloadKind::kCommands) return false;
  BatchReader batch(payload);
  for (BatchCommand command; batch.next(command);) {
    if (equals_ignore_case(first_arguments(command.arguments).front(), "load")) return true;
  }
  return false;
}

class TimeSearch {
 public:
  TimeSearch(Tasks& tasks, ObjectStore& store, const std::vector<Span>& spans, DatabaseSet databases)
      : tasks_(tasks),
        store_(store),
        spans_(spans),
        databases_(databases),
        covered_(covered_periods(spans, units_of(databases))) {}

  std::optional<UnixMs> at_or_before(UnixMs time) {
    for (auto period = covered_.rbegin(); period != covered_.rend(); ++period) {
      for (time = std::min(time, period->to); time >= std::max<UnixMs>(period->from, 1);) {
        const std::optional<Period> refused = refused_around(time);
        if (!refused) return time;
        time = refused->from - 1;
      }
    }
    return std::nullopt;
  }

  std::optional<UnixMs> at_or_after(UnixMs time) {
    for (const Period& period : covered_) {
      for (time = std::max(time, period.from); time <= period.to;) {
        const std::optional<Period> refused = refused_around(time);
        if (!refused) return time;
        time = std::min(refused->to, period.to) + 1;
      }
    }
    return std::nullopt;
  }

 private:
  // Returns a period that contains `time` and cannot be restored, or nullopt if `time` can be restored.
  std::optional<Period> refused_around(UnixMs time) {
    UnixMs first_write = kEndOfAllTimes;
    for (const Pick& pick : choose_cut(spans_, time, /*is_partial=*/false).picks) {
      if ((pick.units() & units_of(databases_)).none()) continue;
      const auto [known, is_new] = facts_.try_emplace(pick.span);
      if (is_new) known->second = read_facts(*pick.span);
      first_write = std::min(first_write, known->second.first_write);
      for (const Period& load : known->second.loads) {
        if (load.from <= time && time <= load.to) return load;
      }
    }
    return time < first_write ? std::optional(Period{0, first_write - 1}) : std::nullopt;
  }

  SpanFacts read_facts(const Span& span) {
    SpanReading reading(tasks_, store_, span, [](std::uint64_t /*bytes*/) {});
    const Result<std::unique_ptr<ShardReplay>> loaded = reading.load_header();
    if (!loaded) return {};
    ShardReplay& replay = **loaded;
    SpanFacts facts{.first_write = span.snapshot->objects.count > 0 ? 0 : kEndOfAllTimes};
    bool is_loading = false;
    const auto record = [&](UnixMs time) {
      const bool was_loading = std::exchange(is_loading, !check_not_half_loaded(replay.jobs(), databases_));
      if (is_loading && !was_loading) facts.loads.push_back({time, std::max(time, span.end_time - 1)});
      if (was_loading && !is_loading) facts.loads.back().to = time - 1;
    };
    record(span.snapshot->time);
    if (span.snapshot->is_cache || !scan(reading, replay, facts) || !reading.load_keys(replay)) return facts;
    static_cast<void>(reading.visit_entries([&](const raft::Entry& entry) {
      const UnixMs time = replay.time_of(entry);
      if (!replay.apply(entry)) return false;
      record(time);
      return true;
    }));
    return facts;
  }

  // Sets the time of the first write, and returns true if the log contains a LOAD command.
  static bool scan(SpanReading& reading, const ShardReplay& header, SpanFacts& facts) {
    PayloadJoiner joiner = header.scanner_state().joiner;
    bool has_load = false;
    static_cast<void>(reading.visit_entries([&](const raft::Entry& entry) {
      std::string joined;
      const std::string_view payload = joiner.take(entry, joined);
      const UnixMs time = time_brought_by(payload);
      if (time > 0 && facts.first_write == kEndOfAllTimes) facts.first_write = time;
      has_load = has_load_command(payload);
      return !has_load;
    }));
    return has_load;
  }

  Tasks& tasks_;
  ObjectStore& store_;
  const std::vector<Span>& spans_;
  DatabaseSet databases_;
  std::vector<Period> covered_;
  std::map<const Span*, SpanFacts> facts_;
};

}  // namespace

std::vector<UnixMs> nearest_restorable(Tasks& tasks, ObjectStore& store, const std::vector<Span>& spans,
                                       DatabaseSet databases, UnixMs time) {
  TimeSearch search(tasks, store, spans, databases);
  std::vector<UnixMs> times;
  for (const std::optional<UnixMs>& found : {search.at_or_before(time - 1), search.at_or_after(time + 1)}) {
    if (found) times.push_back(*found);
  }
  return times;
}

}  // namespace ringhold::transfer
