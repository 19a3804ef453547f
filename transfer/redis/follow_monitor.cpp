#include "transfer/redis/follow_monitor.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "common/base/text.h"
#include "transfer/base/times.h"
#include "transfer/redis/limits.h"

namespace ringhold::transfer {

FollowMonitor::FollowMonitor(const Following& following, const LoadRun& run, const Applier& applier)
    : following_(following),
      run_(run),
      applier_(applier),
      previous_stream_ends_(following.links.size(), std::numeric_limits<std::uint64_t>::max()),
      shards_(run.shards(), {.progressed_at = following.cluster.tasks().now()}),
      caught_up_at_(following.cluster.tasks().now()),
      announced_copies_(std::numeric_limits<std::uint64_t>::max()) {
  task_ = following.cluster.tasks().spawn([this] {
    for (Tasks& tasks = following_.cluster.tasks();;) {
      show_lag();
      warn_of_stalled_shards();
      tasks.sleep(announced_copies_ == applier_.copies() ? limits::kFollowHeartbeat
                                                         : limits::kFinishPollInterval);
    }
  });
}

// Shows the import's lag. Under load, some writes are always in transit. The import therefore counts as
// caught up if the shards have everything that had arrived by the previous check.
void FollowMonitor::show_lag() {
  std::uint64_t behind = 0;
  bool is_in_step = true;
  std::string away;
  for (std::size_t master = 0; master < previous_stream_ends_.size(); ++master) {
    const MasterLink& link = *following_.links[master];
    const bool has_copy = applier_.sent(master).has_value();
    const std::uint64_t applied = has_copy ? applier_.acknowledged(master) : 0;
    const std::uint64_t end = link.master_offset();
    const std::uint64_t due = std::exchange(previous_stream_ends_[master],
                                            link.is_streaming() ? end : previous_stream_ends_[master]);
    if (!link.is_streaming() || !has_copy) away = following_.source.address(master).text();
    behind += end - std::min(end, applied);
    is_in_step = is_in_step && applied >= std::min(due, end);
  }
  if (!applier_.is_readable()) return;
  Progress& progress = following_.progress;
  const MonoTime now = following_.cluster.tasks().now();
  const std::string since =
      format_period(std::chrono::duration_cast<std::chrono::milliseconds>(now - caught_up_at_));
  if (!away.empty()) return progress.show(fmt::format("waiting for {}; behind for {}", away, since));
  if (!is_in_step)
    return progress.show(fmt::format("catching up: lag {}, behind for {}", format_bytes(behind), since));
  caught_up_at_ = now;
  if (std::exchange(announced_copies_, applier_.copies()) != applier_.copies())
    progress.say(
        fmt::format("in step with {}: clients may read. To cut over, stop the writes there and say "
                    "`ringhold import --finish`",
                    following_.source.name()));
  progress.show(fmt::format("in step: lag {}", format_bytes(behind)));
}

void FollowMonitor::warn_of_stalled_shards() {
  const MonoTime now = following_.cluster.tasks().now();
  for (std::size_t index = 0; index < shards_.size(); ++index) {
    ShardWatch& shard = shards_[index];
    const std::string& name = run_.target().shards[index].name.name;
    // A shard's stream position does not change while a full copy is loaded, so a change in the
    // unacknowledged bytes also counts as a sign of progress.
    const std::string state = fmt::format("{}{}", run_.position(index),
                                          applier_.is_readable() ? 0 : run_.unacknowledged_bytes(index));
    if (std::exchange(shard.position, state) != state || run_.unacknowledged_bytes(index) == 0) {
      shard.progressed_at = now;
      if (std::exchange(shard.has_warned, false))
        following_.progress.say(fmt::format("shard '{}' answers again", name));
    }
    if (now - shard.progressed_at >= limits::kStalledShardTime && !std::exchange(shard.has_warned, true))
      following_.progress.warn(
          fmt::format("shard '{}' does not answer; the source's writes are kept until it does", name));
  }
}

}  // namespace ringhold::transfer
