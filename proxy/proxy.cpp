#include "proxy/proxy.h"

#include <algorithm>
#include <atomic>
#include <mutex>
#include <utility>

#include "cluster/upstream/lagging_shards.h"
#include "cluster/upstream/script_texts.h"
#include "common/base/check.h"
#include "common/base/log.h"
#include "common/http/socket_tickets.h"
#include "common/process/run_id.h"
#include "common/reactor/beat.h"
#include "proxy/control.h"
#include "proxy/worker.h"

namespace ringhold {

class Proxy::Impl final : private WorkerHost {
 public:
  Impl(World control_world, std::vector<World> worker_worlds, ProxyOptions options)
      : world_(control_world),
        options_(std::move(options)),
        control_(world_, ControlOptions{options_.servers_file, "proxy " + options_.addr.text(),
                                        options_.acl_file, options_.keeps_events, options_.authenticator}) {
    INVARIANT(!worker_worlds.empty());
    scripts_.count_in(world_.network.memory());
    options_.pages.tickets = &tickets_;
    WorkerHost& host = *this;
    const auto count = static_cast<std::uint32_t>(worker_worlds.size());
    for (std::uint32_t i = 0; i < count; ++i) {
      // Each worker has its share of the connections, and at least one.
      const std::uint32_t conns =
          std::max(1U, options_.conns / count + (i < options_.conns % count ? 1U : 0U));
      workers_.push_back(std::make_unique<Worker>(
          worker_worlds[i], Worker::Place{i, count, conns, &lagging_shards_}, options_, host));
    }
    control_.on_figures = [this](const StoreFigures& figures) {
      const std::scoped_lock lock(figures_mutex_);
      figures_ = figures;
    };
    control_.on_users = [this](const acl::UserSetPtr& users, bool are_first) {
      scripts_.keep_only(users->tenants);
      for (const auto& worker : workers_)
        worker->post([&worker = *worker, users, are_first] { worker.adopt(users, are_first); });
    };
    control_.on_topology = [this](const TopologyPtr& topology) {
      for (const auto& worker : workers_) {
        worker->post([&worker = *worker, topology] { worker.adopt(topology); });
      }
    };
  }

  Result<Address> start() {
    Result<Address> address = listen(options_.addr, {});
    if (!address) return address;
    if (options_.health_addr) {
      if (const Result<void> health = workers_.front()->listen_for_health(*options_.health_addr); !health)
        return health.error();
    }
    if (options_.one_redis) {
      Result<Address> second = listen(*options_.one_redis, kOneRedis);
      if (!second) return second;
      log::info("applications that were written for one Redis connect to {}", second->text());
      // Last, so that the further ports that it takes are none that a flag names.
      if (const Result<void> named = listen_as_sentinel(*second); !named) return named.error();
    }
    if (const Result<void> started = control_.start(); !started) return started.error();
    facts_.kind = "proxy";
    facts_.version = RINGHOLD_VERSION;
    facts_.addr = *address;
    facts_.advertise = options_.advertise.value_or(*address);
    if (ProxyEvents* events = control_.events()) events->log().set_name("proxy " + facts_.advertise.text());
    facts_.started_at = world_.clock.turn_time();
    facts_.started_wall_ms = world_.clock.wall_ms();
    facts_.threads = static_cast<std::uint32_t>(workers_.size());
    facts_.clients_max = options_.connections_max;
    facts_.run_id = make_run_id(world_.rng);
    report_waits();
    if (options_.pages.dashboard_file != nullptr) history_timer_->start(limits::kPingInterval);
    return address;
  }

  void stop(std::function<void()> done) {
    done_ = std::move(done);
    is_stopping_ = true;
    if (options_.stop_delay.count() == 0) return stop_workers();
    stop_timer_ = world_.scheduler.make_timer([this] { stop_workers(); });
    stop_timer_->start(options_.stop_delay);
  }

  void on_shutdown_request(std::function<void()> callback) { on_shutdown_request_ = std::move(callback); }

  std::vector<TopologyPtr> topologies() const {
    std::vector<TopologyPtr> list{control_.topology()};
    for (const auto& worker : workers_) list.push_back(worker->topology());
    return list;
  }
  std::uint64_t lost_elements() const {
    std::uint64_t count = 0;
    for (const auto& worker : workers_) count += worker->router().lost_elements();
    return count;
  }
  bool has_abandoned_waits() const {
    return std::ranges::any_of(
        workers_, [](const auto& worker) { return !worker->router().abandoned_waits().empty(); });
  }

 private:
  // The usual size of a set of sentinels. Redisson does not start with fewer than two.
  static constexpr std::size_t kOwnSentinels = 3;
  // Not 1, since the proxies of one machine often have consecutive ports.
  static constexpr std::size_t kSentinelPortStep = 10;

  Result<Address> listen(const Address& wanted, Database first_database) {
    Result<Address> address = wanted;
    for (std::size_t i = 0; address.ok() && i < workers_.size(); ++i)
      address = workers_[i]->listen(*address, first_database);
    return address;
  }

  // The address by which clients reach one that this proxy listens on.
  Address advertised(Address address) const {
    if (address.is_wildcard() || address.host == options_.addr.host)
      address.host = options_.advertise.value_or(options_.addr).host;
    return address;
  }

  // Opens the port `steps` steps above that of --sentinel, or else a free one. Clients remember these
  // addresses, so they should be the same after a restart.
  Result<Address> listen_above_sentinel(const std::string& host, std::size_t steps,
                                        const std::function<Result<Address>(const Address&)>& open) const {
    const std::size_t base = options_.sentinel.addr.value_or(Address{}).port;
    if (base == 0) return open({host, 0});
    const std::size_t port = base + steps * kSentinelPortStep;
    // Workers share their ports, so opening one of these again would succeed.
    const bool is_own =
        port == options_.addr.port || (options_.one_redis && port == options_.one_redis->port);
    if (!is_own && port <= UINT16_MAX) {
      if (Result<Address> opened = open({host, static_cast<std::uint16_t>(port)})) return opened;
    }
    log::warn(
        "--sentinel cannot use port {}, and takes one that changes at each start; set --sentinel-replica and "
        "--sentinel-peers",
        port);
    return open({host, 0});
  }

  Result<void> listen_as_sentinel(const Address& one_redis) {
    const SentinelOptions& sentinel = options_.sentinel;
    if (!sentinel.addr) return {};
    const Address master = sentinel.master.value_or(advertised(one_redis));
    if (master.is_wildcard() || master.port == 0)
      return Error{"clients of --sentinel cannot connect to " + master.text() +
                   ": give --sentinel-master HOST:PORT, where they reach --one-redis"};
    const auto open = [this](const Address& at) { return workers_.front()->listen_as_sentinel(at); };
    const Result<Address> first = open(*sentinel.addr);
    if (!first) return first.error();
    const Result<Address> replica = listen_as_replica(one_redis, master);
    if (!replica) return replica.error();
    std::vector<Address> own = {advertised(*first)};
    while (sentinel.peers.empty() && !own.front().is_wildcard() && own.size() < kOwnSentinels) {
      const Result<Address> next = listen_above_sentinel(sentinel.addr->host, own.size() + 1, open);
      if (!next) return next.error();
      own.push_back(advertised(*next));
    }
    std::vector<SentinelMaster> masters;
    for (const Address& address : own) {
      masters.push_back({sentinel.name, master, *replica, sentinel.peers.empty() ? own : sentinel.peers});
      std::erase(masters.back().other_sentinels, address);
    }
    workers_.front()->announce(masters);
    log::info(
        "the Sentinel address {} names {} as the master '{}', {} as its replica, and {} other sentinels",
        first->text(), master.text(), sentinel.name, replica->text(), masters.front().other_sentinels.size());
    return {};
  }

  // Returns the address that the sentinels name as the replica.
  Result<Address> listen_as_replica(const Address& one_redis, const Address& master) {
    const SentinelOptions& sentinel = options_.sentinel;
    // A load balancer forwards only the ports that its operator has chosen.
    if (!sentinel.replica && sentinel.master) return master;
    const auto open = [this](const Address& at) { return listen(at, kOneRedis); };
    Result<Address> address =
        sentinel.replica ? open(*sentinel.replica) : listen_above_sentinel(one_redis.host, 1, open);
    if (!address) return address;
    for (const auto& worker : workers_) worker->pose_as_replica(*address, master);
    const Address own = advertised(*address);
    return Address{sentinel.master || own.is_wildcard() ? master.host : own.host, own.port};
  }

  // Runs `task` when the workers from `first` on have handled what was posted to them before.
  void after_workers(std::size_t first, const std::function<void()>& task) {
    if (first == workers_.size()) return task();
    workers_[first]->post([this, first, task] { after_workers(first + 1, task); });
  }

  // The control loop comes after the workers. It wakes up for its pings anyway.
  void report_waits() {
    control_.review_servers();
    control_.report_waits(waits_);
    control_.settings().report_waits(waits_);
    if (options_.report_file_waits) options_.report_file_waits(waits_);
    wait_watch_.update(workers_.size(), world_.clock.turn_time(), waits_.take());
    waits_timer_->start(until_beat(world_.clock.turn_time(), limits::kPingInterval));
  }

  // Adds the reports of the workers from `first` on to `sum`, and then returns to the control loop.
  void gather_traffic(std::size_t first, const std::shared_ptr<WorkerReport>& sum) {
    if (first == workers_.size()) return world_.scheduler.post([this, sum] { record_traffic(*sum); });
    workers_[first]->post([this, first, sum] {
      sum->add(workers_[first]->report({.stats = true}));
      gather_traffic(first + 1, sum);
    });
  }

  void record_traffic(WorkerReport& sum) {
    TrafficHistory::Shards shards = control_.shard_counters();
    for (auto& [name, shard] : shards) shard.latency = sum.upstream.shards[name].latency.buckets;
    history_.add(world_.clock.turn_time(), sum.own.stats, std::move(shards));
    history_timer_->start(limits::kTrafficHistoryInterval);
  }

  ClusterStatus status() const {
    ClusterStatus status = control_.status();
    add_long_waits(status, facts_.advertise.text(), /*shard=*/"", wait_watch_.waits());
    return status;
  }

  void stop_workers() {
    stopping_ = workers_.size();
    for (const auto& worker : workers_) {
      worker->post([this, &worker = *worker] {
        worker.stop([this] { world_.scheduler.post([this] { on_worker_stopped(); }); });
      });
    }
  }

  void on_worker_stopped() {
    if (--stopping_ > 0) return;
    if (ProxyEvents* events = control_.events()) events->send_now();
    control_.stop_warning();
    std::exchange(done_, nullptr)();
  }

  // WorkerHost, from any worker's thread:
  void post_topology(TopologyPtr topology) override {
    world_.scheduler.post([this, topology = std::move(topology)] { control_.offer(topology); });
  }
  void post_status_request(Worker& asker, bool is_fresh,
                           std::function<void(const ClusterStatus&)> answer) override {
    const auto report = [this, &asker, answer = std::move(answer)] {
      asker.post([status = status(), answer] { answer(status); });
    };
    world_.scheduler.post(
        [this, is_fresh, report] { is_fresh ? control_.refresh_figures(report) : report(); });
  }
  void post_change(Worker& asker, const ClusterChange& change,
                   std::function<void(const Result<std::string>&)> answer) override {
    world_.scheduler.post([this, &asker, change, answer = std::move(answer)] {
      control_.change(change, [&asker, answer](const Result<std::string>& outcome) {
        asker.post([answer, outcome] { answer(outcome); });
      });
    });
  }
  void post_users_change(Worker& asker, std::shared_ptr<const UsersCommand> command,
                         std::function<void(const std::string& reply)> answer) override {
    const auto done = [this, &asker, answer = std::move(answer)](const std::string& reply) {
      after_workers(0, [&asker, answer, reply] { asker.post([answer, reply] { answer(reply); }); });
    };
    world_.scheduler.post(
        [this, command = std::move(command), done] { control_.users().change(command, done); });
  }
  void post_settings_change(Worker& asker, const SettingValues& values,
                            SettingsPublisher::Done answer) override {
    const auto done = [this, &asker, answer = std::move(answer)](const SettingsOutcome& outcome) {
      const auto reply = [&asker, answer, outcome] { asker.post([answer, outcome] { answer(outcome); }); };
      // CONFIG GET and INFO show what the leaders report.
      control_.refresh_figures([this, reply] { after_workers(0, reply); });
    };
    world_.scheduler.post([this, values, done] { control_.settings().publish({values}, done); });
  }
  // A data server sends its events before it answers a numbered ping.
  void post_events_request(Worker& asker, const events::EventQuery& query,
                           std::function<void(const std::string&)> answer) override {
    const auto report = [this, &asker, query, answer = std::move(answer)] {
      const events::EventSet none;
      const events::EventSet& set = control_.events() != nullptr ? control_.events()->log().set() : none;
      asker.post([json = events::events_json(set, query, world_.clock.wall_ms()), answer] { answer(json); });
    };
    world_.scheduler.post([this, report] { control_.refresh_figures(report); });
  }
  EventSink* event_sink() override { return control_.events(); }
  void post_shutdown_request() override {
    world_.scheduler.post([this] {
      if (on_shutdown_request_) on_shutdown_request_();
    });
  }
  bool is_stopping() const override { return is_stopping_; }
  const std::vector<std::unique_ptr<Worker>>& workers() const override { return workers_; }
  const ProcessFacts& facts() const override { return facts_; }
  ScriptTexts& scripts() override { return scripts_; }
  AclLog& acl_log() override { return acl_log_; }
  TenantMeters& tenant_meters() override { return tenant_meters_; }
  Pause& pause() override { return pause_; }
  SerialTaskQueue& gatherings() override { return gatherings_; }
  WaitWatch& wait_watch() override { return wait_watch_; }
  const TrafficHistory& history() const override { return history_; }
  StoreFigures cluster_figures() const override {
    const std::scoped_lock lock(figures_mutex_);
    StoreFigures since_reset = figures_;
    since_reset.hits -= at_reset_.hits;
    since_reset.misses -= at_reset_.misses;
    since_reset.expired -= at_reset_.expired;
    since_reset.expired_fields -= at_reset_.expired_fields;
    since_reset.evicted -= at_reset_.evicted;
    return since_reset;
  }
  void reset_cluster_figures() override {
    const std::scoped_lock lock(figures_mutex_);
    at_reset_ = figures_;
  }

  World world_;
  ProxyOptions options_;
  ProcessFacts facts_;
  Control control_;
  ScriptTexts scripts_;
  LaggingShards lagging_shards_;
  AclLog acl_log_;
  TenantMeters tenant_meters_;
  Pause pause_;
  SocketTickets tickets_;
  SerialTaskQueue gatherings_;
  WaitWatch wait_watch_;
  WaitReport waits_{world_.clock};  // of the control loop
  const std::unique_ptr<Timer> waits_timer_ = world_.scheduler.make_timer([this] { report_waits(); });
  TrafficHistory history_;
  const std::unique_ptr<Timer> history_timer_ =
      world_.scheduler.make_timer([this] { gather_traffic(0, std::make_shared<WorkerReport>()); });
  std::vector<std::unique_ptr<Worker>> workers_;
  mutable std::mutex figures_mutex_;
  StoreFigures figures_;
  StoreFigures at_reset_;
  std::atomic<bool> is_stopping_ = false;
  std::unique_ptr<Timer> stop_timer_;
  std::size_t stopping_ = 0;  // workers
  std::function<void()> done_;
  std::function<void()> on_shutdown_request_;
};

Proxy::Proxy(World control, std::vector<World> workers, ProxyOptions options)
    : impl_(std::make_unique<Impl>(control, std::move(workers), std::move(options))) {}
Proxy::~Proxy() = default;
Result<Address> Proxy::start() {
  return impl_->start();
}
void Proxy::stop(std::function<void()> done) {
  impl_->stop(std::move(done));
}
void Proxy::on_shutdown_request(std::function<void()> callback) {
  impl_->on_shutdown_request(std::move(callback));
}
std::uint64_t Proxy::lost_elements() const {
  return impl_->lost_elements();
}
bool Proxy::has_abandoned_waits() const {
  return impl_->has_abandoned_waits();
}

std::vector<TopologyPtr> Proxy::topologies() const {
  return impl_->topologies();
}

}  // namespace ringhold
