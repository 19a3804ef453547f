// ControlScript: the lines about leaders. The replica of shard 2 on machine east.b, in zone east, is
// east.b:2.
#include <fmt/format.h>

#include <algorithm>

#include "common/base/limits.h"
#include "common/base/text.h"
#include "tests/golden/control_script.h"

namespace ringhold::golden {

bool ControlScript::replicas(const Words& words) {
  if (words.empty()) return false;
  control::ShardCandidates& shard =
      candidates_.emplace_back(control::ShardCandidates{.leader = 0, .term = 1});
  for (const std::string_view word : words) {
    const std::string machine(word);
    shard.replicas.push_back({.address = {machine, static_cast<std::uint16_t>(candidates_.size())},
                              .machine = machine,
                              .zone = machine.substr(0, machine.find('.')),
                              .is_up = true,
                              .may_lead = true});
  }
  return true;
}

bool ControlScript::prefer(const Words& words) {
  if (words.size() != 1) return false;
  const Result<LeaderZones> zones = LeaderZones::parse(words[0]);
  if (!zones) return false;
  for (control::ShardCandidates& shard : candidates_) {
    for (control::Candidate& replica : shard.replicas) replica.rank = zones->rank_of(replica.zone);
  }
  return true;
}

bool ControlScript::zone(const Words& words) {
  const Words states = {"up", "down", "behind", "drained", "restarts"};
  if (words.size() != 2 || std::ranges::count(states, words[1]) == 0) return false;
  for (control::ShardCandidates& shard : candidates_) {
    for (control::Candidate& replica : shard.replicas) {
      if (replica.zone != words[0]) continue;
      replica.is_up = words[1] != "down";
      replica.may_lead = replica.is_up && words[1] != "behind";
      replica.is_draining = words[1] == "drained";
      if (words[1] == "restarts") leader_plan_.on_link_down(replica.address);
    }
    if (shard.leader && !shard.replicas[*shard.leader].is_up) shard.leader.reset();
  }
  return true;
}

bool ControlScript::elect(const Words& words) {
  for (control::ShardCandidates& shard : candidates_) {
    for (std::size_t index = 0; index < shard.replicas.size(); ++index) {
      if (words.size() != 1 || shard.replicas[index].address.text() != words[0]) continue;
      shard.leader = index;
      ++shard.term;
      return true;
    }
  }
  return false;
}

bool ControlScript::spread(const Words& words) {
  if (words.size() != 1) return false;
  const auto time = parse_duration(words[0]);
  if (!time) return false;
  for (const MonoTime began = now_; now_ < began + *time; now_ += limits::kSpreadInterval) {
    for (const control::LeaderTransfer& transfer : leader_plan_.step(now_, candidates_)) {
      const std::string to = transfer.to.text();
      lines_.push_back(fmt::format("after {} s: {} to {}", (now_ - began) / std::chrono::seconds(1),
                                   transfer.from.text(), to));
      elect({to});
    }
  }
  return true;
}

}  // namespace ringhold::golden
