#include "tests/sim/scenario/late_copy_drill.h"

#include <fmt/format.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "common/base/limits.h"
#include "common/base/slot.h"
#include "tests/sim/scenario/drill_stage.h"

namespace ringhold::sim {

namespace {

struct QueueCommands {
  DrillStage::Command wait;
  DrillStage::Command push;
  DrillStage::Command take;
};

// How the worker gets its answer while the first copy is held up.
enum class WayToAnswer : std::uint8_t {
  kDetour,   // Another replica relays the retry, on a new connection of the same link.
  kNewPool,  // The retry takes a link of a new pool, so the leader keeps the first connection.
  kGivenUp,  // The proxy reaches no replica.
};

QueueCommands draw_commands(SimRng& rng, const std::string& queue, int timeout_seconds) {
  const std::string timeout = std::to_string(timeout_seconds);
  const std::string ms = std::to_string(timeout_seconds * 1000);
  const std::vector<QueueCommands> all = {
      {{"BRPOP", queue, timeout}, {"LPUSH", queue, "job"}, {"RPOP", queue}},
      {{"BLMOVE", queue, queue + "working", "LEFT", "LEFT", timeout},
       {"LPUSH", queue, "job"},
       {"RPOP", queue}},
      {{"BZPOPMIN", queue, timeout}, {"ZADD", queue, "1", "job"}, {"ZPOPMIN", queue}},
      {{"XREADGROUP", "GROUP", "group", "worker", "BLOCK", ms, "STREAMS", queue, ">"},
       {"XADD", queue, "*", "name", "job"},
       {"XREADGROUP", "GROUP", "group", "other", "STREAMS", queue, ">"}}};
  return rng.pick(all);
}

WayToAnswer draw_way(SimRng& rng, const SimServer& leader, const Topology& topology, const Shard& shard) {
  if (rng.one_in(4) && leader.program->replica().log_level >= kLevelOfFinalAnswers)
    return WayToAnswer::kGivenUp;
  // The proxy must still reach the authority, and a replica besides the leader must remain.
  const bool can_edit = shard.name != topology.authority && shard.replicas.size() > 2;
  return can_edit && !rng.one_in(3) ? WayToAnswer::kNewPool : WayToAnswer::kDetour;
}

// A shard gets a new pool when its first address changes. Another order alone would not change the topology, so
// a follower is removed too.
void change_first_replica(FileEditor& editor, const Shard& shard, const Address& leader) {
  std::vector<Address> replicas = shard.replicas;
  if (replicas.front() == leader) std::swap(replicas.front(), replicas.back());
  replicas.erase(replicas.begin());
  std::vector<ShardSpec> specs = editor.wanted();
  for (ShardSpec& spec : specs) {
    if (spec.name == shard.name) spec.replicas = replicas;
  }
  editor.adopt(std::move(specs));
  editor.end();
}

}  // namespace

void run_late_copy_drill(SimWorld& world, SimCluster& cluster, FileEditor& editor) {
  DrillStage stage(world, cluster, {.name = "straggler", .host = "10.0.4.8"}, "late copy drill");
  const std::string queue = stage.draw_key();
  const SimServer* leader = stage.leader_of(queue);
  if (leader == nullptr) return;
  const TopologyPtr topology = stage.proxy().program->topologies().front();
  const Shard& shard = topology->owner(slot_of(queue));
  const WayToAnswer way = draw_way(stage.rng(), *leader, *topology, shard);
  const bool is_long = way == WayToAnswer::kGivenUp;
  const QueueCommands commands = draw_commands(stage.rng(), queue, way == WayToAnswer::kNewPool ? 10 : 2);
  const bool is_stream = commands.push.front() == "XADD";
  RespClient& worker = stage.connect(stage.proxy().address);
  RespClient& producer = stage.connect(leader->address);
  if (is_stream) stage.ask(producer, {"XGROUP", "CREATE", queue, "group", "$", "MKSTREAM"});
  stage.ask(worker, {"EXISTS", queue});

  for (const SimServer& server : cluster.servers()) {
    if (&server == leader || (way != WayToAnswer::kDetour && server.shard == shard.name))
      world.fabric().stall(*stage.proxy().process, *server.process);
  }
  stage.send(worker, commands.wait);
  if (way == WayToAnswer::kNewPool) {
    change_first_replica(editor, shard, leader->address);
    // The old pool must give its link up and be dropped. Its own detour would end the first connection.
    world.run_for(limits::kPeerSilenceMax + std::chrono::seconds(3));
    for (const SimServer& server : cluster.servers()) {
      if (&server != leader) world.fabric().unstall(*stage.proxy().process, *server.process);
    }
  }
  const std::string answer = stage.await_reply(worker, 1);
  if (answer.empty()) return world.violation("a blocking command gets no answer while its leader is cut off");
  stage.run_for_ms(is_long ? 32'000 : stage.rng().between(100, 2000));
  const std::string pushed = stage.ask(producer, commands.push);
  world.fabric().unstall_all();
  if (pushed.empty() || pushed.starts_with('-')) return world.violation("the drill's job was not pushed");

  stage.run_for_ms(500);
  // Entries are not put back. They stay pending for the consumer that has got UNCERTAIN a moment ago.
  if (is_stream && !is_long && answer.starts_with("-UNCERTAIN")) return;
  const MonoTime end = world.now() + DrillStage::kReplyTime;
  for (; stage.ask(producer, commands.take).find("\njob\r") == std::string::npos; stage.run_for_ms(100)) {
    if (world.now() > end) {
      return world.violation(fmt::format("{} has taken a job after it was answered with '{}'",
                                         commands.wait.front(),
                                         answer.substr(0, answer.find_first_of(" \r"))));
    }
  }
}

}  // namespace ringhold::sim
