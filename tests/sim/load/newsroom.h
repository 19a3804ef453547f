// Newsroom: somebody writes down numbered news and publishes them, and others listen, by a proxy.
//
// Nobody hears anything twice, or in another order. Who hears of news can read them at once. And where
// nothing fails, everything is heard.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "common/reactor/address.h"
#include "tests/sim/world/random.h"
#include "tests/sim/world/sim_world.h"

namespace ringhold::sim {

struct NewsroomOptions {
  Address front;
  // What is acknowledged stays: else nobody looks whether it can be read.
  bool is_durable = true;
  std::function<void(const std::string&)> complain;
};

class Newsroom {
 public:
  Newsroom(SimLoop& loop, NewsroomOptions options);
  ~Newsroom();
  Newsroom(const Newsroom&) = delete;
  Newsroom& operator=(const Newsroom&) = delete;

  // `is_calm`: nothing fails from now on.
  void start(bool is_calm);
  // No more news; those under way are still heard.
  void end_news();
  void stop();

 private:
  class Speaker;
  class Listener;
  class Reader;

  void check_paper(std::uint64_t number);

  SimLoop& loop_;
  NewsroomOptions options_;
  SimRng rng_;
  bool is_calm_ = false;
  std::uint64_t said_ = 0;             // the last news that were to be published
  std::uint64_t published_ = 0;        // ... and were, as the speaker knows
  std::set<std::uint64_t> written_;    // that are in the paper, as he knows
  std::set<std::uint64_t> missed_;     // that somebody has heard of, and did not find there
  std::set<std::uint64_t> abandoned_;  // unconfirmed when their speaker closed its connection
  std::unique_ptr<Speaker> speaker_;
  std::vector<std::unique_ptr<Listener>> listeners_;
  std::vector<std::unique_ptr<Reader>> readers_;
};

}  // namespace ringhold::sim
