#include <doctest/doctest.h>
#include <fmt/format.h>

#include "cluster/admin/cluster_warnings.h"
#include "cluster/admin/drain.h"

namespace ringhold {
namespace {

// Shards a and b, with a replica on each of db-1 to db-3; db-1 leads both.
ClusterStatus three_machines() {
  ClusterStatus status;
  for (const char* name : {"a", "b"}) {
    ShardStatus& shard = status.shards.emplace_back(ShardStatus{.name = name});
    for (int number = 1; number <= 3; ++number) {
      shard.replicas.push_back({.addr = fmt::format("10.0.0.{}:{}", number, status.shards.size()),
                                .role = number == 1 ? "leader" : "follower",
                                .state = "up",
                                .machine = fmt::format("db-{}", number),
                                .zone = fmt::format("rack-{}", number)});
    }
  }
  return status;
}

std::string warned(const ClusterStatus& status) {
  std::string text;
  for (const ClusterWarning& warning : warnings_of(status))
    text += fmt::format("{}: {}\n", warning.kind, warning.text);
  return text;
}

TEST_CASE("warnings: each trouble has one") {
  ClusterStatus status = three_machines();
  std::vector<ReplicaStatus>& replicas = status.shards[1].replicas;
  CHECK(warned(status).empty());
  SUBCASE("a majority in one zone") {
    replicas[2].zone = "rack-1";
    CHECK(warned(status) ==
          "zone: zone rack-1 has most replicas of shard b, which cannot survive its loss\n");
  }
  SUBCASE("two and two") {
    replicas = {replicas[0], replicas[1], replicas[1], replicas[2]};
    replicas[3].zone = "rack-1";
    CHECK(warned(status).starts_with("zone: zone rack-1 has half the replicas of shard b,"));
  }
  SUBCASE("two machines without --zone") {
    for (ShardStatus& shard : status.shards) {
      shard.replicas.resize(2);
      for (ReplicaStatus& replica : shard.replicas) replica.zone = replica.machine;
    }
    CHECK(warned(status).empty());
  }
  SUBCASE("fewer replicas") {
    replicas.resize(1);
    CHECK(warned(status) == "replicas: shard b has fewer replicas than the 3 of others\n");
  }
  SUBCASE("the leader is down") {
    replicas[0].state = "down";
    CHECK(warned(status) ==
          "shard-down: shard b has no leader: a majority of its replicas is up, so they are electing one, or "
          "cannot reach each other\nreplica-down: 10.0.0.1:2 of shard b is down\n");
    replicas[1].state = "down";
    CHECK(warned(status).starts_with("shard-down: shard b has no leader: start 10.0.0.1:2 or 10.0.0.2:2\n"));
    replicas[2].state = "down";
    CHECK(warned(status).starts_with(
        "shard-down: shard b has no leader: start 2 of 10.0.0.1:2, 10.0.0.2:2 and 10.0.0.3:2\n"));
  }
  SUBCASE("a follower is down") {
    replicas[2].state = "down";
    CHECK(warned(status).starts_with(
        "quorum: shard b cannot lose another server: do not stop 10.0.0.1:2 or 10.0.0.2:2\n"));
  }
  SUBCASE("one machine without --zone") {
    for (ReplicaStatus& replica : replicas) replica.zone = replica.machine = "127.0.0.1";
    CHECK(warned(status).empty());
    for (ReplicaStatus& replica : replicas) replica.zone = replica.machine = "db-1";
    CHECK(warned(status).starts_with("zone: machine db-1 has most replicas of shard b,"));
  }
  SUBCASE("a full disk") {
    replicas[1].disk_size_bytes = 1000;
    replicas[1].disk_free_bytes = 100;
    CHECK(warned(status).empty());
    replicas[1].disk_free_bytes = 99;
    CHECK(warned(status) == "disk: 10.0.0.2:2 of shard b has only 9% of its disk left\n");
  }
  SUBCASE("very many") {
    replicas[1].differs = true;
    status.shards.resize(1000, status.shards[1]);
    CHECK(warnings_of(status).size() == limits::kWarningsMax + 1);
    CHECK(warned(status).ends_with("more: and 899 more\n"));
  }
}

TEST_CASE("warnings: a leader that stays outside the best zone, and why") {
  ClusterStatus status = three_machines();
  ShardStatus& shard = status.shards[1];
  for (ReplicaStatus& replica : shard.replicas)
    replica.leader_zones = LeaderZones::parse("rack-2,rack-1").value();
  shard.leader_away_ms = 299'999;
  CHECK(warned(status).empty());
  ++shard.leader_away_ms;
  CHECK(warned(status).starts_with(
      "leader-zone: the leader of shard b has been outside zone rack-2 for 5 minutes: "));
  const auto says = [&status](const char* text) { return warned(status).find(text) != std::string::npos; };
  CHECK(says("10.0.0.2:2 was down lately"));
  shard.is_occupied = true;
  CHECK(says("it is moving slots"));
  shard.replicas[1].lag_bytes = limits::kTransferLagBytesMax + 1;
  CHECK(says("10.0.0.2:2 has not caught up"));
  shard.replicas[1].cannot_lead = true;
  CHECK(says("10.0.0.2:2 has a wrong clock"));
  shard.replicas[1].zone = "rack-4";
  CHECK(says("no replica is known there"));
  CHECK_FALSE(says("no server reports"));
  status.shards[0].replicas[1].zone = "rack-4";
  CHECK(says("names rack-2, but no server reports"));
  shard.replicas[2].leader_zones = {};
  CHECK(says("10.0.0.1:2 has 'rack-2,rack-1', 10.0.0.3:2 has ''"));
}

TEST_CASE("leader zones: a list has each name once") {
  const LeaderZones zones = LeaderZones::parse(" east, west ").value();
  CHECK(zones.text() == "east,west");
  CHECK(zones.rank_of("west") == 1);
  CHECK(zones.rank_of("south") == LeaderZones().rank_of("east"));
  for (const char* text : {",", "a,", "a,,b", "a,a", "a\nb", "a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q"})
    CHECK_FALSE(LeaderZones::parse(text).ok());
  CHECK_FALSE(LeaderZones::parse(std::string(256, 'z')).ok());
}

TEST_CASE("drain: a machine, a zone, a host or an address") {
  const ClusterStatus status = three_machines();
  for (const char* host : {"DB-2", "rack-2", "10.0.0.2"})
    CHECK(servers_at(status, host).value() == std::vector<std::string>{"10.0.0.2:1", "10.0.0.2:2"});
  CHECK(servers_at(status, "10.0.0.2:2").value().size() == 1);
  CHECK_FALSE(servers_at(status, "10.0.0").ok());
  CHECK_FALSE(servers_at(status, "").ok());
}

TEST_CASE("drain: a machine may be stopped only if the others can go on without it") {
  ClusterStatus status = three_machines();
  for (ShardStatus& shard : status.shards) shard.replicas[0].is_draining = true;
  CHECK(why_still_needed(status, "db-1") == "10.0.0.1:1 still leads shard 'a'");
  for (ShardStatus& shard : status.shards) std::swap(shard.replicas[0].role, shard.replicas[1].role);
  REQUIRE(why_still_needed(status, "db-1").empty());
  REQUIRE(check_majorities_survive(status, "db-1").ok());
  ClusterStatus changing = status;
  changing.shards.push_back({.name = "c", .unlisted_replicas = 1});
  CHECK(why_still_needed(changing, "db-1") == "the replicas of shard 'c' are being changed");
  ReplicaStatus& third = status.shards[1].replicas[2];
  SUBCASE("another one is down") {
    third.state = "down";
  }
  SUBCASE("or behind") {
    third.lag_bytes = limits::kTransferLagBytesMax + 1;
  }
  SUBCASE("or has no vote") {
    third.role = "learner";
  }
  SUBCASE("or is drained, too") {
    third.is_draining = true;
  }
  SUBCASE("or is on the same machine") {
    third.machine = "db-1";
    CHECK_FALSE(check_majorities_survive(status, "db-1").ok());
  }
  CHECK(why_still_needed(status, "db-1").starts_with("shard 'b' needs 2 replicas elsewhere"));
}

}  // namespace
}  // namespace ringhold
