// What a shard's log is applied to, in the simulated world.
#include "dataserver/replica/replicated_store.h"
#include "common/base/old_levels.h"

#include <doctest/doctest.h>

#include <fstream>
#include <iterator>
#include <optional>
#include <string>
#include <vector>

#include "cluster/peer/messages.h"
#include "common/base/log.h"
#include "dataserver/backup/restore.h"
#include "dataserver/store/types/set/sets.h"
#include "dataserver/store/types/string/strings.h"
#include "tests/sim/world/sim_world.h"

using namespace ringhold;

namespace {

class NobodyAsks final : public ReplyTaker {
 public:
  bool is_own(const BatchHead& /*head*/) override { return false; }
  void take(ReplyStatus /*status*/, std::string_view /*reply*/) override {}
  void on_topology(std::string_view /*encoded*/) override {}
  void on_log_level(ReleaseLevel level) override { log_level = level; }
  void on_unknown(const std::string& why) override { unknown.push_back(why); }

  ReleaseLevel log_level = kFirstLevel;
  std::vector<std::string> unknown;
};

raft::Entry entry_of(std::uint64_t index, std::string payload) {
  return {{raft::LogIndex{index}, raft::Term{1}},
          raft::EntryKind::kCommand,
          raft::make_payload(std::move(payload))};
}

std::string set_payload(std::string_view command, std::string_view key) {
  ByteBuffer arguments;
  encode_arguments(arguments, std::vector<std::string_view>{command, key, "value"});
  BatchWriter writer;
  writer.begin({.wall_ms = 1000, .value_bytes_max = 1000});
  writer.add({.arguments = arguments.view()});
  return writer.take();
}

}  // namespace

TEST_CASE("replicated store: what was there before a snapshot takes no memory beside it") {
  log::set_level(log::Level::kOff);
  sim::SimWorld sim(1);
  sim::SimLoop& loop =
      sim.add_process({.name = "r1", .host = "10.0.0.1", .role = Role::kNode}).add_loop("main");
  Store store({});
  NobodyAsks nobody;
  ShardState shard(store);
  std::optional<ReplicatedStore> state;
  std::optional<Result<void>> saved;
  sim.run_on(loop, [&] {
    state.emplace(loop.world(), shard, nobody);
    for (int i = 0; i < 5000; ++i) strings::set(store, std::to_string(i), std::string(100, 'x'), {}, 1);
    state->save(
        "snapshot", [] { return std::string(); }, [&](const Result<void>& outcome) { saved = outcome; });
  });
  REQUIRE(sim.run_until([&] { return saved.has_value(); }, std::chrono::seconds(10)));
  REQUIRE(saved->ok());
  const std::uint64_t bytes = store.used_bytes();
  sim.run_on(loop, [&] {
    CHECK(state->restore("snapshot").ok());
    CHECK(store.size() == 5000);
    CHECK(store.used_bytes() == bytes);
    state.reset();
  });
}

namespace {

struct StateWorld {
  StateWorld() { log::set_level(log::Level::kOff); }
  // Whose release understands `known`.
  void make(ReleaseLevel known) {
    sim.run_on(loop, [&] { state.emplace(loop.world(), shard, taker, known); });
  }
  void apply(std::string payload) {
    sim.run_on(loop, [&] { state->apply(entry_of(++index, std::move(payload))); });
  }
  void save() {
    std::optional<Result<void>> saved;
    sim.run_on(loop, [&] {
      state->save(
          "snapshot", [] { return std::string(); }, [&](const Result<void>& outcome) { saved = outcome; });
    });
    REQUIRE(sim.run_until([&] { return saved.has_value(); }, std::chrono::seconds(10)));
    REQUIRE(saved->ok());
  }
  Result<void> restore() {
    Result<void> outcome;
    sim.run_on(loop, [&] { outcome = state->restore("snapshot"); });
    return outcome;
  }
  // What it says beside the keys.
  std::string snapshot() {
    std::string text;
    sim.run_on(loop, [&] { text = read_backup_header(loop.world().disk, "snapshot")->snapshot; });
    return text;
  }

  sim::SimWorld sim{1};
  sim::SimLoop& loop =
      sim.add_process({.name = "r1", .host = "10.0.0.1", .role = Role::kNode}).add_loop("main");
  Store store{{}};
  NobodyAsks taker;
  ShardState shard{store};
  std::optional<ReplicatedStore> state;
  std::uint64_t index = 0;
};

}  // namespace

TEST_CASE("replicated store: the log's level rises, never falls, and stands in snapshots") {
  StateWorld w;
  w.make(3);
  CHECK(w.state->log_level() == kFirstLevel);
  w.apply(encode_level_payload(3));
  w.apply(encode_level_payload(2));
  CHECK(w.state->log_level() == 3);
  CHECK(w.taker.log_level == 3);
  w.save();
  w.make(3);
  CHECK(w.state->log_level() == kFirstLevel);
  REQUIRE(w.restore().ok());
  CHECK(w.state->log_level() == 3);
  // Another release's.
  w.make(2);
  const Result<void> refused = w.restore();
  REQUIRE_FALSE(refused.ok());
  CHECK(refused.error().message.find("upgrade this server") != std::string::npos);
}

// Database 1 has moved here. 'large' has m0 to m199 and 'small' m0 to m49; 'all' is their union.
TEST_CASE("replicated store: sets of level 6 with a member twice open, replay as they ran, and are mended") {
  const auto golden = [](const char* path) {
    std::ifstream file(path, std::ios::binary);
    return std::string(std::istreambuf_iterator<char>(file), {});
  };
  StateWorld w;
  const std::string snapshot = golden(GOLDEN_BACKUPS "/member-twice.rh");
  std::unique_ptr<WritableFile> file;
  bool is_written = false;
  w.sim.run_on(w.loop, [&] {
    w.loop.world().disk.create_file("snapshot", [&](Result<std::unique_ptr<WritableFile>> made) {
      file = std::move(*made);
      file->append(snapshot, [&](const Result<void>& outcome) { is_written = outcome.ok(); });
    });
  });
  REQUIRE(w.sim.run_until([&] { return is_written; }, std::chrono::seconds(10)));
  w.sim.run_on(w.loop, [&] {
    file.reset();
    w.store.reseed(read_backup_header(w.loop.world().disk, "snapshot")->hash_seed);
    CHECK(check_backup(w.loop.world().disk, "snapshot", {}).ok());
  });
  w.make(kOwnLevel);
  REQUIRE(w.restore().ok());
  const auto set = [&w](std::string_view key) {
    w.store.select({1});
    return sets::read(w.store, key, 1).value();
  };
  CHECK(set("all").size() == 250);
  // SPOP small 3; SPOP all 3; SUNIONSTORE later large small; SPOP later 3
  const std::string entries = golden(GOLDEN_BACKUPS "/member-twice.entries");
  for (WireReader in(entries); in.left() > 0;) w.apply(std::string(in.bytes()));
  w.save();
  REQUIRE(w.restore().ok());
  CHECK(set("later").size() == 244);

  w.apply(encode_level_payload(kLevelOfOneOrder));
  CHECK(set("small").size() == 47);
  CHECK(set("all").size() == 199);  // two of the three that were popped were there twice
  CHECK(set("later").size() == 197);
  // What the clients were told.
  for (const std::string_view member : {"m48", "m20", "m45"}) CHECK_FALSE(set("small").contains(member));
  CHECK_FALSE(set("all").contains("m58"));
  for (const std::string_view member : {"m170", "m76", "m80"}) CHECK_FALSE(set("later").contains(member));
}

TEST_CASE("replicated store: a snapshot ends and shows its moment, however often keys are flushed") {
  StateWorld w;
  w.make(kOwnLevel);
  const auto fill = [&w] {
    for (int i = 0; i < 3000; ++i) strings::set(w.store, std::to_string(i), "value", {}, 1);
  };
  fill();
  std::optional<Result<void>> saved;
  w.sim.run_on(w.loop, [&] {
    w.state->save(
        "snapshot", [] { return std::string(); }, [&](const Result<void>& outcome) { saved = outcome; });
  });
  for (int i = 0; i < 100 && !saved; ++i) {
    w.sim.run_for(std::chrono::milliseconds(2));
    w.sim.run_on(w.loop, [&] {
      w.store.flush();
      fill();
    });
  }
  REQUIRE(saved.has_value());
  REQUIRE(w.restore().ok());
  CHECK(w.store.size() == 3000);
}

TEST_CASE("replicated store: a snapshot of a log at the first level says that level") {
  StateWorld w;
  w.make(kOwnLevel);
  w.save();
  // The format, the level, and six things that are empty or zero.
  CHECK(w.snapshot() == std::string("\x02\x01\0\0\0\0\0\0", 8));
  CHECK(w.restore().ok());
}

TEST_CASE("replicated store: it applies nothing from where the log holds what it does not know") {
  StateWorld w;
  w.make(2);
  w.apply(set_payload("SET", "before"));
  SUBCASE("a level") {
    w.apply(encode_level_payload(3));
  }
  SUBCASE("a kind of entry") {
    w.apply("\x63 what comes later");
  }
  SUBCASE("a command") {
    w.apply(set_payload("SET-OF-LATER", "key"));
  }
  w.apply(set_payload("SET", "after"));
  CHECK(w.store.size() == 1);
  REQUIRE(w.taker.unknown.size() == 1);
  CHECK(w.taker.unknown.front().find("upgrade this server") != std::string::npos);
}
