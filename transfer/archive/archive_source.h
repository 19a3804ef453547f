// ArchiveSource: a Source that yields the keys that an archive holds for one point in time. The state of all
// shards at that time is called a cut (coverage.h). It may be used only from a task.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/topology/lost_shard.h"
#include "transfer/archive/coverage.h"
#include "transfer/archive/source_users.h"
#include "transfer/base/progress.h"
#include "transfer/base/records.h"

namespace ringhold::transfer {

inline constexpr std::string_view kBeforeFlush = "before-flush";
// Appended to messages that suggest an explicit time instead of kBeforeFlush. Only kBeforeFlush selects the
// flushed databases automatically.
inline constexpr std::string_view kOnlyFlushedAdvice = " (after a FLUSHDB, restore with --database)";

// Says which point in time and which databases to read from an archive.
struct CutRequest {
  // The argument of --to: a time, or kBeforeFlush. If empty, the newest restorable time is used.
  std::string to;
  // If not 0, a time by the servers' clocks that an earlier attempt has chosen. It overrides `to`.
  UnixMs time = 0;
  // True for --partial, which restores what is available even if some shards' data is missing or damaged.
  bool is_partial = false;
  // A prefix of the cluster's id. If empty, exactly one cluster in the archive must cover the time.
  std::string cluster;
  // If true and `cluster` is empty, the cluster that wrote most recently is chosen, unless only other
  // clusters cover the requested time.
  bool prefers_last_cluster = false;
  DatabaseSet databases = DatabaseSet::all();  // The databases to restore.
  // If set, only this shard's slots and databases are needed, at a time when the cluster still had the shard.
  // Afterwards, other shards have the shard's slots, without their keys.
  std::optional<LostShard> lost = {};
  // The ids of damaged snapshots, which are ignored. If read() fails on a snapshot that an older snapshot can
  // replace, it adds the id to this set, and the caller opens the source again. Null if the caller cannot
  // retry.
  std::set<std::string>* damaged = nullptr;
  // If read() fails because a restore or import was in progress at the requested time, it adds the affected
  // databases to this set. May be null.
  DatabaseSet* half_loaded = nullptr;
};

class ArchiveSource final : public Source {
 public:
  // Reads the archive's indexes, and chooses the point in time. If the archive does not cover the requested
  // time, the error names the nearest times that it covers.
  static Result<std::unique_ptr<ArchiveSource>> open(Tasks& tasks, ObjectStore& store, Progress& progress,
                                                     const CutRequest& request);

  Result<void> read(RecordSink& sink) override;
  std::uint64_t fingerprint() const override;

  const Id128& cluster() const { return cluster_; }
  const std::vector<Span>& spans() const { return spans_; }
  const Cut& cut() const { return cut_; }
  // Returns the chosen point in time, converted to the archiver's clock, which is the time that users see.
  UnixMs time_by_clock() const;
  bool has_tenants() const;
  // Returns the users at the chosen point in time, which requires one pass over the logs. If a log cannot be
  // read, a later read() fails.
  SourceUsers read_users();
  // Returns the users that read() has seen, without another pass over the logs. The result does not record
  // which tenant owns each database. Precondition: read() has succeeded.
  const SourceUsers& users_seen() const { return users_seen_; }
  // Returns the databases whose flushes count for kBeforeFlush. The databases of tenants count only if no
  // other database is requested.
  DatabaseSet databases_for_flushes() const;
  // Returns the requested databases that a flush cleared immediately after the chosen point in time.
  DatabaseSet flushed() const;
  // Returns the flushes of requested databases shortly before the chosen point in time. Their times are
  // converted to the archiver's clock.
  std::vector<Flush> flushes_just_before() const;
  // Restricts read() to these databases. Other databases are not read, and may be incomplete.
  void want_only(DatabaseSet databases) { request_.databases = databases; }

 private:
  ArchiveSource(Tasks& tasks, ObjectStore& store, Catalog catalog, CutRequest request)
      : tasks_(tasks), store_(store), catalog_(std::move(catalog)), request_(std::move(request)) {}

  Result<void> choose_cluster(Progress& progress);
  // Chooses the point in time to restore. If `explains` is true, an error names the nearest restorable times.
  // Finding them reads logs, so pass true only if the error will be shown.
  Result<void> choose_time(const Id128& cluster, bool explains = false);
  // Returns the last time before the archive shows that the cluster has given up the shard `request_.lost`.
  UnixMs last_time_with_lost_shard() const;
  SlotSet wanted_units() const {
    return units_of(request_.databases) & (request_.lost ? request_.lost->units : ~SlotSet());
  }
  Error no_matching_cluster_error(const std::vector<Id128>& clusters);
  std::vector<Flush> flushes_of_requested_databases() const;
  Error no_such_flush_error() const;
  Result<UnixMs> time_before_flush() const;
  // Formats a time by the servers' clocks as the user would type it, which is by the archiver's clock.
  std::string format_clock_time(UnixMs time) const;
  Result<void> on_damaged_snapshot(const Span& span, const Error& damage, RecordSink& sink) const;
  // Returns the nearest restorable times as "A and B", or an empty string if no time can be restored.
  std::string describe_nearest_times(UnixMs time) const;
  Error not_covered_error(UnixMs time) const;
  void warn_of_inexact_restore(Progress& progress) const;

  Tasks& tasks_;
  ObjectStore& store_;
  Catalog catalog_;
  CutRequest request_;
  Id128 cluster_;
  std::vector<Span> spans_;
  Cut cut_;
  Result<void> users_read_result_;
  SourceUsers users_seen_;
};

}  // namespace ringhold::transfer
