#include "transfer/archive/shard_replay.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "cluster/raft_io/snapshot_files.h"
#include "common/base/bug.h"
#include "common/base/log.h"
#include "dataserver/backup/restore.h"
#include "dataserver/replica/replica.h"

namespace ringhold::transfer {

ShardReplay::ShardReplay(const World& world, const Id128& shard)
    : shard_(shard),
      store_({.seed = broken("replay-by-own-seed") ? 1 : Replica::store_seed(shard)}),
      machine_(world, state_, *this) {}

Result<void> ShardReplay::load_header(const BackupHeader& header) {
  if (!ShardState::is_cache_state(header.snapshot)) {
    const Result<std::string> about = machine_.restore_state(header);
    if (!about) return about.error();
    const std::optional<raft::SnapshotMeta> meta = raft_io::decode_meta(*about);
    if (!meta) return Error{"it does not say which log entries it contains"};
    position_ = meta->position;
    return {};
  }
  if (!state_.decode_cache_state(header.snapshot)) return Error{"its state is invalid"};
  if (header.topology.empty()) return {};
  Result<Topology> topology = decode_topology(header.topology);
  if (!topology) return Error{"its topology is invalid: " + topology.error().message};
  cache_topology_ = std::make_shared<const Topology>(std::move(*topology));
  return {};
}

UnixMs ShardReplay::time_of(const raft::Entry& entry) const {
  std::string joined;
  return std::max(machine_.archive_time(), time_brought_by(machine_.joiner().peek(entry, joined)));
}

Result<void> ShardReplay::apply(const raft::Entry& entry) {
  // Suppress the replica's informational messages. A message such as "deleting keys" would wrongly suggest
  // that the live cluster is affected.
  const bool hides_info = log::enabled(log::Level::kInfo) && !log::enabled(log::Level::kDebug);
  if (hides_info) log::set_level(log::Level::kWarn);
  machine_.apply(entry);
  if (hides_info) log::set_level(log::Level::kInfo);
  if (has_unknown_entry_)
    return Error{fmt::format("entry {} of a log was written by a newer release: upgrade this program",
                             entry.position.index.value)};
  position_ = entry.position;
  store_.free_slice(limits::free_slice_entries);
  return {};
}

Result<std::unique_ptr<Store>> ShardReplay::take_flushed(const raft::Entry& entry, std::uint32_t number) {
  wanted_flush_ = number;
  if (broken("flush-cut-by-batch")) before_flush(number, ~SlotSet());
  if (const Result<void> applied = apply(entry); !applied) return applied.error();
  if (flushed_keys_ == nullptr)
    return Error{fmt::format("entry {} has no such flush", entry.position.index.value)};
  return std::move(flushed_keys_);
}

void ShardReplay::before_flush(std::uint32_t number, const SlotSet& units) {
  if (number != wanted_flush_ || flushed_keys_ != nullptr) return;
  flushed_keys_ = take_units(units);
  flushed_libraries_ = libraries();
}

std::unique_ptr<Store> ShardReplay::take_units(const SlotSet& units) {
  auto taken = std::make_unique<Store>(store_.options());
  for_each_unit(units, [&](std::uint32_t unit) {
    for_each_slot_of(unit, [&](Slot slot) { taken->take_slot(slot, store_); });
  });
  return taken;
}

LogScanner::State ShardReplay::scanner_state() const {
  const SlotMoves& moves = state_.moves();
  return {cache_topology_ != nullptr ? cache_topology_ : moves.topology(), moves.fence(), machine_.joiner(),
          machine_.archive_time(), machine_.log_level()};
}

SlotSet ShardReplay::units() const {
  const SlotMoves& moves = state_.moves();
  const SlotSet unplaced =
      moves.topology() == nullptr ? ~shared_units() : ~SlotSet() << moves.topology()->units();
  return moves.served() | (moves.fence() ? moves.fence()->slots : SlotSet()) | unplaced;
}

bool changes_nothing(const raft::Entry& entry) {
  if (entry.kind != raft::EntryKind::kCommand || entry.payload_bytes() == 0) return true;
  const auto kind = static_cast<PayloadKind>(entry.payload->front());
  BatchCommand command;
  return kind == PayloadKind::kArchiveAck ||
         (kind == PayloadKind::kCommands && !BatchReader(*entry.payload).next(command));
}

Result<void> ShardKeys::take(const Record& record) {
  const Database database = own_database(record.database);
  if (!units_[unit_of(slot_of(record.key, database))]) return {};
  for (const LoadJob& job : jobs_) {
    if (!job.open_values.empty() && job.open_values.contains({database, std::string(record.key)})) return {};
  }
  Result<void> taken = inner().take(record);
  has_failed_ = !taken;
  return taken;
}

void ShardKeys::advance(std::uint64_t done, std::uint64_t total) {
  const double part = total == 0 ? 0 : static_cast<double>(done) / static_cast<double>(total);
  inner().advance(scale_.done + static_cast<std::uint64_t>(part * static_cast<double>(scale_.share)),
                  scale_.total);
}

Result<void> yield_backup(std::unique_ptr<ReadableFile> file, const std::string& name, RecordSink& sink) {
  std::vector<std::string_view> items;
  Result<void> taken;
  const TakeRecord take = [&](const BackupRecord& record, bool first, bool last) {
    items.assign(record.items.begin(), record.items.end());
    const UnixMs deadline = record.deadline == 0 ? kLongAgo : record.deadline;
    taken = sink.take({source_database(record.database), record.key, record.type, deadline, record.idle_s,
                       items, first, last, record.has_field_deadlines});
    return taken;
  };
  const auto summary = read_backup(
      std::move(file), take, [&sink](std::uint64_t done, std::uint64_t total) { sink.advance(done, total); });
  if (!taken || summary) return taken;
  return Error{fmt::format("{} cannot be used: {}", name, summary.error().message)};
}

Result<BackupHeader> read_header_of(std::unique_ptr<ReadableFile> file, const std::string& name) {
  Result<BackupHeader> header = read_backup_header(std::move(file));
  if (!header) return Error{fmt::format("{} cannot be used: {}", name, header.error().message)};
  return header;
}

Result<void> check_not_half_loaded(const LoadJobs& jobs, DatabaseSet databases, DatabaseSet* found) {
  const auto job = std::ranges::find_if(jobs, [databases](const LoadJob& one) {
    return one.is_half_loaded() && one.spec.databases.meets(databases);
  });
  if (job == jobs.end() || broken("half-load-restored")) return {};
  if (found != nullptr) found->add(job->spec.databases & databases);
  return Error{fmt::format(
      "`ringhold {}` was under way at that moment, so a part of the keys is missing: choose another "
      "time (--to), or restore other databases (--database)",
      job->spec.title)};
}

}  // namespace ringhold::transfer
