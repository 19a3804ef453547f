// LoadRun: this process's part in the job of a load, at all shards: it begins the job or takes it over, sends
// steps, and ends it. dataserver/load/README.md has the rules. For code in one task.
//
// Destroying it leaves the job open, as a kill does: the same command goes on with it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/base/tenants.h"
#include "transfer/base/progress.h"
#include "transfer/load/load_request.h"
#include "transfer/load/shard_feed.h"
#include "transfer/load/target.h"

namespace ringhold::transfer {

struct ShardMark {
  Id128 shard;
  FlushMark mark;
};

class LoadRun {
 public:
  struct Options {
    LoadSpec spec;  // without its run and mode
    Existing existing = Existing::kRefuse;
    std::chrono::microseconds patience = limits::kShardPatience;  // with a shard that takes no steps
    std::vector<Tenant> tenants = {};                             // Selection::written_tenants
    std::optional<LeftOutUsers> left_out_users = {};              // for the shards to remember
    DatabaseSet replaced = {};  // unless it merges, its other databases must be empty
    bool loses_libraries = false;
    bool forgets = false;               // what it deletes is not to be kept
    std::vector<ShardMark> marks = {};  // for the last steps
  };

  // In each Target, the job of this command must have been chosen.
  //
  // The error if the target has an open job of another command that this one cannot run beside.
  static Result<void> check_no_other_job(const Target& target, const LoadSpec& spec);
  // The error if begin() would refuse the target's keys.
  static Result<void> check_existing(const Target& target, const Options& options);
  // The error if begin() would wait in vain for slots to move.
  static Result<void> check_moves_can_end(const Target& target, const LoadSpec& spec);
  // The job of that name, if it is open and resume() can go on with it at each shard; else null.
  static const LoadJob* resumable(const Target& target, std::uint64_t name);

  // Begins a new run, also in place of an earlier one of the same name. It waits while the job's slots move.
  // Unless it merges, the databases are closed when it returns, and its first steps clear them.
  static Result<std::unique_ptr<LoadRun>> begin(Cluster& cluster, Progress& progress, const Options& options);
  // Precondition: resumable(target, options.spec.name).
  static Result<std::unique_ptr<LoadRun>> resume(Cluster& cluster, Target target, const Options& options);

  const Target& target() const { return target_; }
  const LoadSpec& spec() const { return spec_; }
  std::size_t shards() const { return feeds_.size(); }
  // A step is full at this size.
  std::size_t step_bytes() const { return step_bytes_; }
  // The position of the shard's last acknowledged step; empty before the first that has one.
  const std::string& position(std::size_t shard) const { return feeds_[shard]->position(); }
  // Whether the shard had ended the run before resume(). It must get no steps.
  bool is_done(std::size_t shard) const;

  StepWriter& writer(std::size_t shard) { return feeds_[shard]->writer(); }
  // Sends what the writer has as one step, which stores `position` with it. Waits while much is
  // unacknowledged.
  Result<void> send(std::size_t shard, std::string position);
  std::size_t unacknowledged_bytes(std::size_t shard) const { return feeds_[shard]->unacknowledged_bytes(); }
  // The error of a shard that takes no more steps.
  Result<void> check() const;
  // Whether beginning anew may help after an error: a cache has restarted.
  bool has_lost_steps() const;
  // Waits until all steps are acknowledged.
  Result<void> drain();

  // Sends each shard its last step, with what its writer has, and then ends the job. Returns the sums of all
  // shards.
  Result<LoadCounts> end(const std::string& position);
  // What a merge has met at all shards, once end() has succeeded.
  const ExistingKeys& existing_keys() const { return existing_keys_; }

 private:
  LoadRun(Cluster& cluster, Target target, LoadSpec spec, const Options& options, std::uint64_t token);

  void clear(const Options& options);

  Cluster& cluster_;
  Target target_;
  LoadSpec spec_;
  std::size_t step_bytes_;
  std::size_t window_bytes_;
  std::vector<std::unique_ptr<ShardFeed>> feeds_;
  std::vector<ShardMark> marks_;
  ExistingKeys existing_keys_;
};

// Begins a job that closes its databases, and sends no step, so their keys stay. It waits while the job's
// slots move, and sets `spec.run`. Returns the target as it is once all shards have begun.
Result<Target> begin_without_steps(Cluster& cluster, Progress& progress, LoadSpec& spec);

// Runs a job without databases, for what `options` adds to its steps.
Result<void> run_empty_job(Cluster& cluster, Progress& progress, const std::string& title,
                           LoadRun::Options options);

// Tells the shards that the users which a restore has left out are not wanted. False if none had any.
Result<bool> waive_left_out_users(Cluster& cluster, Progress& progress);

// Whether some shard has ended a run as done that others have open. Then it can only be ended, or gone on
// with.
bool is_partly_done(const Target& target);
// The sums of the shards that have this run.
LoadCounts counts_of(const Target& target, std::uint64_t run);

}  // namespace ringhold::transfer
