// Clients cache what they read, and never read it again until it is invalidated. At rest, every cached value
// must equal the store's.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>

#include "common/tracking/limits.h"
#include "tests/sim/clients/scenarios.h"
#include "tests/sim/everything/knobs.h"

namespace ringhold::sim {

namespace {

const KnobRow kTrackingKnobs[] = {{"tracking_table_bytes_max", limits::tracking_table_bytes_max, 4000}};

struct Shelf {
  std::string key(SimRng& rng) const { return fmt::format("k{}", rng.below(keys)); }
  std::string value() { return std::to_string(++writes); }

  std::uint64_t keys = 0;
  std::string database;
  std::uint64_t writes = 0;
  bool takes_writes = true;
};

class CachingClient final : public Talker {
 public:
  CachingClient(SimLoop& loop, const Door& door, std::uint64_t seed, Shelf& shelf)
      : Talker(loop, door.address, seed), shelf_(shelf), door_(door.process->name()) {}

  // Describes a cached value that differs from these; empty if there is none.
  std::string stale_one(const std::map<std::string, std::string>& truth) const {
    for (const auto& [key, value] : cache_) {
      if (value != truth.at(key)) {
        return fmt::format("a client of {} with '{}' has cached {} as '{}', but it is '{}'", door_,
                           fmt::join(options_, " "), key, value, truth.at(key));
      }
    }
    return {};
  }
  std::size_t cached() const { return cache_.size(); }

 private:
  // What the reply to a command does to the cache.
  struct Effect {
    Command filled;
    std::string erased;
  };

  bool has(const char* option) const { return std::count(options_.begin(), options_.end(), option) > 0; }
  void add(Command command, Effect effect = {}) {
    commands_.push_back(std::move(command));
    effects_.push_back(std::move(effect));
  }
  void send() {
    ask(std::exchange(commands_, {}), [this](const Replies& replies) {
      effects_.clear();
      // A client with NOLOOP cannot know when a write with an uncertain outcome takes effect.
      const bool is_usable =
          first_error(replies).empty() || (is_tracking_ && !has("NOLOOP") && rng().percent(90));
      is_tracking_ = is_usable;
      is_usable ? rest(200, 30'000) : give_up();
    });
  }

  void on_open() override {
    static const std::vector<Command> modes = {
        {}, {"OPTIN"}, {"OPTOUT"}, {"BCAST"}, {"BCAST", "PREFIX", "k", "PREFIX", "x"}};
    options_ = rng().pick(modes);
    if (rng().one_in(3)) options_.emplace_back("NOLOOP");
    options_.insert(options_.begin(), {"CLIENT", "TRACKING", "ON"});
    add({"HELLO", "3"});
    add({"SELECT", shelf_.database});
    add(options_);
    send();
  }
  void on_lost() override {
    cache_.clear();
    effects_.clear();
    is_tracking_ = false;
  }

  void go_on() override {
    for (std::int64_t left = rng().between(1, 4); left > 0; --left) {
      const std::string key = shelf_.key(rng());
      const bool writes = shelf_.takes_writes && rng().one_in(30);
      const std::string erased = has("NOLOOP") ? key : "";
      if (writes && left % 2 == 0) {
        add({"EVAL", "return redis.call('SET', KEYS[1], ARGV[1])", "1", key, shelf_.value()},
            {.erased = erased});
      } else if (writes) {
        add({"SET", key, shelf_.value()}, {.erased = erased});
      }
      if (writes || !cache_.contains(key)) add_read(key);
    }
    commands_.empty() ? rest() : send();
  }

  void add_read(const std::string& key) {
    if (has("OPTOUT") && rng().one_in(4)) {
      add({"CLIENT", "CACHING", "NO"});
      add({"GET", key});
    }
    if (has("OPTIN")) add({"CLIENT", "CACHING", "YES"});
    const std::uint64_t roll = rng().below(6);
    if (roll == 0) {
      const std::string other = shelf_.key(rng());
      add({"MGET", key, other}, {{key, other}});
    } else if (roll == 1) {
      add({rng().one_in(2) ? "EVAL" : "EVAL_RO", "return redis.call('GET', KEYS[1])", "1", key}, {{key}});
    } else if (roll == 2) {
      add({"MULTI"});
      add({"GET", key});
      add(rng().one_in(2) ? Command{"PTTL", key} : Command{"CLIENT", "ID"});
      add({"EXEC"}, {{key}});
    } else {
      add({"GET", key}, {{key}});
    }
  }

  void on_reply(std::size_t index, const ReplyValue& reply) override {
    const Effect& effect = effects_.at(index);
    cache_.erase(effect.erased);
    for (std::size_t i = 0; i < effect.filled.size(); ++i) {
      const ReplyValue& value = reply.elements.empty() ? reply : reply.elements.at(i);
      if (!value.is_error()) cache_[effect.filled[i]] = value.text;
    }
  }
  // Like rueidis, it does not remember an invalidation for a reply that has not come yet.
  void on_push(const ReplyValue& message) override {
    const std::vector<ReplyValue>& keys = message.elements.at(1).elements;
    if (keys.empty()) cache_.clear();
    for (const ReplyValue& key : keys) cache_.erase(key.text);
  }

  Shelf& shelf_;
  std::string door_;
  Command options_;
  bool is_tracking_ = false;
  std::vector<Command> commands_;
  std::vector<Effect> effects_;  // of those that were sent
  std::map<std::string, std::string> cache_;
};

Talker::Command draw_shelf_change(Shelf& shelf, SimRng& rng) {
  const std::string key = shelf.key(rng);
  if (rng.one_in(2000)) return {rng.one_in(2) ? "FLUSHDB" : "FLUSHALL"};
  switch (rng.below(7)) {
    case 0:
      return {"DEL", key};
    case 1:
      return {"SET", key, shelf.value(), "PX", std::to_string(rng.between(1, 500))};
    case 2:
      return {"MSET", key, shelf.value(), shelf.key(rng), shelf.value()};
    case 3:
      return {"EVAL", "return redis.call('SET', KEYS[1], ARGV[1])", "1", key, shelf.value()};
    case 4:
      return {"APPEND", key, "+"};
    default:
      return {"SET", key, shelf.value()};
  }
}

void expect_fresh_caches(Site& site, const Shelf& shelf, const Crowd<CachingClient>& crowd) {
  constexpr UnixMs kPromisedMs = 6000;
  Words read = {"MGET"};
  for (std::uint64_t i = 0; i < shelf.keys; ++i) read.push_back(fmt::format("k{}", i));
  for (const UnixMs until = site.now() + kPromisedMs; site.going(); site.run_for_ms(100, 500)) {
    const ReplyValue values = site.insist({{"SELECT", shelf.database}, read}).back();
    if (!site.going()) return;
    std::map<std::string, std::string> truth;
    for (std::size_t i = 0; i < shelf.keys; ++i) truth[read[i + 1]] = values.elements.at(i).text;
    std::string stale;
    for (const auto& client : crowd.all) stale = std::max(stale, client->stale_one(truth));
    if (stale.empty()) return;
    if (site.now() > until) site.fail(stale);
  }
}

void drill_tracking(Site& site) {
  SimRng& rng = site.rng();
  Shelf shelf{.keys = static_cast<std::uint64_t>(rng.between(5, 200)), .database = rng.one_in(3) ? "1" : "0"};
  Crowd<CachingClient> crowd(site, Role::kClient);
  const SimProxy& proxy = site.cluster().proxies().front();
  for (int i = 0; i < 8; ++i) crowd.add(i == 0 ? Door{proxy.address, proxy.process} : pick_door(site), shelf);
  Visitors writers(site);
  for (int i = 0; i < 3; ++i) {
    writers.add([&](Visitors::Visitor& writer) {
      if (!shelf.takes_writes) return;
      writer.ask({{"SELECT", shelf.database}, draw_shelf_change(shelf, rng)},
                 [&writer](const auto& /*replies*/) { writer.rest(); });
    });
  }
  site.trouble({&crowd.process()});
  for (const UnixMs until = site.now() + site.plan().duration_ms; site.going() && site.now() < until;) {
    site.run_for_ms(100, 1500);
    if (rng.one_in(3)) site.strike();
  }
  site.run_for_ms(0, 100);
  shelf.takes_writes = false;
  site.calm();
  site.settle();
  expect_fresh_caches(site, shelf, crowd);

  // A value that is right may still have lost its tracking.
  const auto has_cached = [&crowd] { return crowd.all.front()->cached() > 0; };
  if (!site.world().run_until(has_cached, std::chrono::seconds(10)))
    site.fail("a client of a proxy caches nothing");
  Words write = {"MSET"};
  for (std::uint64_t i = 0; i < shelf.keys; ++i)
    write.insert(write.end(), {fmt::format("k{}", i), shelf.value()});
  site.insist({{"SELECT", shelf.database}, write});
  expect_fresh_caches(site, shelf, crowd);
}

}  // namespace

RunResult run_tracking_seed(const RunOptions& options) {
  const ShrunkKnobs knobs(options.seed, std::span(kTrackingKnobs).first(options.seed % 4 == 0 ? 1 : 0));
  Site site(options, make_clients_plan(options.seed), /*skew_ms=*/0);
  drill_tracking(site);
  return site.result();
}

}  // namespace ringhold::sim
