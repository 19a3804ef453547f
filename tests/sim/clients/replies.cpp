// Clients send short mixed pipelines at random, while a shard is down or cut off for many deadlines, and the
// slots that it has locked on other shards stay locked. Some clients leave in the middle of a pipeline.
//
// The world checks that each command is answered, and that each closed connection is released. This drill
// also checks that a pipeline ends within a few deadlines however long it is, that a command about one key or
// channel needs no other shard, and that a worker finds the payload of each job.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/base/slot.h"
#include "tests/sim/clients/scenarios.h"

namespace ringhold::sim {

namespace {

constexpr std::uint64_t kChatterTags = 6;
// Held commands are overdue after two timeouts, and those that then leave take a third. A message or a push
// among them may take a fourth. A data server first waits for its own replica, which may take a fifth.
constexpr auto kPipelineTimeMax = std::chrono::seconds(12);

struct ChatterRules {
  Site& site;
  bool is_timed = false;  // only the drill's own outages happen, which never stop a client's server
  bool is_stopped = false;
  std::set<std::string> stored = {};  // payloads whose SET was acknowledged
  std::set<std::string> missed = {};  // payloads that a worker has not found
  std::uint64_t jobs = 0;
};

std::string chatter_key(std::uint64_t tag, std::string_view name = "key") {
  return fmt::format("{{{}}}{}", tag, name);
}

class Chatter final : public Talker {
 public:
  Chatter(SimLoop& loop, const Door& door, std::uint64_t seed, ChatterRules& rules)
      : Talker(loop, door.address, seed), rules_(rules) {}
  using Talker::is_answered;

 private:
  void go_on() override {
    if (rules_.is_stopped) return;
    commands_.clear();
    waits_in_session_ = false;
    if (rng().one_in(4)) {
      // A loop in a program repeats one phrase.
      add_phrase();
      const std::vector<Command> phrase = commands_;
      for (std::int64_t left = waits_in_session_ ? 0 : rng().between(2, 15); left > 0; --left)
        commands_.insert(commands_.end(), phrase.begin(), phrase.end());
    } else {
      for (std::int64_t left = rng().between(1, 5); left > 0; --left) add_phrase();
    }
    const auto then = [this](const Replies& /*replies*/) { judge(); };
    rng().one_in(4) ? ask_in_parts(commands_, then) : ask(commands_, then);
    leaves_after_ = rng().one_in(12) ? rng().below(commands_.size()) : commands_.size();
  }

  void on_reply(std::size_t index, const ReplyValue& /*reply*/) override {
    if (index == leaves_after_) loop().defer([this] { give_up(); });
  }

  void judge() {
    const auto time = std::chrono::duration_cast<std::chrono::milliseconds>(now() - sent_at());
    if (rules_.is_timed && !waits_in_session_ && time > kPipelineTimeMax) {
      rules_.site.fail(fmt::format("a pipeline of {} commands that begins with {} has taken {} ms at {}",
                                   commands_.size(), commands_.front().front(), time.count(),
                                   front().text()));
    }
    rest(1000, 200'000);
  }

  std::string any_key(std::string_view name = "key") { return chatter_key(rng().below(kChatterTags), name); }
  void add(const std::vector<Command>& commands) {
    commands_.insert(commands_.end(), commands.begin(), commands.end());
  }

  void add_phrase() {
    const std::string key = any_key();
    switch (rng().below(13)) {
      case 0:
        return add({{"GET", key}});
      case 1:
        return add({{"SET", key, "1"}});
      case 2:
        return add({{"GET", key}, {"INCR", key}});
      case 3:
        return add({{"SET", key, "1"}, {"PUBLISH", any_key("channel"), "news"}});
      case 4:
        return add({{"MGET", key, any_key()}, {"MSET", key, "1", any_key(), "2"}});
      case 5:
        return add({{"EVAL", "return redis.call('INCR', KEYS[1])", "1", key}});
      case 6: {
        const std::string list = any_key("list");
        return add({{"SET", key, "1"}, {"LPUSH", list, "x"}, {"LTRIM", list, "0", "9"}});
      }
      case 7:
        return add({{"COPY", key, any_key("copy"), "REPLACE"}});
      case 8:
      case 9:
        return add({{"MULTI"}, {"INCR", key}, {"INCR", any_key()}, {"EXEC"}});
      default:
        return add_phrase_that_waits(key);
    }
  }

  // The session reads no further command until earlier ones have left, or until this one is answered.
  void add_phrase_that_waits(const std::string& key) {
    if (rng().one_in(2)) return add({{"PUBLISH", any_key("channel"), "news"}});
    waits_in_session_ = true;
    const std::vector<std::vector<Command>> phrases{
        {{"DBSIZE"}},
        {{"PUBSUB", "NUMSUB", any_key("channel")}},
        {{"BLPOP", any_key("list"), "0.05"}},
        {{"BRPOP", any_key("list"), any_key("list"), "0.05"}},
        {{"WAIT", "0", "10"}},
        {{"WATCH", key}, {"MULTI"}, {"INCR", any_key()}, {"EXEC"}}};
    add(rng().pick(phrases));
  }

  ChatterRules& rules_;
  std::vector<Command> commands_;
  std::size_t leaves_after_ = 0;
  bool waits_in_session_ = false;
};

// Stores payloads and pushes their names, in one pipeline.
class JobProducer final : public Talker {
 public:
  JobProducer(SimLoop& loop, const Door& door, std::uint64_t seed, ChatterRules& rules)
      : Talker(loop, door.address, seed), rules_(rules) {}

 private:
  void go_on() override {
    if (rules_.is_stopped) return;
    std::vector<Command> commands;
    for (std::int64_t left = rng().between(1, 4); left > 0; --left) {
      const std::string payload = fmt::format("payload{}", ++rules_.jobs);
      commands.push_back({"SET", payload, "1"});
      commands.push_back({"LPUSH", "jobs", payload});
    }
    ask(commands, [this, commands](const Replies& replies) {
      for (std::size_t i = 0; i < replies.size(); i += 2) {
        if (!replies[i].is_error()) rules_.stored.insert(commands[i][1]);
      }
      rest(20'000, 300'000);
    });
  }

  ChatterRules& rules_;
};

class JobWorker final : public Talker {
 public:
  JobWorker(SimLoop& loop, const Door& door, std::uint64_t seed, ChatterRules& rules)
      : Talker(loop, door.address, seed), rules_(rules) {}

 private:
  void go_on() override {
    ask({{"BRPOP", "jobs", "1"}}, [this](const Replies& popped) {
      if (popped.front().elements.empty()) return rest();
      const std::string payload = popped.front().elements.back().text;
      ask({{"GET", payload}}, [this, payload](const Replies& found) {
        if (found.front().is_null()) rules_.missed.insert(payload);
        go_on();
      });
    });
  }

  ChatterRules& rules_;
};

class ReplyDrill {
 public:
  ReplyDrill(Site& site, bool is_timed)
      : site_(site),
        rules_{site, is_timed},
        chatters_(site, Role::kClient),
        producers_(site, Role::kClient),
        workers_(site, Role::kClient) {}

  void run() {
    const std::string shard = owner_of(chatter_key(0));
    for (int i = 0; i < 8; ++i) chatters_.add(pick_door(site_), rules_);
    for (int i = 0; i < 2; ++i) producers_.add(pick_door(site_), rules_);
    workers_.add({site_.front()}, rules_);
    if (!rules_.is_timed) site_.trouble({&chatters_.process()});
    site_.run_for_ms(500, 1000);
    take_shard_away(shard);
    site_.run_for_ms(500, 1000);
    site_.calm();
    rules_.is_stopped = true;
    // The world reports a command without a reply before this time is over.
    const auto are_answered = [this] {
      return std::ranges::all_of(chatters_.all, [](const auto& one) { return one->is_answered(); });
    };
    if (!site_.world().run_until(are_answered, std::chrono::seconds(60)))
      site_.fail("a pipeline is not answered, long after the last fault");
    site_.settle();
    for (const std::string& payload : rules_.missed) {
      if (rules_.stored.contains(payload))
        site_.fail("a worker has got its job before " + payload + " was stored");
    }
  }

 private:
  // Cut off from the other shards only, it leaves its locks there, and still takes transactions.
  void take_shard_away(const std::string& shard) {
    const std::uint64_t how = site_.rng().below(3);
    // A cache that restarts has lost its keys.
    const bool crashes = how == 0 && site_.plan().replicas > 0 && rules_.is_timed;
    site_.note(fmt::format("shard {} {}", shard,
                           crashes    ? "crashes"
                           : how == 1 ? "is cut off from the other shards"
                                      : "is cut off"));
    for (SimServer& server : site_.cluster().servers()) {
      if (server.shard != shard) continue;
      crashes ? site_.cluster().crash(server, CrashMode::kReset) : cut_off(server, /*from_proxies=*/how != 1);
    }
    site_.run_for_ms(2500, 5000);
    if (rules_.is_timed) expect_other_shards_to_serve(shard);
    if (site_.rng().one_in(2)) site_.run_for_ms(10'000, 16'000);
    site_.note("the shard is back");
    site_.world().fabric().unstall_all();
    for (SimServer& server : site_.cluster().servers()) {
      if (crashes && server.shard == shard) site_.cluster().start(server);
    }
  }

  void cut_off(const SimServer& server, bool from_proxies) {
    const auto separate = [&](const SimProcess& other) {
      site_.world().fabric().stall(*server.process, other);
      site_.world().fabric().stall(other, *server.process);
    };
    for (const SimServer& other : site_.cluster().servers()) {
      if (other.shard != server.shard) separate(*other.process);
    }
    for (const SimProxy& proxy : site_.cluster().proxies()) {
      if (from_proxies) separate(*proxy.process);
    }
  }

  std::string owner_of(const std::string& name) const {
    return site_.cluster().proxies().front().program->topologies().front()->owner(slot_of(name)).name;
  }

  void expect_other_shards_to_serve(const std::string& absent) {
    std::string name;
    for (int i = 0; i < 100 && (name.empty() || owner_of(name) == absent); ++i)
      name = fmt::format("free{}", i);
    const std::vector<Words> commands{{"SET", name, "1"},
                                      {"KEYS", name},
                                      {"PUBLISH", name, "news"},
                                      {"PUBSUB", "NUMSUB", name},
                                      {"PUBSUB", "SHARDNUMSUB", name},
                                      {"PUBSUB", "CHANNELS", name}};
    for (const Words& command : commands) {
      const ReplyValue reply = ask_at(site_, site_.front(), command);
      if (reply.is_error())
        site_.fail(fmt::format("{} on a shard that is up got '{}'", command.front(), reply.text));
    }
  }

  Site& site_;
  ChatterRules rules_;
  Crowd<Chatter> chatters_;
  Crowd<JobProducer> producers_;
  Crowd<JobWorker> workers_;
};

}  // namespace

RunResult run_replies_seed(const RunOptions& options) {
  Plan plan = make_clients_plan(options.seed);
  plan.servers = std::max(plan.servers, 2U);
  plan.snapshot_log_bytes *= 8;
  const bool is_timed = options.seed % 4 != 0;
  if (is_timed) {
    plan.faults = {};
    plan.edit_interval_ms = 0;
  }
  Site site(options, std::move(plan), /*skew_ms=*/0);
  if (site.going()) ReplyDrill(site, is_timed).run();
  return site.result();
}

}  // namespace ringhold::sim
