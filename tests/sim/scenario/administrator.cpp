#include "tests/sim/scenario/administrator.h"

#include <array>
#include <utility>

#include "tests/sim/world/sim_world.h"

namespace ringhold::sim {

Administrator::Administrator(SimLoop& loop, const Address& front, std::vector<Address> successors,
                             bool may_disturb)
    : Talker(loop, front, derive_seed(loop.sim().seed(), "administrator of " + front.text())),
      successors_(std::move(successors)),
      may_disturb_(may_disturb),
      pause_us_max_(rng().one_in(4) ? 50'000 : 1'000'000) {}

void Administrator::go_on() {
  ask({draw_command()}, [this](const Replies& /*replies*/) { rest(5'000, pause_us_max_); });
}

Talker::Command Administrator::draw_command() {
  constexpr std::array kThresholds = {"hash-max-listpack-entries", "hash-max-listpack-value",
                                      "set-max-intset-entries",    "set-max-listpack-entries",
                                      "set-max-listpack-value",    "zset-max-listpack-entries",
                                      "zset-max-listpack-value"};
  if (lifts_limit_) return {"CONFIG", "SET", "maxmemory", "0"};
  const std::uint64_t roll = rng().below(20);
  if (roll < 6) return {"BGSAVE"};
  if (roll < 7 && !successors_.empty() && rng().between(1, 1'000'000) <= pause_us_max_)
    return {"MEMBER", "TRANSFER", rng().pick(successors_).text()};
  // Each change of settings is a new topology, which every shard writes to its log.
  const bool may_configure = rng().between(1, 2'000'000) <= pause_us_max_;
  if (roll < 9 && may_configure)
    return {"CONFIG", "SET", "notify-keyspace-events", rng().one_in(2) ? "KEA" : ""};
  if (roll == 9)
    return rng().pick(std::array<Command, 3>{{{"INFO", "everything"}, {"METRICS"}, {"CLUSTER", "STATUS"}}});
  if (roll == 10 && may_disturb_ && rng().between(1, 4'000'000) <= pause_us_max_)
    return {"CLIENT", "KILL", "TYPE", "normal"};
  if (!may_configure) return {"CONFIG", "GET", "*"};
  Command command = {"CONFIG", "SET"};
  for (const char* name : kThresholds) command.insert(command.end(), {name, std::to_string(rng().below(24))});
  return command;
}

}  // namespace ringhold::sim
