#include "dataserver/replica/journal_replay.h"

#include <memory>
#include <optional>
#include <utility>

#include "cluster/peer/messages.h"
#include "common/base/bug.h"
#include "common/tenants/tenants.h"
#include "common/wire/codec.h"
#include "dataserver/load/export_jobs.h"

namespace ringhold {

namespace {

// Returns null if the bytes are malformed.
TopologyPtr read_recorded_topology(WireReader& in) {
  Result<Topology> topology = decode_topology(in.bytes());
  return topology ? std::make_shared<const Topology>(std::move(*topology)) : nullptr;
}

}  // namespace

JournalReplay::JournalReplay(ShardState& state, Backup backup)
    : state_(state),
      backup_id_(backup.id),
      backup_mark_(backup.mark),
      topology_(std::move(backup.topology)),
      shard_(backup.shard) {}

bool JournalReplay::survey(std::string_view record) {
  WireReader in(record);
  const auto kind = static_cast<JournalRecord>(in.u8());
  if (kind == JournalRecord::kDiscard) discarded_processes_.insert(in.u64());
  if (kind == JournalRecord::kUnmarked) markings_.push_back({.mark = in.u32(), .has_failed = true});
  if (kind == JournalRecord::kMark) {
    Marking marking{.mark = in.u32(), .process = in.u64(), .mark_at_start = in.u32()};
    while (in.ok() && in.left() > 0) {
      if (BackupId{in.u64(), in.u64()} == backup_id_) marking.counts = true;
    }
    markings_.push_back(marking);
  }
  return in.ok();
}

// The file's mark names the last flush that the file has been through. So it has also been through the
// earlier flushes of that process, and through those that the file's mark named when that process started.
void JournalReplay::judge_markings() {
  BackupMark wanted = backup_mark_;
  std::optional<std::uint64_t> process;
  for (std::size_t at = markings_.size(); at-- > 0;) {
    Marking& marking = markings_[at];
    if (marking.has_failed) {
      wanted = marking.mark;
      continue;
    }
    if (marking.mark == wanted) {
      process = marking.process;
      wanted = marking.mark_at_start;
    }
    if (marking.process == process || broken("flush-ignores-mark")) marking.counts = true;
  }
}

bool JournalReplay::apply(std::string_view record) {
  WireReader in(record);
  switch (static_cast<JournalRecord>(in.u8())) {
    case JournalRecord::kTopology: {
      const Id128 shard = in.id();
      const TopologyPtr topology = read_recorded_topology(in);
      if (topology == nullptr) return false;
      apply_topology(topology, shard);
      return in.done();
    }
    case JournalRecord::kDecision:
      decided_topology_ = read_recorded_topology(in);
      return decided_topology_ != nullptr && in.done();
    case JournalRecord::kArrival:
      state_.apply_move(in.bytes());
      has_arrivals_ = true;
      return in.done();
    case JournalRecord::kFlush:
      if (skips_flush(in)) return true;
      flush(read_slots(in));
      return in.done();
    case JournalRecord::kFunctions:
      return skips_flush(in) || (state_.functions().read(in) && in.done());
    case JournalRecord::kDiscard:
      return true;
    case JournalRecord::kMark:
    case JournalRecord::kUnmarked:
      if (applied_markings_ == 0) judge_markings();
      // A running cache may have added the record since the survey.
      next_flush_counts_ = applied_markings_ < markings_.size() && markings_[applied_markings_].counts;
      ++applied_markings_;
      return true;
    case JournalRecord::kExports:
      return replace_export_jobs(state_.loader(), in.bytes()) && in.done();
  }
  return false;
}

bool JournalReplay::skips_flush(WireReader& in) {
  const bool counts = std::exchange(next_flush_counts_, true);
  if (!counts) ++ignored_flushes_;
  return discarded_processes_.contains(in.u64()) || !counts;
}

void JournalReplay::flush(const SlotSet& units) {
  emptied_units_ |= units;
  for_each_unit(units, [&store = state_.store()](std::uint32_t unit) {
    for_each_slot_of(unit, [&store](Slot slot) {
      if (store.slot_size(slot) > 0) store.drop_slot(slot);
    });
  });
}

void JournalReplay::apply_topology(const TopologyPtr& topology, Id128 shard) {
  const TenantTable tenants = state_.store().tenants();
  state_.apply_topology(topology, shard);
  const Shard* own = topology->find_shard(shard);
  emptied_units_ |= ~topology->units_of(own) & ~SlotSet() >> (kUnitCount - topology->units());
  emptied_units_ |= units_of(state_.store().tenants().cleared_since(tenants));
  shard_ = own != nullptr ? shard : Id128{};
  topology_ = topology;
  if (decided_topology_ != nullptr && topology_->version >= decided_topology_->version)
    decided_topology_ = nullptr;
}

}  // namespace ringhold
