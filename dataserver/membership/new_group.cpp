#include "dataserver/membership/new_group.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <utility>
#include <vector>

#include "common/base/limits.h"

namespace ringhold {

NewGroup::NewGroup(Node& node, const std::string& confirmation, Done done)
    : node_(node), done_(std::move(done)), timer_(node.world.scheduler.make_timer([this] { poll(); })) {
  const raft::Core* core = node.replica == nullptr ? nullptr : node.replica->core();
  if (core == nullptr || core->membership().empty()) {
    done_(Error{fmt::format("{} does not hold a replica of a shard", node.options.data_dir)});
    return;
  }
  std::vector<std::string> others;
  for (const raft::Member& member : core->membership().members()) {
    if (member.id != core->self()) others.push_back(member.address);
  }
  const std::string shard = node.shard_id().hex();
  if (confirmation != shard) {
    done_(
        Error{fmt::format("--force-new-group makes this the only replica of its shard, with the data that it "
                          "has: its log ends at entry {} of term {}. Writes that only {} acknowledged are "
                          "lost, and their data directories must never be used again. Do not do this while a "
                          "majority of the shard is alive. To go on, use --force-new-group {}",
                          core->log().last().index.value, core->log().last().term.value,
                          others.empty() ? "others" : fmt::format("{}", fmt::join(others, ", ")), shard)});
    return;
  }
  node.replica->force_new_group();
  poll();
}

void NewGroup::poll() {
  const raft::Core& core = *node_.replica->core();
  if (!node_.replica->leads() || core.applied() < core.log().last_index())
    return timer_->start(limits::kHousekeepingInterval);
  done_(fmt::format(
      "this is now the only replica of shard {}, with {} keys: start it without --force-new-group; others "
      "can join it with empty directories (without a proxy: with --join)",
      node_.shard_id().hex(), node_.store.size()));
}

}  // namespace ringhold
