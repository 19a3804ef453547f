// The whole course of a restore, or of an import that does not follow its source:
//
//   look at the target ─▶ check the source ─▶ plan ─▶ begin the job, or go on with it ─▶ send ─▶ end
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "transfer/base/report.h"
#include "transfer/load/load_plan.h"

namespace ringhold::transfer {

// When a command counts as a repetition of a completed one with the same words.
enum class SameLoad : std::uint8_t {
  kByFingerprint,
  kByMoment,  // an archive may have got other objects for the same moment
  kAlways,    // --to '5 minutes ago'
};

struct OpenedSource {
  std::unique_ptr<Source> source;
  // The moment that it shows, if that is known. A repeated command gets it back, and must open the same.
  UnixMs moment = 0;
  UnixMs moment_by_clock = 0;  // the same for people, and for --ttl remaining
  bool is_foreign = false;     // see FitCheck::Options::builds_values
  // The source changes while it is read, so a repeated command cannot go on where the last one was.
  bool is_live = false;
  SameLoad same_if = SameLoad::kByFingerprint;
  // It shows an earlier state of a Ringhold, so loading more than was meant takes back writes.
  bool is_past = false;
  SourceScope scope = {};
  // In place of the request's.
  std::optional<Selection> selection;
  // If set, it is called when the source has been read once. It may refuse the load, or add to its options.
  std::function<Result<void>(const Target&, const Contents&, LoadRun::Options&)> after_check = {};
  // For the dry run of an import that follows: it makes and checks the plan.
  std::function<Result<LoadPlan>(const Target&, const Contents&, Report&)> own_plan = {};
  // If set, it adds to the report how to get at the content that a merge has not loaded.
  std::function<void(const Target&, const LoadPlan&, Report&)> advise = {};
  std::vector<ShardMark> marks = {};  // see LoadRun::Options
};

// `moment`: of the job that is gone on with; 0 for a new one.
using OpenSource = std::function<Result<OpenedSource>(const Target& target, UnixMs moment)>;

// What cannot be loaded is a Report::failure, with the lines that name it.
Result<Report> load_source(Cluster& cluster, Progress& progress, const LoadRequest& request,
                           const OpenSource& open);

}  // namespace ringhold::transfer
