#include "transfer/archive/archive_check.h"

#include <fmt/format.h>

#include "common/base/checksum.h"
#include "dataserver/backup/value_items.h"
#include "dataserver/load/value_digest.h"
#include "transfer/archive/span_reading.h"
#include "transfer/base/times.h"

namespace ringhold::transfer {

namespace {

class CountingSink final : public RecordSink {
 public:
  CountingSink(Tasks& tasks, Progress& progress, CheckedArchive& counts)
      : tasks_(tasks), progress_(progress), counts_(counts) {}

  Result<void> take(const Record& record) override {
    counts_.keys += record.is_last ? 1 : 0;
    return {};
  }
  Result<void> take_library(std::string_view /*code*/) override {
    ++counts_.libraries;
    return {};
  }
  Result<void> take_incompatible(SourceDatabase /*database*/, std::string_view /*key*/,
                                 const Incompatibility& /*cause*/) override {
    return {};
  }
  void warn(std::string_view text) override { progress_.warn(text); }
  void advance(std::uint64_t done, std::uint64_t total) override {
    progress_.advance(done, total);
    tasks_.yield_if_due();
  }

 private:
  Tasks& tasks_;
  Progress& progress_;
  CheckedArchive& counts_;
};

// Loads the span's snapshot, replays its log up to and including the entry `last`, and returns a digest of
// all keys.
Result<std::uint64_t> digest_after(Tasks& tasks, ObjectStore& store, const Span& span, raft::LogIndex last) {
  SpanReading reading(tasks, store, span, nullptr);
  const Result<std::unique_ptr<ShardReplay>> loaded = reading.load_header();
  if (!loaded) return loaded.error();
  ShardReplay& replay = **loaded;
  Result<void> read = reading.load_keys(replay);
  if (read && replay.position().index < last) {
    read = reading.visit_entries([&](const raft::Entry& entry) {
      const Result<void> applied = replay.apply(entry);
      return applied ? Result<bool>(entry.position.index < last) : applied.error();
    });
  }
  if (!read) return read.error();
  std::uint64_t sum = 0;
  for (std::uint32_t slot = 0; slot < kAllSlots; ++slot) {
    const Database database = database_of(Slot{static_cast<std::uint16_t>(slot)});
    const auto add = [&](const Entry& entry) {
      if (replay.store().is_due(entry, database, replay.log_time())) return;
      const ValueDigest digest =
          ValueDigest::of(entry, replay.store().expiry_time(database, replay.log_time()));
      sum += checksum(entry.key(), digest.value() + static_cast<std::uint64_t>(entry.deadline()) + slot);
    };
    replay.store().scan({slot, 0}, SIZE_MAX, add, slot + 1);
  }
  return sum;
}

// Returns the newest earlier snapshot whose archived log leads to the snapshot of `later` without a gap.
// Returns null if there is no such snapshot.
const Span* span_before(const std::vector<Span>& spans, const Span& later) {
  const raft::LogIndex index = later.snapshot->position.index;
  const Span* found = nullptr;
  for (const Span& span : spans) {
    const bool leads_there = span.snapshot->history == later.snapshot->history &&
                             span.snapshot->position.index < index && span.last.index >= index;
    if (leads_there && (found == nullptr || span.snapshot->position.index > found->snapshot->position.index))
      found = &span;
  }
  return found;
}

}  // namespace

Result<CheckedArchive> check_archive(Tasks& tasks, ObjectStore& store, ArchiveSource& source,
                                     Progress& progress) {
  CheckedArchive checked;
  progress.begin("reading");
  CountingSink sink(tasks, progress, checked);
  if (const Result<void> read = source.read(sink); !read) return read.error();
  const std::vector<Pick>& picks = source.cut().picks;
  for (std::size_t at = 0; at < picks.size(); ++at) {
    const Span& later = *picks[at].span;
    const Span* earlier = span_before(source.spans(), later);
    if (earlier == nullptr) continue;
    if (checked.replays++ == 0) progress.begin("replaying");
    progress.advance(at, picks.size());
    const raft::LogIndex last = later.snapshot->position.index;
    const Result<std::uint64_t> replayed = digest_after(tasks, store, *earlier, last);
    const Result<std::uint64_t> stored = replayed ? digest_after(tasks, store, later, last) : replayed;
    if (!stored) return stored.error();
    if (*stored != *replayed) {
      return Error{fmt::format(
          "the log of shard '{}' does not lead from its snapshot of {} to that of {}: times between them "
          "would be restored wrongly",
          later.snapshot->shard_name, format_time(earlier->snapshot->time),
          format_time(later.snapshot->time))};
    }
  }
  return checked;
}

}  // namespace ringhold::transfer
