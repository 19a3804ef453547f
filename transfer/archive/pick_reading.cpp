#include "transfer/archive/pick_reading.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "transfer/archive/open_locks.h"
#include "transfer/archive/span_reading.h"
#include "transfer/files/store_records.h"

namespace ringhold::transfer {

namespace {

// Estimates the work of reading one shard, as the size of its snapshot and of the logs that begin before the
// restored point in time.
std::uint64_t weight_of(const Pick& pick, UnixMs time) {
  std::uint64_t bytes = 1 + pick.span->snapshot->objects.bytes;
  for (const Span::Log& log : pick.span->logs) {
    bytes += log.record->objects.bytes;
    if (log.record->last_time > time) break;
  }
  return bytes;
}

class PickReading {
 public:
  PickReading(Tasks& tasks, ObjectStore& store, const Pick& pick, UnixMs time, const PickOptions& options,
              RecordSink& sink, OpenLocks& open_locks, ShardKeys::Scale scale)
      : pick_(pick),
        time_(time),
        options_(options),
        sink_(sink),
        open_locks_(open_locks),
        scale_(scale),
        wanted_(units_of(options.databases)),
        reading_(tasks, store, *pick.span, [this](std::uint64_t bytes) { on_bytes(bytes); }) {}

  Result<void> run() {
    Result<std::unique_ptr<ShardReplay>> loaded = reading_.load_header();
    if (!loaded) return tolerate(loaded.error());
    replay_ = std::move(*loaded);
    return needs_replay() ? replay() : stream();
  }

  // Returns the shard's replayed state, or null if even the snapshot's header could not be read.
  ShardReplay* state() const { return replay_.get(); }

 private:
  Result<void> tolerate(const Error& damage) { return options_.on_damaged_snapshot(*pick_.span, damage); }

  Result<void> check_whole() {
    Result<void> whole = check_not_half_loaded(replay_->jobs(), options_.databases, options_.half_loaded);
    if (!whole) options_.on_unrestorable_time();
    return whole;
  }

  // In the progress display, the replay counts as the first half of the work, and yielding the keys as the
  // second half.
  void on_bytes(std::uint64_t bytes) {
    bytes_ = std::min(bytes_ + bytes, scale_.share);
    sink_.advance(scale_.done + bytes_ / 2, scale_.total);
  }

  bool needs_replay() {
    if (pick_.span->snapshot->is_cache) return false;
    bool is_needed = pick_.span->snapshot->objects.count == 0 || replay_->locks().any();
    const Result<void> read = reading_.visit_entries([&](const raft::Entry& entry) {
      if (replay_->time_of(entry) > time_) return false;
      is_needed = is_needed || !changes_nothing(entry);
      return !is_needed;
    });
    bytes_ = 0;
    return is_needed || !read;
  }

  Result<void> stream() {
    if (Result<void> whole = check_whole(); !whole) return whole;
    ShardKeys keys(sink_, pick_.at_end & wanted_, replay_->jobs(), scale_);
    Result<void> read = yield_backup(reading_.open_snapshot(), reading_.snapshot_name(), keys);
    return read || keys.has_failed() ? read : tolerate(read.error());
  }

  Result<void> replay() {
    // If the snapshot is damaged, skip the log, because its entries would be applied to the wrong values.
    if (const Result<void> loaded = reading_.load_keys(*replay_); !loaded) {
      const Result<void> tolerated = tolerate(loaded.error());
      return tolerated ? stream() : tolerated;
    }
    auto drop = pick_.before.begin();
    Result<void> yielded;
    const Result<void> read = reading_.visit_entries([&](const raft::Entry& entry) -> Result<bool> {
      if (replay_->time_of(entry) > time_) return false;
      if (drop != pick_.before.end() && drop->first == entry.position.index.value) {
        yielded = yield((drop++)->second, {scale_.done + bytes_ / 2, 0, scale_.total});
        if (!yielded) return false;
      }
      const Result<void> applied = replay_->apply(entry);
      return applied ? Result<bool>(true) : applied.error();
    });
    if (!yielded) return yielded;
    if (!read && !options_.is_partial)
      return Error{read.error().message + "; to take the log up to there, say --partial"};
    if (!read)
      sink_.warn(fmt::format("the log of shard '{}' ends early: {}", pick_.span->snapshot->shard_name,
                             read.error().message));
    SlotSet rest = pick_.at_end;
    for (; drop != pick_.before.end(); ++drop) rest |= drop->second;
    if (Result<void> whole = check_whole(); !whole) return whole;
    open_locks_.take_locked(*replay_, rest & wanted_);
    return yield(read ? rest : rest & replay_->units(),
                 {scale_.done + scale_.share / 2, scale_.share / 2, scale_.total});
  }

  Result<void> yield(const SlotSet& units, ShardKeys::Scale scale) {
    if ((units & ~replay_->units()).any()) {
      return Error{fmt::format("after entry {}, shard '{}' lacks slots that the archive's index gives it",
                               replay_->position().index.value, pick_.span->snapshot->shard_name)};
    }
    ShardKeys keys(sink_, units & wanted_, replay_->jobs(), scale);
    return yield_keys(replay_->store(), units & wanted_, replay_->log_time(), keys);
  }

  const Pick& pick_;
  UnixMs time_;
  const PickOptions& options_;
  RecordSink& sink_;
  OpenLocks& open_locks_;
  ShardKeys::Scale scale_;
  SlotSet wanted_;
  SpanReading reading_;
  std::unique_ptr<ShardReplay> replay_;
  std::uint64_t bytes_ = 0;
};

}  // namespace

Result<void> read_picks(Tasks& tasks, ObjectStore& store, const Cut& cut, const PickOptions& options,
                        RecordSink& sink) {
  const SlotSet wanted = units_of(options.databases);
  std::vector<const Pick*> picks;
  ShardKeys::Scale scale;
  for (const Pick& pick : cut.picks) {
    if ((pick.units() & wanted).none()) continue;
    picks.push_back(&pick);
    scale.total += weight_of(pick, cut.time);
  }
  // Take the function libraries from a shard that owns keys. Every such shard has all libraries, but a shard
  // without keys is not told of changes.
  const auto rank = [&cut](const Pick* pick) {
    return std::pair(pick->at_end.any(), std::min(pick->span->end_time, cut.time + 1));
  };
  const Pick* with_functions = nullptr;
  FunctionLibraries::Codes libraries;
  bool has_begun = false;
  OpenLocks open_locks;
  for (const Pick* pick : picks) {
    scale.done += std::exchange(scale.share, weight_of(*pick, cut.time));
    PickReading reading(tasks, store, *pick, cut.time, options, sink, open_locks, scale);
    if (Result<void> read = reading.run(); !read) return read;
    if (reading.state() == nullptr) continue;
    open_locks.take_outcomes(*reading.state());
    if (const TopologyPtr topology = reading.state()->scanner_state().topology) options.on_topology(topology);
    has_begun =
        has_begun || pick->span->snapshot->objects.count > 0 || reading.state()->scanner_state().time > 0;
    if (with_functions != nullptr && rank(pick) <= rank(with_functions)) continue;
    with_functions = pick;
    libraries = reading.state()->libraries();
  }
  if (!picks.empty() && with_functions == nullptr)
    return Error{"no snapshot of that time can be read: choose an earlier one (--to)"};
  // A log that starts at its first entry covers all earlier times too. Refuse those times, because --replace
  // would only empty the cluster.
  if (!picks.empty() && !has_begun) {
    options.on_unrestorable_time();
    return Error{"nothing had been written to the cluster by that time: choose a later one (--to)"};
  }
  if (Result<void> yielded = open_locks.yield(sink, {scale.total, 0, scale.total}); !yielded) return yielded;
  for (const auto& [name, code] : libraries) {
    if (Result<void> taken = sink.take_library(code); !taken) return taken;
  }
  return {};
}

}  // namespace ringhold::transfer
