#include "tests/sim/scenario/everything.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "dataserver/replica/slot_locks.h"
#include "dataserver/replica/slot_moves.h"
#include "tests/sim/scenario/long_commands.h"
#include "tests/sim/scenario/replica_audit.h"
#include "tests/sim/world/memory_caps.h"

namespace ringhold::sim {

using std::chrono::milliseconds;

namespace {

// What a server of a run with large values may hold: the manual's rule, with the limits as they are shrunk.
std::size_t memory_cap(const Plan& plan) {
  constexpr std::size_t kFixed = 30 * limits::kMiB;
  constexpr std::size_t kWithoutLimit = 256 * limits::kMiB;
  // A snapshot that is being written has a copy of the kept replies.
  const std::size_t replies = 2 * memory_caps.reply_records_bytes_max + 2 * memory_caps.reply_bytes_max;
  return plan.max_memory == 0 ? kWithoutLimit : 2 * plan.max_memory + kFixed + replies;
}

// Eviction takes any key. A log of the level before keeps that release's faults; its replicas must still
// agree, and start again.
// Exempt by docs/operations.md: "A cache evicts keys at the limit"
// Exempt by docs/operations.md: "work once all servers and proxies run a release that has them"
bool has_no_certain_keys(const Plan& plan) {
  return plan.eviction != EvictionPolicy::kNone || plan.first_level < kOwnLevel;
}

// Later ones would mostly follow from it.
Oracle::Complain first_complaint_to(SimWorld& world) {
  return [&world](const std::string& why) {
    if (world.violations().empty()) world.violation(why);
  };
}

}  // namespace

Everything::Everything(SimWorld& world, SimCluster& cluster, const FileEditor& editor, const Plan& plan,
                       JobLedger& jobs)
    : world_(world),
      cluster_(cluster),
      editor_(editor),
      plan_(plan),
      jobs_(jobs),
      rng_(plan.seed, "everything"),
      meter_(world),
      oracle_([&world] { return true_wall_ms(world.now()); }, first_complaint_to(world),
              {has_no_certain_keys(plan),
               plan.replicas > 0 ? limits::durable_value_bytes_max : limits::kValueBytesMax,
               plan.first_level < kOwnLevel}),
      load_({plan.seed, plan.large_bytes, plan.keeps_layout_replies, plan.is_untagged}, oracle_,
            first_complaint_to(world)) {
  books_.complain = first_complaint_to(world);
  books_.has_old_servers = plan.first_level < kOwnLevel;
  // Half of the crowds of make_across_plan: a failover then leaves many LOCKs waiting for one slot.
  books_.is_one_line = plan.has_only_failovers && plan.seed % 64 == 30;
  if (plan.replicas == 0) load_.stamp_percent = 0;
  load_.has_caches = plan.replicas == 0;
  load_.elements_in_doubt = [&cluster] {
    std::uint64_t count = 0;
    for (const SimProxy& proxy : cluster.proxies())
      count += proxy.program ? proxy.program->lost_elements() : 0;
    for (const SimServer& server : cluster.servers())
      count += server.program ? server.program->lost_elements() : 0;
    return count;
  };
  load_.must_be_available = (plan.faults.total() == 0 || plan.has_only_failovers) && !plan.faults.at_edits &&
                            plan.large_bytes == 0 && !LongCommands::are_drawn(plan);
  cluster_.check_turn = [this](SimServer& server) { check_memory(server); };
}

Everything::~Everything() {
  cluster_.check_turn = nullptr;
}

std::vector<SimProcess*> Everything::start() {
  for (std::uint32_t i = 0; i < plan_.mixed_clients; ++i) add_client(i);
  if (plan_.races || (load_.exclusive_percent == 0 && plan_.eviction == EvictionPolicy::kNone))
    open_workshop();
  add_administrators();
  audit_later();
  return processes_;
}

void Everything::add_client(std::uint32_t number) {
  const bool is_direct = number > 0 && rng_.percent(plan_.direct_percent);
  std::vector<Address> fronts;
  for (const SimProxy& proxy : cluster_.proxies()) fronts.push_back(proxy.address);
  if (is_direct) fronts = rng_.pick(editor_.wanted()).replicas;
  processes_.push_back(&world_.add_process(
      {.name = fmt::format("m{}", number), .host = fmt::format("10.0.5.{}", number + 1)}));
  SimLoop& loop = processes_.back()->add_loop("main");
  const MixedClient::Fronts chosen{rng_.pick(fronts), rng_.pick(fronts), !is_direct};
  world_.run_on(loop, [&] {
    if (!plan_.races) return clients_.push_back(std::make_unique<MixedClient>(loop, chosen, load_));
    // A replica may leave for good, and a trader is to close the books.
    const Address& front = number % 2 == 0 ? cluster_.proxies().front().address : chosen.first;
    traders_.push_back(std::make_unique<Trader>(loop, front, books_, load_.must_be_available && !is_direct));
  });
}

void Everything::open_workshop() {
  processes_.push_back(&world_.add_process({.name = "workshop", .host = "10.0.4.3"}));
  workers_ = &processes_.back()->add_loop("main");
  workshop_ = std::make_unique<Workshop>(
      *workers_, WorkshopOptions{cluster_.proxies().front().address, jobs_, first_complaint_to(world_),
                                 /*is_spread=*/plan_.is_untagged, plan_.races && load_.must_be_available});
  world_.run_on(*workers_, [this] { workshop_->start(); });
}

void Everything::close_workshop() {
  const auto run_for_a_second = [this] { world_.run_until([] { return false; }, std::chrono::seconds(1)); };
  workshop_->close();
  run_for_a_second();
  world_.run_on(*workers_, [this] { workshop_->place_last_order(); });
  run_for_a_second();
  world_.run_on(*workers_, [this] {
    workshop_->check();
    workshop_.reset();
  });
}

void Everything::add_administrators() {
  administration_ =
      &world_.add_process({.name = "admin", .host = "10.0.6.1", .role = Role::kAdmin}).add_loop("main");
  const auto add = [this](const Address& front, std::vector<Address> successors) {
    administrators_.push_back(std::make_unique<Administrator>(*administration_, front, std::move(successors),
                                                              !load_.must_be_available));
  };
  world_.run_on(*administration_, [&] {
    add(cluster_.proxies().front().address, {});
    for (const SimServer& server : cluster_.servers()) add(server.address, cluster_.peers_of(server));
  });
}

void Everything::pause() {
  load_.is_over = books_.is_over = true;
  if (workshop_ != nullptr) world_.run_on(*workers_, [this] { workshop_->end_orders(); });
  // The upgrade kills all replicas at once, so commands that were promised an answer get their time first.
  if (plan_.has_only_failovers && plan_.first_level < kOwnLevel) world_.run_for(ProxyOptions().deadline);
  cluster_.upgrade_older_servers();
  for (const auto& administrator : administrators_) administrator->lift_memory_limit();
  world_.after(std::chrono::seconds(plan_.max_memory == 0 ? 0 : 4),
               [this] { world_.run_on(*administration_, [this] { administrators_.clear(); }); });
}

void Everything::check_memory(SimServer& server) {
  const std::size_t peak = meter_.take_peak(*server.process);
  memory_peak_ = std::max(memory_peak_, peak);
  if (peak > memory_cap(plan_) && !load_.is_over) {
    world_.violation(fmt::format("{} dies: it holds {} MB with a --max-memory of {} MB", server.name,
                                 peak / limits::kMiB, plan_.max_memory / limits::kMiB));
  }
}

void Everything::audit_later() {
  world_.after(milliseconds(rng_.between(1, 600)), [this] {
    if (load_.is_over) return;
    audit(cluster_.servers()[rng_.below(cluster_.servers().size())]);
    audit_later();
  });
}

bool Everything::audit(SimServer& server) {
  const Audit audit = audit_replica(server, plan_);
  if (audit.is_done) ++audits_;
  if (!audit.failure.empty()) world_.violation(audit.failure);
  return audit.is_done;
}

KeyContents Everything::keys_of_cluster() {
  KeyContents all;
  for (const SimServer& server : cluster_.servers()) {
    const DataServer::ReplicaView view = server.program->replica();
    const bool leads = plan_.replicas == 0 || (view.core != nullptr && view.core->is_leader());
    if (!leads || !is_listed(editor_.wanted(), server)) continue;
    KeyContents own = key_contents(*view.store, true_wall_ms(world_.now()));
    std::erase_if(own, [](const auto& key) { return Workshop::is_own_key(key.first.name); });
    all.merge(own);
    if (!own.empty()) world_.violation(fmt::format("key {} is on two shards", own.begin()->first.name));
  }
  return all;
}

void Everything::finish_traders() {
  if (!world_.run_until([this] { return traders_.front()->has_closed(); }, std::chrono::seconds(10)))
    world_.violation("a transaction does not get through, long after the last fault");
  for (std::size_t i = 0; i < traders_.size(); ++i)
    world_.run_on(*processes_[i]->loops().front(), [&] { traders_[i].reset(); });
  if (const std::string wrong = check_serializability(books_.journal); !wrong.empty())
    world_.violation(wrong);
}

void Everything::check_no_locks() {
  const auto holds_some = [this](const SimServer& server) {
    const SlotLocks* locks = server.program->replica().locks;
    return is_listed(editor_.wanted(), server) && locks != nullptr &&
           (locks->any() || !locks->outcomes().empty());
  };
  if (!world_.run_until([&] { return std::ranges::none_of(cluster_.servers(), holds_some); },
                        std::chrono::seconds(5)))
    world_.violation("a lock or an outcome remains, long after the last fault");
}

void Everything::finish() {
  if (plan_.is_untagged && !plan_.races) check_no_locks();
  plan_.races ? finish_traders() : finish_mixed_clients();
  if (workshop_ != nullptr) {
    close_workshop();
    check_no_locks();
    // The last steps have to reach all disks.
    world_.run_until([] { return false; }, std::chrono::milliseconds(500));
  }
  if (!world_.violations().empty()) return;
  for (SimServer& server : cluster_.servers()) {
    const bool is_member = plan_.replicas > 0 && is_listed(editor_.wanted(), server);
    if (!audit(server) && is_member) world_.violation(server.name + " does not have its last entry on disk");
  }
}

void Everything::finish_mixed_clients() {
  const auto is_idle = [](const auto& client) { return client->is_idle(); };
  const auto are_idle = [&] { return std::all_of(clients_.begin(), clients_.end(), is_idle); };
  // A shard that is full of unacknowledged replies holds writes until their stamps expire.
  const auto keeps_too_much = [](const SimServer& server) {
    return server.program->replica().reply_bytes >= memory_caps.reply_records_bytes_max;
  };
  if (!are_idle() && std::any_of(cluster_.servers().begin(), cluster_.servers().end(), keeps_too_much))
    world_.run_until(are_idle, milliseconds(MixedLoad::kStampTimeMs));
  if (!are_idle()) return world_.violation("a client still waits for its replies long after the last fault");
  for (std::size_t i = 0; i < clients_.size(); ++i)
    world_.run_on(*processes_[i]->loops().front(), [&] { clients_[i].reset(); });
  // A shard shows the keys that have arrived only when the new topology is in its log.
  const auto is_moving = [this](const SimServer& server) {
    const DataServer::ReplicaView view = server.program->replica();
    return is_listed(editor_.wanted(), server) && view.core != nullptr && view.moves->unsettled().any();
  };
  const auto has_settled = [&] { return std::ranges::none_of(cluster_.servers(), is_moving); };
  if (!has_settled() && !world_.run_until(has_settled, std::chrono::seconds(5)))
    return world_.violation("slots are fenced or arriving long after the last fault");
  oracle_.compare_keys(keys_of_cluster());
}

std::string Everything::describe() const {
  if (plan_.races)
    return fmt::format("{} answers, {} counted, {} in doubt", books_.answers, books_.counted, books_.open);
  const Oracle::Stats& stats = oracle_.stats();
  return fmt::format("{} commands, {} compared, {} refused, {} in doubt; {} audits; {} MB at most",
                     stats.commands, stats.compared, stats.refused, stats.in_doubt, audits_,
                     memory_peak_ / limits::kMiB);
}

}  // namespace ringhold::sim
