// Bank: clients of a whole database who rely on transactions, through a proxy.
//
// Money goes from account to account, so whoever looks at all accounts at once always finds the same sum. A
// counter is read, and written again if nobody else has changed it meanwhile, so it counts each EXEC that was
// executed. And a key that was watched, and whose time is over, lets EXEC do nothing.
// In every eighth seed, a script also issues numbered receipts without a pause, and none that was read may be
// taken back.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/reactor/address.h"
#include "tests/sim/load/talker.h"
#include "tests/sim/world/random.h"
#include "tests/sim/world/sim_world.h"

namespace ringhold::sim {

struct BankOptions {
  Address front;
  // What is acknowledged stays: else only the sum is checked.
  bool is_durable = true;
  std::function<void(const std::string&)> complain;
};

class Bank {
 public:
  Bank(SimLoop& loop, BankOptions options);
  ~Bank();
  Bank(const Bank&) = delete;
  Bank& operator=(const Bank&) = delete;

  void start();
  void stop();
  std::uint64_t transactions() const { return counted_; }

 private:
  class Clerk;
  class Auditor;

  // What the counter may be, at the least and at the most, by all that was sent and answered.
  std::int64_t least() const { return std::max(seen_, static_cast<std::int64_t>(counted_)); }
  std::int64_t most() const { return static_cast<std::int64_t>(counted_ + unknown_ + under_way_); }

  SimLoop& loop_;
  BankOptions options_;
  SimRng rng_;
  std::int64_t seen_ = 0;                        // the most that anybody has read
  std::uint64_t counted_ = 0;                    // EXECs and scripts that were executed
  std::uint64_t unknown_ = 0;                    // ... that may have been
  std::uint64_t under_way_ = 0;                  // ... that are not answered yet
  std::map<std::string, std::string> receipts_;  // the time of each number that was read
  std::vector<std::unique_ptr<Talker>> clerks_;
};

}  // namespace ringhold::sim
