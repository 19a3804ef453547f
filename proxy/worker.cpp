#include "proxy/worker.h"

#include <utility>

#include "common/base/limits.h"
#include "common/process/shard_parameters.h"
#include "common/reactor/beat.h"
#include "common/session/client_tracker.h"
#include "proxy/proxy_session.h"

namespace ringhold {

Worker::Worker(World world, Place place, const ProxyOptions& options, WorkerHost& host)
    : world_(world),
      place_(place),
      options_(options),
      host_(host),
      router_(world_,
              RouterOptions{.conns = place.conns,
                            .deadline = options.deadline,
                            .caller = std::string(kWorkerCaller),
                            .scripts = &host.scripts(),
                            .spare_links_within = options.spare_links_within,
                            .tracking_tables = place.count,
                            .lagging_shards = place.lagging_shards,
                            .ordered_pipeline = options.ordered_pipeline},
              topology_),
      slowlog_(place.index, place.count),
      sample_timer_(world_.scheduler.make_timer([this] { sample(); })),
      // Client ids are unique within the process: worker i of n takes every nth, from the ith on.
      next_id_(options.first_client_id + place.index) {
  topology_.on_change = [this](const TopologyPtr& before) {
    // First, since shards take a command's topology as that of the users who have allowed it.
    if (!users_.users_timeout() && has_topology_with_users() &&
        (before == nullptr || before->users != topology()->users))
      take_users_of_topology(/*are_first=*/false);
    if (before != nullptr && before->settings != topology()->settings) {
      memory_raised_until_ =
          may_give_room(*before, *topology()) ? world_.clock.turn_time() + limits::kPingInterval : MonoTime();
    }
    router_.on_topology_changed();
    for (const auto& [id, session] : sessions_) session->on_topology_changed();
    host_.post_topology(topology_.current());
  };
  users_.await_users(options.deadline);
  add_parameters();
}

Worker::~Worker() = default;

// The control loop's users may be older than this worker's topology.
void Worker::adopt(acl::UserSetPtr users, bool are_first) {
  if (!has_topology_with_users()) return replace_users(std::move(users), are_first);
  if (are_first) take_users_of_topology(are_first);
}

void Worker::take_users_of_topology(bool are_first) {
  replace_users(
      std::make_shared<const acl::UserSet>(acl::UserSet::decode(topology()->users, &users_.users())),
      are_first);
}

void Worker::replace_users(acl::UserSetPtr users, bool are_first) {
  users_.replace(std::move(users), are_first, world_.clock);
  for (const auto& [id, session] : sessions_) session->on_users_changed(are_first);
  for (const auto& port : sentinel_ports_) port->on_users_changed(are_first);
}

Result<Address> Worker::listen(const Address& address, Database first_database) {
  const ListenOptions options{options_.connections_max, options_.connections_per_address_max,
                              place_.count > 1};
  ClientPort& port = *client_ports_.emplace_back(std::make_unique<ClientPort>(*this, first_database));
  sample_timer_->start(until_beat(world_.clock.turn_time(), limits::kRateSampleInterval));
  Result<std::unique_ptr<Listener>> listener = world_.network.listen(address, options, port);
  if (!listener) {
    client_ports_.pop_back();
    return listener.error();
  }
  port.listener = std::move(*listener);
  return port.listener->address();
}

Result<Address> Worker::listen_as_sentinel(const Address& address) {
  SentinelPort& port = *sentinel_ports_.emplace_back(std::make_unique<SentinelPort>(world_, users_));
  Result<Address> opened =
      port.listen(address, {options_.connections_max, options_.connections_per_address_max});
  if (!opened) sentinel_ports_.pop_back();
  return opened;
}

void Worker::announce(const std::vector<SentinelMaster>& masters) {
  for (std::size_t i = 0; i < masters.size(); ++i) sentinel_ports_.at(i)->announce(masters[i]);
}

ReplicationFigures Worker::replication_at(const Address& local) const {
  if (!is_replica(local)) return {};
  return {.follows = true, .leader = replica_->master};
}

void Worker::sample() {
  stats_.sample(world_.clock.turn_time(), 0);
  audit_.tick(world_.clock.turn_time());
  if (users_.take_change_of_passwords()) {
    for (const auto& [id, session] : sessions_) session->on_users_changed(/*are_first=*/false);
    for (const auto& port : sentinel_ports_) port->on_users_changed(/*are_first=*/false);
  }
  report_waits();
  sample_timer_->start(until_beat(world_.clock.turn_time(), limits::kRateSampleInterval));
}

void Worker::report_waits() {
  host_.pause().report_waits(waits_, world_.clock.turn_time());
  router_.report_waits(waits_);
  host_.wait_watch().update(place_.index, world_.clock.turn_time(), waits_.take());
}

void Worker::add_parameters() {
  add_common_parameters(config_, slowlog_);
  add_shard_parameters(config_, [this](const std::string& name) {
    return settings_.get(name, topology().get(), host_.cluster_figures());
  });
  config_.add(users_.log().length_parameter());
  config_.add(tracked_keys_parameter(router_.tracked_keys()));
  config_.add(config_fixed("maxclients", [this] { return std::to_string(options_.connections_max); }));
  // Only the data servers keep it: see ProxyAdminCommands::configure_leader_zones.
  config_.add(config_leader_zones([this] { return host_.cluster_figures().leader_zones; },
                                  [](const LeaderZones& /*zones*/) {}));
  config_.add(config_memory(
      "proto-max-bulk-len", [this] { return bulk_bytes_max_; },
      [this](std::uint64_t bytes) { bulk_bytes_max_ = bytes; },
      {.min = limits::kMiB, .max = limits::kBulkBytesMax}));
}

void Worker::accept(std::unique_ptr<Stream> stream, const Address& local, Database first_database,
                    const HttpPages& pages) {
  if (stream->peer().protocol == Protocol::kPeer) return;  // nobody peers with a proxy
  const std::uint64_t id = next_id_;
  next_id_ += place_.count;
  const ServerIdentity& identity = is_replica(local) ? replica_identity_ : identity_;
  const SessionEnvironment environment{
      world_,        users_, identity, stats_,         slowlog_,          turns_, audit_, keys_,
      host_.pause(), *this,  pages,    first_database, host_.event_sink()};
  auto session = std::make_unique<ProxySession>(id, local, std::move(stream), environment, *this);
  ProxySession& made = *session;
  sessions_.emplace(id, std::move(session));
  made.set_bulk_bytes_max(bulk_bytes_max_);
  made.start();
}

void Worker::on_session_closed(RespSession& session) {
  world_.scheduler.defer([this, id = session.client().id] {
    sessions_.erase(id);
    report_if_done();
  });
}

void Worker::visit(std::optional<std::uint64_t> id, Visitor visitor, std::function<void(bool)> done) {
  // The other loops only call the visitor.
  struct Visit {
    Visitor visitor;
    std::function<void(bool)> done;
    std::size_t missing = 0;
    bool any = false;
  };
  std::span<const std::unique_ptr<Worker>> workers = host_.workers();
  if (id) workers = workers.subspan((*id - options_.first_client_id) % workers.size(), 1);
  const auto visit = std::make_shared<Visit>(Visit{std::move(visitor), std::move(done), workers.size()});
  for (const auto& worker : workers) {
    worker->post([this, &worker = *worker, id, visit] {
      post([visit, any = visit_local_sessions(worker.sessions_, id, visit->visitor)] {
        visit->any = visit->any || any;
        if (--visit->missing == 0) visit->done(visit->any);
      });
    });
  }
}

ProxySession* Worker::find_session(std::uint64_t id) {
  const auto found = sessions_.find(id);
  return found == sessions_.end() ? nullptr : found->second.get();
}

void Worker::stop(std::function<void()> done) {
  done_ = std::move(done);
  client_ports_.clear();
  health_port_.close();
  sentinel_ports_.clear();
  for (const auto& [id, session] : sessions_) session->finish();
  report_if_done();
}

void Worker::report_if_done() {
  if (done_ && sessions_.empty()) world_.scheduler.defer(std::exchange(done_, nullptr));
}

WorkerReport Worker::report(const ServerNeeds& needs) {
  WorkerReport report{take_snapshot(needs, stats_, slowlog_, keys_), router_.report()};
  report.own.connected_clients = sessions_.size();
  report.own.tracked_keys = router_.tracked_keys().table().keys();
  report.own.tracked_items = router_.tracked_keys().table().items();
  report.own.network = world_.network.figures();
  if (needs.clients) {
    for (const auto& [id, session] : sessions_) report.own.clients.push_back(session->snapshot());
  }
  return report;
}

void Worker::apply(const ServerEffects& effects) {
  if (effects.reset_stats) stats_.reset();
  if (effects.reset_slowlog) slowlog_.reset(effects.slowlog_of);
  for (const std::uint64_t id : effects.kill_clients) {
    if (ProxySession* session = find_session(id)) session->kill();
  }
  if (effects.unblock) {
    if (ProxySession* session = find_session(effects.unblock->client))
      session->unblock(effects.unblock->with_error);
  }
  if (effects.config_changes.empty()) return;
  // The worker that was asked has checked the values; setting them again there is harmless.
  (void)config_.set(effects.config_changes);
  for (const auto& [id, session] : sessions_) session->set_bulk_bytes_max(bulk_bytes_max_);
}

}  // namespace ringhold
