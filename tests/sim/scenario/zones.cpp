#include "tests/sim/scenario/zones.h"

#include <fmt/format.h>

#include <algorithm>

namespace ringhold::sim {

namespace {
constexpr std::array<std::string_view, 3> kZoneNames = {"east", "west", "south"};
}  // namespace

Zones::Zones(SimWorld& world, SimCluster& cluster, const FileEditor& editor, const Plan& plan)
    : world_(world), cluster_(cluster), editor_(editor), plan_(plan), rng_(plan.seed, "zones") {
  const std::size_t first = rng_.below(kZoneNames.size());
  for (std::size_t index = 0; index < cluster.servers().size(); ++index) {
    SimServer& server = cluster.servers()[index];
    const std::size_t zone = (first + index % plan.servers_per_shard()) % kZoneNames.size();
    server.zone = kZoneNames[zone];
    server.leader_zones = LeaderZones::parse("east,west").value();
    // A clock that was wrong counts as right again only if it is very near to the others.
    server.process->set_wall_skew(0);
    processes_[zone].push_back(server.process);
  }
  for (const std::size_t zone : {kEast, kWest}) processes_[zone].push_back(proxy_in(zone).process);
}

void Zones::add_distances() {
  const std::int64_t delay_max_us = std::chrono::microseconds(plan_.zone_round_trip).count() / 2;
  const bool are_equal = rng_.one_in(2);
  for (std::size_t zone = 0; zone < processes_.size(); ++zone) {
    for (const SimProcess* process : processes_[zone]) world_.fabric().set_zone(*process, zone);
    const std::int64_t delay_us = are_equal ? delay_max_us : rng_.between(delay_max_us / 2, delay_max_us);
    world_.fabric().set_weather_between(
        zone, (zone + 1) % processes_.size(),
        {.delay_min_us = delay_us * 9 / 10, .delay_max_us = delay_us, .window_bytes = 4 * limits::kMiB});
  }
}

void Zones::cut_off(std::size_t zone, Cut cut) {
  for (std::size_t other = 0; other < processes_.size(); ++other) {
    if (other == zone) continue;
    for (const SimProcess* inside : processes_[zone]) {
      for (const SimProcess* outside : processes_[other]) {
        if (cut != Cut::kIncoming) world_.fabric().stall(*inside, *outside);
        if (cut != Cut::kOutgoing) world_.fabric().stall(*outside, *inside);
      }
    }
  }
}

void Zones::disturb_for(std::chrono::milliseconds duration) {
  const std::chrono::milliseconds cut_time(rng_.between(1, duration.count() / 2));
  const std::size_t zone = rng_.one_in(2) ? kEast : rng_.below(processes_.size());
  world_.run_for((duration - cut_time) / 2);
  cut_off(zone, draw_cut());
  world_.run_for(cut_time);
  world_.fabric().unstall_all();
  world_.run_for((duration - cut_time) / 2);
  world_.fabric().clear_zones();
}

std::map<std::string, Zones::Leader> Zones::leaders() const {
  std::map<std::string, Leader> newest;
  for (const SimServer& server : cluster_.servers()) {
    const raft::Core* core = server.program ? server.program->replica().core : nullptr;
    Leader& leader = newest[server.shard];
    if (core != nullptr && core->is_leader() && core->term().value > leader.term)
      leader = {core->term().value, server.zone};
  }
  return newest;
}

std::uint64_t Zones::terms() const {
  std::uint64_t sum = 0;
  for (const auto& [shard, leader] : leaders()) sum += leader.term;
  return sum;
}

bool Zones::are_led_from(std::string_view zone) const {
  const std::map<std::string, Leader> newest = leaders();
  return std::ranges::all_of(cluster_.servers(), [&](const SimServer& server) {
    return server.zone != zone || !is_listed(editor_.wanted(), server) ||
           newest.at(server.shard).zone == zone;
  });
}

void Zones::expect_leaders_in(std::size_t zone, std::chrono::seconds bound, std::string_view when) {
  const MonoTime end = world_.now() + bound;
  while (world_.violations().empty() && !are_led_from(kZoneNames[zone])) {
    if (world_.now() >= end)
      return world_.violation(
          fmt::format("{} s {}, a leader is not in the {}", bound.count(), when, kZoneNames[zone]));
    world_.run_for(std::chrono::milliseconds(100));
  }
}

}  // namespace ringhold::sim
