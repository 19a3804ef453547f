#include "tests/sim/caches/cache_site.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <memory>
#include <numeric>
#include <utility>

#include "common/base/text.h"
#include "tests/sim/transfer/site.h"

namespace ringhold::sim {

namespace {

constexpr std::size_t kCacheKeys = 150;

Plan make_caches_plan(std::uint64_t seed) {
  SimRng rng(seed, "caches plan");
  Plan plan;
  plan.seed = seed;
  plan.servers = 5;
  plan.spares = 1;
  plan.conns = 1;
  plan.backups = true;
  plan.moves_slots = true;
  plan.backup_interval = std::chrono::milliseconds(rng.pick(std::array{0, 3, 30, 300'000, 300'000}));
  plan.disk_time_max = std::chrono::microseconds(rng.pick(std::array{0, 2000, 20'000}));
  plan.weather = {.delay_min_us = 50, .delay_max_us = rng.between(100, 3000)};
  return plan;
}

// Sends its commands once.
class SingleRequest final : public Talker {
 public:
  SingleRequest(SimLoop& loop, const Address& front, std::uint64_t seed, const std::vector<Command>& commands)
      : Talker(loop, front, seed), commands_(commands) {}
  std::optional<Replies> replies;
  bool is_lost = false;

 private:
  void on_open() override { go_on(); }
  void go_on() override {
    if (!is_lost) ask(commands_, [this](const Replies& all) { replies = all; });
  }
  void on_lost() override { is_lost = true; }

  const std::vector<Command>& commands_;
};

}  // namespace

CacheSite::CacheSite(const RunOptions& options)
    : plan_(make_caches_plan(options.seed)),
      world_(options.seed),
      ownership_(world_, {}),
      cluster_(world_, plan_, ownership_),
      rng_(options.seed, "caches"),
      client_(world_.add_process({.name = "client", .host = "10.0.7.1", .role = Role::kAdmin})),
      ledger_(kCacheKeys) {
  world_.trace().print_to(options.trace);
  world_.fabric().set_weather(plan_.weather);
  for (SimServer& server : cluster_.servers()) server.process->set_wall_skew(0);
  for (std::size_t i = 0; i < kCacheKeys; ++i) {
    // Most keys are in database 0. They ascend by database.
    const std::size_t from_end = (kCacheKeys - 1 - i) / 15;
    const Database database{static_cast<std::uint8_t>(from_end < kDatabases ? kDatabases - 1 - from_end : 0)};
    std::string name = fmt::format("key{}", i);
    const std::uint32_t unit = unit_of(slot_of(name, database));
    keys_.push_back({std::move(name), database, unit});
  }
}

TopologyPtr CacheSite::topology() {
  return proxy().program != nullptr ? proxy().program->topologies().front() : nullptr;
}

void CacheSite::fail(const std::string& why) {
  if (going()) world_.violation(why);
}

void CacheSite::note(const std::string& what) {
  if (going()) notes_.push_back(fmt::format("  {:.6f}: {}\n", seconds_of(world_.now()), what));
}

void CacheSite::run_for_ms(std::int64_t low, std::int64_t high) {
  world_.run_for(std::chrono::milliseconds(rng_.between(low, high)));
}

void CacheSite::for_each_key_of(const Topology& topology, const std::string& shard, bool or_wanted,
                                const std::function<void(std::size_t key)>& visit) const {
  for (std::size_t key = 0; key < keys_.size(); ++key) {
    const std::uint32_t unit = keys_[key].unit;
    if (topology.shards[topology.owner_of_unit(unit)].name == shard ||
        (or_wanted && topology.shards[topology.wanted_of_unit(unit)].name == shard))
      visit(key);
  }
}

// --- processes ---

void CacheSite::start(SimServer& server) {
  if (server.program != nullptr) return;
  note(fmt::format("start of {} at {}", server.name, server.address.text()));
  cluster_.start(server);
}

void CacheSite::start_proxy() {
  if (proxy().program != nullptr) return;
  note("start of the proxy");
  if (!cluster_.start(proxy())) fail("the proxy does not start");
}

// A server without a topology has taken no write, unless it runs alone.
void CacheSite::crash(SimServer& server) {
  if (server.program == nullptr) return;
  note("crash of " + server.name);
  ++crashes_;
  if (const TopologyPtr topology = server.program->topology(); topology != nullptr)
    for_each_key_of(*topology, server.shard, /*or_wanted=*/true,
                    [this](std::size_t key) { ledger_.record_crash(key); });
  cluster_.crash(server, CrashMode::kReset);
}

void CacheSite::crash_proxy() {
  if (proxy().program == nullptr) return;
  note("crash of the proxy");
  cluster_.crash(proxy(), CrashMode::kReset);
}

void CacheSite::stop(SimServer& server) {
  if (server.program == nullptr) return;
  note("stop of " + server.name);
  const auto has_stopped = std::make_shared<bool>(false);  // the callback may outlive this call
  world_.run_on(*server.process->loops().front(),
                [&] { server.program->stop([has_stopped] { *has_stopped = true; }); });
  if (!world_.run_until([&] { return *has_stopped || server.program == nullptr; }, std::chrono::seconds(20)))
    fail(server.name + " does not stop");
  if (server.program != nullptr) cluster_.crash(server, CrashMode::kReset);
}

// --- the client ---

Talker::Replies CacheSite::ask(const Address& front, const std::vector<Talker::Command>& commands) {
  requests_ += commands.size();
  SimLoop& loop = client_.add_loop("main");
  std::optional<SingleRequest> request;
  world_.run_on(loop, [&] { request.emplace(loop, front, rng_.next(), commands); });
  world_.run_until([&] { return request->replies || request->is_lost; }, std::chrono::seconds(15));
  ReplyValue none;
  none.kind = ReplyValue::Kind::kError;
  none.text = "no reply";
  Talker::Replies replies = request->replies.value_or(Talker::Replies(commands.size(), none));
  client_.crash(CrashMode::kReset, [&request] { request.reset(); });
  return replies;
}

Talker::Replies CacheSite::ask_about(const Address& front, const std::vector<std::size_t>& keys,
                                     const std::function<Talker::Command(std::size_t key)>& command) {
  std::vector<Talker::Command> commands;
  for (const std::size_t key : keys) {
    commands.push_back({"SELECT", std::to_string(keys_[key].database.number)});
    commands.push_back(command(key));
  }
  const Talker::Replies all = ask(front, commands);
  Talker::Replies replies;
  for (std::size_t at = 0; at < all.size(); at += 2) {
    if (all[at].is_error() && !all[at + 1].is_error()) fail("SELECT has failed: " + all[at].text);
    replies.push_back(all[at + 1]);
  }
  return replies;
}

// Exempt by docs/databases.md: "may still take effect after later commands of its connection"
void CacheSite::wait_out_deadline() {
  world_.run_for(ProxyOptions().deadline + std::chrono::milliseconds(600));
}

void CacheSite::record_writes(const std::vector<std::size_t>& keys, const std::vector<std::uint64_t>& values,
                              const Talker::Replies& replies, std::size_t crashes) {
  for (std::size_t i = 0; i < keys.size(); ++i) {
    // A crash may have come after the write, but before its reply has reached the client.
    ledger_.record_write(keys[i], values[i], !replies[i].is_error() && crashes_ == crashes);
  }
  if (!first_error(replies).empty()) wait_out_deadline();
}

void CacheSite::write(const Address& front, bool sets_all) {
  std::vector<std::size_t> keys;
  std::vector<std::uint64_t> values;
  for (std::size_t key = 0; key < keys_.size(); ++key) {
    if (!sets_all && !rng_.one_in(4)) continue;
    keys.push_back(key);
    values.push_back(sets_all || !rng_.one_in(6) ? next_value_++ : 0);
  }
  note(fmt::format("writes of the values below {}", next_value_));
  const std::size_t crashes = crashes_;
  auto value = values.begin();
  const Talker::Replies replies = ask_about(front, keys, [&](std::size_t key) -> Talker::Command {
    const std::uint64_t next = *value++;
    if (next == 0) return {"DEL", keys_[key].name};
    return {"SET", keys_[key].name, std::to_string(next)};
  });
  record_writes(keys, values, replies, crashes);
}

void CacheSite::flush(const std::function<void()>& on_reply) {
  const auto database = static_cast<std::uint8_t>(rng_.below(kDatabases));
  const bool is_all = rng_.one_in(4);
  std::vector<Talker::Command> commands = {{is_all ? "FLUSHALL" : "FLUSHDB"}};
  if (const std::uint64_t way = is_all || database == 0 ? 0 : rng_.below(3); way == 1) {
    commands = {{"MULTI"}, {"FLUSHDB"}, {"EXEC"}};
  } else if (way == 2) {
    commands = {{"EVAL", "return redis.call('FLUSHDB')", "0"}};
  }
  note(fmt::format("{} in database {}", commands.front().front(), database));
  commands.insert(commands.begin(), {"SELECT", std::to_string(database)});
  const Talker::Replies replies = ask(proxy().address, commands);
  const std::string error = first_error(replies) + first_error(replies.back().elements);
  for (std::size_t key = 0; key < keys_.size(); ++key) {
    if (!is_all && keys_[key].database.number != database) continue;
    ledger_.record_write(key, 0, error.empty());
    if (error.empty()) ledger_.record_save(key);
  }
  if (error.empty()) return on_reply();
  note("the flush has failed: " + error);
  wait_out_deadline();
}

// Keys count as saved only if they have been this server's all the time.
void CacheSite::save(SimServer& server) {
  if (server.program == nullptr) return;
  note("SAVE at " + server.name);
  const TopologyPtr before = server.program->topology();
  const std::size_t crashes = crashes_;
  if (ask(server.address, {{"SAVE"}}).front().is_error() || crashes != crashes_) return;
  if (before == nullptr && !server.is_named) {
    for (std::size_t key = 0; key < keys_.size(); ++key) ledger_.record_save(key);
  } else if (const TopologyPtr now = topology(); before != nullptr && now != nullptr && *now == *before) {
    for_each_key_of(*now, server.shard, /*or_wanted=*/false,
                    [this](std::size_t key) { ledger_.record_save(key); });
  }
}

bool CacheSite::audit(const Address& front) {
  std::vector<std::size_t> keys(keys_.size());
  std::iota(keys.begin(), keys.end(), 0);
  const std::size_t crashes = crashes_;
  const Talker::Replies replies = ask_about(front, keys, [this](std::size_t key) -> Talker::Command {
    return {"GET", keys_[key].name};
  });
  if (crashes != crashes_) return false;
  for (const std::size_t key : keys) {
    if (replies[key].is_error()) continue;
    const auto value = static_cast<std::uint64_t>(parse_int64(replies[key].text).value_or(0));
    if (const std::string why = ledger_.check_read(key, value); !why.empty())
      fail(fmt::format("{} of database {} {}", keys_[key].name, keys_[key].database.number, why));
  }
  return first_error(replies).empty();
}

void CacheSite::give_up_keys_of(const Topology& topology, const std::string& shard) {
  for_each_key_of(topology, shard, /*or_wanted=*/false,
                  [this](std::size_t key) { ledger_.record_loss(key); });
}

RunResult CacheSite::result() {
  RunResult result;
  result.ok = going();
  result.plan = fmt::format("caches with a backup every {} ms", plan_.backup_interval.count());
  result.trace_hash = world_.trace().hash();
  result.events = world_.trace().events();
  result.requests = requests_;
  result.faults = crashes_;
  result.virtual_seconds = seconds_of(world_.now());
  if (!result.ok)
    result.failure = fmt::format("{}\n{}", fmt::join(world_.violations(), "\n"), fmt::join(notes_, ""));
  return result;
}

}  // namespace ringhold::sim
