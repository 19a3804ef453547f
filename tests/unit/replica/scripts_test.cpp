// Scripts in a shard's log: the leader runs them, and the others do what they have written.
#include <doctest/doctest.h>

#include <optional>
#include <string>
#include <vector>

#include "cluster/peer/messages.h"
#include "common/base/log.h"
#include "dataserver/replica/replicated_store.h"
#include "dataserver/scripts/long_work.h"
#include "dataserver/scripts/script_engine.h"
#include "dataserver/store/types/string/strings.h"
#include "tests/sim/world/sim_world.h"

namespace ringhold {
namespace {

class Listener final : public ReplyTaker {
 public:
  bool is_own(const BatchHead& /*head*/) override { return is_leader; }
  void take(ReplyStatus /*status*/, std::string_view reply) override { replies.emplace_back(reply); }
  void on_topology(std::string_view /*encoded*/) override {}
  void on_log_level(ReleaseLevel /*level*/) override {}
  void on_unknown(const std::string& /*why*/) override {}
  void on_state_lost() override { ++lost; }

  bool is_leader = false;
  int lost = 0;
  std::vector<std::string> replies;
};

struct ScriptReplica {
  explicit ScriptReplica(sim::SimLoop& loop)
      : work(loop.world()), state(loop.world(), shard, listener, kOwnLevel, {&scripts, &work}) {
    shard.set_level(kOwnLevel);
  }

  void apply(std::uint64_t index, std::uint64_t term, const std::string& payload) {
    state.apply(
        {{raft::LogIndex{index}, raft::Term{term}}, raft::EntryKind::kCommand, raft::make_payload(payload)});
  }
  std::string get(std::string_view key) {
    IntText scratch;
    return std::string(strings::get(store, key, 2000, scratch).value);
  }

  Store store{{}};
  Listener listener;
  LongWork work;
  ScriptEngine scripts{{.is_full = [] { return false; }, .on_slice_end = [this] { work.pause(); }}};
  ShardState shard{store};
  ReplicatedStore state;
};

std::string batch_of(const std::vector<std::vector<std::string_view>>& commands) {
  BatchWriter writer;
  writer.begin({.wall_ms = 1000, .seed = 7, .origin = 9, .value_bytes_max = 1000});
  for (const auto& args : commands) {
    ByteBuffer arguments;
    encode_arguments(arguments, args);
    writer.add({.arguments = arguments.view()});
  }
  return writer.take();
}

struct ScriptShard {
  ScriptShard() {
    log::set_level(log::Level::kOff);
    sim.run_on(loop, [this] {
      leader.emplace(loop);
      follower.emplace(loop);
    });
    leader->listener.is_leader = true;
  }
  ~ScriptShard() {
    sim.run_on(loop, [this] {
      leader.reset();
      follower.reset();
    });
  }

  sim::SimWorld sim{1};
  sim::SimLoop& loop =
      sim.add_process({.name = "r1", .host = "10.0.0.1", .role = Role::kNode}).add_loop("main");
  std::optional<ScriptReplica> leader;
  std::optional<ScriptReplica> follower;
};

constexpr std::string_view kScript =
    "local member = redis.call('SPOP', KEYS[1]) redis.call('SET', 'got', member) return member";

TEST_CASE("scripts in a log: all replicas come to what the leader's script has written") {
  ScriptShard shard;
  const std::string sent = batch_of({{"SADD", "s", "a", "b", "c", "d"},
                                     {"CALL_SCRIPT", "s", "EVAL", kScript, "1", "s"},
                                     {"SET", "last", "v"}});
  shard.sim.run_on(shard.loop, [&] {
    const std::string in_log = shard.leader->state.run_ahead(sent, raft::Term{1});
    CHECK(in_log.find("redis.call") == std::string::npos);
    CHECK(shard.leader->listener.replies.empty());
    CHECK(shard.leader->state.is_ahead_at(slot_of("got")));
    CHECK_FALSE(shard.leader->state.is_ahead_at(slot_of("untouched")));
    shard.leader->apply(1, 1, in_log);
    shard.follower->apply(1, 1, in_log);
  });
  CHECK_FALSE(shard.leader->state.is_ahead());
  REQUIRE(shard.leader->listener.replies.size() == 3);
  const std::string got = shard.leader->get("got");
  CHECK(shard.leader->listener.replies[1] == "$1\r\n" + got + "\r\n");
  CHECK(shard.follower->get("got") == got);
  CHECK(shard.follower->get("last") == "v");
}

TEST_CASE(
    "scripts in a log: where another leader's entry comes instead, the state is lost until it is made anew") {
  ScriptShard shard;
  ScriptReplica& deposed = *shard.leader;
  shard.sim.run_on(shard.loop, [&] {
    // A flush cannot be rolled back.
    deposed.state.run_ahead(
        batch_of({{"FLUSHALL"}, {"CALL_SCRIPT", "k", "EVAL", "return redis.call('SET','k','mine')", "0"}}),
        raft::Term{1});
    CHECK(deposed.get("k") == "mine");
    deposed.apply(1, 2, batch_of({{"SET", "other", "v"}}));
    CHECK(deposed.listener.lost == 1);
    CHECK(deposed.get("other").empty());
    deposed.state.clear();
    CHECK(deposed.get("k").empty());
    deposed.apply(1, 2, batch_of({{"SET", "other", "v"}}));
    CHECK(deposed.get("other") == "v");
  });
}

// It has come there by mistake: then at least all do the same.
TEST_CASE("scripts in a log: a script that stands in the log is run by nobody") {
  ScriptShard shard;
  const std::string batch = batch_of({{"CALL_SCRIPT", "k", "EVAL", "return redis.call('SET','k','v')", "0"}});
  shard.sim.run_on(shard.loop, [&] {
    shard.leader->apply(1, 1, batch);
    shard.follower->apply(1, 1, batch);
  });
  CHECK(shard.leader->get("k").empty());
  CHECK(shard.follower->get("k").empty());
}

}  // namespace
}  // namespace ringhold
