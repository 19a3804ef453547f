// Runs a whole restore, or an import without --follow, in these stages:
//
//   look at the target ─▶ check the source ─▶ plan ─▶ begin the job, or go on with it ─▶ send ─▶ look ─▶ end
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "transfer/base/report.h"
#include "transfer/load/load_plan.h"

namespace ringhold::transfer {

// Says how to decide whether a command repeats a completed job that had the same command line.
enum class SameLoad : std::uint8_t {
  kByFingerprint,
  kByMoment,  // Compare the point in time, because the archive may have new objects for the same time.
  kByFlush,   // Like kByMoment, but another point in time is another flush, which the user means to undo too.
  kAlways,    // Always a repetition. This is used for relative times, such as --to '5 minutes ago'.
};

struct OpenedSource {
  std::unique_ptr<Source> source;
  // The point in time that the source represents, or 0 if it is unknown. When the job is resumed, this value
  // is passed to OpenSource, which must open the same point in time.
  UnixMs moment = 0;
  // `moment`, converted to the wall clock that users see. It is used in messages and for --ttl remaining.
  UnixMs moment_by_clock = 0;
  // True if Ringhold has not written the source. See FitCheck::Options::builds_values.
  bool is_foreign = false;
  // True if the source changes while it is read. An interrupted import of such a source cannot be resumed.
  bool is_live = false;
  bool may_repeat_keys = false;  // True if the source may yield a key twice.
  // The clock by which the source's keys expire, or nullopt if that is the target's own clock. The keys of a
  // live source keep their time to live. Other keys keep their expiry times.
  std::optional<ClockOffset> clock = {};
  SameLoad same_if = SameLoad::kByFingerprint;
  // True if the source is an earlier state of a Ringhold cluster. Loading more databases than the user
  // intended would then undo writes.
  bool is_earlier_state = false;
  SourceScope scope = {};
  // If set, this replaces the selection of the request.
  std::optional<Selection> selection;
  // If set, this is called after the source has been checked. It may refuse to load the source, or add to the
  // options of the LoadRun.
  std::function<Result<void>(const Target&, const Contents&, LoadRun::Options&)> after_check = {};
  // If set, this builds and checks the plan instead of make_plan(). The dry run of `import --follow` uses it.
  std::function<Result<LoadPlan>(const Target&, const Contents&, Report&)> own_plan = {};
  // If set, this adds advice to the report on how to retrieve the values that a merge has not loaded.
  std::function<void(const Target&, const LoadPlan&, Report&)> advise = {};
  // Updates to the shards' records of flushes. See LoadRun::Options::marks.
  std::vector<ShardMark> marks = {};
  // If set, this is called when the plan has been accepted, before any key is deleted or sent.
  std::function<Result<void>()> before_load = {};
};

// Opens the source. `moment` is the point in time of the job that is being resumed, or 0 for a new job.
using OpenSource = std::function<Result<OpenedSource>(const Target& target, UnixMs moment)>;

// Checks the source and loads it. If the cluster cannot hold the source, or the plan is refused, the result
// is a Report with `failure` set, whose lines give the details.
Result<Report> load_source(Cluster& cluster, Progress& progress, const LoadRequest& request,
                           const OpenSource& open);

}  // namespace ringhold::transfer
