#include "cluster/upstream/upstream_metrics.h"

namespace ringhold {

void write_upstream_metrics(MetricsWriter& out, const UpstreamReport& report) {
  using Kind = MetricsWriter::Kind;
  const auto by_shard = [&](std::string_view name, Kind kind, std::string_view help, const auto& value_of) {
    out.family(name, kind, help);
    for (const auto& [shard, figures] : report.shards)
      out.sample({{"shard", shard}}, static_cast<double>(value_of(figures)));
  };
  const auto count = [&out](std::string_view name, std::string_view help, std::uint64_t value) {
    out.family(name, Kind::kCounter, help).sample(static_cast<double>(value));
  };
  count("ringhold_upstream_requests_total",
        "Commands sent to shards; a split command counts once for each part.", report.totals.requests);
  count("ringhold_upstream_retries_total", "Commands that were retried.", report.totals.retries);
  count("ringhold_reads_repeated_total",
        "Reads across shards that were repeated, because their keys had changed.",
        report.totals.repeated_reads);
  count("ringhold_reads_locked_total",
        "Reads across shards that took locks, because their keys kept changing.", report.totals.locked_reads);
  count("ringhold_upstream_deadlines_passed_total", "Commands that timed out (--deadline).",
        report.totals.expired);
  count("ringhold_upstream_uncertain_writes_total", "Writes whose outcome is unknown.",
        report.totals.uncertain);
  count("ringhold_elements_in_doubt_total",
        "Blocking commands whose elements may have reached neither their client nor their key.",
        report.totals.lost_elements);
  out.family("ringhold_shard_request_duration_seconds", Kind::kHistogram,
             "Time from sending a command to the shard until its reply.");
  for (const auto& [shard, figures] : report.shards) out.histogram({{"shard", shard}}, figures.latency);
  out.family("ringhold_pool_connections", Kind::kGauge, "Connections to the shard, by state.");
  for (const auto& [shard, figures] : report.shards) {
    out.sample({{"shard", shard}, {"state", "up"}}, static_cast<double>(figures.links_up));
    out.sample({{"shard", shard}, {"state", "connecting"}}, static_cast<double>(figures.links_connecting));
    out.sample({{"shard", shard}, {"state", "down"}}, static_cast<double>(figures.links_down));
  }
  by_shard("ringhold_pool_requests_in_flight", Kind::kGauge, "Requests that wait for the shard's reply.",
           [](const auto& of) { return of.in_flight; });
  by_shard("ringhold_pool_requests_parked", Kind::kGauge,
           "Requests that wait until the shard can be reached.", [](const auto& of) { return of.parked; });
  by_shard("ringhold_shard_failovers_total", Kind::kCounter, "How often the shard has changed its leader.",
           [](const auto& of) { return of.failovers.count; });
  by_shard("ringhold_shard_last_failover_seconds", Kind::kGauge,
           "For how long the shard had no leader during the last failover.",
           [](const auto& of) { return std::chrono::duration<double>(of.failovers.last_took).count(); });
}

}  // namespace ringhold
