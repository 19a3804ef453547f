// Chaos breaks things at random times, mends them after a while, and writes down what it does.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "tests/sim/scenario/availability.h"
#include "tests/sim/scenario/cluster.h"
#include "tests/sim/scenario/file_editor.h"
#include "tests/sim/scenario/plan.h"

namespace ringhold::sim {

class Chaos {
 public:
  Chaos(SimWorld& world, SimCluster& cluster, FileEditor& editor, std::vector<SimProcess*> clients,
        const FaultMix& mix, FaultLog& log);

  void start();
  // Mends everything, and breaks nothing more.
  void end();

 private:
  // "Used again within 1 s of its return", and time for the first attempt to get there.
  static constexpr std::chrono::milliseconds kAftermath{1200};

  struct Seen {
    bool gets_keys = false;
    bool is_fenced = false;
  };

  void next();
  void strike();
  // FaultMix::one_at_a_time
  void strike_one();
  void pause_server();
  void pause_one(SimServer& server);
  void pause_leader();
  void depose_if_ahead(const SimServer& leader);
  void turn_clock();
  void fill_disk();
  void slow_disk();
  void start_with_wrong_clock();
  void cut();
  void stall();
  void pause();
  void crash_server();
  void crash_proxy();
  void restart_server();
  void refuse();
  void worsen_weather();
  // Two processes that talk to each other.
  std::pair<SimProcess*, SimProcess*> pick_pair();
  SimProcess* pick_node();
  bool claim(const SimProcess& process);
  // Mends after a while, or when chaos ends.
  void mend_later(std::int64_t ms_min, std::int64_t ms_max, std::function<void()> mend);
  void restart(SimProxy& proxy);
  // FaultMix::addresses: chaos_addresses.cpp
  void reassign_addresses();
  void start_before_name(SimServer& server);
  // Faults that go by who leads: chaos_leaders.cpp
  // Null if there is none.
  SimServer* pick_leader(const std::string& but_shard = {});
  void fail_over();
  void hang_disks(const SimServer* leader);
  // FaultMix::at_edits: chaos_edits.cpp
  void watch(SimServer& server);
  void on_arrival(const SimServer& leader);
  void on_fence(SimServer& leader);
  void cut_off(const SimServer& leader);
  void crash_for(SimServer& server, std::int64_t ms_max);
  void slow_down(const std::string& shard);

  SimWorld& world_;
  SimCluster& cluster_;
  FileEditor& editor_;
  std::vector<SimProcess*> clients_;
  FaultMix mix_;
  FaultLog& log_;
  SimRng rng_;
  bool over_ = false;
  std::set<std::string> claimed_;                           // processes that are paused or down
  std::map<std::uint64_t, std::function<void()>> to_mend_;  // by the order of breaking
  MonoTime quiet_until_{};
  std::map<std::string, Seen> seen_;  // by shard: its leader when last looked at
  std::uint64_t next_mend_ = 0;
};

}  // namespace ringhold::sim
