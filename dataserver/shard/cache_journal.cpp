#include "dataserver/shard/cache_journal.h"

#include <string>
#include <utility>

#include "cluster/peer/messages.h"
#include "common/base/bug.h"
#include "common/base/byte_buffer.h"
#include "common/base/checksum.h"
#include "common/base/log.h"
#include "common/wire/codec.h"
#include "dataserver/load/export_jobs.h"
#include "dataserver/replica/journal_replay.h"

namespace ringhold {

namespace {

template <typename WriteFields>
std::string encode_journal_record(JournalRecord kind, const WriteFields& write_fields) {
  ByteBuffer record;
  WireWriter out(record);
  out.u8(static_cast<std::uint8_t>(kind));
  write_fields(out);
  return std::string(record.view());
}

template <typename WriteFields>
void append_record(Journal& journal, JournalRecord kind, const WriteFields& write_fields) {
  journal.append(encode_journal_record(kind, write_fields));
}

}  // namespace

CacheJournal::~CacheJournal() {
  state_.store().set_flush_witness(nullptr);
  identity_.on_apply = nullptr;
}

// --- replay at startup ---

Result<void> CacheJournal::replay(const BackupHeader* backup, BackupMark mark,
                                  const std::function<void()>& make_room) {
  mark_at_start_ = mark;
  JournalReplay replay(state_, {backup != nullptr ? id_of_backup(*backup) : BackupId{}, mark,
                                identity_.topology(), identity_.shard()});
  Result<void> read =
      journal_.open(backup, [&replay](std::string_view record) { return replay.survey(record); });
  if (!read) return read;
  read = journal_.read_again([&](std::string_view record) {
    const bool is_valid = replay.apply(record);
    make_room();
    return is_valid;
  });
  if (!read) return read;
  if (replay.ignored_flushes() > 0) {
    log::info("the backup file is from before {} of the flushes in its journal, so those are not applied",
              replay.ignored_flushes());
  }
  identity_.restore(replay.topology(), replay.shard());
  has_arrived_keys_ = replay.has_arrivals();
  had_files_at_start_ = journal_.has_files();
  recorded_exports_ = encode_export_jobs(state_.loader());
  TopologyPtr decided = replay.decided_topology();
  if (decided != nullptr && broken("replay-unrecorded"))
    identity_.apply(std::exchange(decided, nullptr), identity_.shard());
  identity_.on_apply = [this](const Topology& topology, const Id128& shard) {
    record_topology(topology, shard);
  };
  state_.store().set_flush_witness(this);
  // Other servers may have acted on the decided topology, so apply it. This also records it as applied, which
  // matters because the replay of later arrivals depends on it.
  if (decided != nullptr) identity_.apply(decided, identity_.shard());
  return {};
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

void CacheJournal::record_exports() {
  std::string exports = encode_export_jobs(state_.loader());
  if (exports == recorded_exports_) return;
  recorded_exports_ = std::move(exports);
  append_record(journal_, JournalRecord::kExports, [this](WireWriter& out) { out.bytes(recorded_exports_); });
}

void CacheJournal::record_mark() {
  const BackupMark mark = make_backup_mark(checksum(std::to_string(flush_count_), process_id()));
  append_record(journal_, JournalRecord::kMark, [&](WireWriter& out) {
    out.u32(mark);
    out.u64(process_id());
    out.u32(mark_at_start_);
    for (const BackupId& backup : journal_.unplaced_backups()) {
      out.u64(backup.hash_seed);
      out.u64(backup.created_ms);
    }
  });
  journal_.mark_backup_file(
      mark, encode_journal_record(JournalRecord::kUnmarked, [mark](WireWriter& out) { out.u32(mark); }));
}

void CacheJournal::before_flush(DatabaseSet databases) {
  if (broken("flush-not-journaled")) return;
  ++flush_count_;
  SlotSet units = units_of(databases);
  if (part.spared != nullptr) units &= ~*part.spared;
  if ((units & ~flushed_units_).none()) return;
  flushed_units_ |= units;
  record_mark();
  append_record(journal_, JournalRecord::kFlush, [&](WireWriter& out) {
    out.u64(process_id());
    write_slots(out, units);
  });
}

void CacheJournal::record_function_flush() {
  ++flush_count_;
  record_mark();
  append_record(journal_, JournalRecord::kFunctions, [this](WireWriter& out) {
    out.u64(process_id());
    state_.functions().write(out);
  });
}

void CacheJournal::when_flushes_recorded(std::function<void(const std::string& error)> done) {
  when_synced([this, done = std::move(done)](const Result<void>& outcome) {
    if (outcome || !has_files()) return done({});
    done("UNCERTAIN the keys were deleted, but a crash would bring them back: " + outcome.error().message);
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
