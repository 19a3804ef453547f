// Tenants use the same names for keys and channels, and sign all that they write. Nobody sees another's
// signature, and nobody loses a write, while one tenant evicts at its quota, others flush, and an operator
// drops tenants and gives their databases to new ones.

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string>

#include "tests/sim/clients/scenarios.h"

namespace ringhold::sim {

namespace {

// They leave two databases, so each guest gets those of the one before.
constexpr const char* kFirstTenants =
    "tenant bank databases=0,5\n"
    "tenant hog memory=32kb eviction=allkeys-lru rate=2000\n"
    "tenant idle databases=0,1,2,3,4,5,6,7,8,9,10,11,12,13,14,15\n"
    "tenant wiper databases=0,1,2,3,4,5,6,7,8,9,10\n";
constexpr const char* kOutsider = "default";

struct House {
  std::string guest() const { return fmt::format("guest{}", guests); }

  Site& site;
  bool outsiders_flush;
  std::uint64_t guests = 0;
  std::uint64_t residents = 0;
  std::map<std::string, std::uint64_t> replies = {};  // that were no errors, by kind of resident
  bool takes_changes = true;
};

class Resident final : public Talker {
 public:
  Resident(SimLoop& loop, const Door& door, std::uint64_t seed, House& house)
      : Talker(loop, door.address, seed), house_(house), number_(house.residents++) {}

  static constexpr const char* kKinds[] = {"bank", "hog", "wiper", "guest", kOutsider};

 private:
  std::string kind() const { return kKinds[number_ % std::size(kKinds)]; }
  std::string signature() const { return "by " + name_ + "."; }
  bool flushes() const { return kind() == "wiper" || (kind() == kOutsider && house_.outsiders_flush); }

  void on_open() override {
    is_listening_ = false;
    const std::string name = kind() == "guest" ? house_.guest() : kind();
    if (std::exchange(name_, name) != name) counted_ = 0;
    ask({{"HELLO", "2", "AUTH", name_, "secret"}}, [this](const Replies& hello) {
      if (hello.front().is_error()) return give_up();
      const bool has_second = kind() != "hog" && number_ % 2 == 1;
      ask({{"SELECT", has_second ? "5" : "0"}}, [this](const Replies& selected) {
        if (selected.front().is_error()) return give_up();
        // Until it has heard enough, a listener asks nothing.
        if (!rng().one_in(4)) return rest();
        ask({rng().one_in(2) ? Command{"PSUBSCRIBE", number_ % 3 == 0 ? "__key*" : "*"}
                             : Command{"SUBSCRIBE", "news"}},
            [this](const Replies& /*replies*/) {
              is_listening_ = true;
              rest(1000, 300'000);
            });
      });
    });
  }

  void go_on() override {
    if (is_listening_ || rng().one_in(50)) return give_up();
    if (rng().one_in(3)) return count();
    const std::string own = fmt::format("{}{}", signature(), rng().below(kind() == "hog" ? 300 : 5));
    const std::vector<std::vector<Command>> deeds = {
        {{"SET", "same", signature()}},
        {{"GET", "same"}},
        {{"SET", own, std::string(kind() == "hog" ? 4000 : 1, 'x')}},
        {{"KEYS", "*"}},
        {{"PUBLISH", "news", signature()}},
        {{"MULTI"}, {"RPUSH", "jobs", signature()}, {"PUBLISH", "news", signature()}, {"EXEC"}},
        {{"BLPOP", "jobs", "0.05"}},
        {{"EVAL", "redis.call('PUBLISH', 'news', ARGV[1]) return redis.call('GET', KEYS[1])", "1", "same",
          signature()}},
        {{flushes() ? "FLUSHALL" : "RANDOMKEY"}}};
    ask(rng().pick(deeds),
        [this](const Replies& replies) { first_error(replies).empty() ? rest() : give_up(); });
  }

  void count() {
    ask({{"INCR", fmt::format("count{}", number_)}}, [this](const Replies& replies) {
      const ReplyValue& reply = replies.front();
      if (reply.is_error()) return give_up();
      ++house_.replies[kind()];
      // A guest's write may follow the drop that the operator has asked for.
      const bool keeps_keys = house_.site.plan().replicas > 0 && !flushes() && kind() != "hog" &&
                              (kind() != "guest" || name_ == house_.guest());
      if (keeps_keys && reply.integer <= counted_)
        house_.site.fail(
            fmt::format("{} has lost writes: it counts {} after {}", name_, reply.integer, counted_));
      counted_ = reply.integer;
      rest();
    });
  }

  void on_reply(std::size_t /*index*/, const ReplyValue& reply) override { on_push(reply); }
  void on_push(const ReplyValue& value) override {
    const std::size_t at = value.is_error() ? std::string::npos : value.text.find("by ");
    if (at != std::string::npos && !value.text.substr(at).starts_with(signature()))
      house_.site.fail(fmt::format("{} sees '{}'", name_, value.text));
    for (const ReplyValue& element : value.elements) on_push(element);
  }

  House& house_;
  std::uint64_t number_;
  std::string name_;
  std::int64_t counted_ = 0;
  bool is_listening_ = false;
};

// Repeats each step until it is acknowledged.
class Landlord final : public Talker {
 public:
  Landlord(SimLoop& loop, const Door& door, std::uint64_t seed, House& house)
      : Talker(loop, door.address, seed), house_(house) {}

 private:
  void go_on() override {
    if (steps_.empty()) {
      if (!house_.takes_changes) return;
      const std::string last = house_.guest();
      ++house_.guests;
      const std::string next = house_.guest();
      steps_ = {{"ACL", "DELTENANT", last},
                {"ACL", "DROPTENANT", last},
                {"ACL", "TENANT", next, "databases=0,5"},
                {"ACL", "SETUSER", next, "on", ">secret", "tenant=" + next, "~*", "&*", "+@all"}};
    }
    ask({steps_.front()}, [this](const Replies& replies) {
      if (!replies.front().is_error()) steps_.erase(steps_.begin());
      rest(100, steps_.empty() ? 1'500'000 : 5000);
    });
  }

  House& house_;
  std::vector<Command> steps_;
};

void drill_tenants(Site& site) {
  House house{site, site.rng().one_in(2)};
  Crowd<Resident> residents(site, Role::kClient);
  Crowd<Landlord> landlord(site, Role::kAdmin);
  landlord.add({site.front()}, house);
  const SimProxy& second = site.cluster().proxies().back();
  for (const Door& door : {Door{second.address, second.process}, pick_door(site), pick_door(site)}) {
    for (std::size_t i = 0; i < std::size(Resident::kKinds); ++i) residents.add(door, house);
  }
  site.trouble({&residents.process()});
  for (const UnixMs until = site.now() + site.plan().duration_ms; site.going() && site.now() < until;) {
    site.run_for_ms(10, 1500);
    if (site.rng().one_in(3)) site.strike();
  }
  house.takes_changes = false;
  site.calm();
  house.replies.clear();
  for (const char* kind : Resident::kKinds) {
    if (site.going() &&
        !site.world().run_until([&] { return house.replies[kind] >= 10; }, std::chrono::seconds(60)))
      site.fail(fmt::format("{} cannot write, long after the last fault", kind));
  }
}

}  // namespace

RunResult run_tenants_seed(const RunOptions& options) {
  Plan plan = make_clients_plan(options.seed);
  plan.moving_tenants = {"bank", "guest1", "guest2", "guest3", "guest5", "hog", "wiper"};
  plan.users_file = kFirstTenants;
  for (const char* name : {"bank", "hog", "wiper"})
    plan.users_file += fmt::format("user {0} on >secret tenant={0} ~* &* +@all\n", name);
  Site site(options, std::move(plan), /*skew_ms=*/0);
  await_users_file(site);
  drill_tenants(site);
  site.settle();
  return site.result();
}

}  // namespace ringhold::sim
