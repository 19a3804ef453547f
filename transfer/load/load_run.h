// LoadRun: drives one attempt (a run) at a restore or import on all shards. It begins the job or takes it
// over from an earlier process, sends the keys in numbered batches (steps), and ends the job. The rules are
// in dataserver/load/README.md. A LoadRun may be used by only one task.
//
// Destroying a LoadRun leaves the job open, as killing the process does. Repeating the command resumes the
// job.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/tenants/tenants.h"
#include "transfer/base/progress.h"
#include "transfer/load/load_request.h"
#include "transfer/load/shard_feed.h"
#include "transfer/load/target.h"

namespace ringhold::transfer {

// An update to one shard's record of a flush, for example that the flush has been undone.
struct ShardMark {
  Id128 shard;
  FlushMark mark;
};

class LoadRun {
 public:
  struct Options {
    LoadSpec spec;  // begin() fills in `spec.run` and `spec.mode`.
    Existing existing = Existing::kRefuse;
    // How long to retry when a shard accepts no keys.
    std::chrono::microseconds timeout = limits::kShardTimeout;
    // The tenants that the load writes to. See Selection::written_tenants().
    std::vector<Tenant> tenants = {};
    // If set, the shards record whether the restore has left out users.
    std::optional<LeftOutUsers> left_out_users = {};
    // The databases whose keys may be deleted. Without --merge, the job's other databases must be empty.
    DatabaseSet replaced = {};
    // True if the job deletes or overwrites function libraries.
    bool loses_libraries = false;
    bool forgets = false;  // If true, the shards do not keep the deleted data for undo-flush.
    // Updates to the shards' records of flushes. Each is sent with the last batch for its shard.
    std::vector<ShardMark> marks = {};
    // If set, the result of Target::completed_runs() when the command began. If another load completes after
    // that, clients may write at once, so this one must not delete or overwrite keys.
    std::optional<std::set<std::uint64_t>> earlier_runs = {};
  };

  // Every function that takes a Target requires that Target::choose_job() has selected this command's job.
  //
  // Returns an error if the target has an open job of another command that conflicts with `spec`.
  static Result<void> check_no_other_job(const Target& target, const LoadSpec& spec);
  // Returns an error if begin() would refuse to load because of the target's existing keys.
  static Result<void> check_existing(const Target& target, const Options& options);
  // Returns an error if begin() would wait for a slot migration that cannot finish.
  static Result<void> check_moves_can_end(const Target& target, const LoadSpec& spec);
  // Returns the job with this name if it is open and every shard can resume it. Otherwise returns null.
  static const LoadJob* resumable(const Target& target, std::uint64_t name);

  // Begins the job from the start, which replaces any earlier attempt with the same name. Waits while the
  // job's slots are migrating. Without --merge, the job's databases are closed to clients when this returns,
  // and the first batches clear them.
  static Result<std::unique_ptr<LoadRun>> begin(Cluster& cluster, Progress& progress, const Options& options);
  // Takes over an interrupted job, and continues where it stopped. Precondition: resumable(target,
  // options.spec.name) is not null.
  static Result<std::unique_ptr<LoadRun>> resume(Cluster& cluster, Target target, const Options& options);

  const Target& target() const { return target_; }
  const LoadSpec& spec() const { return spec_; }
  std::size_t shards() const { return feeds_.size(); }
  // Returns the size at which a shard's batch of keys (a step) should be sent.
  std::size_t step_bytes() const { return step_bytes_; }
  // Returns the position in the source that the shard has stored with its last acknowledged batch. It is
  // empty until a batch with a position has been acknowledged.
  const std::string& position(std::size_t shard) const { return feeds_[shard]->position(); }
  // Returns true if the shard had already ended the job before resume(). Nothing may be sent to such a shard.
  bool is_done(std::size_t shard) const;

  StepWriter& writer(std::size_t shard) { return feeds_[shard]->writer(); }
  // Sends the content of the shard's writer as one batch, with which the shard also stores `position`. Waits
  // while too many bytes are unacknowledged.
  Result<void> send(std::size_t shard, std::string position);
  std::size_t unacknowledged_bytes(std::size_t shard) const { return feeds_[shard]->unacknowledged_bytes(); }
  // Returns an error if a shard has stopped accepting the job's batches.
  Result<void> check() const;
  // Returns true if a shard has lost acknowledged batches because it is a cache that has restarted. Starting
  // the job over may then succeed.
  bool has_lost_steps() const;
  // Waits until the shards have acknowledged all batches.
  Result<void> drain();

  // Sends the remaining content of the writers, takes the final look at the target (final_look.h), and ends
  // the job. `look` may add checks to that look. Returns the counts summed over all shards.
  using Look = std::function<Result<void>(const Target& now)>;
  Result<LoadCounts> end(const std::string& position, const Look& look = {});
  // Returns true if all shards have ended the job, even if end() has failed afterwards.
  bool has_ended() const { return has_ended_; }
  // Returns the keys that already existed during a merge, on all shards. The result is valid once end() has
  // succeeded.
  const ExistingKeys& existing_keys() const { return existing_keys_; }
  // Returns a warning if end() has succeeded without learning the counts, and otherwise an empty string.
  const std::string& counts_warning() const { return counts_warning_; }

 private:
  LoadRun(Cluster& cluster, Target target, LoadSpec spec, const Options& options, std::uint64_t token);

  void clear(const Options& options);
  Result<void> take_final_look(const std::string& position, const Look& look);

  Cluster& cluster_;
  Target target_;
  LoadSpec spec_;
  std::size_t step_bytes_;
  std::size_t window_bytes_;
  std::vector<std::unique_ptr<ShardFeed>> feeds_;
  std::vector<ShardMark> marks_;
  ExistingKeys existing_keys_;
  std::string counts_warning_;
  bool has_ended_ = false;
};

// Begins a job that closes its databases to clients, but sends nothing, so that their keys stay. It waits
// while the job's slots migrate, and sets `spec.run`. Returns the state of the shards once all have begun.
Result<Target> begin_without_steps(Cluster& cluster, Progress& progress, LoadSpec& spec);

// Runs a job that has no databases. Such a job only delivers the `marks` and the `left_out_users` of
// `options` to the shards.
Result<void> run_empty_job(Cluster& cluster, Progress& progress, const std::string& title,
                           LoadRun::Options options);

// Tells the shards to stop warning about users that a restore has left out. Returns false if no shard had
// recorded such users.
Result<bool> waive_left_out_users(Cluster& cluster, Progress& progress);

// Returns true if one shard has completed and ended a job that is still open on other shards. Such a job can
// be resumed or ended, but cannot start over.
bool is_partly_done(const Target& target);
// Returns the counts of loaded keys, summed over the shards that have the job's attempt with the id `run`.
LoadCounts counts_of(const Target& target, std::uint64_t run);

}  // namespace ringhold::transfer
