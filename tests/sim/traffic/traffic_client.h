// TrafficClient: a Talker in one database, whose errands the Referee judges. The base of the clients in this
// folder. They all live on one loop, and share a Stage.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "common/base/database.h"
#include "common/reactor/address.h"
#include "tests/sim/load/job_ledger.h"
#include "tests/sim/load/talker.h"
#include "tests/sim/traffic/referee.h"

namespace ringhold::sim {

struct Stage {
  SimLoop& loop;
  Referee& referee;
  JobLedger& jobs;
  std::vector<Address> proxies;
  // The server that leads the key's shard now; a proxy if there is none.
  std::function<Address(const std::string& key, Database database)> leader_of;
  // Whether servers.json has this data server.
  std::function<bool(const Address&)> is_listed;
  // Whether database 0 is on several shards now.
  std::function<bool()> is_spread;
  bool is_over = false;  // clients begin nothing more
};

class TrafficClient : public Talker {
 public:
  // Its random numbers and its proxy follow from its name.
  TrafficClient(Stage& stage, const std::string& name, Database database);

  const std::string& name() const { return name_; }
  // Whether it has the replies to all its errands.
  bool is_idle() const { return !errand_; }

 protected:
  struct Cost {
    std::size_t barriers = 0;  // see Errand
    std::size_t bytes = 0;
    bool is_judged = true;
  };

  // Connected, in its database, and with nothing to wait for.
  virtual void act() = 0;
  // Whether it still acts when the run is over.
  virtual bool outlasts_run() const { return false; }
  // What was sent may still be executed.
  virtual void on_connection_lost() {}

  // As ask(). `in_parts`: in several writes, with pauses of about a commit.
  void run_errand(const std::vector<Command>& commands, const Cost& cost,
                  std::function<void(const Replies&)> then, bool in_parts = false);
  // Connects to the leader of the key's shard, unless it is there; then it returns false.
  bool moves_to_leader_of(const std::string& key);

  Stage& stage() { return stage_; }
  Database database() const { return database_; }

 private:
  void on_open() final;
  void go_on() final;
  void on_lost() final;
  void end_errand(const std::string* failure);

  Stage& stage_;
  std::string name_;
  Database database_;
  bool is_direct_ = false;
  bool is_judged_ = true;
  std::optional<Errand> errand_;
};

}  // namespace ringhold::sim
