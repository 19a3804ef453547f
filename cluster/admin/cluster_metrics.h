// The cluster as one process sees it: metrics for Prometheus, and the check behind READY.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/admin/cluster_status.h"
#include "common/base/metrics_writer.h"
#include "common/base/result.h"

namespace ringhold {

// ringhold_shard_… and ringhold_servers_file_…; names and labels: docs/metrics.md.
void write_cluster_metrics(MetricsWriter& out, const ClusterStatus& status);

// ringhold_archive_…: of a shard at its leader, of the cluster at a proxy.
void write_archive_metrics(MetricsWriter& out, const ArchiveStatus& archive);
// The same as fields of INFO.
void add_archive_info(std::vector<std::pair<std::string, std::string>>& fields, const ArchiveStatus& archive,
                      bool has_open_job);

// An error if some shard does not answer; it names them.
Result<void> check_ready(const ClusterStatus& status);

// What READY asks about: the whole way to the keys, or with SELF the process alone. Nullopt: other arguments.
enum class ReadyScope : std::uint8_t { kCluster, kSelf };
std::optional<ReadyScope> ready_scope_of(std::span<const std::string_view> args);

}  // namespace ringhold
