#include "common/process/latency_reply.h"

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "common/command/command_table.h"

namespace ringhold {

namespace {

void write_histogram(ReplyWriter& reply, const CommandFigures& figures) {
  std::vector<std::pair<std::uint64_t, std::uint64_t>> steps;  // microseconds, calls up to there
  std::uint64_t calls = 0;
  const LatencyBuckets& buckets = figures.latency.buckets;
  for (std::size_t i = 0; i < buckets.size(); ++i) {
    calls += buckets[i];
    if (buckets[i] > 0) steps.emplace_back(std::uint64_t{1} << i, calls);
  }
  reply.map(2);
  reply.bulk("calls");
  reply.integer(static_cast<std::int64_t>(figures.calls));
  reply.bulk("histogram_usec");
  reply.map(steps.size());
  for (const auto& [usec, count] : steps) {
    reply.integer(static_cast<std::int64_t>(usec));
    reply.integer(static_cast<std::int64_t>(count));
  }
}

}  // namespace

void write_latency_histograms(ReplyWriter& reply, const ServerStats& stats,
                              std::span<const std::string_view> names) {
  std::vector<const CommandRow*> shown;
  const auto add = [&](const CommandRow& row) {
    if (stats.command(row.id).calls > 0 && !row.has(kInternal)) shown.push_back(&row);
  };
  for (const std::string_view name : names) {
    const CommandRow* row = find_row(name);
    if (row == nullptr) continue;
    const auto subcommands = subcommands_of(*row);
    if (subcommands.empty()) add(*row);
    for (const CommandRow& one : subcommands) add(one);
  }
  if (names.empty()) {
    for (const CommandRow& row : command_rows()) add(row);
  }
  reply.map(shown.size());
  for (const CommandRow* row : shown) {
    if (reply.is_beyond_end()) return;
    reply.bulk(row->name);
    write_histogram(reply, stats.command(row->id));
  }
}

}  // namespace ringhold
