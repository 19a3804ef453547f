// Two shards behind two proxies, between which a test moves slots while its clients work.
#pragma once

#include <functional>

#include "tests/sim/cases/cluster_fixture.h"

namespace ringhold::sim {

using Words = std::vector<std::string>;

struct MovingWorld : ClusterWorld {
  // `replicas`: 0 for caches.
  explicit MovingWorld(std::uint32_t replicas, std::uint64_t seed = 1, std::uint64_t snapshot_log_bytes = 0,
                       ReleaseLevel level = kOwnLevel)
      : ClusterWorld(Plan{.seed = seed,
                          .servers = 2,
                          .replicas = replicas,
                          .snapshot_log_bytes = snapshot_log_bytes,
                          .spares = 0,
                          .proxies = 2,
                          .moves_slots = true,
                          .first_level = level}) {
    REQUIRE(is_complete_within(*this, seconds(5)));
    sim.run_for(seconds(1));
  }
  const Address& second_proxy() { return cluster.proxies()[1].address; }
  // Shard `heavy` is to have most of the slots.
  void weigh(std::size_t heavy) {
    for (std::size_t i = 0; i < listed.size(); ++i) listed[i].weight = i == heavy ? 9 : 1;
    save(0);
    save(1);
  }
  bool has_moved() const { return topology()->specs() == listed && topology()->slots_to_move() == 0; }
  void move(std::size_t heavy) {
    weigh(heavy);
    REQUIRE(sim.run_until([&] { return has_moved(); }, seconds(10)));
    sim.run_for(milliseconds(300));
  }
  // Calls `step` again and again while slots move to and fro.
  void while_moving(std::size_t edits, const std::function<void()>& step) {
    for (std::size_t edit = 0; edit < edits; ++edit) {
      const std::size_t heavy = edit % 2;
      weigh(heavy);
      // Not before the proxies have read their files.
      REQUIRE(sim.run_until([&] { return topology()->specs() == listed; }, seconds(5)));
      const MonoTime end = sim.now() + seconds(10);
      while (!has_moved() && sim.now() < end) step();
      REQUIRE(has_moved());
    }
  }
  // The replies to a pipeline.
  Words pipeline(RespClient& client, const std::vector<Words>& commands) {
    client.replies.clear();
    ask_all(client, commands);
    return std::exchange(client.replies, {});
  }
  Words stamp(int sequence, UnixMs deadline) const {
    return {"CLIENT", "STAMP", "77", std::to_string(sequence), "1", std::to_string(deadline)};
  }
  UnixMs in_a_minute() { return loops.front()->wall_ms() + 60'000; }
};

inline std::string bulk_of(std::string_view text) {
  return fmt::format("${}\r\n{}\r\n", text.size(), text);
}

}  // namespace ringhold::sim
