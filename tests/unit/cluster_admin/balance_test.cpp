#include "cluster/admin/balance.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <algorithm>
#include <numeric>
#include <random>

#include "cluster/admin/cluster_warnings.h"
#include "cluster/admin/memory_advice.h"
#include "cluster/admin/plan_json.h"

namespace ringhold {
namespace {

using limits::kMiB;

// Shards s0, s1, … whose units have known sizes. Database 1 is at s0.
struct SizedCluster final : Rng {
  explicit SizedCluster(std::size_t count, std::uint64_t seed = 1) : random(seed), rooms(count, 64 * kMiB) {
    ServersFile file;
    for (std::size_t i = 0; i < count; ++i)
      file.servers.push_back({fmt::format("s{}", i), 1, {{fmt::format("h{}", i), 1}}});
    topology = found_topology(file, *this, /*has_databases=*/true);
    for (Shard& shard : topology.shards) shard.founder = shard.id;
  }
  std::uint64_t next() override { return random(); }
  void spread(std::uint64_t total) { std::fill_n(sizes.begin(), kSlotCount, total / kSlotCount); }

  std::vector<ShardStatus> reports() const {
    std::vector<ShardStatus> shards = status_of_topology(&topology).shards;
    for (std::size_t i = 0; i < shards.size(); ++i) {
      shards[i].keys = 0;
      shards[i].bytes = kMiB;
      shards[i].memory = {.room = rooms[i], .freeing_bytes = kMiB, .is_current = true};
    }
    for (std::uint32_t unit = 0; unit < topology.units(); ++unit) {
      ShardStatus& shard = shards[topology.owner_of_unit(unit)];
      *shard.bytes += sizes[unit];
      if (unit >= kSlotCount && sizes[unit] > 0) {
        shard.databases.push_back({database_of(first_slot_of(unit)), 1, 0, sizes[unit]});
      } else if (sizes[unit] >= kLargeSlotBytesMin) {
        shard.memory.large_slots.push_back({static_cast<std::uint16_t>(unit), 1, sizes[unit]});
      }
    }
    return shards;
  }
  Topology preview(const ServersFile& file) { return edit_topology(topology, file, *this, false).value(); }
  MemoryForecast forecast(const ServersFile& file) {
    return forecast_memory(topology, reports(), preview(file));
  }
  Balance balance() {
    WeightSearch search({topology.specs()},
                        [this](const ServersFile& file) { return Result<MemoryForecast>(forecast(file)); });
    for (int steps = 0; steps < kBalanceCorrectionsMax + 2 && !search.is_done(); ++steps)
      REQUIRE(search.step().ok());
    REQUIRE(search.is_done());
    return search.best();
  }
  void apply(const ServersFile& file) {
    topology = preview(file);
    for (std::uint32_t unit = 0; unit < topology.units(); ++unit)
      topology.owner_of_unit(unit) = topology.wanted_of_unit(unit);
    topology.wanted.clear();
  }
  // The size of database 0 when the first shard is full, without the forecast.
  double true_capacity() const {
    double growth = 1e18;
    for (const ShardStatus& shard : reports())
      growth = std::min(growth, (1 - shard.fill()) * static_cast<double>(shard.memory.room) / shard.slots);
    return std::accumulate(sizes.begin(), sizes.begin() + kSlotCount, growth * kSlotCount,
                           [](double sum, std::uint64_t size) { return sum + static_cast<double>(size); });
  }
  std::string warning(bool evicts = false) {
    ClusterStatus status;
    status.shards = reports();
    status.shards[0].memory.evicts = evicts;
    add_memory_advice(topology, forecast({topology.specs()}), status.shards);
    const std::vector<ClusterWarning> warnings = warnings_of(status);
    return warnings.empty() ? "" : warnings.front().text;
  }

  std::mt19937_64 random;
  std::vector<std::uint64_t> rooms;
  std::vector<std::uint64_t> sizes = std::vector<std::uint64_t>(kUnitCount);
  Topology topology;
};

void check_mentions(const std::string& text, std::string_view part) {
  CHECK_MESSAGE(text.find(part) != std::string::npos, text);
}

TEST_CASE("balance: new weights gain a tenth, overfill nobody, and then stay") {
  int changed = 0;
  for (std::uint64_t seed = 0; seed < 30; ++seed) {
    CAPTURE(seed);
    SizedCluster cluster(2 + seed % 5, seed);
    for (std::uint64_t& room : cluster.rooms) room += cluster.next() % 64 * kMiB;
    cluster.spread(cluster.next() % 40 * cluster.rooms.size() * kMiB);
    for (std::uint32_t i = 0; i < 2; ++i) cluster.sizes[kSlotCount + i] = cluster.next() % 36 * kMiB;
    const std::uint64_t tags = seed % 3;
    for (std::uint64_t i = 0; i < tags; ++i) cluster.sizes[cluster.next() % kSlotCount] = 13 * kMiB;
    const double capacity = cluster.true_capacity();
    const std::vector<ShardStatus> before = cluster.reports();
    const Balance balance = cluster.balance();
    std::vector<ShardSpec> specs = balance.file.servers;
    CHECK((specs != cluster.topology.specs()) == balance.has_new_weights);
    for (ShardSpec& spec : specs) spec.weight = 1;
    CHECK(specs == cluster.topology.specs());
    if (!balance.has_new_weights) continue;
    ++changed;
    cluster.apply(balance.file);
    CHECK(cluster.true_capacity() > 1.099 * capacity);
    const std::vector<ShardStatus> after = cluster.reports();
    for (std::size_t i = 0; i < after.size(); ++i) {
      CHECK(after[i].live_bytes() == round_estimate(balance.forecast.shards[i].bytes));
      CHECK(after[i].fill() <= std::max(1.0, before[i].fill()));
    }
    if (tags == 0 || !may_gain_by_weights(balance.forecast)) CHECK_FALSE(cluster.balance().has_new_weights);
  }
  CHECK(changed >= 15);
}

TEST_CASE("balance: the warning of a full shard names the cure") {
  SizedCluster cluster(3);
  SUBCASE("weights") {
    cluster.sizes[unit_of(kOneRedis)] = 49 * kMiB;
    cluster.spread(42 * kMiB);
    check_mentions(cluster.warning(), "`ringhold cluster balance`");
    CHECK(cluster.warning(/*evicts=*/true).empty());
    CHECK(weight_of_added_shard(cluster.topology.specs()) == 1);
    cluster.apply(cluster.balance().file);
    CHECK(cluster.topology.shards[0].weight == 23);
    CHECK(weight_of_added_shard(cluster.topology.specs()) == 100);
    CHECK(cluster.warning().empty());
  }
  SUBCASE("another place for a database") {
    cluster.sizes[unit_of(kOneRedis)] = 40 * kMiB;
    cluster.sizes[unit_of(Database{1})] = 25 * kMiB;
    for (const std::string& text : {cluster.warning(), balance_summary(cluster.balance())})
      check_mentions(text, R"("databases": ["one-redis"] at shard s1)");
  }
  SUBCASE("a smaller tag") {
    cluster.sizes[77] = 65 * kMiB;
    for (const std::string& text : {cluster.warning(), balance_summary(cluster.balance())})
      check_mentions(text, "slot 77 ");
  }
  SUBCASE("a new shard") {
    cluster.spread(180 * kMiB);
    check_mentions(cluster.warning(), "add a shard");
  }
}

TEST_CASE("balance: a tenant counts by its quota if that fits") {
  for (const std::uint64_t quota : {32U, 80U}) {
    SizedCluster cluster(2);
    TenantTable tenants;
    tenants.define("shop", {.memory = quota * kMiB}, /*is_edit=*/false);
    tenants.assign(1);
    set_users(cluster.topology, tenants.encode());
    const Balance balance = cluster.balance();
    CHECK(balance.file.servers[0].weight == (quota == 32 ? 50 : 1));
    CHECK(plan_warnings(balance.forecast).size() == (quota == 32 ? 0 : 1));
  }
}

TEST_CASE("balance: a plan says what it assumes, and an edit gets the next revision") {
  SizedCluster cluster(2);
  ServersFile file{cluster.topology.specs()};
  file.revision = cluster.topology.revision = 4;
  file.servers[0].weight = 100;
  file.servers.push_back({"s2", 1, {{"h2", 1}}});
  std::vector<ShardStatus> reports = cluster.reports();
  reports[1].keys.reset();
  const std::string json = balance_json(
      {file, forecast_memory(cluster.topology, reports, cluster.preview(file))}, cluster.topology);
  for (const char* part : {"s1 has not reported", "s2 has weight 1", "s2 is assumed", R"(\"revision\": 5)"})
    check_mentions(json, part);
}

TEST_CASE("balance: it needs limits and settled figures") {
  SizedCluster cluster(2);
  std::vector<ShardStatus> reports = cluster.reports();
  const auto check_refused = [&](std::string_view why) {
    const Result<void> good = check_balanceable(cluster.topology, reports);
    check_mentions(good.ok() ? "" : good.error().message, why);
  };
  CHECK(check_balanceable(cluster.topology, reports).ok());
  cluster.topology.shards[1].founder = {};
  check_refused("caches");
  reports[1].memory.room = 0;
  check_refused("--max-memory");
  reports[1].jobs.emplace_back().title = "restore /b";
  check_refused("restore /b");
  reports[1].memory.is_current = false;
  check_refused("s1 has not reported");
  cluster.topology.wanted.assign(cluster.topology.units(), 1);
  check_refused("slots are moving");
}

}  // namespace
}  // namespace ringhold
