#include "tests/sim/scenario/leaving_worker_drill.h"

#include <string>

#include "common/base/limits.h"
#include "tests/sim/scenario/drill_stage.h"

namespace ringhold::sim {

namespace {

void leave_behind_late_reply(SimWorld& world, const SimCluster& cluster, DrillStage& stage) {
  const std::string queue = stage.draw_key();
  const std::string errand = stage.draw_key_apart_from(queue);
  const SimServer* owner = stage.leader_of(queue);
  const SimServer* late = stage.leader_of(errand);
  if (owner == nullptr || late == nullptr || owner == late) return;
  RespClient& worker = stage.connect(stage.proxy().address);
  RespClient& producer = stage.connect(owner->address);
  // These open the proxy's links to both shards.
  for (const std::string& key : {queue, errand}) stage.ask(worker, {"EXISTS", key});

  // Every replica is stalled, since the leader may change.
  for (const SimServer& server : cluster.servers()) {
    if (server.shard == late->shard) world.fabric().stall(*server.process, *stage.proxy().process);
  }
  // The pop of a short pipeline would wait for this reply.
  for (std::uint32_t i = 0; i < limits::kOrderedPipelineDefault; ++i) stage.send(worker, {"INCR", errand});
  stage.send(worker, {"BLPOP", queue, "0"});
  stage.run_for_ms(stage.rng().between(0, 30));
  if (stage.ask(producer, {"RPUSH", queue, "job"}) != ":1\r\n")
    return world.violation("the drill's job was not pushed");
  stage.run_for_ms(stage.rng().between(0, 150));
  stage.abort(worker);
  // A reply that is written before the end of the connection arrives may be lost.
  stage.run_for_ms(50);
  world.fabric().unstall_all();

  // Until the proxy has ended the wait, the job may be in its queue and still be taken.
  stage.run_for_ms(1000);
  if (!worker.replies.empty() && worker.replies.back().ends_with("job\r\n")) return;
  const MonoTime end = world.now() + DrillStage::kReplyTime;
  for (; stage.ask(producer, {"LLEN", queue}) != ":1\r\n"; stage.run_for_ms(100)) {
    if (world.now() > end)
      return world.violation("a job whose reply waited behind another is not once in its queue");
  }
}

void leave_before_job(SimWorld& world, DrillStage& stage) {
  const std::string queue = stage.draw_key();
  RespClient& worker = stage.connect(stage.proxy().address);
  RespClient& producer = stage.connect(stage.proxy().address);
  stage.send(worker, {"BLPOP", queue, "0"});
  stage.run_for_ms(stage.rng().between(0, 100));
  stage.abort(worker);
  stage.run_for_ms(500);
  stage.send_together(producer, {{"RPUSH", queue, "job"}, {"LLEN", queue}});
  if (stage.await_reply(producer, 1) != ":1\r\n")
    world.violation("a job was taken for a worker that had gone");
}

}  // namespace

void run_leaving_worker_drill(SimWorld& world, SimCluster& cluster) {
  DrillStage stage(world, cluster, {.name = "leaver", .host = "10.0.4.7"}, "leaving worker drill");
  leave_behind_late_reply(world, cluster, stage);
  if (world.violations().empty()) leave_before_job(world, stage);
}

}  // namespace ringhold::sim
