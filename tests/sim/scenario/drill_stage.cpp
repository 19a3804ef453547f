#include "tests/sim/scenario/drill_stage.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/slot.h"

namespace ringhold::sim {

DrillStage::DrillStage(SimWorld& world, SimCluster& cluster, const ProcessOptions& process,
                       const std::string& purpose)
    : world_(world),
      cluster_(cluster),
      loop_(world.add_process(process).add_loop("main")),
      rng_(world.seed(), purpose) {}

DrillStage::~DrillStage() {
  world_.run_on(loop_, [this] { clients_.clear(); });
}

std::string DrillStage::draw_key() {
  return fmt::format("{{drill{}}}", rng_.next());
}

std::string DrillStage::draw_key_apart_from(const std::string& key) {
  constexpr int kDrawsMax = 20;
  std::string other = draw_key();
  for (int draws = 0; draws < kDrawsMax && shard_of(other) == shard_of(key); ++draws) other = draw_key();
  return other;
}

std::string DrillStage::shard_of(const std::string& key) const {
  return proxy().program->topologies().front()->owner(slot_of(key)).name;
}

const SimServer* DrillStage::leader_of(const std::string& key, const SimServer* except) const {
  const std::string shard = shard_of(key);
  const auto leader = std::ranges::find_if(cluster_.servers(), [&](const SimServer& server) {
    const raft::Core* core = server.program ? server.program->replica().core : nullptr;
    return &server != except && server.shard == shard && core != nullptr && core->is_leader();
  });
  return leader == cluster_.servers().end() ? nullptr : &*leader;
}

RespClient& DrillStage::connect(const Address& address) {
  RespClient& client = clients_.emplace_back();
  world_.run_on(loop_,
                [&] { client.stream = loop_.world().network.connect(address, Protocol::kRedis, client); });
  run_for_ms(10);
  return client;
}

void DrillStage::send(RespClient& client, const Command& command) {
  world_.run_on(loop_, [&] { client.send(command); });
}

void DrillStage::send_together(RespClient& client, const std::vector<Command>& commands) {
  world_.run_on(loop_, [&] {
    for (const Command& command : commands) client.send(command);
  });
}

std::string DrillStage::ask(RespClient& client, const Command& command) {
  const std::size_t index = client.replies.size();
  send(client, command);
  return await_reply(client, index);
}

std::string DrillStage::await_reply(const RespClient& client, std::size_t index) {
  return world_.run_until([&] { return client.replies.size() > index; }, kReplyTime) ? client.replies[index]
                                                                                     : "";
}

void DrillStage::abort(RespClient& client) {
  world_.run_on(loop_, [&] { client.stream->abort(); });
}

void DrillStage::stall_replies() {
  for (const SimServer& server : cluster_.servers()) world_.fabric().stall(*server.process, *proxy().process);
}

void DrillStage::lose_replies() {
  run_for_ms(rng_.between(kTravelMs, 100));
  for (const SimServer& server : cluster_.servers())
    world_.fabric().cut(*server.process, *proxy().process, 100);
  world_.fabric().unstall_all();
}

}  // namespace ringhold::sim
