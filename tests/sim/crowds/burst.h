// Burst: clients that connect, and then send their requests at the same moment, on keys of their own burst.
// Beside them, bystanders send plain commands to the same slots. Its methods let time pass.
#pragma once

#include <chrono>
#include <map>
#include <string>

#include "tests/sim/crowds/burst_client.h"

namespace ringhold::sim {

struct BurstMix {
  std::map<RequestShape, std::size_t> clients = {};
  std::size_t rounds = 1;
  std::int64_t spread_us = 0;  // between the first client's start and the last one's
};
// These have at most about so many requests. In a uniform one, each client sends one, of the shape that
// `number` selects.
BurstMix uniform_burst_mix(std::uint64_t number, std::size_t requests);
BurstMix draw_burst_mix(SimRng& rng, std::size_t requests);

class Burst {
 public:
  // Creates its keys. With `is_stopped`, some of its clients need the shard of those keys, and the others do
  // not.
  Burst(Site& site, CrowdJudge& judge, BurstMix mix, const RequestDraw::KeyTest& is_stopped = nullptr);

  SimProcess& process() { return clients_.process(); }
  const CrowdHistory& history() const { return books_.history; }

  // Returns when the first requests leave. Bystanders go on until finish() if they are `kept`, else until the
  // others are done.
  void start(bool keeps_bystanders = false);
  // To a drawn moment at which requests are under way, if any are left.
  void run_a_little();
  // Until all clients are done, or `bound` is over.
  void run_for(std::chrono::microseconds bound);
  // These fail the run if no request ends for a long time.
  void finish_without_stopped_shard();
  void finish();
  // Starts and finishes it, and compares its cost with that of the same requests, one at a time.
  void run_and_compare();

  // Checks the history against the keys, and returns these. Precondition: it has finished.
  CrowdState audit();
  CrowdState read_state();

 private:
  void add_client(const BurstRole& role);
  void run_alone(RequestShape shape, std::size_t rounds);
  void stock();
  void wait_until(const std::function<bool()>& is_done);

  Site& site_;
  BurstMix mix_;
  bool has_stopped_shard_;
  BurstBooks books_;
  RequestDraw draw_;
  Crowd<BurstClient> clients_;
};

}  // namespace ringhold::sim
