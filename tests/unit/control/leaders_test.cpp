#include "cluster/control/leaders.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <algorithm>
#include <random>

#include "common/base/limits.h"

namespace ringhold::control {
namespace {

using std::chrono::seconds;

// Shards whose leaders do what a plan says.
struct LedShards {
  // A replica on each of these machines; the first one leads. Machine 12 is in zone 1.
  void add(const std::vector<int>& machines) {
    ShardCandidates& shard = shards.emplace_back();
    shard.leader = 0;
    shard.term = 1;
    for (const int machine : machines) {
      const std::string name = fmt::format("m{}", machine);
      shard.replicas.push_back({{name, static_cast<std::uint16_t>(shards.size())},
                                name,
                                fmt::format("z{}", machine < 10 ? machine : machine / 10),
                                true,
                                true});
    }
  }

  // Returns how many transfers were asked for.
  std::size_t run(MonoTime::duration time) {
    std::size_t asked = 0;
    for (const MonoTime end = now + time; now < end; now += limits::kSpreadInterval) {
      for (const LeaderTransfer& transfer : plan.step(now, shards)) {
        ++asked;
        ShardCandidates& shard = shards[transfer.to.port - 1U];
        REQUIRE((transfer.term == shard.term && transfer.from == shard.replicas[*shard.leader].address));
        if (transfer.to.host == refuses) continue;
        for (shard.leader = 0; shard.replicas[*shard.leader].address != transfer.to;) ++*shard.leader;
        ++shard.term;
      }
    }
    return asked;
  }

  std::vector<int> leaders_by(std::string Candidate::*place) const {
    std::map<std::string, int> counts;
    for (const ShardCandidates& shard : shards) {
      for (const Candidate& one : shard.replicas)
        counts[one.*place] += &one == &shard.replicas[*shard.leader];
    }
    std::vector<int> numbers;
    numbers.reserve(counts.size());
    for (const auto& item : counts) numbers.push_back(item.second);
    return numbers;
  }

  void set(std::string_view machine, bool Candidate::*fact, bool value) {
    for (ShardCandidates& shard : shards) {
      for (Candidate& one : shard.replicas) one.*fact = one.machine == machine ? value : one.*fact;
    }
  }

  std::vector<ShardCandidates> shards;
  LeaderPlan plan;
  MonoTime now{std::chrono::hours(1)};
  std::string refuses;  // a machine that does not take over
};

TEST_CASE("leaders: they spread over the machines with the fewest transfers, and stay") {
  LedShards w;
  for (int i = 0; i < 1000; ++i) w.add({1, 2, 3});
  CHECK(w.run(seconds(60)) == 666);
  CHECK(w.leaders_by(&Candidate::machine) == std::vector{334, 333, 333});
  CHECK(w.run(seconds(20)) == 0);
}

TEST_CASE("leaders: zones come first, and then the machines in each") {
  LedShards w;
  for (int i = 0; i < 4; ++i) w.add({11, 12, 21});
  w.run(seconds(60));
  CHECK(w.leaders_by(&Candidate::machine) == std::vector{1, 1, 2});
}

TEST_CASE("leaders: they are passed along where no single transfer helps") {
  LedShards w;
  w.add({1, 2});
  w.add({1, 2});
  w.add({2, 3});
  w.run(seconds(60));
  CHECK(w.leaders_by(&Candidate::machine) == std::vector{1, 1, 1});
}

TEST_CASE("leaders: wherever the replicas are, the transfers come to an end") {
  for (unsigned seed = 1; seed <= 100; ++seed) {
    CAPTURE(seed);
    std::mt19937 random(seed);
    std::vector<int> machines = {11, 12, 13, 21, 22, 31};
    LedShards w;
    for (unsigned shards = 1 + seed % 20; shards > 0; --shards) {
      std::shuffle(machines.begin(), machines.end(), random);
      w.add({machines.begin(), machines.begin() + 3});
    }
    CHECK(w.run(seconds(10)) <= w.shards.size());
    CHECK(w.run(seconds(30)) == 0);
  }
}

TEST_CASE("leaders: a replica that is behind, and a shard that moves slots, are left alone") {
  LedShards w;
  for (int i = 0; i < 4; ++i) w.add({1, 2, 3});
  w.set("m3", &Candidate::may_lead, false);
  for (std::size_t i = 1; i < 4; ++i) w.shards[i].is_occupied = true;
  w.run(seconds(60));
  CHECK(w.leaders_by(&Candidate::machine) == std::vector{3, 1, 0});
}

TEST_CASE("leaders: a replica that does not take over is asked less and less") {
  LedShards w;
  for (int i = 0; i < 2; ++i) w.add({1, 2});
  w.refuses = "m2";
  CHECK(w.run(std::chrono::minutes(20)) <= 16);
  w.refuses = "";
  w.run(limits::kTransferPauseMax);
  CHECK(w.leaders_by(&Candidate::machine) == std::vector{1, 1});
}

TEST_CASE("leaders: a drained machine loses them at once, and gets them back afterwards") {
  LedShards w;
  for (int i = 0; i < 6; ++i) w.add({1, 2, 3});
  w.shards[0].is_occupied = true;
  w.set("m1", &Candidate::is_draining, true);
  w.run(limits::kSpreadInterval);
  CHECK(w.leaders_by(&Candidate::machine) == std::vector{0, 3, 3});
  CHECK(w.run(seconds(60)) == 0);
  w.set("m1", &Candidate::is_draining, false);
  w.run(seconds(10));
  CHECK(w.leaders_by(&Candidate::machine) == std::vector{2, 2, 2});
}

}  // namespace
}  // namespace ringhold::control
