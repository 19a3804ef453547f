// Radio: somebody publishes numbered messages, and clients of RESP3 listen: some for the whole run, some for
// moments, and one while he reads a value so large that its reply is written in pieces.
//
// A message comes only between the confirmations of subscribing and unsubscribing, and never inside a reply.
// A subscription outlasts failovers and moves.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/reactor/address.h"
#include "tests/sim/world/random.h"
#include "tests/sim/world/sim_world.h"

namespace ringhold::sim {

struct RadioOptions {
  std::vector<Address> proxies;
  std::vector<Address> servers;
  std::function<void(const std::string&)> complain;
};

class Radio {
 public:
  Radio(SimLoop& loop, RadioOptions options);
  ~Radio();
  Radio(const Radio&) = delete;
  Radio& operator=(const Radio&) = delete;

  // Messages begin, or go on.
  void start();
  // No more messages; those who listen for the whole run stay.
  void pause();
  // After the last fault, some messages, and some time without any.
  void check() const;

 private:
  class Announcer;
  class Listener;

  SimLoop& loop_;
  RadioOptions options_;
  SimRng rng_;
  std::uint64_t sent_ = 0;       // the last message
  std::uint64_t published_ = 0;  // ... that was acknowledged
  std::unique_ptr<Announcer> announcer_;
  std::vector<std::unique_ptr<Listener>> regulars_;
  std::vector<std::unique_ptr<Listener>> visitors_;
};

}  // namespace ringhold::sim
