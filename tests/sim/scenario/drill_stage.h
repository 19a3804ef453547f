// DrillStage: what a directed drill needs in a calm cluster. It finds the leaders of durable shards, and has
// clients that the drill moves one step at a time. They are closed with this object.
#pragma once

#include <chrono>
#include <cstdint>
#include <list>
#include <string>
#include <vector>

#include "tests/sim/load/resp_client.h"
#include "tests/sim/scenario/cluster.h"

namespace ringhold::sim {

class DrillStage {
 public:
  using Command = std::vector<std::string>;
  static constexpr std::chrono::seconds kReplyTime{10};
  // Long enough for a command to reach its shard and be committed.
  static constexpr std::int64_t kTravelMs = 20;

  // The clients run in a new process. `purpose` names the stream of random numbers.
  DrillStage(SimWorld& world, SimCluster& cluster, const ProcessOptions& process, const std::string& purpose);
  ~DrillStage();
  DrillStage(const DrillStage&) = delete;
  DrillStage& operator=(const DrillStage&) = delete;

  SimRng& rng() { return rng_; }
  const SimProxy& proxy() const { return cluster_.proxies().front(); }

  std::string draw_key();
  // Returns a key of another shard, unless it finds none.
  std::string draw_key_apart_from(const std::string& key);
  // Returns a server other than `except` that leads the key's shard or thinks so, or else null.
  const SimServer* leader_of(const std::string& key, const SimServer* except = nullptr) const;

  RespClient& connect(const Address& address);
  void send(RespClient& client, const Command& command);
  void send_together(RespClient& client, const std::vector<Command>& commands);
  // These return the reply, or an empty string if none comes within kReplyTime.
  std::string ask(RespClient& client, const Command& command);
  std::string await_reply(const RespClient& client, std::size_t index);
  void abort(RespClient& client);
  // Holds back all that the data servers send to proxy(). After a moment, lose_replies() breaks those links.
  void stall_replies();
  void lose_replies();
  void run_for_ms(std::int64_t ms) { world_.run_for(std::chrono::milliseconds(ms)); }

 private:
  std::string shard_of(const std::string& key) const;

  SimWorld& world_;
  SimCluster& cluster_;
  SimLoop& loop_;
  SimRng rng_;
  std::list<RespClient> clients_;
};

}  // namespace ringhold::sim
