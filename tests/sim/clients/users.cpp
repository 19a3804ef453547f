// Administrators withdraw rights at any server, while somebody edits the file that the cluster was founded
// with. No client ever writes a key that is not its own, nor its own after the withdrawal was acknowledged.
#include <fmt/format.h>

#include <map>
#include <set>

#include "common/acl/limits.h"
#include "common/base/slot.h"
#include "tests/sim/clients/scenarios.h"

namespace ringhold::sim {

namespace {

// User 0 keeps its rights, and the last one until the end.
constexpr std::uint64_t kUserCount = 30;

std::string first_users_file() {
  std::string text = "user default off\n";
  for (std::uint64_t i = 0; i < kUserCount; ++i)
    text += fmt::format("user u{0} on >p{0} ~{{u{0}}}:* +@all\n", i);
  return text;
}

struct Registry {
  // Whether a command of that user that is sent now must be refused.
  bool is_withdrawn(std::uint64_t user, const Door& door) const {
    const auto found = withdrawn.find(user);
    if (found == withdrawn.end()) return false;
    if (const auto from = refused_from.find(user); from != refused_from.end() && site.now() >= from->second)
      return true;
    return found->second == std::pair(door.process, door.process->life()) || informed.contains(door.process);
  }

  // The authority's log has the change. So if it has the user's keys, every leader that will ever have them
  // knows better than any door.
  void record_withdrawal(std::uint64_t user, const Door& door, std::uint32_t life) {
    withdrawn[user] = {door.process, life};
    TopologyPtr newest;
    for (const SimServer& server : site.cluster().servers()) {
      const TopologyPtr known = server.program != nullptr ? server.program->topology() : nullptr;
      if (known != nullptr && (newest == nullptr || newest->version < known->version)) newest = known;
    }
    if (site.plan().replicas == 0 || newest == nullptr ||
        newest->users.find(fmt::format(" 0 user u{} ", user)) != std::string::npos ||
        newest->owner(slot_of(fmt::format("u{}", user))).name != newest->authority)
      return;
    refused_from[user] = site.now() + 2 * limits::kUsersCheckPause.count();
  }

  Site& site;
  std::map<std::uint64_t, UnixMs> refused_from = {};  // at any door
  std::map<std::uint64_t, std::pair<const SimProcess*, std::uint32_t>> withdrawn =
      {};                                     // where, in which life
  std::set<const SimProcess*> informed = {};  // of all withdrawals
  std::set<std::string> created = {};
  std::uint64_t next_user = 1;  // to lose its rights
  std::uint64_t writes = 0;     // that were allowed
  bool takes_changes = true;
};

class Member final : public Talker {
 public:
  Member(SimLoop& loop, const Door& door, std::uint64_t seed, Registry& registry)
      : Talker(loop, door.address, seed), door_(door), registry_(registry) {}

 private:
  void on_open() override {
    // Often the user that is the next to lose its rights, or has just lost them.
    user_ = rng().one_in(2)   ? registry_.next_user - rng().below(2)
            : rng().one_in(3) ? 0
                              : rng().below(kUserCount);
    is_logged_in_ = false;
    if (rng().one_in(3)) return go_on();
    ask({{"AUTH", fmt::format("u{}", user_), fmt::format("p{}", user_)}}, [this](const Replies& replies) {
      is_logged_in_ = !replies.front().is_error();
      rest();
    });
  }

  void go_on() override {
    if (std::exchange(is_queued_, false)) return write({"EXEC"});
    is_foreign_ = rng().one_in(4);
    const std::string own = fmt::format("{{u{}}}:own", user_);
    const std::string key = is_foreign_ ? "not" + own : own;
    const Command command = rng().one_in(2)
                                ? Command{"SET", key, "v"}
                                : Command{"EVAL", "return redis.call('SET', ARGV[1], 'v')", "1", own, key};
    if (rng().one_in(2)) return write(command);
    ask({{"MULTI"}, command}, [this](const Replies& /*replies*/) {
      is_queued_ = true;
      rest(1000, 200'000);
    });
  }
  void on_lost() override { is_queued_ = false; }

  void write(const Command& command) {
    const char* why = !is_logged_in_                         ? "without a login"
                      : is_foreign_                          ? "another's key"
                      : registry_.is_withdrawn(user_, door_) ? "after its rights were withdrawn"
                                                             : nullptr;
    ask({command}, [this, why, name = command.front()](const Replies& replies) {
      const ReplyValue& reply =
          replies.front().elements.empty() ? replies.front() : replies.front().elements.front();
      const std::string who = fmt::format("at {}, {} of user u{}", door_.process->name(), name, user_);
      if (!reply.is_error() && why != nullptr) registry_.site.fail(fmt::format("{} writes {}", who, why));
      if (why == nullptr && user_ == 0 && reply.text.find("ermission") != std::string::npos)
        registry_.site.fail(fmt::format("{} is refused: {}", who, reply.text));
      if (!reply.is_error()) ++registry_.writes;
      rng().one_in(reply.is_error() ? 3 : 20) ? give_up() : rest();
    });
  }

  Door door_;
  Registry& registry_;
  std::uint64_t user_ = 0;
  bool is_logged_in_ = false;
  bool is_foreign_ = false;
  bool is_queued_ = false;
};

class Warden final : public Talker {
 public:
  Warden(SimLoop& loop, const Door& door, std::uint64_t seed, Registry& registry)
      : Talker(loop, door.address, seed), door_(door), registry_(registry) {}

 private:
  void go_on() override {
    if (!registry_.takes_changes || registry_.next_user + 1 >= kUserCount) return;
    if (rng().one_in(3)) {
      const std::string name = fmt::format("n{}", rng().next());
      return change({"ACL", "SETUSER", name, "(+ping)"}, [this, name] { registry_.created.insert(name); });
    }
    const std::uint64_t user = registry_.next_user++;
    const std::string name = fmt::format("u{}", user);
    change(rng().one_in(2) ? Command{"ACL", "DELUSER", name}
                           : Command{"ACL", "SETUSER", name, rng().one_in(2) ? "resetkeys" : "-set"},
           [this, user, life = door_.process->life()] { registry_.record_withdrawal(user, door_, life); });
  }
  void change(const Command& command, const std::function<void()>& on_made) {
    ask({command}, [this, on_made](const Replies& replies) {
      const ReplyValue& reply = replies.front();
      if (reply.text.starts_with("ERR")) registry_.site.fail("a change of users is refused: " + reply.text);
      if (!reply.is_error() && registry_.takes_changes) on_made();
      rest(1000, 1'000'000);
    });
  }

  Door door_;
  Registry& registry_;
};

std::set<std::string> users_at(Site& site, const Address& address) {
  std::set<std::string> names;
  for (const ReplyValue& name : ask_at(site, address, {"ACL", "USERS"}).elements) names.insert(name.text);
  return names;
}

// A replica that starts alone cannot apply the end of its log.
void expect_users_after_restart(Site& site) {
  SimCluster& cluster = site.cluster();
  const ReplyValue reply = ask_at(site, site.front(), {"ACL", "DELUSER", fmt::format("u{}", kUserCount - 1)});
  if (reply.is_error()) return site.fail("a change of users fails without a fault: " + reply.text);
  site.run_for_ms(1000, 1000);
  const std::set<std::string> users = users_at(site, site.front());
  if (!site.going() || site.plan().replicas == 0) return;
  const Address address =
      cluster.proxies().front().program->topologies().front()->shards.front().replicas.front();
  for (SimProxy& proxy : cluster.proxies()) cluster.crash(proxy, CrashMode::kReset);
  for (SimServer& server : cluster.servers()) {
    if (server.program != nullptr) cluster.crash(server, CrashMode::kReset);
    if (server.address == address) cluster.start(server);
  }
  if (users_at(site, address) != users) site.fail("a replica has other users after its restart");
  cluster.start(cluster.proxies().back());
  const std::set<std::string> shown = users_at(site, cluster.proxies().back().address);
  if (!shown.empty() && shown != users)
    site.fail("a proxy gets older users from a replica that has restarted");
}

void drill_users(Site& site) {
  SimRng& rng = site.rng();
  SimCluster& cluster = site.cluster();
  Registry registry{site};
  Crowd<Member> members(site, Role::kClient);
  Crowd<Warden> wardens(site, Role::kAdmin);
  const SimProxy& second = cluster.proxies().back();
  for (const Door& door : {Door{second.address, second.process}, pick_door(site), pick_door(site)}) {
    wardens.add(door, registry);
    for (int i = 0; i < 4; ++i) members.add(door, registry);
  }
  site.trouble({&members.process()});
  std::string file = site.plan().users_file;
  for (const UnixMs until = site.now() + site.plan().duration_ms; site.going() && site.now() < until;) {
    site.run_for_ms(10, 1500);
    if (rng.one_in(3)) site.strike();
    file += fmt::format("user f{}\n", site.now());
    const std::string revision = site.plan().seed % 2 == 0 ? "" : fmt::format("# revision {}\n", site.now());
    cluster.proxies().front().process->files().write(kUsersFile, revision + file);
  }
  registry.takes_changes = false;
  site.calm();
  site.settle();
  if (!site.going()) return;
  for (const SimProxy& proxy : cluster.proxies()) registry.informed.insert(proxy.process);
  const TopologyPtr topology = second.program->topologies().front();
  for (const SimServer& server : cluster.servers()) {
    if (topology->find_shard_at(server.address) != nullptr) registry.informed.insert(server.process);
  }
  const std::uint64_t wanted = registry.writes + 30;
  if (!site.world().run_until([&] { return registry.writes >= wanted; }, std::chrono::seconds(30)))
    site.fail("users cannot write, long after the last fault");
  const std::set<std::string> users = users_at(site, second.address);
  for (const ReplyValue& line : ask_at(site, second.address, {"ACL", "LIST"}).elements) {
    if (line.text.find('(') != line.text.rfind('(')) site.fail("a change was made twice: " + line.text);
  }
  for (const std::string& name : registry.created) {
    if (!users.contains(name)) site.fail(fmt::format("the user {} was acknowledged, and is lost", name));
  }
}

}  // namespace

RunResult run_users_seed(const RunOptions& options) {
  Plan plan = make_clients_plan(options.seed);
  plan.users_file = first_users_file();
  Site site(options, std::move(plan), /*skew_ms=*/0);
  await_users_file(site);
  drill_users(site);
  if (site.going()) expect_users_after_restart(site);
  return site.result();
}

}  // namespace ringhold::sim
