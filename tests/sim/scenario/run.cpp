#include "tests/sim/scenario/run.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "common/base/log.h"
#include "dataserver/membership/authority.h"
#include "dataserver/store/store.h"
#include "tests/sim/everything/knobs.h"
#include "tests/sim/load/bank.h"
#include "tests/sim/load/logbook.h"
#include "tests/sim/load/newsroom.h"
#include "tests/sim/load/scan_watch.h"
#include "tests/sim/load/sim_client.h"
#include "tests/sim/load/workshop.h"
#include "tests/sim/scenario/applications.h"
#include "tests/sim/scenario/chaos.h"
#include "tests/sim/scenario/cluster.h"
#include "tests/sim/scenario/drain.h"
#include "tests/sim/scenario/end_watch.h"
#include "tests/sim/scenario/everything.h"
#include "tests/sim/scenario/file_editor.h"
#include "tests/sim/scenario/founding.h"
#include "tests/sim/scenario/job_facts.h"
#include "tests/sim/scenario/long_commands.h"
#include "tests/sim/scenario/lost_reply_drill.h"
#include "tests/sim/scenario/rollback_drill.h"
#include "tests/sim/scenario/run_checks.h"
#include "tests/sim/scenario/store_life.h"
#include "tests/sim/scenario/team.h"
#include "tests/sim/scenario/traffic.h"
#include "tests/sim/scenario/zone_drill.h"
#include "tests/sim/scenario/zones.h"

namespace ringhold::sim {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// After the last fault: links come back, late replies arrive, an edit goes through.
constexpr auto kSettleBound = seconds(12);
// After the last fault: connections to a host that had silently gone are noticed, and leaders are elected.
constexpr auto kRecoveryBound = seconds(4);
// All hand-overs of the last edit, while clients go on.
constexpr auto kMoveBound = seconds(40);
// There a step takes a few keys and a slow commit, and its shard pauses for clients eight times as long.
constexpr std::uint32_t kLongMoveKeysPerSecond = 20;
// A slot above limits::move_bytes_max takes a hand-over of its own, and also ends the one before it.
constexpr auto kTimePerMoveBytesMax = 2 * Authority::kSettlingPause;
constexpr auto kCalmStretch = milliseconds(500);

std::vector<std::string> watched_keys(const KeySpace& space) {
  std::vector<std::string> keys = all_keys(space);
  for (std::string& lock : lock_keys(space)) keys.push_back(std::move(lock));
  for (std::string& queue : Workshop::queues()) keys.push_back(std::move(queue));
  return keys;
}

class Run {
 public:
  Run(const RunOptions& options, const Plan& plan)
      : plan_(plan),
        world_(options.seed),
        ownership_(world_, watched_keys(plan_.client.keys)),
        cluster_(world_, plan_, ownership_),
        editor_(world_, cluster_, plan_),
        founding_(world_, cluster_, editor_, plan_),
        ends_(world_, cluster_),
        jobs_(world_,
              job_facts(world_, cluster_, plan_.replicas == 0 && !plan_.moves_slots ? &ownership_ : nullptr)),
        verbose_(options.verbose) {
    plan_.checks_pace = options.checks_pace;
    plan_.checks_drain = options.checks_drain;
    world_.trace().print_to(options.trace);
    if (plan_.mixed_clients > 0) everything_.emplace(world_, cluster_, editor_, plan_, jobs_);
    if (plan_.has_zones()) zones_.emplace(world_, cluster_, editor_, plan_);
    if (plan_.team != TeamWork::kNone) team_.emplace(world_, cluster_, plan_, editor_.wanted());
  }

  RunResult run() {
    world_.fabric().set_weather(plan_.weather);
    boot();
    if (going() && zones_) run_zone_drill(world_, *zones_, plan_);
    if (going()) work();
    if (going()) settle();
    if (going() && plan_.upgrades) upgrade_the_rest();
    if (going()) probe();
    if (going()) check_what_clients_saw();
    clients_.clear();
    if (going() && plan_.races && plan_.replicas > 0 && plan_.seed % 4 == 0)
      run_lost_reply_drill(world_, cluster_);
    if (going() && has_calm_stretch()) run_calm_stretch();
    if (going() && plan_.checks_drain) check_drain(world_, cluster_, editor_.wanted());
    // `everything` shrinks other limits, which would refuse the drill's commands first.
    if (going() && plan_.replicas == 0 && plan_.proxies > 0 && !everything_)
      run_rollback_drill(world_, cluster_);
    ends_.stop();
    if (going()) cluster_.stop_all();
    return result();
  }

 private:
  bool going() const { return world_.violations().empty(); }

  void boot() {
    plan_.founds_by_hand ? founding_.run() : start_all();
    wait_for_agreement("the cluster does not come up");
    wait_for_replicas();
    if (going() && plan_.founds_by_hand) founding_.check();
  }

  void start_all() {
    // Where keys must live for the right time, clocks are wrong only by what the scenario does to them.
    if (plan_.client.keys.locks > 0) {
      // One clock for each shard: what moves between them keeps its time to live.
      for (SimServer& server : cluster_.servers()) {
        SimRng rng(plan_.seed, "clock of " + server.shard);
        server.process->set_wall_skew(plan_.moves_slots ? rng.between(-200, 200) : 0);
      }
    }
    editor_.write_first();
    std::vector<SimServer>& servers = cluster_.servers();
    for (SimServer& server : servers) {
      // Without a proxy, the first one founds the shard, and the others join it.
      if (plan_.proxies == 0 && plan_.replicas > 0 && &server != &servers.front())
        server.join = servers.front().address.text();
      cluster_.start(server);
    }
    world_.run_for(milliseconds(5));
    for (SimProxy& proxy : cluster_.proxies()) {
      if (!cluster_.start(proxy)) world_.violation(proxy.name + " does not start");
    }
  }

  void wait_for_replicas() {
    const MonoTime end = world_.now() + kSettleBound;
    std::string problem = cluster_.incomplete_shard(editor_.wanted());
    while (going() && !problem.empty() && world_.now() < end) {
      world_.run_for(milliseconds(20));
      problem = cluster_.incomplete_shard(editor_.wanted());
    }
    if (going() && !problem.empty()) world_.violation("a shard is not complete: " + problem);
  }

  // With spare replicas, shards may be on different machines, and an even spread may be impossible.
  void wait_for_spread_leaders() {
    if (going() && zones_) {
      zones_->expect_leaders_in(Zones::kEast, seconds(120), "after the last fault");
      wait_for_replicas();
    }
    if (!going() || !plan_.shares_machines() || plan_.replica_spares > 0 || plan_.first_level != kOwnLevel)
      return;
    const auto are_spread = [this] { return cluster_.leaders_apart(editor_.wanted()) <= 1; };
    if (!world_.run_until(are_spread, seconds(60)) && going())
      world_.violation("after a minute, one machine still has two leaders more than another");
    wait_for_replicas();
  }

  void work() {
    if (plan_.has_applications) applications_.emplace(world_, cluster_, plan_).start();
    for (std::uint32_t i = 0; i < plan_.clients; ++i)
      add_client(fmt::format("c{}", i), fronts_of(i), plan_.client);
    std::vector<SimProcess*> processes;
    if (everything_) processes = everything_->start();
    if (plan_.has_traffic) processes = {&start_traffic()};
    for (const auto& [name, process] : client_processes_) processes.push_back(process);
    Chaos chaos(world_, cluster_, editor_, processes, plan_.faults, faults_);
    chaos.start();
    LongCommands long_commands(world_, cluster_, faults_);
    if (LongCommands::suits(plan_)) {
      if (LongCommands::is_calm(plan_)) long_commands.forbid_elections();
      if (LongCommands::are_drawn(plan_)) long_commands.start();
    }
    team_ ? team_->start() : editor_.start();
    // Those two have workers of their own. Other keys would not outlast the flushes of mixed clients.
    if (!everything_ && !traffic_) {
      if (plan_.moves_slots) watch_scans();
      if (plan_.proxies > 0) open_bank();
      if (plan_.proxies > 0) open_workshop();
    }
    const milliseconds duration(plan_.duration_ms);
    zones_ ? zones_->disturb_for(duration) : world_.run_for(duration);
    if (!team_) editor_.end();  // first: a proxy starts only with a good file
    chaos.end();
    long_commands.end();
    if (!team_) editor_.end();  // again: what a proxy reads at its start is no edit
    world_.fabric().reset_half_dead();
    ends_.start();
    if (traffic_) end_traffic();
    // A reply of a megabyte takes its time in bad weather; whether it comes at all is the question.
    world_.fabric().set_weather({});
    on_clients([](SimClient& client) { client.stop(); });
    if (scans_ != nullptr) world_.run_on(*scanner_->loops().front(), [this] { scans_->stop(); });
    if (bank_ != nullptr) world_.run_on(*banker_->loops().front(), [this] { bank_->stop(); });
    if (applications_) applications_->pause();
    if (everything_) everything_->pause();
    if (workshop_ != nullptr) {
      world_.run_on(*workers_->loops().front(), [this] {
        workshop_->end_orders();
        newsroom_->stop();
        logbook_->end_entries();
      });
    }
    const auto all_done = [this] {
      return std::all_of(clients_.begin(), clients_.end(), [](const auto& c) { return c.program->done(); });
    };
    if (!world_.run_until(all_done, kSettleBound) && going()) world_.violation(describe_waiting());
    // Events of chaos that are still to come refer to it.
    world_.run_for(seconds(8));
  }

  SimProcess& start_traffic() {
    traffic_.emplace(world_, cluster_, editor_, plan_, jobs_).load_ballast();
    if (!plan_.has_faults()) {
      traffic_->set_calm_from(world_.now());
      ends_.start();
    }
    return traffic_->start();
  }

  // After the last fault, clients go on until all has ended and calm has returned. In some seeds they stop at
  // once, so that no command of theirs helps.
  void end_traffic() {
    cluster_.upgrade_older_servers();
    const MonoTime calm = world_.now() + (plan_.has_faults() ? kRecoveryBound : seconds(0));
    if (plan_.has_faults()) traffic_->set_calm_from(calm);
    const bool stops_at_once = SimRng(plan_.seed, "end of traffic").one_in(3);
    if (stops_at_once) traffic_->stop();
    insist();
    const seconds for_keys(plan_.has_long_moves ? plan_.ballast_keys / kLongMoveKeysPerSecond : 0);
    wait_for_agreement("the last edit has not been carried out in time", kMoveBound + for_keys);
    if (stops_at_once) return;
    world_.run_until([&] { return world_.now() >= calm + kCalmStretch; }, kRecoveryBound + kCalmStretch);
    traffic_->stop();
  }

  bool has_calm_stretch() const {
    return !traffic_ && plan_.proxies > 0 && (plan_.replicas > 0 || plan_.moves_slots) && plan_.seed % 4 == 2;
  }

  // A cluster that has been through faults serves as well as a new one. This comes last, so that it changes
  // nothing of what the seed did before.
  void run_calm_stretch() {
    traffic_.emplace(world_, cluster_, editor_, plan_, jobs_).set_calm_from(world_.now());
    traffic_->start();
    world_.run_for(kCalmStretch);
    traffic_->stop();
  }

  void watch_scans() {
    scanner_ = &world_.add_process({.name = "scanner", .host = "10.0.4.1"});
    SimLoop& loop = scanner_->add_loop("main");
    scans_ = std::make_unique<ScanWatch>(loop, cluster_.proxies().front().address,
                                         [this](const std::string& why) { world_.violation(why); });
    world_.run_on(loop, [this] { scans_->start(); });
  }

  void open_bank() {
    banker_ = &world_.add_process({.name = "banker", .host = "10.0.4.2"});
    SimLoop& loop = banker_->add_loop("main");
    bank_ =
        std::make_unique<Bank>(loop, BankOptions{cluster_.proxies().front().address, plan_.replicas > 0,
                                                 [this](const std::string& why) { world_.violation(why); }});
    world_.run_on(loop, [this] { bank_->start(); });
  }

  void open_workshop() {
    workers_ = &world_.add_process({.name = "workshop", .host = "10.0.4.3"});
    SimLoop& loop = workers_->add_loop("main");
    const Address front = cluster_.proxies().front().address;
    const bool is_durable = plan_.replicas > 0;
    const auto complain = [this](const std::string& why) { world_.violation(why); };
    workshop_ = std::make_unique<Workshop>(loop, WorkshopOptions{front, jobs_, complain});
    newsroom_ = std::make_unique<Newsroom>(loop, NewsroomOptions{front, is_durable, complain});
    logbook_ = std::make_unique<Logbook>(loop, LogbookOptions{front, is_durable, complain});
    world_.run_on(loop, [this] {
      workshop_->start();
      logbook_->start();
      newsroom_->start(/*is_calm=*/false);
    });
  }

  // After the last fault, all jobs are done and all news heard.
  void look_at_workshop() {
    if (workshop_ == nullptr) return;
    SimLoop& loop = *workers_->loops().front();
    world_.run_on(loop, [this] {
      workshop_->start();
      logbook_->start();
      newsroom_->start(/*is_calm=*/true);
    });
    world_.run_for(milliseconds(500));
    world_.run_on(loop, [this] {
      workshop_->end_orders();
      logbook_->end_entries();
      newsroom_->end_news();
    });
    world_.run_for(seconds(1));
    world_.run_on(loop, [this] {
      newsroom_->stop();
      workshop_->check();
      workshop_->stop();
      logbook_->check();
      logbook_->stop();
    });
  }

  // Once more, after the last fault.
  void look_at_bank() {
    if (bank_ == nullptr) return;
    SimLoop& loop = *banker_->loops().front();
    world_.run_on(loop, [this] { bank_->start(); });
    world_.run_for(milliseconds(500));
    world_.run_on(loop, [this] { bank_->stop(); });
  }

  // Zero, unless the seed has shrunk limits::move_bytes_max below what a shard holds.
  seconds time_of_small_moves() {
    std::uint64_t bytes = 0;
    for (const SimServer& server : cluster_.servers()) {
      const Store* store = server.program ? server.program->replica().store : nullptr;
      if (store != nullptr) bytes = std::max<std::uint64_t>(bytes, store->used_bytes());
    }
    return std::chrono::floor<seconds>(kTimePerMoveBytesMax * (bytes / limits::move_bytes_max));
  }

  void settle() {
    world_.fabric().set_weather({});
    world_.fabric().reset_half_dead();
    team_ ? editor_.adopt(team_->finish()) : insist();
    wait_for_agreement("the processes do not agree after the last fault",
                       kSettleBound + time_of_small_moves());
    wait_for_replicas();
    wait_for_spread_leaders();
    look_at_bank();
    look_at_workshop();
    if (applications_ && going()) applications_->finish();
    if (everything_ && going()) everything_->finish();
    world_.run_for(seconds(1));
    auto half_open = world_.fabric().half_open();
    // One may have been closed just now.
    if (!half_open.empty()) world_.run_for(milliseconds(50));
    std::erase_if(half_open, [still = world_.fabric().half_open()](const std::string& link) {
      return std::find(still.begin(), still.end(), link) == still.end();
    });
    if (!half_open.empty())
      world_.violation("one end of a connection is open long after the other has gone: " + half_open.front());
  }

  // Only now may something new stand in a log; and it does.
  void upgrade_the_rest() {
    for (SimServer& server : cluster_.servers()) {
      if (server.level == kNextLevel) continue;
      cluster_.crash(server, CrashMode::kReset);
      cluster_.start(server);
      wait_for_replicas();
      if (!going()) return;
    }
    const auto is_raised = [this] { return cluster_.logs_are_of(kNextLevel, editor_.wanted()); };
    if (!world_.run_until(is_raised, kSettleBound) && going())
      world_.violation("all servers are of the new release, and a shard's log is not");
  }

  // A proxy that has crashed does not know any more for what it had asked, and that may have been made since.
  // It takes that for somebody else's edit, and refuses a file that would undo it.
  void insist() {
    const auto& proxies = cluster_.proxies();
    const bool is_forgotten = std::any_of(proxies.begin(), proxies.end(),
                                          [](const SimProxy& proxy) { return proxy.process->life() > 0; });
    if (plan_.edit_interval_ms > 0 && is_forgotten && !cluster_.disagreement(editor_.wanted()).empty())
      editor_.end();
  }

  // New requests succeed, and leave nothing behind: what is alive in each process is the same after each
  // round.
  void probe() {
    std::vector<std::string> counts;
    for (int round = 0; round < 8 && going(); ++round) {
      probe_round(round);
      counts.push_back(count_living());
      if (round > 0 && counts[counts.size() - 2] == counts.back()) return;
    }
    if (going())
      world_.violation(fmt::format("something leaks: streams and timers after each round of requests:\n  {}",
                                   fmt::join(counts, "\n  ")));
  }

  void probe_round(int round) {
    clients_.clear();
    ClientOptions options = plan_.client;
    options.gentle = true;
    options.cluster_aware_percent = 0;
    options.depth_max = 4;
    options.requests_per_connection = 25;
    std::vector<Front> fronts;
    for (const SimProxy& proxy : cluster_.proxies()) fronts.push_back({proxy.name, proxy.address});
    for (const SimServer& server : cluster_.servers()) {
      if (plan_.proxies == 0 || is_listed(editor_.wanted(), server))
        fronts.push_back({server.name, server.address});
    }
    options.connections = static_cast<std::uint32_t>(fronts.size());
    add_client(fmt::format("probe{}", round), fronts, options);
    const auto done = [this] { return clients_.back().program->done(); };
    if (!world_.run_until(done, seconds(10)) && going()) world_.violation(describe_waiting());
    world_.run_for(seconds(2));
  }

  std::string count_living() const {
    std::string text;
    const auto add = [&](const SimProcess& p) {
      text += fmt::format("{}: {} streams, {} timers; ", p.name(), p.live_streams(), p.live_timers());
    };
    for (const SimProxy& proxy : cluster_.proxies()) add(*proxy.process);
    for (const SimServer& server : cluster_.servers()) add(*server.process);
    return text;
  }

  void check_what_clients_saw() {
    const RunVerdict verdict = check_run({plan_, cluster_, ownership_, log_, faults_});
    undecided_ = verdict.undecided_keys;
    if (!verdict.failure.empty()) world_.violation(verdict.failure);
  }

  // --- helpers ---
  struct Client {
    SimProcess* process;
    std::unique_ptr<SimClient> program;
    Client(SimProcess* p, std::unique_ptr<SimClient> c) : process(p), program(std::move(c)) {}
  };

  std::vector<Front> fronts_of(std::uint32_t client) {
    SimRng rng(plan_.seed, fmt::format("fronts/{}", client));
    std::vector<Front> fronts;
    if (cluster_.proxies().empty() || rng.percent(plan_.direct_percent)) {
      // Any replica of any shard.
      for (const SimServer& server : cluster_.servers()) {
        if (is_listed(editor_.wanted(), server)) fronts.push_back({server.name, server.address});
      }
    } else {
      for (const SimProxy& proxy : cluster_.proxies()) fronts.push_back({proxy.name, proxy.address});
    }
    return fronts;
  }

  void add_client(const std::string& name, std::vector<Front> fronts, ClientOptions options) {
    options.name = name;
    options.fronts = std::move(fronts);
    SimProcess& process =
        world_.add_process({.name = name, .host = fmt::format("10.0.3.{}", client_processes_.size() + 1)});
    client_processes_.emplace(name, &process);
    SimLoop& loop = process.add_loop("main");
    clients_.emplace_back(&process, std::make_unique<SimClient>(loop, std::move(options), log_));
    world_.run_on(loop, [&] { clients_.back().program->start(); });
  }

  void on_clients(const std::function<void(SimClient&)>& action) {
    for (const Client& client : clients_) {
      world_.run_on(*client.process->loops().front(), [&] { action(*client.program); });
    }
  }

  void wait_for_agreement(const std::string& complaint, seconds bound = kSettleBound) {
    if (plan_.proxies == 0) return;
    const MonoTime end = world_.now() + bound;
    std::string problem = "nothing was asked";
    while (going() && !problem.empty() && world_.now() < end) {
      world_.run_for(milliseconds(20));
      problem = cluster_.disagreement(editor_.wanted());
    }
    if (going() && !problem.empty()) world_.violation(fmt::format("{}: {}", complaint, problem));
  }

  std::string describe_waiting() const {
    std::string text =
        "requests still wait for a reply, or connections for their end, long after the last fault:";
    for (const Client& client : clients_) {
      if (client.program->done()) continue;
      text += "\n  " + client.process->name();
      for (const std::uint64_t id : client.program->waiting()) {
        for (const RequestRecord& request : log_.requests) {
          if (request.id == id)
            text += fmt::format("\n    #{} to {} since {:.6f}: {}", id, request.front,
                                seconds_of(request.sent), request.command);
        }
      }
    }
    return text;
  }

  std::string count_errors() const {
    std::map<std::string, int> kinds;
    for (const RequestRecord& request : log_.requests) {
      if (request.error.empty()) continue;
      const std::string word = request.error.substr(0, request.error.find(' '));
      ++kinds[request.given_up ? "given up by the client" : request.lost ? "connection lost" : word];
    }
    std::string text;
    for (const auto& [kind, count] : kinds)
      text += fmt::format("{}{} {}", text.empty() ? "" : ", ", count, kind);
    return text;
  }

  // The last of what was done to the cluster; --verbose shows the rest.
  std::string describe_troubles() const {
    constexpr std::size_t kShown = 30;
    const auto first_shown = [this](std::size_t all) { return verbose_ || all < kShown ? 0 : all - kShown; };
    std::string text;
    for (const std::string& step : founding_.history()) text += "  founding " + step + "\n";
    const auto& edits = team_ ? team_->history() : editor_.history();
    for (std::size_t i = first_shown(edits.size()); i < edits.size(); ++i)
      text += "  edit " + edits[i] + "\n";
    const auto& faults = faults_.faults();
    for (std::size_t i = first_shown(faults.size()); i < faults.size(); ++i) {
      text += fmt::format("  fault {:.6f}..{:.6f}: {}\n", seconds_of(faults[i].begin),
                          seconds_of(faults[i].end), faults[i].what);
    }
    return text;
  }

  RunResult result() {
    RunResult r;
    r.ok = going();
    r.plan = describe(plan_);
    if (everything_) r.plan += "; " + everything_->describe();
    if (zones_) r.plan += fmt::format("; zones are up to {} ms apart", plan_.zone_round_trip.count());
    if (traffic_) r.plan += "; " + traffic_->describe();
    for (const std::string& text : world_.violations()) r.failure += text + "\n";
    if (!r.ok) r.failure += cluster_.describe_replicas() + describe_troubles();
    r.trace_hash = world_.trace().hash();
    r.events = world_.trace().events();
    r.requests = log_.requests.size();
    r.failed_requests = static_cast<std::size_t>(std::count_if(
        log_.requests.begin(), log_.requests.end(), [](const auto& q) { return !q.error.empty(); }));
    r.errors = count_errors();
    r.undecided_keys = undecided_;
    r.faults = faults_.faults().size();
    r.virtual_seconds = seconds_of(world_.now());
    return r;
  }

  Plan plan_;
  SimWorld world_;
  OwnershipLog ownership_;
  SimCluster cluster_;
  FileEditor editor_;
  Founding founding_;
  EndWatch ends_;
  JobLedger jobs_;
  bool verbose_;
  FaultLog faults_;
  RunLog log_;
  std::map<std::string, SimProcess*> client_processes_;
  std::vector<Client> clients_;
  SimProcess* scanner_ = nullptr;
  std::unique_ptr<ScanWatch> scans_;
  SimProcess* banker_ = nullptr;
  std::unique_ptr<Bank> bank_;
  SimProcess* workers_ = nullptr;
  std::unique_ptr<Workshop> workshop_;
  std::unique_ptr<Newsroom> newsroom_;
  std::unique_ptr<Logbook> logbook_;
  std::optional<Applications> applications_;
  std::optional<Everything> everything_;
  std::optional<Traffic> traffic_;
  std::optional<Team> team_;
  std::optional<Zones> zones_;
  std::size_t undecided_ = 0;
};

}  // namespace

void RunResult::add(const RunResult& other) {
  const auto join = [](std::string& mine, const std::string& others) {
    if (!mine.empty() && !others.empty()) mine += "; ";
    mine += others;
  };
  ok = ok && other.ok;
  failure += other.failure;
  table += other.table;
  join(plan, other.plan);
  join(errors, other.errors);
  trace_hash ^= other.trace_hash;
  events += other.events;
  requests += other.requests;
  failed_requests += other.failed_requests;
  undecided_keys += other.undecided_keys;
  faults += other.faults;
  virtual_seconds += other.virtual_seconds;
}

RunResult run_cluster_seed(const RunOptions& options) {
  return Run(options, make_plan(options.seed)).run();
}

RunResult run_replicas_seed(const RunOptions& options) {
  return Run(options, make_replica_plan(options.seed)).run();
}

RunResult run_direct_seed(const RunOptions& options) {
  return Run(options, make_direct_plan(options.seed)).run();
}

RunResult run_edits_seed(const RunOptions& options) {
  return Run(options, make_edits_plan(options.seed)).run();
}

RunResult run_clocks_seed(const RunOptions& options) {
  return Run(options, make_clocks_plan(options.seed)).run();
}

RunResult run_resize_seed(const RunOptions& options) {
  return Run(options, make_resize_plan(options.seed)).run();
}

RunResult run_founding_seed(const RunOptions& options) {
  return Run(options, make_founding_plan(options.seed)).run();
}

RunResult run_upgrades_seed(const RunOptions& options) {
  return Run(options, make_upgrades_plan(options.seed)).run();
}

RunResult run_single_seed(const RunOptions& options) {
  return Run(options, make_single_plan(options.seed)).run();
}

RunResult run_addresses_seed(const RunOptions& options) {
  return Run(options, make_addresses_plan(options.seed)).run();
}

RunResult run_applications_seed(const RunOptions& options) {
  return Run(options, make_applications_plan(options.seed)).run();
}

namespace {

RunResult run_with_shrunk_knobs(const RunOptions& options, const Plan& plan) {
  const ShrunkKnobs knobs(options.seed, plan.large_bytes > 0);
  RunResult result = Run(options, plan).run();
  result.plan += "; " + knobs.text();
  return result;
}

}  // namespace

RunResult run_everything_seed(const RunOptions& options) {
  return run_with_shrunk_knobs(options, make_everything_plan(options.seed));
}

RunResult run_across_seed(const RunOptions& options) {
  const Plan plan = make_across_plan(options.seed);
  // A trader does not split a transaction that is too large.
  return plan.races ? Run(options, plan).run() : run_with_shrunk_knobs(options, plan);
}

RunResult run_zones_seed(const RunOptions& options) {
  return Run(options, make_zones_plan(options.seed)).run();
}

RunResult run_traffic_seed(const RunOptions& options) {
  const Plan plan = make_traffic_plan(options.seed);
  const ShrunkKnobs knobs(options.seed, knobs_of_traffic(plan), /*all=*/true);
  RunResult result = Run(options, plan).run();
  result.plan += fmt::format("; disks take up to {} us; {} keys of ballast; large values of {} bytes; {}",
                             plan.disk_time_max.count(), plan.ballast_keys, plan.large_bytes, knobs.text());
  return result;
}

RunResult run_store_seed(const RunOptions& options) {
  log::set_level(log::Level::kOff);
  const StoreLifeResult store = run_store_life(options.seed);
  RunResult result;
  result.ok = store.failure.empty();
  if (!result.ok) result.failure = store.failure + "\n";
  result.trace_hash = store.trace_hash;
  result.events = store.events;
  return result;
}

}  // namespace ringhold::sim
