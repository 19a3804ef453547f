// One client that sends whole pipelines to a scripted shard.
#pragma once

#include "tests/sim/cases/upstream_fixture.h"

namespace ringhold::sim {

struct RunWorld : RouterWorld {
  explicit RunWorld(bool is_durable, ReleaseLevel shard_level = kOwnLevel)
      : RouterWorld(seconds(2), /*shard_is_up=*/false) {
    if (is_durable) leadership = {1, address.text()};
    level = shard_level;
    start_shard();
    pass(seconds(1));
  }

  // Gives one slot to a second shard, so that a client's order holds only within each slot.
  void spread_slots() {
    on_router([this] {
      auto spread = std::make_shared<Topology>(*first_topology);
      ++spread->version.epoch.value;
      spread->shards.push_back({std::string("b"), {}, 1, {Address{"10.0.1.2", 9501}}});
      spread->slots.back() = 1;
      topology.offer(TopologyPtr(spread));
      router->on_topology_changed();
    });
    pass(milliseconds(10));
  }

  // In one turn. Tags count from 0.
  void send(const std::vector<std::vector<std::string_view>>& commands) {
    on_router([&] {
      for (const auto& args : commands)
        client->submit({.row = *find_command_row(args), .args = args, .may_join_run = true}, replies, tags++);
    });
    pass(milliseconds(10));
  }
  void answer(std::size_t which, ReplyStatus status = ReplyStatus::kDone) {
    on_shard([&](ScriptedPeer& peer) {
      const ScriptedPeer::Command& command = peer.commands.at(which);
      peer.answer(command.request, "+" + command.last_argument + "\r\n", status);
    });
    pass(milliseconds(100));
  }
  void cut() {
    on_shard([](ScriptedPeer& peer) { peer.stream->abort(); });
    pass(milliseconds(500));
  }
  // The last arguments of what the newest connection has carried.
  std::string received() {
    std::string all;
    for (const ScriptedPeer::Command& command : shard().commands) all += command.last_argument;
    return all;
  }

  TopologyPtr first_topology = topology.current();  // connections refer to it
  std::unique_ptr<ClientPipeline> client = new_client();
  std::uint64_t tags = 0;
};

}  // namespace ringhold::sim
