#include "tests/sim/scenario/late_copy_drill.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/scenario/drill_stage.h"

namespace ringhold::sim {

namespace {

struct QueueCommands {
  DrillStage::Command wait;
  DrillStage::Command push;
  DrillStage::Command take;
};

QueueCommands draw_commands(SimRng& rng, const std::string& queue) {
  const std::vector<QueueCommands> all = {
      {{"BRPOP", queue, "2"}, {"LPUSH", queue, "job"}, {"RPOP", queue}},
      {{"BLMOVE", queue, queue + "working", "LEFT", "LEFT", "2"}, {"LPUSH", queue, "job"}, {"RPOP", queue}},
      {{"BZPOPMIN", queue, "2"}, {"ZADD", queue, "1", "job"}, {"ZPOPMIN", queue}},
      {{"XREADGROUP", "GROUP", "group", "worker", "BLOCK", "2000", "STREAMS", queue, ">"},
       {"XADD", queue, "*", "name", "job"},
       {"XREADGROUP", "GROUP", "group", "other", "STREAMS", queue, ">"}}};
  return rng.pick(all);
}

void rotate_replicas(FileEditor& editor, const std::string& shard) {
  std::vector<ShardSpec> specs = editor.wanted();
  for (ShardSpec& spec : specs) {
    if (spec.name == shard) std::ranges::rotate(spec.replicas, spec.replicas.begin() + 1);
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
  const QueueCommands commands = draw_commands(stage.rng(), queue);
  const bool is_stream = commands.push.front() == "XADD";
  const bool is_long = stage.rng().one_in(4) && leader->program->replica().log_level >= kLevelOfFinalAnswers;
  RespClient& worker = stage.connect(stage.proxy().address);
  RespClient& producer = stage.connect(leader->address);
  if (is_stream) stage.ask(producer, {"XGROUP", "CREATE", queue, "group", "$", "MKSTREAM"});
  stage.ask(worker, {"EXISTS", queue});

  for (const SimServer& server : cluster.servers()) {
    if (&server == leader || (is_long && server.shard == leader->shard))
      world.fabric().stall(*stage.proxy().process, *server.process);
  }
  stage.send(worker, commands.wait);
  if (stage.rng().one_in(2)) rotate_replicas(editor, leader->shard);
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
