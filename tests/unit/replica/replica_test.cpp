// One replica that is a shard of its own, in the simulated world.
#include "dataserver/replica/replica.h"

#include <doctest/doctest.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/peer/messages.h"
#include "common/base/log.h"
#include "common/base/slot.h"
#include "dataserver/scripts/long_work.h"
#include "tests/sim/world/sim_world.h"
#include "tests/unit/shrunk_limit.h"

using namespace ringhold;

namespace {

Id128 id_of(std::uint8_t last) {
  Id128 id;
  id.bytes.back() = last;
  return id;
}

class Owner final : public ReplicaOwner {
 public:
  void on_leadership() override {}
  void on_topology(std::string_view /*encoded*/) override {}
  UnixMs next_log_time() override { return ++log_time_; }
  void on_replica_room() override {}
  void on_replica_fault(const std::string& why) override { FAIL(why); }

 private:
  UnixMs log_time_ = 1'000'000;
};

// Shorter than the time after which a leader whose disk hangs steps down.
constexpr std::chrono::milliseconds kDeadline{400};

class Server {
 public:
  // Returns as soon as the replica leads. `absent` are further members, which never connect.
  explicit Server(std::vector<raft::Member> absent = {}) {
    log::set_level(log::Level::kOff);
    ReplicaOptions options;
    options.driver.directory = "data/raft";
    options.driver.address = "10.0.0.1:9501";
    options.deadline = kDeadline;
    options.scripts = {nullptr, &work_, [this] { return memory; }};
    options.driver.identity = {id_of(1), id_of(2), raft::ReplicaId{id_of(3)}, "shard-a", false};
    absent.push_back({options.driver.identity.replica, "10.0.0.1:9501", raft::MemberRole::kVoter});
    options.driver.founders = raft::Membership(std::move(absent));
    run([&] {
      replica_ = std::make_unique<Replica>(loop_.world(), state_, std::move(options), owner_);
      replica_->start([](const Result<void>& outcome) { REQUIRE(outcome.ok()); });
    });
    REQUIRE(until([&] { return replica_->leads(); }));
  }
  ~Server() {
    process_.crash(sim::CrashMode::kReset, [&] { replica_.reset(); });
  }
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  void run(const std::function<void()>& code) { sim_.run_on(loop_, code); }
  bool until(const std::function<bool()>& done) { return sim_.run_until(done, std::chrono::seconds(10)); }
  void after(std::chrono::microseconds delay, const std::function<void()>& code) {
    sim_.after(delay, [this, code] { run(code); });
  }
  Replica& replica() { return *replica_; }
  sim::DiskFaults& disk() { return process_.files().faults(); }
  void wait(std::chrono::microseconds time) { sim_.run_for(time); }
  std::uint64_t entries() const { return replica_->core()->log().last_index().value; }
  std::size_t keys() const { return store_.size(); }

  MemoryBound memory;

 private:
  sim::SimWorld sim_{1};
  sim::SimProcess& process_ = sim_.add_process({.name = "r1", .host = "10.0.0.1", .role = Role::kNode});
  sim::SimLoop& loop_ = process_.add_loop("main");
  Store store_{{}};
  ShardState state_{store_};
  Owner owner_;
  LongWork work_{loop_.world()};
  std::unique_ptr<Replica> replica_;
};

// Sends its next SET a moment after the reply to the one before; each client takes its own time for that.
class Client final : public ReplicaClient {
 public:
  Client(Server& server, std::uint64_t id, int commands) : server_(server), id_(id), left_(commands) {}

  void send() {
    std::string key = std::to_string(id_) + "-" + std::to_string(left_--);
    ByteBuffer arguments;
    encode_arguments(arguments, std::vector<std::string_view>{"SET", key, "value"});
    server_.replica().submit({.command = {.arguments = arguments.view()}, .sender = id_}, *this, 0);
  }
  bool is_done() const { return is_done_; }

 private:
  void on_end(std::uint64_t /*tag*/, CommandEnd end, std::string_view text, const Stamp& /*stamp*/) override {
    CHECK(end == CommandEnd::kDone);
    CHECK(text == "+OK\r\n");
    if (left_ == 0) {
      is_done_ = true;
    } else {
      server_.after(std::chrono::microseconds(5 * id_), [this] { send(); });
    }
  }

  Server& server_;
  std::uint64_t id_;
  int left_;
  bool is_done_ = false;
};

// Sends commands without waiting for replies.
class Pipeline final : public ReplicaClient {
 public:
  explicit Pipeline(Server& server) : server_(server) {}

  void send(const std::vector<std::string_view>& args) {
    ByteBuffer arguments;
    encode_arguments(arguments, args);
    const Growth growth = effects_of(*find_command(args).row, args).growth;
    server_.replica().submit({.command = {.arguments = arguments.view()}, .growth = growth}, *this, sent_++);
  }
  bool is_done() const { return replies.size() == sent_; }

  std::vector<std::string> replies;

 private:
  void on_end(std::uint64_t tag, CommandEnd end, std::string_view text, const Stamp& /*stamp*/) override {
    CHECK(end == CommandEnd::kDone);
    CHECK(tag == replies.size());
    replies.emplace_back(text);
  }

  Server& server_;
  std::uint64_t sent_ = 0;
};

void wait_for_own_level(Server& server) {
  REQUIRE(server.until([&] { return server.replica().log_level() == kOwnLevel; }));
}

}  // namespace

TEST_CASE("replica: clients that go on at once come to share their entries, whenever they have begun") {
  Server server;
  const std::uint64_t before = server.entries();
  constexpr int kClients = 20;
  constexpr int kCommands = 50;
  std::vector<std::unique_ptr<Client>> clients;
  for (std::uint64_t i = 0; i < kClients; ++i) {
    clients.push_back(std::make_unique<Client>(server, i, kCommands));
    server.run([&] { clients.back()->send(); });
  }
  for (const auto& client : clients) REQUIRE(server.until([&] { return client->is_done(); }));
  CHECK(server.keys() == kClients * kCommands);
  // In two groups that take turns, they would need twice as many.
  CHECK(server.entries() - before < kCommands * 3 / 2);
}

namespace {

class Nobody final : public ReplicaClient {
 public:
  void on_end(std::uint64_t /*tag*/, CommandEnd end, std::string_view /*text*/,
              const Stamp& /*stamp*/) override {
    CHECK(end == CommandEnd::kDone);
    ++ends;
  }
  int ends = 0;
};

}  // namespace

TEST_CASE("replica: a write to several slots sends only its own client's reads of those through the log") {
  Server server;
  Nobody client;
  const Slot a = slot_of("a");
  const Slot b = slot_of("b");
  const Slot other = slot_of("c");
  const Replica& replica = server.replica();
  std::vector<std::string_view> args = {"MSET", "a", "1", "b", "2"};
  bool concerns_all = false;
  SUBCASE("MSET") {}
  SUBCASE("FLUSHALL") {
    args = {"FLUSHALL"};
    concerns_all = true;
  }
  server.run([&] {
    ByteBuffer arguments;
    encode_arguments(arguments, args);
    server.replica().submit({.command = {.arguments = arguments.view()}, .sender = 1}, client, 0);
    CHECK(replica.reads_by_log(1, a));
    CHECK(replica.reads_by_log(1, b));
    CHECK(replica.reads_by_log(1, other) == concerns_all);
    CHECK(replica.reads_by_log(1, std::nullopt));
    for (const std::optional<Slot> slot : {std::optional(a), std::optional(b), std::optional<Slot>()})
      CHECK_FALSE(replica.reads_by_log(2, slot));
    // Eviction leaves alone what is just being written.
    CHECK(replica.writes_to(b));
    CHECK(replica.writes_to(other) == concerns_all);
  });
  REQUIRE(server.until([&] { return client.ends == 1; }));
  for (const Slot slot : {a, b, other}) {
    CHECK_FALSE(replica.reads_by_log(1, slot));
    CHECK_FALSE(replica.writes_to(slot));
  }
  CHECK_FALSE(replica.reads_by_log(1, std::nullopt));
}

TEST_CASE("replica: its log comes to the level that all replicas understand, and says so once") {
  Server server;
  REQUIRE(server.until([&] { return server.replica().leads_with_all(); }));
  CHECK(server.replica().log_level() == kOwnLevel);
  CHECK(server.replica().level_to_join() == kOwnLevel);
  const std::uint64_t before = server.entries();
  server.run([&] { server.replica().tick(); });
  server.wait(std::chrono::seconds(1));
  CHECK(server.entries() == before);
}

TEST_CASE("replica: an absent member holds the log at the oldest level of a peer, and no lower") {
  Server server({{raft::ReplicaId{id_of(4)}, "10.0.0.2:9501", raft::MemberRole::kLearner}});
  REQUIRE(server.until([&] { return server.replica().leads_with_all(); }));
  CHECK(server.replica().log_level() == kOldestPeerLevel);
  server.run([&] { server.replica().tick(); });
  server.wait(std::chrono::seconds(1));
  CHECK(server.replica().log_level() == kOldestPeerLevel);
}

TEST_CASE("replica: what is proposed to an old log waits until the level has risen") {
  Server server;
  REQUIRE(server.replica().log_level() == kFirstLevel);
  Pipeline pipeline(server);
  // At the first level, SET does not know this option.
  server.run([&] { pipeline.send({"SET", "k", "v", "IFNE", "other"}); });
  REQUIRE(server.until([&] { return pipeline.is_done(); }));
  CHECK(pipeline.replies.front() == "+OK\r\n");
}

TEST_CASE("replica: a leader whose disk cannot take the level does not serve until it can") {
  Server server;
  Replica& replica = server.replica();
  REQUIRE(server.until([&] { return replica.core()->leads_with_all(); }));
  server.disk().hangs = true;
  server.wait(kDeadline / 2);
  CHECK(replica.leads());
  CHECK_FALSE(replica.leads_with_all());
  server.disk().hangs = false;
  CHECK(server.until([&] { return replica.leads_with_all(); }));
}

TEST_CASE("replica: a pipeline stops at --max-memory") {
  Server server;
  wait_for_own_level(server);
  server.memory.bytes_max = 100'000;
  const std::string value(10'000, 'x');
  for (const bool is_short : {true, false}) {
    CAPTURE(is_short);
    Pipeline pipeline(server);
    server.run([&] {
      pipeline.send({"FLUSHALL"});
      for (int i = 0; i < 40; ++i) {
        const std::string key = std::to_string(i);
        is_short ? pipeline.send({"SETRANGE", key, "10000", "x"}) : pipeline.send({"SET", key, value});
      }
    });
    REQUIRE(server.until([&] { return pipeline.is_done(); }));
    CHECK(pipeline.replies.back().starts_with("-OOM"));
    CHECK(server.keys() >= 5);
    CHECK(server.keys() <= 10);
  }
}

TEST_CASE("replica: commands that a batch did not get to are executed next, once and in their order") {
  const testing::ShrunkLimit small_batches(limits::ordinary_command_bytes_max, 100);
  Server server;
  wait_for_own_level(server);
  server.memory.bytes_max = 1'000'000;
  const std::uint64_t before = server.entries();
  Pipeline pipeline(server);
  const auto count_on = [&] {
    pipeline.send({"SETBIT", "bits", "0", "0"});
    for (int i = 0; i < 50; ++i) pipeline.send({"INCR", "n"});
  };
  server.run(count_on);
  REQUIRE(server.until([&] { return !pipeline.replies.empty(); }));
  server.run(count_on);
  REQUIRE(server.until([&] { return pipeline.is_done(); }));
  CHECK(server.entries() - before > 10);
  std::erase(pipeline.replies, ":0\r\n");
  REQUIRE(pipeline.replies.size() == 100);
  for (std::size_t i = 0; i < 100; ++i) CHECK(pipeline.replies[i] == ":" + std::to_string(i + 1) + "\r\n");
}

namespace {

// Sends a command whose batch runs ahead of the log, as a script's does.
class AheadClient final : public ReplicaClient {
 public:
  void send(Replica& replica, bool runs_ahead = true) {
    ByteBuffer arguments;
    encode_arguments(arguments, std::vector<std::string_view>{"INCR", "n"});
    replica.submit({.command = {.arguments = arguments.view()}, .runs_ahead = runs_ahead}, *this, 0);
  }
  std::vector<CommandEnd> ends;
  std::function<void()> then = [] {};

 private:
  void on_end(std::uint64_t /*tag*/, CommandEnd end, std::string_view /*text*/,
              const Stamp& /*stamp*/) override {
    ends.push_back(end);
    then();
  }
};

}  // namespace

TEST_CASE("replica: scripts and other entries take turns, however many of each there are") {
  Server server;
  wait_for_own_level(server);
  int entries = 0;
  // Several of these overlap, so the log is never at rest by itself.
  const std::function<void()> add_entries = [&] {
    server.replica().propose(encode_payload(ArchiveAck{}), /*is_barrier=*/false, [&](bool is_applied) {
      CHECK(is_applied);
      if (++entries < 300) add_entries();
    });
  };
  AheadClient client;
  client.then = [&] {
    if (entries < 300) client.send(server.replica());
  };
  for (int i = 0; i < 3; ++i) server.after(std::chrono::microseconds(70 * i), add_entries);
  server.after(std::chrono::microseconds(200), client.then);
  REQUIRE(server.until([&] { return entries >= 300; }));
  CHECK(client.ends.size() >= 40);
  server.wait(std::chrono::seconds(1));
}

TEST_CASE("replica: an entry behind a script that is given up goes on, or ends at its own deadline") {
  Server server;
  wait_for_own_level(server);
  server.disk().hangs = true;
  AheadClient script;
  std::optional<bool> is_applied;
  const auto tick_for = [&](int ticks) {
    for (int i = 0; i < ticks; ++i) {
      server.wait(limits::kHousekeepingInterval);
      server.run([&] { server.replica().tick(); });
    }
  };
  server.run([&] {
    server.replica().propose(encode_payload(ArchiveAck{}), /*is_barrier=*/false, [](bool /*is_applied*/) {});
    script.send(server.replica());
  });
  int fence_waits = 0;
  SUBCASE("it goes on") {
    tick_for(3);
    fence_waits = 2;
  }
  SUBCASE("it has waited as long") {
    fence_waits = 5;
  }
  server.run([&] {
    server.replica().propose(encode_payload(Fence{}), /*is_barrier=*/true, [&](bool is) { is_applied = is; });
  });
  tick_for(fence_waits);
  CHECK(script.ends == std::vector{CommandEnd::kGivenUp});
  if (fence_waits == 5) {
    CHECK(is_applied == false);
    return;
  }
  server.disk().hangs = false;
  server.wait(std::chrono::seconds(1));
  CHECK(is_applied == true);
}

TEST_CASE("replica: reads still follow a write whose outcome was reported as unknown") {
  Server server;
  wait_for_own_level(server);
  server.disk().hangs = true;
  AheadClient client;
  server.run([&] { client.send(server.replica(), /*runs_ahead=*/false); });
  server.wait(kDeadline + limits::kHousekeepingInterval);
  server.run([&] { server.replica().tick(); });
  REQUIRE(server.until([&] { return client.ends == std::vector{CommandEnd::kUnknown}; }));
  CHECK(server.replica().reads_by_log(0, slot_of("n")));
  server.disk().hangs = false;
  server.wait(std::chrono::seconds(1));
  CHECK(server.keys() == 1);
  CHECK_FALSE(server.replica().reads_by_log(0, slot_of("n")));
}

// The caller may be in the middle of a walk over the shard's locks or keys.
TEST_CASE("replica: submit() executes nothing, even if it fills a batch that runs ahead") {
  Server server;
  wait_for_own_level(server);
  server.wait(std::chrono::seconds(1));
  const std::string value(limits::entry_payload_bytes, 'v');
  ByteBuffer arguments;
  encode_arguments(arguments, std::vector<std::string_view>{"SET", "key", value});
  Nobody nobody;
  server.run([&] {
    server.replica().submit({.command = {.arguments = arguments.view()}, .runs_ahead = true}, nobody, 0);
    CHECK(server.keys() == 0);
  });
  REQUIRE(server.until([&] { return server.keys() == 1; }));
  server.wait(std::chrono::seconds(1));
}
