#include "client/text/status_view.h"

#include <doctest/doctest.h>

#include "client/text/text_table.h"

namespace ringhold::client {
namespace {

constexpr std::string_view kTwoShards = R"({
  "cluster": "00112233445566778899aabbccddeeff", "epoch": 12, "generation": 1, "authority": "a",
  "shards": [
    {"name": "a", "share": 0.3333, "slots": 5461, "keys": 1234567, "bytes": 1536, "ops": 17, "weight": 1,
     "replicas": [{"addr": "127.0.0.1:9501", "role": "leader", "state": "up", "lag": 0}]},
    {"name": "longer", "share": 0.6667, "slots": 10923, "keys": 0, "bytes": 734003200, "ops": 0, "weight": 2,
     "replicas": [{"addr": "127.0.0.1:9502", "role": "leader", "state": "down", "lag": 0}]}],
  "migration": null, "pending": null})";

TEST_CASE("render_status: a table for people") {
  CHECK(*render_status(kTwoShards, {}) ==
        R"(cluster 00112233445566778899aabbccddeeff, 2 shards, 1 of 2 servers up

shard   address         role    state   slots  share                             keys    memory  ops/s
a       127.0.0.1:9501  leader  up      5,461  33.3%  #######.............  1,234,567    1.5 KB     17
longer  127.0.0.1:9502  leader  down   10,923  66.7%  #############.......          0  700.0 MB      0
total                                  16,384                               1,234,567  700.0 MB     17
)");
}

TEST_CASE("render_status: what there is no room for goes, the least important first") {
  const auto at = [](int columns) { return *render_status(kTwoShards, {.columns = columns}); };
  CHECK(at(200).find("share                             keys") != std::string::npos);
  CHECK(at(200).find("00112233445566778899aabbccddeeff") != std::string::npos);
  CHECK(at(80) == R"(cluster 00112233, 2 shards, 1 of 2 servers up

shard   address         state  share                   keys    memory  ops/s
a       127.0.0.1:9501  up     33.3%  ###.......  1,234,567    1.5 KB     17
longer  127.0.0.1:9502  down   66.7%  #######...          0  700.0 MB      0
total                                             1,234,567  700.0 MB     17
)");
  CHECK(at(40) == R"(cluster 00112233, 2 shards,
1 of 2 servers up

shard   state  share       keys
a       up     33.3%  1,234,567
longer  down   66.7%          0
total                 1,234,567
)");
}

TEST_CASE("render_status: replicas stand below their shard, with their lag") {
  const auto text =
      render_status(R"({"cluster": "c", "epoch": 1, "shards": [{"name": "a", "share": 1, "slots": 16384,
    "keys": 1, "bytes": 1, "ops": 1, "replicas": [
    {"addr": "h:1", "role": "leader", "state": "up", "lag": 0},
    {"addr": "h:2", "role": "follower", "state": "up", "lag": 0, "lag_bytes": 12582912},
    {"addr": "h:3", "role": "follower", "state": "up", "lag": 3, "lag_bytes": 0},
    {"addr": "h:4", "role": "unknown", "state": "down: gone", "lag": 0, "lag_bytes": 0}]}]})",
                    {});
  CHECK(text->starts_with(R"(cluster c, 1 shard, 3 of 4 servers up

shard  address  role      state      lag   slots   share                        keys  memory  ops/s
a      h:1      leader    up           0  16,384  100.0%  ####################     1     1 B      1
       h:2      follower  up     12.0 MB
       h:3      follower  up           0
       h:4      -         down         -
)"));
  // Without a leader nobody knows.
  const auto headless = render_status(R"({"shards": [{"name": "a", "replicas": [
    {"addr": "h:1", "role": "follower", "state": "up", "lag": 0, "lag_bytes": 0},
    {"addr": "h:2", "role": "follower", "state": "up", "lag": 0, "lag_bytes": 0}]}]})",
                                      {});
  CHECK(headless->find("follower  up       -") != std::string::npos);
}

TEST_CASE("render_status: a shard's row is that of a server that is up, and leaving members follow") {
  const auto text = render_status(R"({"cluster": "c", "shards": [{"name": "b", "replicas": [
    {"addr": "h:1", "role": "unknown", "state": "down"},
    {"addr": "h:2", "role": "leader", "state": "up", "safe_to_stop": false}], "leaving_replicas": [
    {"addr": "h:3", "role": "follower", "state": "up", "safe_to_stop": false, "leaving": true}]}]})",
                                  {});
  CHECK(text->starts_with("cluster c, 1 shard, 2 of 3 servers up\n"));
  CHECK(text->find("\nb      h:2      leader    up             0  no  ") != std::string::npos);
  CHECK(text->ends_with(R"(
       h:1      -         down           -  -
       h:3      follower  up, leaving    0  no
)"));
}

TEST_CASE("render_status: replicas that differ, or did, are named") {
  const auto text = render_status(R"({"shards": [{"name": "a", "replicas": [
    {"addr": "h:1", "role": "leader", "state": "up", "differs": false, "differences": 0},
    {"addr": "h:2", "role": "follower", "state": "up", "differs": true, "differences": 1},
    {"addr": "h:3", "role": "follower", "state": "up", "differs": false, "differences": 2}]}]})",
                                  {});
  CHECK(text->ends_with(R"(

the keys of h:2 differ from those of other replicas of shard a: see its log
the keys of h:3 once differed from those of other replicas of shard a: see its log
)"));
}

TEST_CASE("render_status: a total says what it lacks") {
  const std::string document = R"({"cluster": "c", "epoch": 1, "shards": [
    {"name": "a", "slots": 8192, "share": 0.5, "keys": 1000, "bytes": 2048, "ops": 5, "replicas": []},
    {"name": "b", "slots": 8192, "share": 0.5, "keys": null, "bytes": null, "ops": null, "replicas": []}]})";
  const auto text = render_status(document, {});
  CHECK(
      text->find(
          "\ntotal                        16,384                               >=1,000  >=2.0 KB    >=5\n") !=
      std::string::npos);
  CHECK(text->ends_with("\n\ntotal: without b, whose figures are not known\n"));
  CHECK(render_status(document, {.unicode = true})->find("  ≥1,000  ≥2.0 KB     ≥5\n") != std::string::npos);
  CHECK(render_status(kTwoShards, {})->find("without") == std::string::npos);
}

TEST_CASE("render_status: hits, and keys that went, over all shards") {
  const auto text = render_status(R"({"cluster": "c", "epoch": 1, "shards": [
    {"name": "a", "hits": 900, "misses": 100, "expired": 1000, "evicted": 0, "replicas": []},
    {"name": "b", "hits": 73, "misses": 27, "expired": 200, "evicted": 55, "replicas": []},
    {"name": "c", "hits": null, "misses": null, "expired": null, "evicted": null, "replicas": []}]})",
                                  {});
  CHECK(text->ends_with("\nhit rate 88.5%, 1,200 keys expired, 55 evicted\n"));
}

TEST_CASE("render_status: the limit of all shards stands beside that of the fullest") {
  const auto text = render_status(R"({"cluster": "c", "epoch": 1, "shards": [
    {"name": "a", "bytes": 100, "max_bytes": 2048, "replicas": []},
    {"name": "b", "bytes": 512, "max_bytes": 1024, "replicas": []}]})",
                                  {});
  CHECK(text->contains("memory: shard b is the fullest, with 50% of 1.0 KB; maxmemory is 3.0 KB in all\n"));
}

TEST_CASE("render_status: the fullest shard, and the databases that lie on one") {
  const auto text = render_status(R"({"cluster": "c", "epoch": 1, "shards": [
    {"name": "a", "bytes": 100, "max_bytes": 0, "replicas": [], "databases": [
      {"database": "one-redis", "keys": 1234, "bytes": 2048}, {"database": "10", "keys": 5, "bytes": 700}]},
    {"name": "b", "bytes": 600, "max_bytes": 1024, "replicas": []},
    {"name": "cc", "bytes": 700, "max_bytes": 1024, "replicas": [], "databases": [
      {"database": "2", "keys": 6, "bytes": 600}]}]})",
                                  {});
  CHECK(text->ends_with(R"(
memory: shard cc is the fullest, with 68% of 1.0 KB

database   shard   keys  memory
2          cc         6   600 B
10         a          5   700 B
one-redis  a      1,234  2.0 KB
)"));
}

TEST_CASE("render_status: the last time that another replica took over") {
  const auto text = render_status(R"({"cluster": "c", "epoch": 1, "shards": [
    {"name": "a", "replicas": [], "last_failover": {"ago_ms": 200000, "took_ms": 412}},
    {"name": "b", "replicas": [], "last_failover": null}]})",
                                  {});
  CHECK(text->ends_with("\nshard a failed over 3 min ago; the failover took 0.41 s\n"));
}

TEST_CASE("render_status: a shard whose time is ahead, because a clock was wrong") {
  const auto text = render_status(R"({"cluster": "c", "epoch": 1, "shards": [
    {"name": "a", "replicas": [], "time_ahead_ms": 3600000},
    {"name": "b", "replicas": [], "time_ahead_ms": 0}]})",
                                  {});
  CHECK(text->find("\nthe expiry time of shard a is 60 min ahead of the clock") != std::string::npos);
  CHECK(text->find("shard b") == std::string::npos);
}

TEST_CASE("render_status: what servers.json asks for in vain, in words") {
  const std::string head = R"({"cluster": "c", "epoch": 1, "shards": [], "pending": )";
  const auto bad =
      render_status(head + R"({"file": "servers.json", "error": "no '}' behind it", "line": 7}})", {});
  CHECK(bad->ends_with("\n\nservers.json, line 7: no '}' behind it\n"));
  // An error that names its file already is not given a second name.
  const auto named =
      render_status(head + R"({"file": "s.json", "error": "s.json: line 7: bad", "line": 7}})", {});
  CHECK(named->ends_with("\n\ns.json: line 7: bad\n"));
  const auto note = render_status(head + R"({"file": "s.json", "note": "waits for b"}})", {});
  CHECK(note->find("\ns.json: waits for b\n") != std::string::npos);
}

TEST_CASE("render_status: the reason of a server's state stands below the table") {
  const auto text = render_status(R"({"cluster": "c", "epoch": 1, "shards": [{"name": "a", "replicas": [
    {"addr": "h:1", "role": "unknown", "state": "down: connection refused", "lag": 0}]}]})",
                                  {});
  CHECK(text->find("  down   ") != std::string::npos);
  CHECK(text->ends_with("\n\nh:1 is down: connection refused\n"));
}

TEST_CASE("render_status: colours and blocks only where they are wanted") {
  const auto coloured = render_status(kTwoShards, {.colours = true, .unicode = true});
  CHECK(coloured->find("\x1b[31mdown\x1b[0m") != std::string::npos);
  CHECK(coloured->find("██████▋░") != std::string::npos);
  CHECK(render_status(kTwoShards, {})->find('\x1b') == std::string::npos);
}

TEST_CASE("render_status: odd documents harm nobody") {
  for (const char* bad : {"", "[]", "nonsense", "{\"a\":", "\xff", "null"}) {
    CAPTURE(bad);
    CHECK_FALSE(render_status(bad, {}).ok());
  }
  CHECK(*render_status("{}", {}) == "no cluster, 0 shards, 0 of 0 servers up\n");
  const auto odd = render_status(
      R"({"cluster": 7, "epoch": "x", "shards": [null, 3, {"share": 9, "slots": -1, "keys": 1e300, "bytes": -1,
          "replicas": [{"addr": "a\nb"}]}], "migration": {"moved": 1, "waits": [3], "moves": 7}, "left": [9], "pending": [1]})",
      {});
  REQUIRE(odd.ok());
  CHECK(odd->find("a\\x0ab") != std::string::npos);
}

TEST_CASE("render_status: slots that move, why they wait, and who may be stopped") {
  const auto text = render_status(
      R"({"migration": {"slots": 1365, "paused": false, "waits": ["no room"],
          "moves": [{"from": "a", "to": "d", "slots": 1365, "keys": 12000, "bytes": 3000000}]},
          "left": [{"name": "c", "replicas": ["h:1", "h:2"]}],
          "given_up": [{"name": "e", "replicas": ["h:5"], "keys": 1700}, {"name": "f", "replicas": ["h:6"], "keys": null}]})",
      {});
  REQUIRE(text.ok());
  CHECK(text->find("1,365 slots have yet to move, with their keys\n") != std::string::npos);
  CHECK(text->find("a     d   1,365      12,000") != std::string::npos);
  CHECK(text->find("waiting: no room\n") != std::string::npos);
  CHECK(text->find("shard c has left, and is empty: h:1, h:2 may be stopped\n") != std::string::npos);
  CHECK(text->find("shard e was given up with its 1,700 keys: h:5\n") != std::string::npos);
  CHECK(text->find("shard f was given up with the keys that it had: h:6\n") != std::string::npos);
}

TEST_CASE("TextTable: columns are aligned, and lines have no blanks at their ends") {
  TextTable table({{"name"}, {"n", true}, {"rest"}});
  table.add({{"é", {}}, {"1", {}}, {"", {}}});
  table.add({{"long", {}}, {"1000", {}}, {"x", Colour::kRed}});
  table.add({{"only", {}}});
  CHECK(table.render(false) == "name     n  rest\né        1\nlong  1000  x\nonly\n");
}

TEST_CASE("render_status: the newest backup") {
  const auto last_line = [](const std::string& backup, const std::string& keys = "1") {
    const std::string text = *render_status(
        R"({"shards": [{"name": "a", "keys": )" + keys + R"(}], "backup": )" + backup + "}", {});
    const std::size_t at = text.find("backup: ");
    return at == std::string::npos ? "" : text.substr(at);
  };
  CHECK(last_line(R"({"age_ms": null, "follows": false})") ==
        "backup: none yet; `ringhold backup DIR` makes one\n");
  CHECK(last_line(R"({"age_ms": null, "follows": false})", "null") ==
        "backup: not known while a shard does not answer\n");
  CHECK(last_line(R"({"age_ms": null, "follows": true})") ==
        "backup: a continuous backup was started, and cannot restore anything yet\n");
  CHECK(last_line(R"({"age_ms": 18000000, "follows": false})") == "backup: the newest is 5 h old\n");
  CHECK(last_line(R"({"age_ms": 60000, "follows": true})") ==
        "backup: the continuous backup is 60 s behind\n");
  CHECK(last_line(R"({"age_ms": 61000, "follows": true})") ==
        "backup: the continuous backup is 61 s behind; see whether `ringhold backup --follow` still runs\n");
}

TEST_CASE("render_status: an open job, and what to do about it") {
  const auto shown = [](const std::string& job) {
    return *render_status(R"({"jobs": [{"title": "import x", )" + job + "}]}", {});
  };
  CHECK(shown(R"("phase": "loading")")
            .ends_with("import: `import x` has not ended. If it was interrupted, the same command resumes "
                       "it, and `--abort` gives it up\n"));
  CHECK(shown(R"("phase": "readable")").find("until `ringhold import --finish`") != std::string::npos);
  CHECK(shown(R"("error": "too large")")
            .ends_with("import: `import x` has failed: too large. `--abort` gives it up\n"));
}

}  // namespace
}  // namespace ringhold::client
