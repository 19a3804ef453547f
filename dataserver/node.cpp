#include "dataserver/node.h"

#include <utility>

#include "common/process/run_id.h"

namespace ringhold {

Node::Node(World world_, DataServerOptions options_)
    : world(world_),
      options(std::move(options_)),
      cache(options.is_durable() ? nullptr : std::make_unique<CacheShard>(world, options)),
      durable_shard(options.is_durable() ? std::make_unique<DurableShard>(world, options) : nullptr) {
  facts.kind = "dataserver";
  facts.version = RINGHOLD_VERSION;
  facts.build_id = options.build_id;
  facts.run_id = make_run_id(world.rng);
  facts.shard = options.name;
  facts.started_at = world.clock.turn_time();
  facts.started_wall_ms = world.clock.wall_ms();
  facts.clients_max = options.connections_max;
  shard.observers().all = {&forwarder, this, &backpressure};
}

Node::~Node() = default;

void Node::on_election() {
  mover.on_moves_changed();
}

void Node::on_leader_changed() {
  on_leadership();
  on_ownership_changed();
}

void Node::on_topology_changed() {
  mover.on_moves_changed();
}

void Node::on_ownership_changed() {
  waiters.on_ownership_changed();
  channels.on_ownership_changed();
}

void Node::on_moves_changed() {
  mover.on_moves_changed();
}

void Node::on_messages(const std::vector<SentMessage>& messages) {
  messenger.on_messages(messages);
}

}  // namespace ringhold
