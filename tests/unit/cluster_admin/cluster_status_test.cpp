#include "cluster/admin/cluster_status.h"

#include <doctest/doctest.h>

#include <nlohmann/json.hpp>
#include <string>

namespace ringhold {
namespace {

TEST_CASE("cluster status: the document of `ringhold status --json`") {
  const ClusterStatus status{
      .cluster = "cc",
      .epoch = 7,
      .generation = 2,
      .authority = "a",
      .shards =
          {{.name = "a",
            .weight = 3,
            .slots = 4096,
            .keys = 10,
            .bytes = 2000,
            .max_bytes = 4000,
            .ops = 1.5,
            .use = ShardStatus::Use{90, 10, 5, 2},
            .replicas = {{.addr = "127.0.0.1:9501", .role = "leader", .state = "up", .lag = 0, .term = 3}},
            .last_failover = ShardStatus::Failover{60000, 410},
            .time_ahead_ms = 3'600'000,
            .release_level = 2,
            .databases = {{Database{3}, 4, 1, 800}, {kOneRedis, 1, 0, 100}}},
           {.name = "b", .slots = 12288}},
  };
  CHECK(
      cluster_status_json(status) ==
      R"({"cluster":"cc","epoch":7,"generation":2,"authority":"a","shards":[)"
      R"({"name":"a","share":0.25,"slots":4096,"keys":10,"bytes":2000,"ops":1.5,"hits":90,"misses":10,"expired":5,"evicted":2,"weight":3,)"
      R"("replicas":[{"addr":"127.0.0.1:9501","role":"leader","state":"up","term":3,"lag":0,"lag_bytes":0,"differs":false,"differences":0,)"
      R"("machine":"","zone":"","draining":false,"disk_free_bytes":null,"disk_size_bytes":null,"safe_to_stop":false}],)"
      R"("last_failover":{"ago_ms":60000,"took_ms":410},"time_ahead_ms":3600000,"release_level":2,"max_bytes":4000,)"
      R"("databases":[{"database":"3","keys":4,"bytes":800},{"database":"one-redis","keys":1,"bytes":100}],"backup_age_ms":null,)"
      R"("leaves":false,"unlisted_replicas":null},)"
      R"({"name":"b","share":0.75,"slots":12288,"keys":null,"bytes":null,"ops":null,"hits":null,"misses":null,"expired":null,)"
      R"("evicted":null,"weight":1,"replicas":[],"last_failover":null,"time_ahead_ms":0,"release_level":1,"max_bytes":null,"databases":[],"backup_age_ms":null,)"
      R"("leaves":false,"unlisted_replicas":null}],)"
      R"("total":{"keys":10,"bytes":2000,"ops":1.5,"without":["b"]},)"
      R"("migration":null,"left":[],"given_up":[],"pending":null,"backup":{"age_ms":null,"follows":false},"job":null,)"
      R"("revision":null,"behind":null,"warnings":[{"kind":"time","text":"the expiry time of shard a is ahead of the clock"},)"
      R"({"kind":"replicas","text":"shard b has fewer replicas than the 1 of others"}]})");
}

TEST_CASE("cluster status: what moves, and why it does not") {
  ClusterStatus status;
  status.moves = {{"a", "d", 100, 5000, 640'000}, {"b", "d", 20, 0, 0}};
  status.waits = {"h:1 is full"};
  status.left = {{"c", {"h:3"}}};
  status.given_up = {{"e", {"h:5"}, 17}, {"f", {"h:6"}, std::nullopt}};
  const std::string json = cluster_status_json(status);
  CHECK(
      json.find(
          R"("migration":{"slots":120,"moves":[{"from":"a","to":"d","slots":100,"keys":5000,"bytes":640000},)"
          R"({"from":"b","to":"d","slots":20,"keys":0,"bytes":0}],"paused":false,"waits":["h:1 is full"]},)"
          R"("left":[{"name":"c","replicas":["h:3"]}],"given_up":[{"name":"e","replicas":["h:5"],"keys":17},)"
          R"({"name":"f","replicas":["h:6"],"keys":null}])") != std::string::npos);
}

TEST_CASE("cluster status: a pending edit, and text that is not UTF-8") {
  const ClusterStatus status{
      .pending = PendingEdit{.file = "servers.json", .error = "line 3: \xff", .note = "say \"what\""}};
  const auto document = nlohmann::json::parse(cluster_status_json(status));
  CHECK(document["shards"].is_array());
  CHECK(document["shards"].empty());
  CHECK(document["pending"]["file"] == "servers.json");
  CHECK(document["pending"]["error"] == "line 3: \xEF\xBF\xBD");
  CHECK(document["pending"]["note"] == "say \"what\"");
}

TEST_CASE("cluster status: the backup is as old as that of the shard that is furthest behind") {
  ClusterStatus status;
  status.shards = {{.name = "a", .archive = archive_status(9000, true, 10'000)},
                   {.name = "b", .archive = archive_status(4000, false, 10'000)},
                   {.name = "added later", .archive = archive_status(0, false, 10'000)},
                   {.name = "clock behind", .archive = archive_status(11'000, false, 10'000)}};
  const auto document = nlohmann::json::parse(cluster_status_json(status));
  CHECK(document["backup"].dump() == R"({"age_ms":6000,"follows":true,"until_ms":4000})");
  CHECK(document["shards"][0]["backup_age_ms"] == 1000);
  CHECK(document["shards"][2]["backup_age_ms"].is_null());
  CHECK(document["shards"][3]["backup_age_ms"] == 0);
}

TEST_CASE("cluster status: a job that has failed at one shard is shown as failed") {
  ClusterStatus status;
  status.shards = {{.name = "a"},
                   {.name = "b", .jobs = {{"import x", "loading", ""}}},
                   {.name = "c", .jobs = {{"import x", "loading", "too large"}}},
                   {.name = "d", .jobs = {{"import x", "loading", ""}}}};
  CHECK(cluster_status_json(status).find(
            R"("job":{"title":"import x","phase":"loading","error":"too large"})") != std::string::npos);
}

}  // namespace
}  // namespace ringhold
