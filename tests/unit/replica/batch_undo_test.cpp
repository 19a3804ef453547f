// A deposed leader takes back what it has run ahead of the log.
#include <map>

#include "dataserver/backup/value_items.h"
#include "tests/unit/replica/two_replicas.h"

namespace ringhold::testing {
namespace {

// Each key's deadline and items.
std::map<std::string, Words> all_values(const Store& store) {
  std::map<std::string, Words> values;
  store.scan({}, SIZE_MAX, [&values](const Entry& entry) {
    Words& items = values[std::string(entry.key())] = {std::to_string(entry.deadline())};
    visit_items(entry, [&items](std::string_view item) { items.emplace_back(item); });
  });
  return values;
}

void fill_all_types(TwoReplicas& shard, int items) {
  shard.run_ahead({script("for i = 1, " + std::to_string(items) + R"( do
    local text = 'item number ' .. i
    redis.call('rpush', 'l', text) redis.call('hset', 'h', text, i) redis.call('sadd', 's', text)
    redis.call('zadd', 'z', i, text) redis.call('xadd', 'x', i, 'f', text) redis.call('append', 't', text) end)"),
                   {"XGROUP", "CREATE", "x", "g", "0"},
                   {"XREADGROUP", "GROUP", "g", "c", "COUNT", "2", "STREAMS", "x", ">"},
                   {"PEXPIRE", "h", "90000"},
                   {"HPEXPIRE", "h", "100", "FIELDS", "1", "item number 2"},
                   {"HPEXPIRE", "h", "80000", "FIELDS", "1", "item number 1"},
                   {"SET", "soon", "v", "PX", "100"}});
}

// The next leader's clock is behind that of the batch.
void depose(TwoReplicas& shard) {
  shard.term = shard.term.next();
  shard.now = 1001;
  shard.apply({});
}

}  // namespace

TEST_CASE("undo: keys, kept replies, watches and the log's time are as if the batch had never run") {
  const std::vector<std::vector<Words>> batches = {
      {{"LPOP", "l"},
       {"RPUSH", "l", "new"},
       {"HSET", "h", "item number 1", "new", "new", "1"},
       {"SPOP", "s"},
       {"ZINCRBY", "z", "9", "item number 1"},
       {"SETRANGE", "t", "2", "new"},
       {"XACK", "x", "g", "1"},
       {"XREADGROUP", "GROUP", "g", "d", "STREAMS", "x", ">"},
       {"XTRIM", "x", "MAXLEN", "1"},
       {"HEXPIRE", "h", "9", "FIELDS", "1", "item number 3"},
       {"PERSIST", "h"}},
      {{"DEL", "l", "h", "s", "z", "x", "t"}, {"SET", "l", "other type"}},
      {{"RENAME", "l", "new"},
       {"LPOP", "new"},
       {"RENAME", "z", "h"},
       {"RENAME", "h", "l"},
       {"PEXPIRE", "s", "0"}},
      {{"WATCH", "t"}, script("for i = 1, 999 do redis.call('sadd', 's', i) redis.call('incr', 'new') end")},
  };
  for (const int items : {3, 2000}) {
    for (const std::vector<Words>& batch : batches) {
      TwoReplicas shard;
      shard.stamps = true;
      shard.apply({{"WATCH", "l"}});
      fill_all_types(shard, items);
      shard.now += 5000;
      shard.run_uncommitted(batch);
      shard.leader->store.expire_slice(shard.now, SIZE_MAX);
      REQUIRE(!shard.agree());
      depose(shard);
      CHECK(!shard.leader->state.is_lost());
      CHECK(shard.agree());
      CHECK(all_values(shard.leader->store) == all_values(shard.follower->store));
      CHECK(shard.apply_one({"PTTL", "soon"}) == ":99\r\n");
      while (shard.leader->store.free_slice(SIZE_MAX)) {
      }
      CHECK(shard.leader->store.used_bytes() == shard.leader->store.recount_bytes());
    }
  }
}

TEST_CASE("undo: of three batches ahead, the next leader commits some, and the others are taken back") {
  const std::vector<std::vector<Words>> batches = {
      {{"LPOP", "l"}, {"HSET", "h", "first", "1"}, {"SET", "first", "1"}, {"WATCH", "t"}},
      {{"RENAME", "l", "moved"}, {"HSET", "h", "second", "2"}, {"DEL", "first"}, {"GETDEL", "soon"}},
      {{"LPUSH", "moved", "x"}, {"DEL", "h", "z"}, {"XTRIM", "x", "MAXLEN", "1"}, {"APPEND", "t", "3"}},
  };
  for (const int items : {3, 2000}) {
    for (std::size_t committed = 0; committed <= batches.size(); ++committed) {
      TwoReplicas shard;
      shard.stamps = true;
      shard.apply({{"WATCH", "l"}});
      fill_all_types(shard, items);
      // The key `soon` expires before the first batch, and is first touched by the second.
      shard.now += 5000;
      std::vector<std::string> entries;
      entries.reserve(batches.size());
      for (const std::vector<Words>& batch : batches) entries.push_back(shard.run_uncommitted(batch));
      CHECK(shard.leader->state.is_ahead_at(slot_of("first")));
      for (std::size_t i = 0; i < committed; ++i) {
        CHECK(shard.commit(entries[i]).size() == batches[i].size());
        CHECK(shard.leader->state.digest() == shard.follower->state.digest());
      }
      CHECK(shard.leader->state.is_ahead_at(slot_of("first")) == (committed < 2));
      depose(shard);
      CHECK(!shard.leader->state.is_lost());
      for (ReplicaState* one : {&*shard.leader, &*shard.follower})
        one->store.expire_slice(one->state.log_time(), SIZE_MAX);
      CHECK(shard.agree());
      CHECK(all_values(shard.leader->store) == all_values(shard.follower->store));
      shard.stamps = false;
      CHECK(shard.apply_one({"PTTL", "soon"}) == (committed == 0 ? ":99\r\n" : ":-2\r\n"));
    }
  }
}

TEST_CASE("undo: a killed script takes back nothing of the batch before it") {
  TwoReplicas shard;
  shard.stamps = true;
  fill_all_types(shard, 2000);
  const std::string first = shard.run_uncommitted({{"INCR", "n"}, {"HSET", "h", "first", "1"}});
  shard.leader->on_slice_end = [&shard] { CHECK(shard.leader->scripts.kill() == ""); };
  const std::string second = shard.run_uncommitted(
      {{"INCR", "n"}, script("redis.call('del', 'n') redis.call('hdel', 'h', 'first') while true do end")});
  CHECK(shard.leader->get("n") == "2");
  SUBCASE("both are committed") {
    CHECK(shard.commit(first) == Replies{":1\r\n", ":1\r\n"});
    CHECK(shard.commit(second).front() == ":2\r\n");
  }
  SUBCASE("neither is committed") {}
  depose(shard);
  CHECK(!shard.leader->state.is_lost());
  CHECK(shard.agree());
  CHECK(all_values(shard.leader->store) == all_values(shard.follower->store));
}

TEST_CASE("undo: a batch that cannot be taken back costs a rebuild only until it is committed") {
  for (const bool is_committed : {true, false}) {
    TwoReplicas shard;
    const std::string first = shard.run_uncommitted(
        {{"FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() end)"}});
    shard.run_uncommitted({{"SET", "k", "v"}});
    if (is_committed) shard.commit(first);
    depose(shard);
    CHECK(shard.leader->state.is_lost() == !is_committed);
    if (is_committed) CHECK(shard.agree());
  }
}

TEST_CASE("undo: a list that many batches have set aside still comes back") {
  TwoReplicas shard;
  fill_all_types(shard, 2000);
  for (int round = 0; round < 70; ++round) {
    for (int i = 0; i < round; ++i) shard.run_ahead({{"LMOVE", "l", "l", "LEFT", "RIGHT"}});
    shard.run_uncommitted({{"LSET", "l", "0", "new"}, {"LSET", "l", "-1", "new"}});
    depose(shard);
  }
  CHECK(!shard.leader->state.is_lost());
  CHECK(all_values(shard.leader->store) == all_values(shard.follower->store));
}

TEST_CASE("undo: what committed batches have deleted is counted, and does not pile up") {
  TwoReplicas shard;
  fill_all_types(shard, 2000);
  const Store& store = shard.leader->store;
  const std::uint64_t before = store.used_bytes();
  for (int round = 0; round < 40; ++round) {
    shard.run_ahead({{"XGROUP", "CREATE", "x", "brief", "0"},
                     {"XREADGROUP", "GROUP", "brief", "c", "STREAMS", "x", ">"},
                     {"XGROUP", "DESTROY", "x", "brief"}});
  }
  CHECK(store.used_bytes() < before + 200'000);
  shard.run_ahead({{"DEL", "h"}});
  CHECK(store.freeing_bytes() > 0);
}

TEST_CASE("undo: after a script is killed, the leader has what a follower makes of its entry") {
  const Words endless = script(R"(
    for _, key in ipairs({'l', 'h', 's', 'z', 'x', 't'}) do redis.call('rename', key, 'new') end
    redis.call('incr', 'n') redis.call('sadd', 's', 'new') while true do end)");
  const Words in_transaction = transaction(
      {{"DEL", "z"}, {"SET", "z", "new"}, {"EVAL", endless[3], "0"}, {"DEL", "n"}}, {}, "TRANSACT_SCRIPTS");
  for (const int items : {3, 2000}) {
    for (const Words& killed : {endless, in_transaction}) {
      TwoReplicas shard;
      shard.stamps = true;
      shard.apply({{"WATCH", "l"}});
      fill_all_types(shard, items);
      shard.now += 5000;
      shard.leader->on_slice_end = [&shard] { CHECK(shard.leader->scripts.kill() == ""); };
      const Replies replies =
          shard.run_ahead({{"SPOP", "s"},
                           {"GET", "soon"},
                           script("redis.call('lpop', 'l') return redis.call('incr', 'n')"),
                           killed,
                           {"DEL", "n"}});
      // The rest is for the next batch.
      REQUIRE(replies.size() == 4);
      CHECK(replies[2] == ":1\r\n");
      CHECK(replies[3].starts_with(killed == endless ? "-ERR Script killed" : "-EXECABORT"));
      for (ReplicaState* one : {&*shard.leader, &*shard.follower})
        one->store.expire_slice(shard.now, SIZE_MAX);
      CHECK(!shard.leader->state.is_lost());
      CHECK(shard.agree());
      CHECK(all_values(shard.leader->store) == all_values(shard.follower->store));
      CHECK(shard.apply({{"GET", "n"}, {"EXISTS", "new"}}) == Replies{"$1\r\n1\r\n", ":0\r\n"});
    }
  }
}

TEST_CASE("undo: megabytes of kept replies do not keep a batch from being taken back") {
  TwoReplicas shard;
  shard.stamps = true;
  shard.apply({{"SET", "k", std::string(90'000, 'v')}});
  shard.apply(std::vector<Words>(30, {"GETEX", "k"}));
  shard.run_uncommitted({script("redis.call('incr', 'n')")});
  depose(shard);
  CHECK(!shard.leader->state.is_lost());
  CHECK(shard.agree());
}

TEST_CASE("undo: what was not set aside has the state rebuilt") {
  TwoReplicas shard;
  shard.apply({{"SET", "k", "v"}});
  SUBCASE("a flush") {
    shard.run_uncommitted({script("redis.call('flushall')")});
  }
  SUBCASE("a function") {
    shard.run_uncommitted(
        {{"FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() end)"}});
  }
  SUBCASE("too many keys") {
    shard.run_uncommitted({script("for i = 1, 70000 do redis.call('incr', ('k'):rep(128) .. i) end")});
  }
  SUBCASE("a stream with many consumers") {
    shard.run_ahead({{"XGROUP", "CREATE", "x", "g", "0", "MKSTREAM"},
                     script("for i = 1, 300 do redis.call('xgroup', 'createconsumer', 'x', 'g', i) end")});
    shard.run_uncommitted({{"XADD", "x", "1", "f", "v"}});
  }
  SUBCASE("the end of all watches") {
    shard.apply({{"WATCH", "k"}});
    shard.now += 2 * limits::kWatchTime.count();
    shard.run_uncommitted({{"SET", "k", "w"}});
  }
  depose(shard);
  CHECK(shard.leader->state.is_lost());
}

}  // namespace ringhold::testing
