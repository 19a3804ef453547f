// ScriptDrill: checks that scripts and transactions act as in one Redis. Time stands still in them, waiting
// clients are served right behind them, their messages keep their place and count their subscribers, and
// WATCH sees all that they write. The names of keys and channels are drawn, so some are on one shard and some
// are not.
//
// Call it from outside of all loops, while the cluster has no faults. It lets time pass.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/reactor/address.h"
#include "tests/sim/load/resp_client.h"
#include "tests/sim/world/random.h"
#include "tests/sim/world/sim_world.h"

namespace ringhold::sim {

class ScriptDrill {
 public:
  ScriptDrill(SimWorld& world, SimLoop& loop, std::vector<Address> proxies);
  ~ScriptDrill();
  ScriptDrill(const ScriptDrill&) = delete;
  ScriptDrill& operator=(const ScriptDrill&) = delete;

  // Each returns what has gone wrong, or an empty text.
  std::string check_all();
  std::string check_time();
  std::string check_waiters(int database);
  std::string check_messages(int database);
  std::string check_watch();

 private:
  using Commands = std::vector<std::vector<std::string>>;
  using Replies = std::vector<std::string>;

  RespClient& connect(int database);
  std::string draw_name();
  void send(RespClient& client, const Commands& commands);
  // Replies that do not come are empty.
  Replies receive(RespClient& client, std::size_t count);
  Replies ask(RespClient& client, const Commands& commands);

  SimWorld& world_;
  SimLoop& loop_;
  std::vector<Address> proxies_;
  SimRng rng_;
  std::vector<std::unique_ptr<RespClient>> clients_;
};

}  // namespace ringhold::sim
