// Site: a cluster in a world of its own, as the drills of the scenario `transfer` use it. Its methods let
// time pass; after the first broken promise they return at once.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/everything/plain_store.h"
#include "tests/sim/load/talker.h"
#include "tests/sim/scenario/chaos.h"
#include "tests/sim/scenario/run.h"

namespace ringhold::sim {

// Deadlines are either within seconds, or years away and whole minutes apart.
UnixMs draw_far_deadline(SimRng& rng, UnixMs now);
// A key that moves keeps its time to live, so its deadline changes by the difference of two clocks. This
// undoes that.
KeyContents with_drawn_deadlines(KeyContents contents);
// Without the keys that expire within seconds: clocks decide whether those are there.
KeyContents lasting(KeyContents contents, UnixMs now);

// In these seeds, one shard of three has no other fault than leaders that are cut off again and again.
inline bool deposes_leaders(std::uint64_t seed) {
  return seed % 16 == 10;
}

class Site {
 public:
  // Each server's clock is off by up to `skew_ms`. The world begins at `start`, or else at its usual time.
  Site(const RunOptions& options, Plan plan, std::int64_t skew_ms, MonoTime start = {});

  SimWorld& world() { return world_; }
  SimCluster& cluster() { return cluster_; }
  FileEditor& editor() { return editor_; }
  const Plan& plan() const { return plan_; }
  SimRng& rng() { return rng_; }
  UnixMs now() const { return true_wall_ms(world_.now()); }
  const Address& front() const { return cluster_.proxies().front().address; }
  SimProcess& add_process(const std::string& name, Role role);

  bool going() const { return world_.violations().empty(); }
  void fail(const std::string& why);
  // For the report of a failure.
  void note(const std::string& what);
  void run_for_ms(std::int64_t low, std::int64_t high);

  // The plan's faults and edits, until calm(). The faults also hit `others`.
  void trouble(std::vector<SimProcess*> others);
  // One short fault of a leader, now.
  void strike();
  // Only that: what a leader sends to its followers is lost for about a second.
  void cut_off_leader();
  // What a proxy answers to this process is lost for a moment, and perhaps what it sends to a shard.
  void mislead(const SimProcess& process);
  void calm();
  // A command has edited the cluster: settle() waits for this list.
  void adopt(std::vector<ShardSpec> specs) { editor_.adopt(std::move(specs)); }
  // Waits until all processes agree on the topology, and all replicas on their logs.
  void settle();

  // Sends the commands again until no reply is an error.
  Talker::Replies insist(const std::vector<Words>& commands);
  // The lasting keys of all shards, once they have settled.
  KeyContents contents();
  void expect(const KeyContents& wanted, const std::string& when);
  // The shard that has keys in this slot; empty if replicas of several have, or of none.
  std::string holder_of(Slot slot) const;

  RunResult result();
  // What was done to it, for the report of a failure.
  std::string history() const;

 private:
  std::string unlogged_topology() const;
  SimServer* pick_leader();
  void cut_off(const SimServer& leader);
  // What `from` sends for that time never arrives.
  void lose(const SimProcess& from, const SimProcess& to, std::int64_t ms);

  Plan plan_;
  SimWorld world_;
  OwnershipLog ownership_;
  SimCluster cluster_;
  FileEditor editor_;
  FaultLog faults_;
  std::list<Chaos> chaos_;  // events refer to one after its end
  SimRng rng_;
  std::uint32_t processes_ = 0;
  std::vector<std::string> notes_;
};

// Visitors: the clients of one process, which ends with this object.
class Visitors {
 public:
  class Visitor final : public Talker {
   public:
    Visitor(SimLoop& loop, const Address& front, std::uint64_t seed, std::function<void(Visitor&)> act)
        : Talker(loop, front, seed), act_(std::move(act)) {}
    using Talker::ask;
    using Talker::give_up;
    using Talker::rest;

   private:
    void go_on() override { act_(*this); }
    std::function<void(Visitor&)> act_;
  };

  explicit Visitors(Site& site);
  ~Visitors();
  Visitors(const Visitors&) = delete;
  Visitors& operator=(const Visitors&) = delete;

  SimProcess& process() { return process_; }
  // `act` is called whenever the client is connected, and has rested.
  void add(std::function<void(Visitor&)> act);

 private:
  Site& site_;
  SimProcess& process_;
  SimLoop& loop_;
  std::vector<std::unique_ptr<Visitor>> visitors_;
};

// The first error among them; empty if there is none.
std::string first_error(const Talker::Replies& replies);

}  // namespace ringhold::sim
