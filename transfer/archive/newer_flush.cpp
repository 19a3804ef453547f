#include "transfer/archive/newer_flush.h"

#include <fmt/format.h>

#include <optional>

#include "common/command/command_table.h"
#include "dataserver/archive/archive_replies.h"
#include "transfer/archive/flushes.h"
#include "transfer/archive/log_scanner.h"
#include "transfer/base/limits.h"
#include "transfer/base/times.h"

namespace ringhold::transfer {

namespace {

// Returns the shard's archived snapshot and log that end latest, or null if the archive has no log of the
// shard.
const Span* furthest_span(const std::vector<Span>& spans, const ShardName& shard) {
  const Span* furthest = nullptr;
  for (const Span& span : spans) {
    if (span.snapshot->is_cache || (shard.id != kOnlyShard && span.snapshot->shard.hex() != shard.id))
      continue;
    if (furthest == nullptr || span.end_time > furthest->end_time) furthest = &span;
  }
  return furthest;
}

// Returns the flushes in the running shard's log that are newer than the archived log in `span`, up to the
// last entry at the time of the call. Returns nullopt if the running shard's log does not continue from the
// end of the archived log.
std::optional<std::vector<Flush>> flushes_after(ShardLink& link, const Span& span,
                                                const TopologyPtr& topology) {
  LogScanner scanner(span.snapshot->shard, /*is_standalone=*/false,
                     {.topology = topology, .time = span.end_time});
  LogRecord scanned{.last = span.last};
  for (std::optional<raft::LogIndex> end; !end || scanned.last.index < *end;) {
    const Result<std::string> bytes =
        link.call_for_text({"ARCHIVE", "LOG", link.shard().id, std::to_string(scanned.last.index.value),
                            std::to_string(scanned.last.term.value)});
    const std::optional<LogRange> range = bytes ? decode_log_range(*bytes) : std::nullopt;
    if (!range) return std::nullopt;
    if (range->entries.empty()) break;
    end = end.value_or(range->applied);
    for (const raft::Entry& entry : range->entries) scanner.scan(entry, scanned);
  }
  return std::move(scanned.flushes);
}

}  // namespace

Result<void> check_no_newer_flush(Cluster& cluster, const Layout& layout, const ArchiveSource& source,
                                  DatabaseSet databases) {
  const Flush chosen{source.cut().time + 1, source.flushed()};
  const std::string way_back =
      fmt::format("--to {}{}", format_time(source.time_by_clock()), kOnlyFlushedAdvice);
  return cluster.tasks().run_all(layout.shards.size(), limits::kShardsAtOnce, [&](std::size_t at) {
    const Span* span = furthest_span(source.spans(), layout.shards[at]);
    const bool has_log =
        layout.topology != nullptr ? layout.topology->shards[at].is_durable() : span != nullptr;
    ShardLink link(cluster, layout.shards[at]);
    const std::optional<std::vector<Flush>> flushes =
        span != nullptr ? flushes_after(link, *span, layout.topology) : std::nullopt;
    if (!flushes && has_log && (layout.units_of(at) & units_of(databases)).any()) {
      return Result<void>(Error{fmt::format(
          "the log of shard '{}' cannot be read from where the archive ends, so the archive may lack a later "
          "flush; nothing was changed. For the archive's newest moment, leave out --to. For the moment "
          "before "
          "the last flush that it has, say {}",
          layout.shards[at].name, way_back)});
    }
    for (const Flush& flush : flushes.value_or(std::vector<Flush>())) {
      const DatabaseSet cleared(flush.databases.bits() & databases.bits());
      if (!cleared.any() || are_one_flush(chosen, {flush.time, cleared})) continue;
      return Result<void>(Error{fmt::format(
          "the archive lacks the flush of {}; nothing was changed. Fetch it with `ringhold backup DEST "
          "--no-snapshot`, or wait for --follow, and repeat the command. For the earlier flush, say {}",
          format_time(flush.time), way_back)});
    }
    return Result<void>();
  });
}

}  // namespace ringhold::transfer
