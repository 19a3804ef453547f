#include "tests/sim/scenario/pause_drill.h"

#include <fmt/format.h>

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/scenario/drill_stage.h"
#include "tests/sim/world/sim_loop.h"

namespace ringhold::sim {

namespace {

constexpr std::size_t kPausedWrites = 10;

// The processes of one machine do not all get the CPU back in the same instant.
void pause_together(DrillStage& stage, const std::vector<SimProcess*>& processes, std::int64_t ms) {
  for (SimProcess* process : processes) process->pause();
  stage.run_for_ms(ms);
  for (SimProcess* process : processes) {
    for (SimLoop* loop : process->loops()) loop->add_busy_time(std::chrono::milliseconds(ms));
    process->resume();
    stage.run_for_ms(stage.rng().between(0, 5));
  }
}

void slow_down_disks(const SimCluster& cluster, std::int64_t ms) {
  for (const SimServer& server : cluster.servers())
    server.process->files().faults().slow = std::chrono::milliseconds(ms);
}

}  // namespace

void run_pause_drill(SimWorld& world, SimCluster& cluster) {
  DrillStage stage(world, cluster, {.name = "sleeper", .host = "10.0.4.9"}, "pause drill");
  const std::string tag = stage.draw_key();
  const SimServer* leader = stage.leader_of(tag);
  if (leader == nullptr) return;
  const std::pair<RespClient*, std::string> writers[] = {
      {&stage.connect(stage.proxy().address), tag + "proxied"},
      {&stage.connect(leader->address), tag + "direct"}};
  for (const auto& [client, key] : writers) stage.ask(*client, {"SET", key, "0"});
  std::vector<SimProcess*> paused = {stage.proxy().process};
  if (!stage.rng().one_in(3)) {
    for (const SimServer& server : cluster.servers()) paused.push_back(server.process);
    std::swap(paused.front(), paused[stage.rng().below(paused.size())]);
  }

  slow_down_disks(cluster, 5);
  for (std::size_t write = 0; write < kPausedWrites; ++write) {
    for (const auto& [client, key] : writers) stage.send(*client, {"INCR", key});
    world.run_for(std::chrono::microseconds(stage.rng().between(0, 1000)));
  }
  pause_together(stage, paused, stage.rng().between(2100, 20'000));
  slow_down_disks(cluster, 0);
  for (const auto& [client, key] : writers) {
    for (std::size_t write = 1; write <= kPausedWrites; ++write) {
      const std::string reply = stage.await_reply(*client, write);
      if (reply != fmt::format(":{}\r\n", write))
        return world.violation(
            fmt::format("after a pause, INCR {} got '{}'", key, reply.substr(0, reply.find('\r'))));
    }
  }
}

}  // namespace ringhold::sim
