#include "cluster/topology/cluster_settings.h"

#include <doctest/doctest.h>

#include <fstream>
#include <iterator>

#include "cluster/topology/topology.h"
#include "tests/unit/topology/fake_world.h"

namespace ringhold {
namespace {

// A cluster of caches, each of which is named by one letter.
struct SettingsFixture {
  static ServersFile file_of(std::string_view names) {
    ServersFile file;
    for (const char name : names)
      file.servers.push_back(
          {std::string(1, name), 1, {Address{"127.0.0.1", static_cast<std::uint16_t>(name)}}});
    return file;
  }
  void set(SettingValues values, std::string shard = {}) {
    topology.settings = changed_settings(topology, {std::move(values), std::move(shard)});
  }
  void edit(std::string_view names) {
    topology = edit_topology(topology, file_of(names), rng, false).value();
  }
  std::string limit_of(std::string_view shard, std::uint64_t machine_bytes = 0) const {
    return topology.settings.of_shard(shard, machine_bytes).at(kMaxMemorySetting);
  }

  FakeRng rng;
  Topology topology = found_topology(file_of("abc"), rng, /*has_databases=*/true);
};

TEST_CASE_FIXTURE(SettingsFixture, "settings: no edit lowers the limit of a shard, or the total") {
  set({{kMaxMemorySetting, "600"}});
  CHECK(limit_of("a") == "200");
  edit("abcd");
  CHECK(limit_of("a") == "200");
  CHECK(limit_of("d") == "200");
  CHECK(stated_memory(topology) == 800);
  edit("ab");
  CHECK(limit_of("a") == "300");
  CHECK(limit_of("a", 250) == "250");
  CHECK(limit_of("a", 100) == "200");
  edit("abc");
  CHECK(limit_of("a") == "300");
  set({{kMaxMemorySetting, "600"}});
  CHECK(limit_of("a") == "200");
}

TEST_CASE_FIXTURE(SettingsFixture,
                  "settings: a shard's value lasts until the cluster's is set, or the shard goes") {
  set({{kEvictionSetting, "noeviction"}, {kMaxMemorySetting, "300"}});
  set({{kEvictionSetting, "volatile-ttl"}, {kMaxMemorySetting, "7"}, {"notify-keyspace-events", ""}}, "c");
  CHECK(topology.settings.of_shard("a", 0).at("notify-keyspace-events").empty());
  CHECK(stated_eviction(topology) == EvictionPolicy::kVolatileTtl);
  CHECK(stated_memory(topology) == 207);
  SUBCASE("set again") {
    set({{kMaxMemorySetting, "default"}});
    CHECK(limit_of("c") == "default");
    CHECK_FALSE(stated_memory(topology));
  }
  SUBCASE("removed and added") {
    edit("ab");
    edit("abc");
    CHECK(stated_eviction(topology) == EvictionPolicy::kNone);
  }
  SUBCASE("handed over by a server that has run alone") {
    CHECK(changed_settings(topology, {{{kMaxMemorySetting, "1"}}, "a", /*keeps_set_values=*/true}) ==
          topology.settings);
  }
}

TEST_CASE("settings: text that a server could not apply is refused") {
  const std::string head = "change 1\nmemory-shards 2 1\n";
  CHECK(ClusterSettings::decode(head + "set of-a-later-release 1\n").ok());
  for (const std::string& text :
       {head + "set maxmemory -1\n", head + "set maxmemory 1mb\n", head + "shard a maxmemory-policy newest\n",
        head + "set b 1\nset a 1\n", head + "other 1\n", std::string("change 1\nmemory-shards 0 0\n"),
        std::string("set maxmemory 1\n")})
    CHECK_MESSAGE(!ClusterSettings::decode(text).ok(), text);
}

TEST_CASE("settings: the golden topology of format 7 is read, and written again byte by byte") {
  std::ifstream file(GOLDEN_TOPOLOGIES "/format-7", std::ios::binary);
  const std::string bytes(std::istreambuf_iterator<char>(file), {});
  REQUIRE(bytes.starts_with("RHTP\7"));
  Topology topology = decode_topology(bytes).value();
  CHECK(topology.settings ==
        ClusterSettings{.change = 3,
                        .values = {{kMaxMemorySetting, "600"}, {"notify-keyspace-events", ""}},
                        .of_shards = {{"b", {{kEvictionSetting, "volatile-ttl"}}}},
                        .memory_shards = 3,
                        .fewest_shards = 2});
  CHECK(encode_topology(topology) == bytes);
  topology.settings = {};
  CHECK(encode_topology(topology).starts_with("RHTP\4"));
}

}  // namespace
}  // namespace ringhold
