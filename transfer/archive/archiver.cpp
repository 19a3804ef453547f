#include "transfer/archive/archiver.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "common/base/text.h"
#include "dataserver/archive/archive_replies.h"
#include "transfer/archive/cache_archiver.h"
#include "transfer/archive/claims.h"
#include "transfer/archive/coverage.h"
#include "transfer/archive/lone_users.h"
#include "transfer/archive/open_load.h"
#include "transfer/archive/retention.h"
#include "transfer/base/report.h"
#include "transfer/base/times.h"

namespace ringhold::transfer {

namespace {

constexpr auto kSnapshotInterval = std::chrono::hours(24);
constexpr auto kCacheInterval = std::chrono::hours(1);
constexpr UnixMs kPruneIntervalMs = std::chrono::milliseconds(std::chrono::minutes(10)).count();
constexpr UnixMs kFullPruneIntervalMs = 30'000;

// Deletes the backups that are older than --keep. Returns the number of deleted volumes (folders of objects).
Result<std::size_t> prune_archive(Cluster& cluster, ArchiveWriter& writer, const Layout& layout,
                                  const ArchiverOptions& options) {
  if (!options.keep) return std::size_t{0};
  // During an unfinished restore or import, the newest backups lack keys, and the older backups may be the
  // source of the restore.
  if (const std::optional<LoadJob> load = unfinished_load(cluster, layout))
    return Error{fmt::format("`ringhold {}` has not ended", load->spec.title)};
  return prune(cluster.tasks(), writer.store(), writer.cluster(), *options.keep);
}

class Archiver {
 public:
  Archiver(Cluster& cluster, ArchiveWriter& writer, Progress& progress, const ArchiverOptions& options,
           Layout layout)
      : tasks_(cluster.tasks()),
        options_(options),
        layout_(std::move(layout)),
        run_{cluster, writer, progress} {
    run_.claim = {.archive = options.name
                                 ? claim_id(*options.name, 0, options.follows)
                                 : claim_id(writer.store().location(), writer.archive_id(), options.follows),
                  .token = tasks_.world().rng.next() | 1U,
                  .follows = options.follows};
    run_.no_snapshot = options.no_snapshot;
    run_.snapshot_interval = options.snapshot_interval.value_or(kSnapshotInterval);
    run_.cache_interval = options.snapshot_interval.value_or(kCacheInterval);
    run_.give_up_after = options.give_up_after.value_or(limits::kDefaultGiveUpTime);
    run_.change_seen_at = tasks_.now();
    update_note({});
    for (const Span& span : writer.catalog().spans(writer.cluster()))
      run_.claim.time = std::max(run_.claim.time, span.end_time);
    target_time_ = run_.claim.time + 1;
    // When a continuous backup resumes, a shard that the archive does not know must have joined the cluster
    // in the meantime. Such a shard is archived from the start of its log, so that the archive has no gap.
    if (options.follows && run_.claim.time != 0) return;
    for (const ShardName& shard : layout_.shards) first_shards_.insert(shard.id);
  }

  Result<Archived> run() {
    // Write an index first, so that an unwritable archive is reported immediately.
    if (const Result<void> published = run_.writer.publish(); !published)
      return run_.store_failed(published.error(), index_failures_);
    if (const Result<void> ready = options_.follows ? Result<void>() : find_target_time(); !ready)
      return ready.error();
    if (const Result<void> kept = archive_users(); !kept) return kept.error();
    run_.progress.begin("copying");
    auto watcher = tasks_.spawn([this] { watch_layout(); });
    Result<void> ended = options_.follows ? follow() : back_up_once();
    watcher.reset();  // Otherwise the watcher would restart the shards' archivers.
    if (ended && !options_.follows) ended = finish_backup();
    if (!ended) return ended.error();
    return Archived{newest_by_clock(), run_.writer.bytes_written(), layout_.shards.size(), pruned_};
  }

  bool lacks_room() const { return run_.lacks_room; }

 private:
  struct ArchivedShard {
    // Null if the archiver has not started yet, or the shard is a cache.
    std::unique_ptr<ShardArchiver> archiver;
    std::optional<Error> trouble;  // The error that has prevented the shard's archiver from starting.
    MonoTime trouble_since{};
    bool is_cache = false;
    std::unique_ptr<Task> starter;
  };

  // Finds the time, by the servers' clocks, that the backup must reach in order to contain every write that
  // was acknowledged before it began.
  Result<void> find_target_time() {
    return tasks_.run_all(
        layout_.shards.size(), limits::kShardsAtOnce, [this](std::size_t index) -> Result<void> {
          if (layout_.units_of(index).none()) return {};
          const Result<ShardInfo> info = ShardLink(run_.cluster, layout_.shards[index]).info();
          if (info) run_.claim.time = std::max(run_.claim.time, info->time);
          target_time_ = std::max(target_time_, run_.claim.time);
          // A failure does not matter if the topology has changed, because the shard may have left.
          const Result<Layout> now = info ? layout_ : run_.cluster.layout();
          return info || (now && now->version() != layout_.version()) ? Result<void>() : info.error();
        });
  }

  // Returns the archived snapshot and log from which to continue archiving the shard's log. A backup without
  // --follow continues only a backup that was interrupted recently.
  std::optional<Span> last_span(const Id128& shard) const {
    std::optional<Span> last;
    for (Span& span : run_.writer.catalog().spans(run_.writer.cluster())) {
      if (span.snapshot->shard != shard || span.logs.empty()) continue;
      if (!last ||
          std::pair(span.end_time, span.snapshot->time) > std::pair(last->end_time, last->snapshot->time))
        last = std::move(span);
    }
    if (!last || options_.follows) return last;
    const Volume& volume = *last->logs.back().volume;
    const bool is_recent =
        std::chrono::milliseconds(tasks_.wall_ms() - volume.written_at) < limits::kArchiveClaimTime;
    return !volume.is_finished && is_recent && !options_.no_snapshot ? last : std::nullopt;
  }

  void start(ArchivedShard& member, const ShardName& shard) {
    for (member.trouble_since = tasks_.now();; tasks_.sleep(limits::kArchivePullInterval)) {
      const Result<ShardInfo> info = ShardLink(run_.cluster, shard).info();
      member.trouble = info ? std::nullopt : std::optional(info.error());
      if (!info) continue;
      member.is_cache = !info->is_durable;
      if (member.is_cache && caches_ == nullptr) caches_ = std::make_unique<CacheArchiver>(run_);
      if (member.is_cache) return;
      if (options_.follows && info->claims.contains(run_.claim.archive)) resume_claim();
      const std::optional<Span> last = last_span(info->shard);
      member.archiver = std::make_unique<ShardArchiver>(run_, shard, *info, last ? &*last : nullptr,
                                                        !first_shards_.contains(shard.id));
      return;
    }
  }

  // A continuous backup that had stopped is still behind, so its restart must not end the alert.
  void resume_claim() {
    const Catalog& catalog = run_.writer.catalog();
    const std::vector<Period> periods = covered_periods(catalog.spans(run_.writer.cluster()));
    if (!periods.empty() && run_.claim.backup_at == 0)
      run_.claim.backup_at = catalog.clock_at_time(run_.writer.cluster(), periods.back().to);
  }

  Result<void> archive_users() {
    if (layout_.topology != nullptr || options_.is_temporary) return {};
    return archive_lone_users(run_.cluster, run_.writer.store(), run_.writer.cluster(), lone_users_);
  }

  void watch_layout() {
    for (;;) {
      const auto is_listed = [this](const std::string& id) {
        return std::any_of(layout_.shards.begin(), layout_.shards.end(),
                           [&id](const ShardName& shard) { return shard.id == id; });
      };
      std::erase_if(archived_shards_, [&](const auto& item) {
        return item.second.archiver != nullptr ? item.second.archiver->has_left() : !is_listed(item.first);
      });
      for (const ShardName& shard : layout_.shards) {
        const auto [found, is_new] = archived_shards_.try_emplace(shard.id);
        if (is_new)
          found->second.starter =
              tasks_.spawn([this, &member = found->second, shard] { start(member, shard); });
      }
      run_.buffer_bytes = std::min(limits::object_bytes, limits::kLogBuffersBytes / layout_.shards.size());
      tasks_.sleep(limits::kArchivePullInterval);
      Result<Layout> layout = run_.cluster.layout();
      if (!layout) continue;
      answered_round_ = run_.round;
      const bool is_same = layout->topology == nullptr ? layout_.topology == nullptr
                                                       : layout->topology->cluster == run_.writer.cluster();
      if (is_same) layout_ = std::move(*layout);
      // After a failure, the next poll tries again.
      if (is_same && options_.follows) static_cast<void>(archive_users());
      // A missing topology is not an error, because a server has none just after it has started.
      if (!is_same && layout->topology != nullptr)
        run_.fatal = Error{fmt::format("{} belongs to another cluster now: repeat the command",
                                       run_.cluster.address().text())};
    }
  }

  bool has_logs() const {
    return std::any_of(archived_shards_.begin(), archived_shards_.end(),
                       [](const auto& item) { return item.second.archiver != nullptr; });
  }

  // True if the archive has a starting snapshot for every shard.
  bool have_all_snapshots() const {
    return !archived_shards_.empty() &&
           std::all_of(archived_shards_.begin(), archived_shards_.end(), [this](const auto& item) {
             const ArchivedShard& member = item.second;
             return member.is_cache ? caches_->sets() > 0
                                    : member.archiver != nullptr && member.archiver->has_history();
           });
  }
  bool is_round_over() const {
    return std::all_of(archived_shards_.begin(), archived_shards_.end(), [this](const auto& item) {
      const ShardArchiver* shard = item.second.archiver.get();
      return shard == nullptr || !shard->has_history() || shard->trouble() || shard->has_left() ||
             shard->round() >= run_.round;
    });
  }

  // Makes every shard's archiver acknowledge the stored entries and fetch the new entries once. It waits only
  // briefly for a shard that is slow or down.
  Result<void> run_round(bool uploads) {
    ++run_.round;
    if (uploads) run_.upload_round = run_.round;
    const UnixMs before = tasks_.wall_ms();
    const UnixMs seen = run_.claim.time;
    tasks_.wait_for([this] { return is_round_over() || run_.fatal; }, limits::kArchivePullInterval);
    if (run_.fatal) return *run_.fatal;
    const bool has_new_set =
        caches_ != nullptr && std::exchange(sets_seen_, caches_->sets()) != caches_->sets();
    const bool are_in_step =
        std::any_of(archived_shards_.begin(), archived_shards_.end(), [this](const auto& item) {
          return item.second.archiver != nullptr && item.second.archiver->round() == run_.round;
        });
    if (are_in_step && is_round_over() && run_.claim.time > seen)
      run_.writer.compare_clocks(run_.claim.time, before, tasks_.wall_ms());
    // The cluster is idle, so the archive already has the current keys. Report the backup as current,
    // although the newest stored entries are older than this time.
    if (are_in_step && is_round_over() && idle_pause().count() > 0)
      run_.claim.backup_at = run_.writer.catalog().clock_at_time(run_.writer.cluster(), seen);
    if (!uploads && !has_new_set) return {};
    if (caches_ != nullptr && has_logs()) caches_->extend_to(run_.claim.time);
    return publish();
  }

  Result<void> publish() {
    // Compute the restorable periods first. Records that are added while the indexes are being written count
    // only for the next call.
    const std::vector<Period> periods = covered_periods(run_.writer.catalog().spans(run_.writer.cluster()));
    if (const Result<void> published = run_.writer.publish(); !published)
      return run_.store_failed(published.error(), index_failures_);
    index_failures_ = {};
    published_at_ = tasks_.now();
    newest_restorable_time_ = periods.empty() ? 0 : periods.back().to;
    // What the archive had before this run says nothing about how far a new continuous backup is behind.
    if (options_.follows && newest_restorable_time_ >= target_time_) run_.claim.backup_at = newest_by_clock();
    update_note(periods);
    return {};
  }

  void update_note(const std::vector<Period>& periods) {
    if (options_.is_temporary) return;
    ArchiveNote note{run_.writer.store().location()};
    if (!periods.empty()) {
      const UnixMs from = periods.back().from;
      const UnixMs by_clock =
          from == 0 ? 1 : run_.writer.catalog().clock_at_time(run_.writer.cluster(), from);
      note.covers_from = std::max({UnixMs{1}, by_clock, std::min(kept_since_, newest_by_clock())});
    }
    run_.note = encode_archive_note(note);
  }

  // Returns the pause between uploads while the cluster is idle. Returns 0 unless the archive has every
  // change and nothing has changed for a while.
  std::chrono::microseconds idle_pause() const {
    const std::chrono::microseconds pause = idle_upload_pause(tasks_.now() - run_.change_seen_at);
    const bool is_idle =
        pause.count() > 0 && newest_restorable_time_ >= std::max(target_time_, run_.changed_at) &&
        index_failures_.count == 0 && has_logs() && have_all_snapshots() && !longest_lasting_error();
    return is_idle ? pause : std::chrono::microseconds();
  }

  bool is_upload_due() const {
    constexpr auto kRoundsPerUpload =
        static_cast<std::uint64_t>(limits::kArchiveUploadInterval / limits::kArchivePullInterval);
    if (tasks_.now() - published_at_ < idle_pause()) return false;
    return run_.round % kRoundsPerUpload == 0 || run_.round - run_.upload_round >= kRoundsPerUpload;
  }

  // Returns an error if the cluster has not answered for too long. The time is measured by counting polls, so
  // that a suspension of this process is not mistaken for an outage of the cluster.
  Result<void> check_cluster_answers() const {
    constexpr std::int64_t kUsualRounds = 2;
    const std::int64_t rounds = static_cast<std::int64_t>(run_.round - answered_round_) - kUsualRounds;
    if (rounds * limits::kArchivePullInterval < run_.give_up_after) return {};
    const auto trouble = longest_lasting_error();
    return Error{
        fmt::format("{}. Giving up after {}",
                    trouble ? trouble->second.message : run_.cluster.address().text() + " does not answer",
                    format_period(run_.give_up_after))};
  }

  UnixMs newest_by_clock() const {
    return newest_restorable_time_ == 0
               ? 0
               : run_.writer.catalog().clock_at_time(run_.writer.cluster(), newest_restorable_time_);
  }

  void show_copies() {
    std::uint64_t done = 0;
    std::uint64_t total = 0;
    for (const auto& [shard, bytes] : run_.copied) {
      done += bytes.first;
      total += bytes.second;
    }
    run_.progress.advance(done, total);
  }

  // Returns the error that has lasted longest, and when it began. Shards that own no keys are ignored.
  std::optional<std::pair<MonoTime, Error>> longest_lasting_error() const {
    std::optional<std::pair<MonoTime, Error>> oldest;
    const auto add = [&oldest](const std::optional<Error>& trouble, MonoTime since) {
      if (trouble && (!oldest || since < oldest->first)) oldest = {since, *trouble};
    };
    for (std::size_t index = 0; index < layout_.shards.size(); ++index) {
      const auto member = archived_shards_.find(layout_.shards[index].id);
      if (member == archived_shards_.end() || layout_.units_of(index).none()) continue;
      add(member->second.trouble, member->second.trouble_since);
      if (const auto& shard = member->second.archiver; shard != nullptr)
        add(shard->trouble(), shard->trouble_since());
    }
    if (caches_ != nullptr) add(caches_->trouble(), caches_->trouble_since());
    return oldest;
  }

  Result<void> back_up_once() {
    constexpr auto kLookInterval = std::chrono::milliseconds(250);
    constexpr auto kRoundPause = std::chrono::milliseconds(20);
    MonoTime next_round = tasks_.now() + limits::kArchivePullInterval;
    for (MonoTime copied_at = tasks_.now(); newest_restorable_time_ < target_time_;) {
      const bool have_all =
          tasks_.wait_for([this] { return have_all_snapshots() || run_.fatal; }, kLookInterval);
      warn_of_trouble();
      show_copies();
      if (run_.copies > 0) copied_at = tasks_.now();
      const auto trouble = longest_lasting_error();
      if (trouble && tasks_.now() - trouble->first >= limits::kShardTimeout) return trouble->second;
      if (tasks_.now() - copied_at >= 2 * limits::kShardTimeout)
        return Error{"the shards' logs do not add up to a moment with all slots: see `ringhold status`"};
      if (!have_all && tasks_.now() < next_round) continue;
      if (Result<void> done = run_round(/*uploads=*/true); !done) return done;
      next_round = tasks_.now() + limits::kArchivePullInterval;
      if (newest_restorable_time_ < target_time_) tasks_.sleep(kRoundPause);
    }
    return {};
  }

  Result<void> finish_backup() {
    archived_shards_.clear();
    caches_.reset();
    run_.writer.mark_finished();
    if (Result<void> published = publish(); !published) return published;
    report_to_shards(layout_.shards, /*releases=*/true);
    if (const auto load = options_.is_temporary ? std::nullopt : unfinished_load(run_.cluster, layout_))
      return Error{
          fmt::format("`ringhold {}` has not ended: the databases that it is loading cannot be restored from "
                      "this backup, "
                      "and old ones were not deleted",
                      load->spec.title)};
    if (const Result<void> pruned = prune_if_asked(); !pruned)
      run_.progress.warn("the backup is complete, but old ones were not deleted: " + pruned.error().message);
    return {};
  }

  // Tells the shards the time of the backup. Errors are ignored: a shard that misses the message only shows
  // an outdated status, and keeps its log for this archive until the request to keep it expires.
  void report_to_shards(const std::vector<ShardName>& shards, bool releases) {
    ArchiveAck ack = run_.claim;
    ack.backup_at = options_.is_temporary ? 0 : newest_by_clock();
    ack.stored = UINT64_MAX;
    std::vector<ArchiveAck> acks = {ack};
    ack.kind = ArchiveAck::Kind::kRelease;
    if (releases) acks.push_back(ack);
    static_cast<void>(send_acks(run_.cluster, shards, acks, run_.note));
  }

  Result<void> prune_if_asked() {
    const Result<std::size_t> volumes = prune_archive(run_.cluster, run_.writer, layout_, options_);
    if (!volumes) return volumes.error();
    pruned_ += *volumes;
    if (*volumes > 0 && options_.keep) kept_since_ = tasks_.wall_ms() - options_.keep->count();
    return {};
  }

  Result<void> follow() {
    std::unique_ptr<Task> maintenance;
    for (bool is_last = false; !is_last;) {
      const MonoTime began = tasks_.now();
      is_last = options_.is_stopping();
      const UnixMs before = newest_restorable_time_;
      const bool is_first = newest_restorable_time_ < target_time_ && have_all_snapshots();
      Result<void> done = run_round(is_last || is_first || is_upload_due());
      if (run_.fatal) return *run_.fatal;
      if (!done && is_last) return done;
      if (Result<void> answers = check_cluster_answers(); !answers) return answers;
      if (!done && !std::exchange(is_store_reported_, true)) run_.progress.warn(done.error().message);
      if (newest_restorable_time_ != before) is_store_reported_ = false;
      if ((newest_restorable_time_ != before || run_.lacks_room) &&
          (maintenance == nullptr || maintenance->has_ended()))
        maintenance = tasks_.spawn([this] { run_maintenance(); });
      show_state();
      if (!is_last)
        tasks_.wait_for(options_.is_stopping, began + limits::kArchivePullInterval - tasks_.now());
    }
    return {};
  }

  void run_maintenance() {
    std::vector<ShardName> caches;
    std::copy_if(layout_.shards.begin(), layout_.shards.end(), std::back_inserter(caches),
                 [this](const ShardName& shard) {
                   return archived_shards_.contains(shard.id) && archived_shards_.at(shard.id).is_cache;
                 });
    // Caches are only copied periodically, so withdraw this archive's claims on them (claims.h). Otherwise
    // the age of a claim would look like a failing backup.
    if (!caches.empty()) report_to_shards(caches, /*releases=*/true);
    run_.writer.remove_abandoned();
    const UnixMs interval = std::exchange(run_.lacks_room, false) ? kFullPruneIntervalMs : kPruneIntervalMs;
    if (std::abs(tasks_.wall_ms() - pruned_at_) < interval) return;
    pruned_at_ = tasks_.wall_ms();
    if (const Result<void> pruned = prune_if_asked(); !pruned)
      run_.progress.warn("old backups were not deleted: " + pruned.error().message);
  }

  void warn_of_trouble() {
    constexpr auto kReportAfter = std::chrono::seconds(10);
    const auto trouble = longest_lasting_error();
    const bool is_lasting = trouble && tasks_.now() - trouble->first >= kReportAfter;
    if (is_lasting && !is_trouble_reported_) run_.progress.warn(trouble->second.message + "; trying again");
    is_trouble_reported_ = is_lasting;
  }

  void show_state() {
    warn_of_trouble();
    if (newest_restorable_time_ < target_time_) return show_copies();
    if (!std::exchange(is_following_, true))
      run_.progress.say("backed up to " + format_time(newest_by_clock()) + "; following");
    run_.progress.show(fmt::format("backed up to {}, {} written", format_time(newest_by_clock()),
                                   format_bytes(run_.writer.bytes_written())));
  }

  Tasks& tasks_;
  const ArchiverOptions& options_;
  Layout layout_;
  ArchiveRun run_;
  std::set<std::string> first_shards_;
  std::string lone_users_;  // The users of a standalone server, as this run has stored them.
  // The backup is complete once the archive can restore this time, by the servers' clocks.
  UnixMs target_time_ = 0;
  UnixMs newest_restorable_time_ = 0;  // The newest time that can be restored from the stored indexes.
  MonoTime published_at_{};
  StoreFailures index_failures_;
  // The number of the last poll (ArchiveRun::round) in which the cluster returned its list of shards.
  std::uint64_t answered_round_ = 0;
  UnixMs pruned_at_ = 0;
  // --keep may have deleted backups before this time, although the writer's catalog still lists them.
  UnixMs kept_since_ = 0;
  std::size_t pruned_ = 0;
  std::uint64_t sets_seen_ = 0;
  bool is_following_ = false;
  bool is_trouble_reported_ = false;
  bool is_store_reported_ = false;
  std::unique_ptr<CacheArchiver> caches_;
  std::map<std::string, ArchivedShard> archived_shards_;  // The archiver of each shard, by shard id.
};

}  // namespace

Result<Archived> archive(Cluster& cluster, ObjectStore& store, Progress& progress,
                         const ArchiverOptions& options) {
  Result<Layout> layout = cluster.layout();
  if (!layout) return layout.error();
  Id128 id = layout->topology != nullptr ? layout->topology->cluster : Id128();
  if (id.is_none()) {
    const Result<ShardInfo> info = ShardLink(cluster, layout->shards.front()).info();
    if (!info) return info.error();
    // A cache gets a new id whenever it restarts, so its address is used instead.
    id = info->is_durable ? info->shard : id_of_text(cluster.address().text());
    // Ask for the list of shards again, because a proxy that had just started has received its topology by
    // now.
    layout = cluster.layout();
    if (!layout) return layout.error();
    if (layout->topology != nullptr) id = layout->topology->cluster;
  }
  // Old backups are deleted before the new backup is complete only if the store has no room for both.
  for (std::size_t pruned = 0;;) {
    Result<Catalog> catalog = read_catalog(cluster.tasks(), store);
    if (!catalog) return catalog.error();
    for (const Error& damage : catalog->damage) progress.warn(damage.message);
    ArchiveWriter writer(cluster.tasks(), store, std::move(*catalog),
                         {id, options.follows, !options.is_temporary});
    auto archiver = std::make_unique<Archiver>(cluster, writer, progress, options, *layout);
    Result<Archived> archived = archiver->run();
    if (archived) archived->pruned += pruned;
    // Delete old backups only if the store was full and that caused the failure. The error could also come
    // from a server's full disk, or have another cause while the store is full.
    if (archived || options.is_temporary || !archiver->lacks_room() || !is_lack_of_room(archived.error()))
      return archived;
    archiver.reset();  // This abandons the archiver's unfinished snapshot copies.
    writer.remove_abandoned();
    const Result<std::size_t> freed = prune_archive(cluster, writer, *layout, options);
    if (!freed || *freed == 0) {
      return Error{fmt::format("{}. {}", archived.error().message,
                               !freed         ? "Old backups were not deleted: " + freed.error().message
                               : options.keep ? "--keep needs all backups that are there"
                                              : "--keep deletes old backups")};
    }
    pruned += *freed;
    progress.say(fmt::format("{} is full; deleted {}, and trying again", store.location(),
                             counted(*freed, "old backup")));
  }
}

}  // namespace ringhold::transfer
