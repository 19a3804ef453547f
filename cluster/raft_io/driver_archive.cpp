// The part of the Driver that retains and reads snapshots and log entries for archivers.
#include <algorithm>
#include <utility>

#include "cluster/raft_io/driver.h"
#include "common/base/bug.h"
#include "common/base/log.h"

namespace ringhold::raft_io {

std::optional<raft::SnapshotMeta> Driver::pin_newest(const Id128& reader) {
  if (snapshots_.newest() == nullptr) return std::nullopt;
  raft::SnapshotMeta newest = *snapshots_.newest();
  snapshots_.unpin({reader});
  snapshots_.pin({reader}, newest);
  return newest;
}

void Driver::read_applied(raft::Position after, std::size_t bytes_max, std::function<void(Entries)> done) {
  const raft::Log& log = core_->log();
  if (!log.has(after)) return done(std::nullopt);
  const raft::LogIndex from = after.index.next();
  // Entries after `last` are dropped, because the disk may still hold entries there that have been replaced.
  const auto up_to = [](std::vector<raft::Entry> entries, raft::LogIndex last) {
    std::erase_if(entries, [last](const raft::Entry& entry) { return entry.position.index > last; });
    return entries;
  };
  const raft::LogIndex last = broken("uncommitted-entry-archived") ? log.last_index() : core_->applied();
  if (from > last) return done(std::vector<raft::Entry>());
  if (from >= log.memory_first()) return done(up_to(log.slice(from, bytes_max), last));
  log_->read(from, bytes_max,
             guard_.wrap([up_to, on_disk = log.memory_first().previous(),
                          done = std::move(done)](std::vector<raft::Entry> entries) {
               done(entries.empty() ? Entries() : up_to(std::move(entries), on_disk));
             }));
}

// Returns the index of the first entry that is kept for backups. Serving clients takes priority over backups,
// and a backup that misses entries takes a new snapshot.
std::optional<raft::LogIndex> Driver::kept_for_archives() const {
  const std::optional<raft::LogIndex> stored = machine_.archived_up_to();
  if (!stored || log_stalled_ || is_disk_full() || (broken("claim-lost-in-failover") && !core_->is_leader()))
    return std::nullopt;
  if (log_->bytes_from(stored->next()) <= options_.archive_log_bytes_max) return stored->next();
  log::warn("dropping log entries that a backup has not fetched: they are more than --archive-log-max");
  return std::nullopt;
}

// This also drops the log that was kept for followers.
void Driver::drop_archived_log() {
  if (core_ == nullptr || faulty_ || installing_) return;
  const raft::SnapshotMeta snapshot = core_->log().snapshot();
  if (!machine_.archived_up_to() && !is_worth_keeping_log(snapshot)) return;
  if (keep_log_from(snapshot) > core_->log().first_index()) compact(snapshot);
}

}  // namespace ringhold::raft_io
