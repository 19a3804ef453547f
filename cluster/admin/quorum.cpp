#include "cluster/admin/quorum.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string_view>
#include <vector>

namespace ringhold {

namespace {

// The addresses of a shard's voters, grouped by state.
struct VoterStates {
  explicit VoterStates(const ShardStatus& shard) {
    for (const ReplicaStatus* one : shard.servers()) {
      if (!one->is_voter) continue;
      all.push_back(one->addr);
      if (one->has_other_data) {
        without_data.push_back(one->addr);
      } else if (one->state == "up" || (one->state == "joining" && shard.knows_members)) {
        // A voter that has restarted is "joining" until it has a leader again.
        running.push_back(one->addr);
      } else if (one->is_down()) {
        stopped.push_back(one->addr);
      }
      has_unknown = has_unknown || one->state == "unknown";
    }
  }
  std::size_t quorum() const { return all.size() / 2 + 1; }

  std::vector<std::string_view> all, running, stopped, without_data;
  bool has_unknown = false;
};

// Returns text such as "a", "a or b" or "a, b or c".
std::string address_list(const std::vector<std::string_view>& addresses, std::string_view last_word) {
  if (addresses.size() < 2) return fmt::format("{}", fmt::join(addresses, ""));
  return fmt::format("{} {} {}", fmt::join(addresses.begin(), addresses.end() - 1, ", "), last_word,
                     addresses.back());
}

}  // namespace

bool has_live_leader(const ShardStatus& shard) {
  const auto leads = [](const ReplicaStatus* one) { return one->role == "leader" && one->state == "up"; };
  return std::ranges::any_of(shard.servers(), leads) &&
         !std::ranges::all_of(shard.replicas, &ReplicaStatus::is_down);
}

std::optional<bool> is_safe_to_stop(const ShardStatus& shard, const ReplicaStatus& replica) {
  if (replica.state != "up") return std::nullopt;
  if (replica.has_other_data) return true;
  if (replica.is_leaving) return false;
  if (!replica.is_voter) return true;
  const VoterStates voters(shard);
  if (voters.has_unknown) return std::nullopt;
  const auto stays = [&replica](const ReplicaStatus* one) {
    return one != &replica && one->is_voter && one->is_fit_to_lead() && !one->has_other_data &&
           !one->has_lost_directory;
  };
  // Proxies send commands only to the replicas in servers.json, so at least one listed replica must stay up.
  const auto stays_listed = [&stays](const ReplicaStatus& one) { return stays(&one); };
  return has_live_leader(shard) && std::ranges::any_of(shard.replicas, stays_listed) &&
         static_cast<std::size_t>(std::ranges::count_if(shard.servers(), stays)) >= voters.quorum();
}

std::string recovery_advice(const ShardStatus& shard) {
  const VoterStates voters(shard);
  if (voters.has_unknown)
    return fmt::format("{} of {} must run", voters.quorum(), address_list(voters.all, "and"));
  if (voters.running.size() >= voters.quorum() &&
      std::ranges::all_of(shard.replicas, &ReplicaStatus::is_down)) {
    std::vector<std::string_view> listed;
    for (const ReplicaStatus& one : shard.replicas) listed.push_back(one.addr);
    return "only servers that are no longer in servers.json are up; start " + address_list(listed, "or");
  }
  if (voters.running.size() >= voters.quorum())
    return "a majority of its replicas is up, so they are electing one, or cannot reach each other";
  const std::size_t missing = voters.quorum() - voters.running.size();
  if (missing == voters.stopped.size()) return "start " + address_list(voters.stopped, "and");
  if (missing == 1 && !voters.stopped.empty()) return "start " + address_list(voters.stopped, "or");
  if (missing < voters.stopped.size())
    return fmt::format("start {} of {}", missing, address_list(voters.stopped, "and"));
  if (voters.all.size() - voters.without_data.size() >= voters.quorum()) return {};
  return fmt::format(
      "it needs the earlier data directory of {}; if that is lost, see --force-new-group in the manual",
      address_list(voters.without_data, "or"));
}

std::string running_voter(const ShardStatus& shard) {
  const VoterStates voters(shard);
  return voters.running.empty() ? "" : std::string(voters.running.front());
}

std::string quorum_warning(const ShardStatus& shard) {
  const VoterStates voters(shard);
  if (!has_live_leader(shard) || voters.has_unknown || voters.running.size() != voters.quorum() ||
      (voters.stopped.empty() && voters.without_data.empty()))
    return {};
  return fmt::format("shard {} cannot lose another server: do not stop {}", shard.name,
                     address_list(voters.running, "or"));
}

}  // namespace ringhold
