#include "dataserver/shard/cache_journal.h"

#include <memory>
#include <string>
#include <utility>

#include "cluster/peer/messages.h"
#include "common/base/bug.h"
#include "common/base/byte_buffer.h"
#include "common/wire/codec.h"

namespace ringhold {

namespace {

// These values are written to disk, so do not renumber them.
enum class JournalRecord : std::uint8_t {
  kTopology = 1,
  kDecision = 2,
  kArrival = 3,
  kFlush = 4,
  kDiscard = 5,
  kFunctions = 6
};

template <typename WriteFields>
void append_record(Journal& journal, JournalRecord kind, const WriteFields& write_fields) {
  ByteBuffer record;
  WireWriter out(record);
  out.u8(static_cast<std::uint8_t>(kind));
  write_fields(out);
  journal.append(record.view());
}

// Returns null if the bytes are malformed.
TopologyPtr read_recorded_topology(WireReader& in) {
  Result<Topology> topology = decode_topology(in.bytes());
  return topology ? std::make_shared<const Topology>(std::move(*topology)) : nullptr;
}

}  // namespace

CacheJournal::~CacheJournal() {
  state_.store().set_flush_witness(nullptr);
  identity_.on_apply = nullptr;
}

// --- replay at startup ---

Result<void> CacheJournal::replay(const BackupHeader* backup, const std::function<void()>& make_room) {
  Replay replay;
  Result<void> read = journal_.open(backup, [&replay](std::string_view record) {
    if (WireReader in(record); in.u8() == static_cast<std::uint8_t>(JournalRecord::kDiscard))
      replay.discarded_processes.insert(in.u64());
    return true;
  });
  if (!read) return read;
  read = journal_.read_again([&](std::string_view record) {
    const bool is_valid = apply(record, replay);
    make_room();
    return is_valid;
  });
  if (!read) return read;
  had_files_at_start_ = journal_.has_files();
  if (replay.decided_topology != nullptr && broken("replay-unrecorded"))
    identity_.apply(std::exchange(replay.decided_topology, nullptr), identity_.shard());
  identity_.on_apply = [this](const Topology& topology, const Id128& shard) {
    record_topology(topology, shard);
  };
  state_.store().set_flush_witness(this);
  // Other servers may have acted on the decided topology, so apply it. This also records it as applied, which
  // matters because the replay of later arrivals depends on it.
  if (replay.decided_topology != nullptr) identity_.apply(replay.decided_topology, identity_.shard());
  return {};
}

bool CacheJournal::apply(std::string_view record, Replay& replay) {
  TopologyPtr& decided_topology = replay.decided_topology;
  WireReader in(record);
  switch (static_cast<JournalRecord>(in.u8())) {
    case JournalRecord::kTopology: {
      const Id128 shard = in.id();
      const TopologyPtr topology = read_recorded_topology(in);
      if (topology == nullptr) return false;
      identity_.apply(topology, shard);
      if (decided_topology != nullptr && topology->version >= decided_topology->version)
        decided_topology = nullptr;
      return in.done();
    }
    case JournalRecord::kDecision:
      decided_topology = read_recorded_topology(in);
      return decided_topology != nullptr && in.done();
    case JournalRecord::kArrival:
      state_.apply_move(in.bytes());
      has_arrived_keys_ = true;
      return in.done();
    case JournalRecord::kFlush:
      if (replay.discarded_processes.contains(in.u64())) return true;
      for_each_unit(read_slots(in), [&store = state_.store()](std::uint32_t unit) {
        for_each_slot_of(unit, [&store](Slot slot) {
          if (store.slot_size(slot) > 0) store.drop_slot(slot);
        });
      });
      return in.done();
    case JournalRecord::kFunctions:
      return replay.discarded_processes.contains(in.u64()) || (state_.functions().read(in) && in.done());
    case JournalRecord::kDiscard:
      return true;
  }
  return false;
}

// --- recording ---

void CacheJournal::record_topology(const Topology& topology, const Id128& shard) {
  const TopologyPtr& last = identity_.topology();
  if (last != nullptr && last->cluster == topology.cluster && last->version == topology.version &&
      shard == identity_.shard())
    return;
  flushed_units_.reset();  // The topology may add slots that have keys.
  append_record(journal_, JournalRecord::kTopology, [&](WireWriter& out) {
    out.id(shard);
    out.bytes(encode_topology(topology));
  });
  state_.store().note_change();
}

void CacheJournal::record_decision(const Topology& next, const std::function<void()>& done) {
  append_record(journal_, JournalRecord::kDecision,
                [&next](WireWriter& out) { out.bytes(encode_topology(next)); });
  is_deciding_ = true;
  journal_.when_synced([this, done](const Result<void>& /*outcome*/) {
    is_deciding_ = false;
    done();
  });
}

void CacheJournal::record_arrival(std::string_view payload) {
  if (broken("arrival-not-journaled")) return;
  append_record(journal_, JournalRecord::kArrival, [payload](WireWriter& out) { out.bytes(payload); });
  has_arrived_keys_ = true;
  state_.store().note_change();
}

void CacheJournal::before_flush(DatabaseSet databases) {
  if (broken("flush-not-journaled")) return;
  ++flush_count_;
  SlotSet units = units_of(databases);
  if (part.spared != nullptr) units &= ~*part.spared;
  if ((units & ~flushed_units_).none()) return;
  flushed_units_ |= units;
  append_record(journal_, JournalRecord::kFlush, [&](WireWriter& out) {
    out.u64(process_id());
    write_slots(out, units);
  });
}

void CacheJournal::record_function_flush() {
  ++flush_count_;
  append_record(journal_, JournalRecord::kFunctions, [this](WireWriter& out) {
    out.u64(process_id());
    state_.functions().write(out);
  });
}

void CacheJournal::discard_flushes() {
  if (flush_count_ == 0 || journal_.bytes() == 0) return;
  append_record(journal_, JournalRecord::kDiscard, [this](WireWriter& out) { out.u64(process_id()); });
}

void CacheJournal::on_backup_point(BackupHeader& header) {
  journal_.on_backup_point(header);
  flushed_units_.reset();
  has_arrived_keys_ = false;
}

}  // namespace ringhold
