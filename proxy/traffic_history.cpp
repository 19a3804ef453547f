#include "proxy/traffic_history.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "common/base/json_text.h"
#include "common/base/limits.h"
#include "common/command/command_table.h"
#include "common/command/command_traits.h"

namespace ringhold {

namespace {

// Returns the rate as JSON, or "null" if the counter was reset.
std::string rate_json(std::uint64_t before, std::uint64_t after, std::chrono::duration<double> time) {
  if (after < before || time.count() <= 0) return "null";
  return fmt::format("{:.5g}", static_cast<double>(after - before) / time.count());
}

// Interpolates linearly within a bucket, as dashboard/cluster/prometheus.js does, so that the page's own
// samples continue the same line.
std::string quantile_json(const LatencyBuckets& before, const LatencyBuckets& after, double quantile) {
  std::uint64_t total = 0;
  for (std::size_t i = 0; i < after.size(); ++i) {
    if (after[i] < before[i]) return "null";
    total += after[i] - before[i];
  }
  double rank = quantile * static_cast<double>(total);
  for (std::size_t i = 0; i < after.size() && total != 0; ++i) {
    const auto inside = static_cast<double>(after[i] - before[i]);
    const double high = std::ldexp(1e-6, static_cast<int>(i));
    const double low = i == 0 ? 0 : high / 2;
    if (rank <= inside)
      return fmt::format("{:.3g}", i + 1 == after.size() ? low : std::lerp(low, high, rank / inside));
    rank -= inside;
  }
  return "null";
}

}  // namespace

std::string TrafficHistory::fields_between(const Counters& before, const Counters& after) {
  std::string shards;
  for (const auto& [name, to] : after.shards) {
    const auto found = before.shards.find(name);
    if (found == before.shards.end()) continue;
    const ShardCounters& from = found->second;
    const std::string ops = from.leader == to.leader
                                ? rate_json(from.commands, to.commands, to.reported_at - from.reported_at)
                                : "null";
    shards += shards.empty() ? "[" : ",[";
    append_json_bytes(shards, name);
    shards +=
        fmt::format(",{},{},{},{},{}]", ops, to.hits, to.misses, quantile_json(from.latency, to.latency, 0.5),
                    quantile_json(from.latency, to.latency, 0.99));
  }
  return fmt::format(R"("p50":{},"p99":{},"received":{},"sent":{},"shards":[{}])",
                     quantile_json(before.latency.buckets, after.latency.buckets, 0.5),
                     quantile_json(before.latency.buckets, after.latency.buckets, 0.99),
                     rate_json(before.received, after.received, after.at - before.at),
                     rate_json(before.sent, after.sent, after.at - before.at), shards);
}

void TrafficHistory::add(MonoTime now, const ServerStats& stats, Shards shards) {
  const TrafficTotals& all = stats.traffic();
  Counters counters{.at = now,
                    .received = all.input_bytes - std::min(all.input_bytes, all.monitoring_input_bytes),
                    .sent = all.output_bytes - std::min(all.output_bytes, all.monitoring_output_bytes),
                    .latency = {},
                    .shards = std::move(shards)};
  for (const CommandRow& row : command_rows()) {
    if (!is_monitoring(row.id)) counters.latency.add(stats.command(row.id).latency);
  }
  const std::scoped_lock lock(mutex_);
  if (last_counters_) {
    samples_.push_back({now, fields_between(*last_counters_, counters)});
    sample_bytes_ += samples_.back().fields.size();
  }
  last_counters_ = std::move(counters);
  while (!samples_.empty() && (now - samples_.front().at > limits::kTrafficHistoryAge ||
                               sample_bytes_ > limits::kTrafficHistoryBytesMax)) {
    sample_bytes_ -= samples_.front().fields.size();
    samples_.pop_front();
  }
}

std::string TrafficHistory::json(MonoTime now) const {
  const std::scoped_lock lock(mutex_);
  std::string text = "[";
  for (const Sample& sample : samples_) {
    const auto age_ms = (std::max(now, sample.at) - sample.at) / std::chrono::milliseconds(1);
    text += fmt::format(R"({}{{"age_ms":{},{}}})", text.size() > 1 ? "," : "", age_ms, sample.fields);
  }
  text += ']';
  return text;
}

}  // namespace ringhold
