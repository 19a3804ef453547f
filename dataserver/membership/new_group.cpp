#include "dataserver/membership/new_group.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>
#include <vector>

#include "common/base/limits.h"

namespace ringhold {

NewGroup::NewGroup(Scheduler& scheduler, const DataServerOptions& options, DurableShard* shard,
                   const std::string& confirmation, Done done)
    : shard_(shard), done_(std::move(done)), poll_timer_(scheduler.make_timer([this] { poll(); })) {
  const raft::Core* core =
      shard == nullptr || shard->replica() == nullptr ? nullptr : shard->replica()->core();
  if (core == nullptr || core->membership().empty()) {
    done_(Error{fmt::format("{} does not hold a replica of a shard", options.data_dir)});
    return;
  }
  std::vector<std::string> others;
  for (const raft::Member& member : core->membership().members()) {
    if (member.id != core->self()) others.push_back(member.address);
  }
  const std::string id = shard->identity().shard.hex();
  if (confirmation != id) {
    done_(
        Error{fmt::format("--force-new-group makes this the only replica of its shard, with the data that it "
                          "has: its log ends at entry {} of term {}. Writes that only {} acknowledged are "
                          "lost, and their data directories must never be used again. Do not do this while a "
                          "majority of the shard is alive. To go on, use --force-new-group {}",
                          core->log().last().index.value, core->log().last().term.value,
                          others.empty() ? "others" : fmt::format("{}", fmt::join(others, ", ")), id)});
    return;
  }
  shard->replica()->force_new_group();
  poll();
}

void NewGroup::poll() {
  const raft::Core& core = *shard_->replica()->core();
  if (!shard_->replica()->leads() || core.applied() < core.log().last_index())
    return poll_timer_->start(limits::kHousekeepingInterval);
  done_(fmt::format(
      "this is now the only replica of shard {}, with {} keys: start it without --force-new-group; others "
      "can join it with empty directories (without a proxy: with --join)",
      shard_->identity().shard.hex(), shard_->store().size()));
}

}  // namespace ringhold
