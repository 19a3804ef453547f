#include "transfer/archive/open_load.h"

#include <algorithm>

#include "transfer/base/limits.h"

namespace ringhold::transfer {

std::optional<LoadJob> unfinished_load(Cluster& cluster, const Layout& layout) {
  constexpr auto kLoadStatusTimeout = std::chrono::seconds(1);
  // Copy the list of shards, because another task may replace `layout` while this task waits.
  const std::vector<ShardName> shards = layout.shards;
  std::optional<LoadJob> found;
  static_cast<void>(cluster.tasks().run_all(shards.size(), limits::kShardsAtOnce, [&](std::size_t at) {
    const std::string_view words[] = {"LOAD", "STATUS", shards[at].id};
    const Result<ReplyValue> reply = ShardLink(cluster, shards[at]).call(words, kLoadStatusTimeout);
    const std::optional<LoadStatus> status =
        reply && !reply->is_error() ? decode_load_status(reply->text) : std::nullopt;
    if (!status) return Result<void>();
    const auto job = std::ranges::find_if(status->jobs, &LoadJob::is_half_loaded);
    if (job != status->jobs.end()) found = *job;
    return Result<void>();
  }));
  return found;
}

}  // namespace ringhold::transfer
