#include "tests/sim/transfer/site.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "dataserver/replica/slot_moves.h"

namespace ringhold::sim {

using std::chrono::milliseconds;

namespace {

constexpr auto kSiteSettleBound = std::chrono::seconds(20);

constexpr UnixMs kFarDeadlineMs = 1000LL * 24 * 3600 * 1000;
constexpr UnixMs kDeadlineStepMs = 60'000;

// In the middle of its minute, and not at a whole second.
UnixMs nearest_far_deadline(UnixMs time) {
  return time - time % kDeadlineStepMs + 30'777;
}

// A cache, or a replica that thinks so.
bool is_leading(const SimServer& server, const Plan& plan) {
  if (server.program == nullptr) return false;
  const raft::Core* core = server.program->replica().core;
  return plan.replicas == 0 || (core != nullptr && core->is_leader());
}

}  // namespace

UnixMs draw_far_deadline(SimRng& rng, UnixMs now) {
  return nearest_far_deadline(now + kFarDeadlineMs + rng.between(0, 1000) * kDeadlineStepMs);
}

// Exempt by docs/replication.md: "its absolute expiry time shifts by the difference"
KeyContents with_drawn_deadlines(KeyContents contents) {
  for (auto& [key, content] : contents) {
    if (content.deadline != kNoDeadline) content.deadline = nearest_far_deadline(content.deadline);
  }
  return contents;
}

KeyContents lasting(KeyContents contents, UnixMs now) {
  std::erase_if(contents, [now](const auto& key) {
    return key.second.deadline != kNoDeadline && key.second.deadline < now + kFarDeadlineMs / 2;
  });
  return contents;
}

std::string first_error(const Talker::Replies& replies) {
  for (const ReplyValue& reply : replies) {
    if (reply.is_error()) return reply.text;
  }
  return {};
}

Site::Site(const RunOptions& options, Plan plan, std::int64_t skew_ms, MonoTime start)
    : plan_(std::move(plan)),
      world_(plan_.seed),
      ownership_(world_, {}),
      cluster_(world_, plan_, ownership_),
      editor_(world_, cluster_, plan_),
      rng_(plan_.seed, "site") {
  world_.trace().print_to(options.trace);
  if (start > world_.now()) world_.run_for(start - world_.now());
  world_.fabric().set_weather(plan_.weather);
  editor_.write_first();
  for (SimServer& server : cluster_.servers()) {
    server.process->set_wall_skew(rng_.between(-skew_ms, skew_ms));
    cluster_.start(server);
  }
  world_.run_for(milliseconds(5));
  for (SimProxy& proxy : cluster_.proxies()) {
    proxy.process->set_wall_skew(rng_.between(-skew_ms, skew_ms));
    if (!cluster_.start(proxy)) fail(proxy.name + " does not start");
  }
  settle();
}

SimProcess& Site::add_process(const std::string& name, Role role) {
  ++processes_;
  return world_.add_process({.name = fmt::format("{}{}", name, processes_),
                             .host = fmt::format("10.{}.7.{}", processes_ / 250, processes_ % 250 + 1),
                             .role = role});
}

void Site::fail(const std::string& why) {
  if (going()) world_.violation(why);
}

void Site::note(const std::string& what) {
  if (going()) notes_.push_back(fmt::format("  {:.6f}: {}\n", seconds_of(world_.now()), what));
}

void Site::run_for_ms(std::int64_t low, std::int64_t high) {
  world_.run_for(milliseconds(rng_.between(low, high)));
}

void Site::trouble(std::vector<SimProcess*> others) {
  chaos_.emplace_back(world_, cluster_, editor_, std::move(others), plan_.faults, faults_).start();
  if (chaos_.size() == 1) editor_.start();
}

SimServer* Site::pick_leader() {
  std::vector<SimServer*> leaders;
  for (SimServer& server : cluster_.servers()) {
    if (is_leading(server, plan_) && !server.process->holds()) leaders.push_back(&server);
  }
  return leaders.empty() || plan_.faults.one_at_a_time ? nullptr : rng_.pick(leaders);
}

void Site::lose(const SimProcess& from, const SimProcess& to, std::int64_t ms) {
  note(fmt::format("what {} sends to {} is lost for {} ms", from.name(), to.name(), ms));
  world_.fabric().stall(from, to);
  world_.after(milliseconds(ms), [this, &from, &to] {
    world_.fabric().cut(from, to, 100);
    world_.fabric().unstall(from, to);
  });
}

void Site::strike() {
  SimServer* leader = pick_leader();
  if (leader == nullptr) return;
  // A cache that restarts has lost its keys.
  const std::uint64_t roll = plan_.replicas == 0 ? 0 : rng_.below(plan_.replicas == 1 ? 2 : 4);
  if (roll == 0) return lose(*leader->process, *cluster_.proxies().front().process, rng_.between(0, 30));
  if (roll == 1) {
    note("crash and restart of " + leader->name);
    cluster_.crash(*leader, CrashMode::kReset);
    return cluster_.start(*leader);
  }
  cut_off(*leader);
}

// It takes entries that will never be committed.
void Site::cut_off(const SimServer& leader) {
  const std::int64_t ms = rng_.between(400, 1200);
  for (const SimServer& other : cluster_.servers()) {
    if (other.shard == leader.shard && &other != &leader) lose(*leader.process, *other.process, ms);
  }
}

void Site::cut_off_leader() {
  if (const SimServer* leader = pick_leader()) cut_off(*leader);
}

void Site::mislead(const SimProcess& process) {
  const SimProcess& proxy = *cluster_.proxies().front().process;
  // After its deadline the proxy gives up the first requests, and still passes on later ones.
  const std::int64_t ms =
      rng_.one_in(3) ? ProxyOptions().deadline.count() + rng_.between(-30, 60) : rng_.between(2, 60);
  lose(proxy, process, ms + rng_.between(1, 200));
  const SimServer* leader = rng_.one_in(4) ? nullptr : pick_leader();
  for (const SimServer& server : cluster_.servers()) {
    if (leader != nullptr && server.shard == leader->shard) lose(proxy, *server.process, ms);
  }
}

void Site::calm() {
  note("calm");
  editor_.end();  // first: a proxy starts only with a good file
  if (!chaos_.empty()) chaos_.back().end();
  editor_.end();  // again: what a proxy reads at its start is no edit
  world_.fabric().reset_half_dead();
}

// A server goes by a topology a moment before its log has it, and with that the keys.
std::string Site::unlogged_topology() const {
  for (const SimServer& server : cluster_.servers()) {
    if (plan_.replicas == 0 || !is_listed(editor_.wanted(), server)) continue;
    const auto& logged = server.program->replica().moves->topology();
    if (logged == nullptr || logged->version != server.program->topology()->version)
      return server.name + " has not logged its topology";
  }
  return {};
}

// A proxy that has crashed does not know which edits were its own, so it may refuse a file that takes one
// back. Then the operator looks at the cluster, and edits once more.
void Site::settle() {
  const auto& proxies = cluster_.proxies();
  bool may_insist =
      plan_.edit_interval_ms > 0 && std::any_of(proxies.begin(), proxies.end(),
                                                [](const SimProxy& one) { return one.process->life() > 0; });
  for (const MonoTime end = world_.now() + kSiteSettleBound; going(); run_for_ms(1, 20)) {
    std::string problem = cluster_.disagreement(editor_.wanted());
    if (problem.empty()) problem = cluster_.incomplete_shard(editor_.wanted());
    if (problem.empty()) problem = unlogged_topology();
    if (problem.empty()) return;
    if (world_.now() > end - kSiteSettleBound / 2 && std::exchange(may_insist, false)) editor_.end();
    if (world_.now() > end) fail("the cluster does not settle: " + problem);
  }
}

Talker::Replies Site::insist(const std::vector<Words>& commands) {
  Talker::Replies last(commands.size());
  bool is_done = false;
  Visitors visitors(*this);
  visitors.add([&](Visitors::Visitor& client) {
    client.ask(commands, [&](const Talker::Replies& replies) {
      last = replies;
      is_done = first_error(replies).empty();
      if (!is_done) client.give_up();
    });
  });
  if (!world_.run_until([&] { return is_done; }, kSiteSettleBound))
    fail(fmt::format("{} fails without a fault: {}", commands.back().front(), first_error(last)));
  return last;
}

KeyContents Site::contents() {
  settle();
  KeyContents all;
  for (const SimServer& server : cluster_.servers()) {
    if (!going() || !is_leading(server, plan_) || !is_listed(editor_.wanted(), server)) continue;
    KeyContents own = key_contents(*server.program->replica().store, now());
    for (const auto& [key, content] : own) {
      if (server.program->topology()->owner(slot_of(key.name, key.database)).name != server.shard)
        fail(fmt::format("shard {} has the key {}, but not its slot", server.shard, key.name));
    }
    all.merge(own);
  }
  all = lasting(std::move(all), now());
  return plan_.edit_interval_ms > 0 ? with_drawn_deadlines(std::move(all)) : all;
}

void Site::expect(const KeyContents& wanted, const std::string& when) {
  KeyContents found = contents();
  const auto complain = [&](const NamedKey& key, std::string_view what) {
    fail(fmt::format("{}, key {} of database {} {}", when, key.name, key.database.number, what));
  };
  for (const auto& [key, content] : wanted) {
    const auto other = found.extract(key);
    if (other.empty()) return complain(key, "is missing");
    if (other.mapped() != content)
      return complain(key,
                      other.mapped().hash == content.hash ? "has another deadline" : "has another value");
  }
  if (!found.empty()) complain(found.begin()->first, "should not be there");
}

std::string Site::holder_of(Slot slot) const {
  std::string holder;
  for (const SimServer& server : cluster_.servers()) {
    const Store* store = server.program ? server.program->replica().store : nullptr;
    if (store == nullptr || slot.value >= store->slots_in_use()) continue;
    if (store->slot_size(slot) == 0) continue;
    if (!holder.empty() && holder != server.shard) return {};
    holder = server.shard;
  }
  return holder;
}

RunResult Site::result() {
  RunResult result;
  result.ok = going();
  result.plan = fmt::format("{} shards of {} replicas, edits every {} ms", plan_.servers, plan_.replicas,
                            plan_.edit_interval_ms);
  result.trace_hash = world_.trace().hash();
  result.events = world_.trace().events();
  result.faults = faults_.faults().size();
  result.virtual_seconds = seconds_of(world_.now());
  if (result.ok) return result;
  result.failure =
      fmt::format("{}\n{}{}", fmt::join(world_.violations(), "\n"), cluster_.describe_replicas(), history());
  return result;
}

std::string Site::history() const {
  std::string text =
      fmt::format("  its time 0 is {}\n{}",
                  true_wall_ms(world_.now()) - static_cast<UnixMs>(1000 * seconds_of(world_.now())),
                  fmt::join(notes_, ""));
  for (const std::string& edit : editor_.history()) text += "  edit " + edit + "\n";
  for (const Fault& fault : faults_.faults())
    text += fmt::format("  fault {:.6f}..{:.6f}: {}\n", seconds_of(fault.begin), seconds_of(fault.end),
                        fault.what);
  return text;
}

Visitors::Visitors(Site& site)
    : site_(site), process_(site.add_process("clients", Role::kClient)), loop_(process_.add_loop("main")) {}

Visitors::~Visitors() {
  process_.crash(CrashMode::kReset, [this] { visitors_.clear(); });
}

void Visitors::add(std::function<void(Visitor&)> act) {
  const Address& front = site_.rng().pick(site_.cluster().proxies()).address;
  site_.world().run_on(loop_, [&] {
    visitors_.push_back(std::make_unique<Visitor>(loop_, front, site_.rng().next(), std::move(act)));
  });
}

}  // namespace ringhold::sim
