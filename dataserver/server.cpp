#include "dataserver/server.h"

#include <map>
#include <set>
#include <utility>

#include "cluster/peer/relay.h"
#include "cluster/raft_io/peer_acceptor.h"
#include "common/base/limits.h"
#include "common/process/run_id.h"
#include "common/reactor/beat.h"
#include "common/reactor/drop_stream.h"
#include "common/reactor/wait_report.h"
#include "common/session/client_tracker.h"
#include "common/session/health_port.h"
#include "dataserver/archive/archive_commands.h"
#include "dataserver/blocking/blocked_clients.h"
#include "dataserver/blocking/replica_acks.h"
#include "dataserver/commands/own_limits.h"
#include "dataserver/derived_bound.h"
#include "dataserver/dispatch/forwarder.h"
#include "dataserver/housekeeping.h"
#include "dataserver/membership/authority.h"
#include "dataserver/membership/bootstrap_search.h"
#include "dataserver/membership/joiner.h"
#include "dataserver/membership/new_group.h"
#include "dataserver/migration/slot_importer.h"
#include "dataserver/migration/slot_migrator.h"
#include "dataserver/pubsub/channel_registry.h"
#include "dataserver/pubsub/command_monitor.h"
#include "dataserver/pubsub/key_tracking.h"
#include "dataserver/pubsub/keyspace_notifications.h"
#include "dataserver/pubsub/publisher.h"
#include "dataserver/session/data_session.h"
#include "dataserver/session/parameters.h"
#include "dataserver/session/peer_session.h"
#include "dataserver/session/script_reports.h"
#include "dataserver/session/server_info.h"
#include "dataserver/session/server_settings.h"
#include "dataserver/session/shutdown_command.h"
#include "dataserver/shard/cache_shard.h"
#include "dataserver/shard/durable_shard.h"
#include "dataserver/transactions/coordinator.h"

namespace ringhold {

// Constructs the parts, connects them, and owns the connections.
class DataServer::Impl final : private AcceptHandler,
                               private DataSessionHost,
                               private AdminCommands::Host,
                               private ShardObserver {
 public:
  Impl(World world, DataServerOptions options) : world_(world), options_(std::move(options)) {
    ProcessFacts& facts = process_.facts;
    facts.kind = "dataserver";
    facts.version = RINGHOLD_VERSION;
    facts.build_id = options_.build_id;
    facts.run_id = make_run_id(world.rng);
    facts.shard = options_.name;
    facts.started_at = world.clock.turn_time();
    facts.started_wall_ms = world.clock.wall_ms();
    facts.clients_max = options_.connections_max;
    facts.zone = options_.zone;
    identity_.zone = options_.zone;
    process_.leader_zones = options_.leader_zones;
    if (!options_.name.empty()) identity_.mode = "cluster";
    process_.settings = &settings_;
    if (cache_ != nullptr) cache_->on_identity_changed([this] { settings_.refresh(); });
    add_parameters(process_, options_, shard_);
    process_.config.add(tracked_keys_parameter(forwarder_.router().tracked_keys()));
    process_.config.add(derived_bound_.parameter());
    process_.config.add(process_.acl_log.length_parameter());
    report_script_calls(shard_, process_, world_.clock, [this](std::uint64_t id) {
      const auto found = sessions_.find(id);
      return found != sessions_.end() ? &found->second->client() : nullptr;
    });
    dispatcher_.on_tracked = [this](Call& call, Origin from) {
      tracking_.on_command(call, from.tracking, from.client, from.link);
    };

    // Peers learn of a change before their held requests are returned, and waiting commands resume last.
    std::vector<ShardObserver*>& observers = shard_.observers().all;
    observers = {&forwarder_, &migrator_,  this,          &control_,       &blocked_,     &channels_,
                 &tracking_,  &publisher_, &coordinator_, &shard_.locks(), &backpressure_};
    if (joiner_ != nullptr) observers.insert(observers.begin(), joiner_.get());
    topology_.on_change = [this](const TopologyPtr& before) { adopt_topology(before); };
  }

  // Snapshots that are being read belong to the replica, which the Joiner closes.
  ~Impl() override { archive_.release_all(); }

  Result<Address> start(const std::function<void(const Result<void>&)>& ready) {
    derived_bound_.start();
    if (const Result<void> read = settings_.start(); !read) return read.error();
    if (backups_ != nullptr) {
      const Result<void> restored = backups_->restore([this] { return process_.stats.traffic().commands; });
      if (!restored) return restored.error();
    }
    if (has_all_keys()) derived_bound_.follow_keys();
    if (const Result<void> started =
            backups_ != nullptr ? users_.start(backups_->topology(), backups_->own_users()) : users_.start();
        !started)
      return started.error();
    const ListenOptions listen{.connections_max = options_.connections_max,
                               .connections_per_address_max = options_.connections_per_address_max,
                               .extra_links = limits::kExtraLinksMax};
    Result<std::unique_ptr<Listener>> listener = world_.network.listen(options_.addr, listen, *this);
    if (!listener) return listener.error();
    listener_ = std::move(*listener);
    if (options_.health_addr) {
      if (const Result<void> opened = health_port_.listen(world_.network, *options_.health_addr); !opened)
        return opened.error();
    }
    process_.facts.addr = listener_->address();
    process_.facts.advertise = options_.advertise.value_or(listener_->address());
    shard_.placement().set_self(process_.facts.advertise);
    if (events_ != nullptr) events_->log().set_name("data server " + process_.facts.advertise.text());
    process_.usage.sample(*options_.probe, options_.process_memory, world_.clock.turn_time());
    schedule_tick();
    if (cache_ != nullptr) cache_->follow_clock(/*sends_keys=*/false);
    if (backups_ != nullptr) backups_->begin();
    settings_.refresh();
    if (topology_.remembered() != nullptr) identity_.mode = "cluster";
    const auto report = [this, ready](const Result<void>& outcome) {
      if (outcome && replica() != nullptr) users_.offer_last_topology(replica()->identity().shard);
      if (outcome && (replica() != nullptr || cache_ != nullptr) && topology_.newest() == nullptr)
        users_.keep_users_of_start();
      if (outcome && events_ != nullptr && options_.is_durable()) events_->open_file(options_.data_dir);
      if (ready) ready(outcome);
    };
    joiner_ != nullptr ? joiner_->start(report) : world_.scheduler.post([report] { report({}); });
    return process_.facts.addr;
  }

  void stop(std::function<void()> done) {
    stopped_ = std::move(done);
    if (joiner_ == nullptr) return finish_sessions();
    // The other replicas continue, and clients need not wait for an election.
    joiner_->transfer_leadership([this] { finish_sessions(); });
  }

  Replica* replica() const { return durable_ != nullptr ? durable_->replica() : nullptr; }
  // Precondition: there is no topology.
  bool is_standalone() const {
    const raft::Core* core = replica() != nullptr ? replica()->core() : nullptr;
    return shard_.placement().ownership().count() > 0 &&
           (core == nullptr || core->membership().members().size() == 1);
  }
  Housekeeping& housekeeping() { return housekeeping_; }
  const BackupJob* backup_job() const { return backups_ != nullptr ? backups_->job() : nullptr; }
  bool has_unsaved_changes() const { return backup_job() != nullptr && backups_->has_unsaved_changes(); }

  // --- events ---

  void adopt_topology(const TopologyPtr& before) {
    users_.on_topology_changed();
    shard_.placement().record_users(before);
    shard_.adopt_topology(before);
    settings_.refresh();
    identity_.mode = "cluster";
    update_role();
    control_.announce_topology(before);
    if (before != nullptr && before->users != topology_.current()->users) {
      for (const auto& [id, peer] : peers_) peer->on_tenants_changed();
    }
    for (const auto& [id, session] : sessions_) session->on_topology_changed();
    if (joiner_ != nullptr) joiner_->apply_new_topology();
  }

  void adopt_users(const acl::UserSetPtr& users, bool are_first) {
    process_.users.replace(users, are_first, world_.clock);
    for (const auto& [id, session] : sessions_) session->on_users_changed(are_first);
  }

  void on_leader_changed() override {
    update_role();
    shard_.placement().log_topology(shard_.identity());
  }

  void on_fault(const std::string& why) override {
    if (fault_) fault_(why);
  }

  void update_role() { identity_.role = shard_.follows() ? "replica" : "master"; }

  void resume_sessions() {
    backpressure_.resume_in_turn(sessions_, first_session_);
    backpressure_.resume_in_turn(peers_, first_peer_);
  }

  void schedule_tick() {
    tick_timer_->start(until_beat(world_.clock.turn_time(), limits::kHousekeepingInterval));
  }

  void tick() {
    schedule_tick();
    load_.sample();
    if (has_all_keys()) derived_bound_.follow_keys();
    // In a cluster, the clients of other processes go on writing.
    housekeeping_.pause_expiry(process_.pause.holds_writes(world_.clock.turn_time()) &&
                               topology_.current() == nullptr);
    housekeeping_.tick();
    process_.stats.sample(world_.clock.turn_time(), shard_.store().used_bytes());
    process_.audit.tick(world_.clock.turn_time());
    if (process_.users.take_change_of_passwords()) {
      for (const auto& [id, session] : sessions_) session->on_users_changed(/*are_first=*/false);
    }
    if (replica() != nullptr) replica()->tick();
    // A server that has just started may not know the clocks of the others yet.
    if (durable_ != nullptr && shard_.leads()) shard_.clock().check_skew();
    if (cache_ != nullptr) cache_->follow_clock(migrator_.sends_keys());
    if (backups_ != nullptr) backups_->tick();
    coordinator_.tick();
    shard_.locks().tick();
    migrator_.tick();
    archive_.tick();
    process_.copy = archive_.progress();
    process_.usage.sample(*options_.probe, options_.process_memory, world_.clock.turn_time());
    process_.usage.set_copied(coordinator_.large_copy());
    process_.usage.set_locking_script(coordinator_.locking_script());
    if (const ShardBackups* backups = shard_.backups())
      process_.usage.set_backup_failure(backups->state().failure);
    if (events_ != nullptr) events_->tick();
    update_role();
    shard_.placement().log_topology(shard_.identity());
    control_.tick();
    forwarder_.on_members_changed();
    forwarder_.pass_on_cluster_hosts();
    std::erase_if(with_slow_replies_, [this](std::uint64_t id) { return !sessions_.contains(id); });
    for (const std::uint64_t id : with_slow_replies_) sessions_.at(id)->report_held();
    if (joiner_ != nullptr) joiner_->tick();
    bootstrap_search_.tick();
    settings_.tick();
    if (shutdown_command_.discards() && listener_ == nullptr) stop_if_done();
    report_waits();
  }

  // Returns false while the store lacks keys that it is about to get from its log, a snapshot or a restore.
  bool has_all_keys() {
    if (shard_.state().loader().restricts()) return false;
    return cache_ != nullptr || (replica() != nullptr && why_not_caught_up().empty());
  }

  void report_waits() {
    process_.pause.report_waits(waits_, world_.clock.turn_time());
    process_.links.report_waits(waits_);
    users_.report_waits(waits_);
    settings_.report_waits(waits_);
    if (options_.report_file_waits) options_.report_file_waits(waits_);
    forwarder_.router().report_waits(waits_);
    shard_.work().report_waits(waits_);
    authority_.report_waits(waits_);
    backpressure_.report_waits(waits_);
    migrator_.report_waits(waits_);
    coordinator_.report_waits(waits_);
    shard_.locks().report_waits(waits_);
    if (backups_ != nullptr) backups_->report_waits(waits_);
    if (joiner_ != nullptr) joiner_->report_waits(waits_);
    if (replica() != nullptr) replica()->report_waits(waits_);
    process_.waits.update(/*loop=*/0, world_.clock.turn_time(), waits_.take());
  }

  // --- connections ---

  void on_accept(std::unique_ptr<Stream> stream) override {
    if (stream->peer().protocol == Protocol::kPeer) return peer_acceptor_.take(std::move(stream));
    accept_client(std::move(stream), {});
  }

  void accept_client(std::unique_ptr<Stream> stream, const HttpPages& pages) {
    const std::uint64_t id = next_id_++;
    const SessionEnvironment environment{
        world_,           process_.users, identity_,      process_.stats,
        process_.slowlog, process_.turns, process_.audit, process_.key_sample,
        process_.pause,   *this,          pages,          {},
        events_.get()};
    DataSessionHost& host = *this;
    const auto& session = sessions_[id] = std::make_unique<DataSession>(
        id, process_.facts.addr, std::move(stream), environment, options_.reads, shard_, dispatcher_,
        backpressure_, forwarder_, channels_, info_, admin_, host);
    session->set_bulk_bytes_max(bulk_bytes_max());
    session->start();
  }

  // From another replica of this shard.
  void accept_replica(std::unique_ptr<Stream> stream) {
    if (replica() == nullptr) return drop_stream(world_.scheduler, std::move(stream));
    replica()->accept(std::move(stream));
  }

  // From a process that cannot reach another replica of this shard.
  void accept_relay(std::unique_ptr<Stream> stream) {
    if (replica() == nullptr || relays_.size() >= limits::kRelaysMax)
      return drop_stream(world_.scheduler, std::move(stream));
    const std::uint64_t id = next_id_++;
    relays_[id] = std::make_unique<Relay>(
        world_, std::move(stream),
        [this](const std::string& address) { return shard_.members()->find_at(address) != nullptr; },
        [this, id] { world_.scheduler.defer([this, id] { relays_.erase(id); }); });
    relays_[id]->start();
  }

  void accept_peer(std::unique_ptr<Stream> stream) {
    // It was accepted just before the server began to stop, too late for its session to be ended in order.
    if (listener_ == nullptr) return drop_stream(world_.scheduler, std::move(stream));
    const std::uint64_t id = next_id_++;
    const PeerSession::Parts parts{shard_, dispatcher_,  backpressure_, blocked_, channels_,
                                   acks_,  coordinator_, control_,      process_, publisher_};
    peers_[id] = std::make_unique<PeerSession>(id, std::move(stream), world_, parts,
                                               [this, id] { remove_later(peers_, id); });
    peers_[id]->resume();
  }

  void on_slow_reply(DataSession& session) override { with_slow_replies_.insert(session.client().id); }
  void on_session_closed(RespSession& session) override { remove_later(sessions_, session.client().id); }

  void visit(std::optional<std::uint64_t> id, Visitor visitor, std::function<void(bool)> done) override {
    world_.scheduler.post([this, id, visitor = std::move(visitor), done = std::move(done)] {
      done(visit_local_sessions(sessions_, id, visitor));
    });
  }

  void invalidate(std::uint64_t link, std::string_view keys) {
    if (link == KeyTracking::kDirectClientsLink)
      return forwarder_.router().tracked_keys().on_invalidations(keys);
    if (const auto peer = peers_.find(link); peer != peers_.end()) peer->second->invalidate(keys);
  }

  // Later, because the session is inside one of its callbacks.
  template <typename Sessions>
  void remove_later(Sessions& sessions, std::uint64_t id) {
    world_.scheduler.defer([this, &sessions, id] {
      sessions.erase(id);
      stop_if_done();
    });
  }

  // --- commands about the server ---

  void request_shutdown(const ShutdownOptions& options, const ShutdownDone& done) override {
    shutdown_command_.execute(options, done);
  }

  UserKeeper& user_keeper() override { return users_; }

  void invite(const Address& invitee, Invitation::Done done) override {
    joiner_->members().invite(invitee, std::move(done));
  }

  std::string why_not_caught_up() const override {
    return joiner_ != nullptr ? joiner_->why_not_caught_up() : "";
  }

  WorkerSnapshot snapshot(const ServerNeeds& needs) override {
    WorkerSnapshot snapshot = take_snapshot(needs, process_.stats, process_.slowlog, process_.key_sample);
    snapshot.connected_clients = sessions_.size();
    snapshot.tracked_keys = forwarder_.router().tracked_keys().table().keys();
    snapshot.tracked_items = forwarder_.router().tracked_keys().table().items();
    snapshot.network = world_.network.figures();
    if (needs.clients) {
      for (const auto& [id, session] : sessions_) snapshot.clients.push_back(session->snapshot());
    }
    return snapshot;
  }

  void apply(const ServerEffects& effects) override {
    if (effects.reset_stats) {
      process_.stats.reset();
      shard_.store().reset_stats();
    }
    if (effects.reset_slowlog) process_.slowlog.reset(effects.slowlog_of);
    for (const std::uint64_t id : effects.kill_clients) {
      if (const auto found = sessions_.find(id); found != sessions_.end()) found->second->kill();
    }
    if (effects.unblock) {
      if (const auto found = sessions_.find(effects.unblock->client); found != sessions_.end())
        found->second->unblock(effects.unblock->with_error);
    }
    if (effects.config_changes.empty()) return;
    for (const auto& [id, session] : sessions_) session->set_bulk_bytes_max(bulk_bytes_max());
  }

  // A durable shard refuses a value beyond its own limit with an ordinary error, and the connection stays open.
  // The payload of RESTORE may be a little larger than that limit.
  std::size_t bulk_bytes_max() {
    const Store& store = shard_.store();
    const bool is_own = shard_.is_durable() && has_own_string_limit(store);
    return is_own ? limits::kBulkBytesMax : store.options().value_bytes_max;
  }

  // --- stopping ---

  void finish_sessions() {
    listener_.reset();
    health_port_.close();
    relays_.clear();
    if (events_ != nullptr) events_->send_now();
    // Sessions end one after the other; each removes itself.
    for (const auto& [id, session] : sessions_) session->finish();
    for (const auto& [id, peer] : peers_) peer->finish();
    stop_if_done();
  }

  void stop_if_done() {
    const bool abandons_script = shutdown_command_.discards() && shard_.work().is_long();
    if (!stopped_ || (!abandons_script && (!sessions_.empty() || !peers_.empty()))) return;
    std::function<void()> done = std::exchange(stopped_, nullptr);
    archive_.release_all();
    if (events_ != nullptr && options_.is_durable()) return events_->finish(std::move(done));
    housekeeping_.stop_expiry();
    backup_job() != nullptr ? backups_->finish(done) : world_.scheduler.defer(std::move(done));
  }

  World world_;
  const DataServerOptions options_;

  // The parts, each after those that it uses. Exactly one of the two shards exists.
  const std::unique_ptr<DurableShard> durable_ =
      options_.is_durable() ? std::make_unique<DurableShard>(world_, options_) : nullptr;
  const std::unique_ptr<CacheShard> cache_ =
      options_.is_durable() ? nullptr : std::make_unique<CacheShard>(world_, options_);
  LocalShard& shard_ = durable_ != nullptr ? static_cast<LocalShard&>(*durable_) : *cache_;
  CacheBackups* const backups_ = cache_ != nullptr ? cache_->backups() : nullptr;
  TopologyHolder& topology_ = shard_.placement().topology();
  const std::unique_ptr<ServerEvents> events_ =
      options_.keeps_events ? std::make_unique<ServerEvents>(world_, shard_) : nullptr;
  ProcessState process_{world_, *options_.authenticator, events_.get()};
  UserKeeper users_{
      world_,
      topology_,
      {.file = options_.acl_file,
       .last_users = options_.is_durable()          ? options_.data_dir + "/users"
                     : options_.backup_file.empty() ? ""
                                                    : options_.backup_file + ".users",
       .is_standalone = [this] { return is_standalone(); },
       .on_users = [this](const acl::UserSetPtr& users, bool are_first) { adopt_users(users, are_first); },
       .on_own_users =
           [this](const std::string& users) {
             if (backups_ != nullptr) backups_->set_own_users(users);
           },
       .events = events_.get(),
       .is_cache = !options_.is_durable(),
       .passwords = options_.authenticator}};
  DerivedBound derived_bound_{world_, options_, shard_};
  LoadGauge load_{process_.stats, shard_.store()};
  Housekeeping housekeeping_{world_, shard_, load_, options_.reclaims_memory};
  Forwarder forwarder_{world_, options_, shard_};
  Backpressure backpressure_{shard_, [this] { resume_sessions(); }};
  ArchiveCommands archive_{world_, shard_, durable_.get()};
  Dispatcher dispatcher_{world_.clock, shard_, backpressure_, archive_};
  Authority authority_{world_,
                       shard_,
                       durable_.get(),
                       {[this](Topology first, std::function<void(bool)> done) {
                          joiner_->bootstrap_cluster(std::move(first), std::move(done));
                        },
                        [this] { return control_.least_peer_level(); }}};
  SlotMigrator migrator_{world_, shard_, authority_, load_};
  SlotImporter importer_{world_.clock, shard_};
  BlockedClients blocked_{world_, shard_, dispatcher_};
  ReplicaAcks acks_{world_.scheduler, shard_};
  ChannelRegistry channels_{world_, shard_};
  KeyspaceNotifications notifications_{world_.scheduler, shard_, channels_};
  ServerSettings settings_{world_, options_, shard_, durable_.get(), notifications_};
  KeyTracking tracking_{world_.scheduler, shard_, channels_,
                        [this](std::uint64_t link, std::string_view keys) { invalidate(link, keys); }};
  CommandMonitor monitor_{world_, shard_, channels_, dispatcher_};
  Publisher publisher_{world_, shard_, forwarder_, options_.deadline};
  Coordinator coordinator_{world_, shard_, forwarder_.router()};
  const std::unique_ptr<Joiner> joiner_ =
      durable_ != nullptr ? std::make_unique<Joiner>(world_, options_, *durable_) : nullptr;
  BootstrapSearch bootstrap_search_{world_, topology_, authority_};
  std::unique_ptr<NewGroup> new_group_;  // for --force-new-group
  ServerInfo info_{world_.clock, shard_, durable_.get(), forwarder_, process_};
  AdminCommands admin_{world_.clock, options_, shard_, durable_.get(), forwarder_, process_, info_, *this};
  PeerControl control_{options_,   shard_,        durable_.get(), process_, info_,
                       authority_, joiner_.get(), migrator_,      importer_};

  ServerIdentity identity_{.mode = "standalone", .kind = "dataserver"};
  WaitReport waits_{world_.clock};
  const std::unique_ptr<Timer> tick_timer_ = world_.scheduler.make_timer([this] { tick(); });
  std::function<void()> shutdown_;
  ShutdownCommand shutdown_command_{shard_, backups_, [this] {
                                      if (shutdown_) shutdown_();
                                    }};
  std::function<void(const std::string& why)> fault_;
  std::function<void()> stopped_;

  PeerAcceptor peer_acceptor_{
      world_,
      {.raft = [this](std::unique_ptr<Stream> stream) { accept_replica(std::move(stream)); },
       .relay = [this](std::unique_ptr<Stream> stream) { accept_relay(std::move(stream)); },
       .other = [this](std::unique_ptr<Stream> stream) { accept_peer(std::move(stream)); }}};
  std::unique_ptr<Listener> listener_;
  HealthPort health_port_{[this](std::unique_ptr<Stream> stream, const HttpPages& pages) {
    accept_client(std::move(stream), pages);
  }};
  std::uint64_t next_id_ = options_.first_client_id;
  std::map<std::uint64_t, std::unique_ptr<DataSession>> sessions_;
  std::set<std::uint64_t> with_slow_replies_;  // sessions that have had one
  std::map<std::uint64_t, std::unique_ptr<PeerSession>> peers_;
  std::map<std::uint64_t, std::unique_ptr<Relay>> relays_;
  std::uint64_t first_session_ = 0;  // to resume next time
  std::uint64_t first_peer_ = 0;
};

DataServer::DataServer(World world, DataServerOptions options)
    : impl_(std::make_unique<Impl>(world, std::move(options))) {}
DataServer::~DataServer() = default;
Result<Address> DataServer::start(const std::function<void(const Result<void>&)>& ready) {
  return impl_->start(ready);
}
void DataServer::stop(std::function<void()> done) {
  impl_->stop(std::move(done));
}
void DataServer::on_fault(std::function<void(const std::string& why)> callback) {
  impl_->fault_ = std::move(callback);
}
void DataServer::on_shutdown_request(std::function<void()> callback) {
  impl_->shutdown_ = std::move(callback);
}
void DataServer::force_new_group(const std::string& confirmation,
                                 std::function<void(const Result<std::string>&)> done) {
  impl_->new_group_ = std::make_unique<NewGroup>(impl_->world_.scheduler, impl_->options_,
                                                 impl_->durable_.get(), confirmation, std::move(done));
}
void DataServer::shut_down(const ShutdownOptions& options, const ShutdownDone& done) {
  impl_->request_shutdown(options, done);
}
bool DataServer::has_long_script() const {
  return impl_->shard_.work().is_long();
}
bool DataServer::is_discarding() const {
  return impl_->shutdown_command_.discards();
}
bool DataServer::is_lone_replica() const {
  const raft::Core* core = impl_->replica() != nullptr ? impl_->replica()->core() : nullptr;
  return core != nullptr && core->membership().members().size() == 1;
}
Id128 DataServer::shard_id() const {
  return impl_->shard_.identity().shard;
}
void DataServer::relocate_blocks(std::size_t steps) {
  impl_->housekeeping().relocate_blocks(steps);
}
void DataServer::set_level_of_cache(ReleaseLevel level) {
  impl_->shard_.state().set_level(level);
}
std::uint64_t DataServer::backup_bytes() const {
  return impl_->backup_job() != nullptr ? impl_->backup_job()->handled_bytes() : 0;
}
bool DataServer::has_unsaved_changes() const {
  return impl_->has_unsaved_changes();
}
TopologyPtr DataServer::topology() const {
  return impl_->topology_.current();
}
std::uint64_t DataServer::lost_elements() const {
  return impl_->forwarder_.router().lost_elements();
}
DataServer::ReplicaView DataServer::replica() const {
  LocalShard& shard = impl_->shard_;
  const Replica* replica = impl_->replica();
  if (replica == nullptr || replica->core() == nullptr)
    return {.store = &shard.store(), .locks = &shard.state().locks()};
  return {replica->core(),
          &shard.store(),
          replica->log_time(),
          shard.state().records().bytes(),
          replica->log_level(),
          &shard.state().moves(),
          shard.placement().is_handing_over(),
          replica->consistency().differences,
          replica->snapshot_figures().unreadable,
          &replica->state(),
          &shard.state().locks()};
}

}  // namespace ringhold
