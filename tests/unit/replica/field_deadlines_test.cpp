// Replicas remove due fields each in its own time, and agree all the same.
#include <cstdint>
#include <random>
#include <string>
#include <vector>

#include "dataserver/store/types/hash/hashes.h"
#include "tests/unit/replica/two_replicas.h"

namespace ringhold::testing {

TEST_CASE("fields: replicas agree whatever their forms, sweeps, reads and snapshots") {
  TwoReplicas shard;
  shard.stamps = true;
  shard.leader->store.encoding().hash_entries = 3;
  Store& follower = shard.follower->store;
  std::mt19937 random(1);
  for (int step = 0; step < 5000; ++step) {
    const auto draw = [&random](unsigned count) { return std::to_string(random() % count); };
    const std::string key = "{h}" + draw(3);
    const std::vector<Words> commands = {
        {"HSETEX", key, "PX", draw(60), "FIELDS", "2", draw(8), "1", draw(8), "2"},
        {"HPEXPIRE", key, draw(60), "FIELDS", "3", draw(8), draw(8), draw(8)},
        {"HPERSIST", key, "FIELDS", "1", draw(8)},
        {"HSET", key, draw(8), "3"},
        {"HINCRBY", key, draw(8), "1"},
        {"HGETDEL", key, "FIELDS", "1", draw(8)},
        {"COPY", key, "{h}0", "REPLACE"},
        {"RENAMENX", key, "{h}1"},
        {"PEXPIRE", key, draw(200)},
        {"PERSIST", key},
        {"WATCH", key},
        {"HLEN", key}};
    ++shard.now;
    shard.apply({commands[random() % commands.size()]});
    REQUIRE(shard.leader->state.digest() == shard.follower->state.digest());
    if (step % 3 == 0) follower.expire_slice(shard.now, 2);
    if (step % 7 == 0) follower.find(key, shard.now + 30, Use::kRead);
    if (step % 500 != 0) continue;
    REQUIRE(shard.restart_follower().ok());
    for (Store* store : {&shard.leader->store, &follower}) {
      store->expire_slice(shard.now, SIZE_MAX);
      REQUIRE(store->used_bytes() == store->recount_bytes());
    }
    REQUIRE(shard.agree());
  }
}

TEST_CASE("fields: a replica that still holds many due ones agrees with one that has removed them") {
  TwoReplicas shard;
  shard.stamps = true;
  shard.run_ahead({script("for i = 1, 2000 do redis.call('hsetex', 'k', 'px', 5, 'fields', 1, i, i) end"),
                   {"HSET", "k", "a", "1"}});
  shard.now += 10;
  shard.follower->store.expire_slice(shard.now, SIZE_MAX);
  const std::vector<std::pair<Words, std::string>> steps = {
      {{"HSET", "k", "900", "x"}, ":1\r\n"},
      {{"HSETNX", "k", "901", "x"}, ":1\r\n"},
      {{"HSETEX", "k", "FNX", "PX", "50", "FIELDS", "1", "902", "x"}, ":1\r\n"},
      {{"HINCRBYFLOAT", "k", "903", "1"}, "$1\r\n1\r\n"},
      {{"HPERSIST", "k", "FIELDS", "1", "904"}, "*1\r\n:-2\r\n"},
      {{"HPEXPIRE", "k", "50", "FIELDS", "1", "905"}, "*1\r\n:-2\r\n"},
      {{"HGETDEL", "k", "FIELDS", "1", "906"}, "*1\r\n$-1\r\n"},
      {{"HGET", "k", "907"}, "$-1\r\n"},
      {{"PEXPIRE", "k", "500"}, ":1\r\n"},
      {{"HLEN", "k"}, ":5\r\n"},
      {{"HDEL", "k", "a", "900", "901", "902", "903", "908"}, ":5\r\n"},
      {{"EXISTS", "k"}, ":0\r\n"}};
  for (const auto& [command, reply] : steps) {
    CHECK(shard.apply_one(command) == reply);
    CHECK(shard.leader->state.digest() == shard.follower->state.digest());
  }
  CHECK(shard.leader->store.stats().expired_fields < 100);
  CHECK(shard.agree());
}

TEST_CASE("fields: an expiry after WATCH is a change, and one before it is none") {
  TwoReplicas shard;
  shard.apply({{"HSET", "k", "a", "1", "b", "2", "c", "3"},
               {"HPEXPIRE", "k", "10", "FIELDS", "1", "a"},
               {"HPEXPIRE", "k", "100", "FIELDS", "1", "b"}});
  shard.now += 50;
  const std::string reply = shard.apply_one({"WATCH", "k"});
  const std::size_t begin = reply.find('\n') + 1;
  const Words exec = transaction({{"INCR", "n"}}, {"k", reply.substr(begin, reply.size() - begin - 2)});
  shard.leader->store.expire_slice(shard.now, SIZE_MAX);
  CHECK(shard.apply_one(exec) == "*1\r\n:1\r\n");
  shard.now += 50;
  CHECK(shard.apply_one(exec) == "*1\r\n:2\r\n");
  shard.now += 1;
  CHECK(shard.apply_one(exec) == "*-1\r\n");
  CHECK(shard.agree());
}

TEST_CASE("fields: the sweep finds nothing due in a half-loaded hash") {
  TwoReplicas shard;
  shard.run_ahead({script("for i = 1, 5000 do redis.call('hsetex', 'k', 'px', i, 'fields', 1, i, i) end")});
  shard.now += 1001;
  shard.apply_one({"SET", "other", "1"});
  REQUIRE(shard.restart_follower().ok());
  Store& store = shard.follower->store;
  shard.run([&] {
    const auto step = shard.follower->state.begin_load("snapshot");
    for (auto offset = step(); offset.ok() && offset->has_value(); offset = step())
      store.expire_slice(shard.now, SIZE_MAX);
  });
  CHECK(store.stats().expired_fields == 0);
  CHECK(hashes::Fields(*store.peek(store.hash("k"))).size() == 4000);
}

TEST_CASE("fields: the sweep takes a large hash in slices, and a read of due fields needs the log") {
  TwoReplicas shard;
  shard.run_ahead({script("for i = 1, 1000 do redis.call('hsetex', 'k', 'px', i, 'fields', 1, i, i) end")});
  Store& store = shard.follower->store;
  const auto size = [&store] { return hashes::Fields(*store.peek(store.hash("k"))).size(); };
  CHECK(store.is_due_since("k", slot_of("k"), shard.now, shard.now + 2));
  CHECK(store.has_due_since(shard.now, shard.now + 2));
  CHECK(store.expire_slice(shard.now + 901, 100).more);
  CHECK(size() == 900);
  store.expire_slice(shard.now + 901, SIZE_MAX);
  CHECK(size() == 100);
  CHECK(!store.may_have_due(shard.now + 901));
  store.expire_slice(shard.now + 1001, 1);
  CHECK(store.size() + store.timed_hashes() == 0);
}

}  // namespace ringhold::testing
