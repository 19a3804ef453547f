// TicketLine: clients who begin to wait for one list (BLPOP), one after the other and at different proxies.
// Some time later as many numbered tickets are pushed there.
//
// Everybody whose connection has lasted gets a ticket, and who has waited longest gets the first. A value of
// another type at the key wakes nobody. While only one data server at a time is in trouble, nobody notices a
// failover or a move, or loses his place by it.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/reactor/address.h"
#include "tests/sim/world/random.h"
#include "tests/sim/world/sim_world.h"

namespace ringhold::sim {

struct TicketLineOptions {
  std::vector<Address> proxies;
  int database = 0;
  std::string key;
  // Until they are served, at most one data server at a time is in trouble. Else places may be lost.
  bool is_sheltered = true;
  std::function<void(const std::string&)> complain;
};

class TicketLine {
 public:
  // How long it takes until all wait, and until all are served.
  static constexpr std::chrono::milliseconds kStepTime{500};

  // They begin to wait. Nothing may fail for kStepTime.
  TicketLine(SimLoop& loop, TicketLineOptions options);
  ~TicketLine();
  TicketLine(const TicketLine&) = delete;
  TicketLine& operator=(const TicketLine&) = delete;

  // After the last fault.
  void serve();
  // kStepTime after that.
  void check() const;

 private:
  class Guest;
  class Seller;

  void complain(const std::string& what) const;

  SimLoop& loop_;
  TicketLineOptions options_;
  SimRng rng_;
  std::vector<std::unique_ptr<Guest>> guests_;  // as they came
  std::unique_ptr<Seller> seller_;
};

}  // namespace ringhold::sim
