// Workshop: clients who hand each other numbered jobs through queues, by a proxy, and wait for them (BLPOP
// and its kin).
//
// Workers pipeline, time out and leave at random. No job is done twice, and nobody waits while there is a job
// in the queue. Each acknowledged job is done, unless
// - it was written to a connection whose end had not reached the proxy's machine,
// - the proxy has crashed since a worker that could have had it began to wait,
// - the proxy has counted it as an element in doubt, or
// - a cache has lost its keys.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/reactor/address.h"
#include "tests/sim/world/random.h"
#include "tests/sim/world/sim_world.h"

namespace ringhold::sim {

// What the cluster has been through so far.
struct WorkshopFacts {
  std::uint32_t proxy_crashes = 0;
  std::uint64_t elements_in_doubt = 0;  // as the proxy counts them
  bool has_lost_keys = false;           // of a cache
};

struct WorkshopOptions {
  Address front;
  std::function<WorkshopFacts()> facts;
  std::function<void(const std::string&)> complain;
  // Workers wait for keys of several slots, and customers fill two queues at once.
  bool is_spread = false;
  bool must_be_available = false;
};

class Workshop {
 public:
  Workshop(SimLoop& loop, WorkshopOptions options);
  ~Workshop();
  Workshop(const Workshop&) = delete;
  Workshop& operator=(const Workshop&) = delete;

  void start();
  // No new jobs; those who wait do so still.
  void end_orders();
  // From now on each worker waits without a time-out, and goes home after one job.
  void close() { is_closing_ = true; }
  // One job for each list, in one transaction. No worker's loss excuses these.
  void place_last_order();
  // After the last fault, and some time without new jobs.
  void check();
  void stop();

 private:
  class Customer;
  class Worker;
  struct Job {
    std::size_t queue = 0;
    MonoTime ordered_at{};
    bool is_sure = false;  // acknowledged
    int done = 0;
    bool is_last = false;
    bool was_written = false;  // to a worker
  };
  // A wait has ended without a job or nil. If the proxy crashes, it may take one job along.
  struct Loss {
    std::size_t queue = 0;
    MonoTime at{};
    std::uint32_t proxy_crashes = 0;  // when the wait began
  };

  // Whether a worker of the first queue may take jobs of the second.
  bool serves(std::size_t own, std::size_t queue) const;
  void take(std::uint64_t job);
  void record_written(std::string_view replies);

  SimLoop& loop_;
  WorkshopOptions options_;
  SimRng rng_;
  std::map<std::uint64_t, Job> jobs_;
  std::vector<Loss> losses_;
  std::uint64_t next_job_ = 1;
  bool is_closing_ = false;
  std::vector<std::unique_ptr<Customer>> customers_;
  std::vector<std::unique_ptr<Worker>> workers_;
};

}  // namespace ringhold::sim
