#include "dataserver/server.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "cluster/peer/relay.h"
#include "cluster/raft_io/peer_acceptor.h"
#include "common/base/limits.h"
#include "common/base/log.h"
#include "common/reactor/beat.h"
#include "common/reactor/drop_stream.h"
#include "dataserver/housekeeping.h"
#include "dataserver/membership/bootstrap_search.h"
#include "dataserver/membership/joiner.h"
#include "dataserver/membership/new_group.h"
#include "dataserver/node.h"
#include "dataserver/session/data_session.h"
#include "dataserver/session/parameters.h"
#include "dataserver/session/peer_session.h"
#include "dataserver/session/server_info.h"

namespace ringhold {

class DataServer::Impl final : private AcceptHandler,
                               private DataSessionHost,
                               private AdminCommands::Host,
                               private PeerSessionHost {
 public:
  Impl(World world, DataServerOptions options)
      : node_(world, std::move(options)),
        housekeeping_(world, node_.shard, node_.load),
        tick_timer_(world.scheduler.make_timer([this] { tick(); })),
        peer_acceptor_(world,
                       {.raft = [this](std::unique_ptr<Stream> stream) { take_replica(std::move(stream)); },
                        .relay = [this](std::unique_ptr<Stream> stream) { take_relay(std::move(stream)); },
                        .other = [this](std::unique_ptr<Stream> stream) { take_peer(std::move(stream)); }}) {
    if (node_.is_durable()) {
      enrolment_ = std::make_unique<Joiner>(world, node_.options, *node_.durable);
      auto& observers = node_.shard.observers().all;
      observers.insert(observers.begin(), enrolment_.get());
      node_.found_cluster = [this](Topology topology, std::function<void(bool)> done) {
        enrolment_->bootstrap_cluster(std::move(topology), std::move(done));
      };
    }
    add_parameters(node_.process, node_.options, node_.shard, node_.key_events);
    node_.topology.on_change = [this](const TopologyPtr& before) {
      node_.shard.on_topology_changed(before);
      identity_.mode = "cluster";
      note_role();
      // If all showed it to all, a proxy would be sent every topology by each of 1,000 servers. It has it
      // from the shard that decides; if not, its next ping says so.
      const bool is_first = node_.authority.has_made_topology(before);
      for (const auto& [id, peer] : peers_) is_first ? peer->show_topology() : peer->report();
      for (const auto& [id, session] : sessions_) session->on_topology_changed();
      if (enrolment_ != nullptr) enrolment_->follow_topology();
    };
    node_.on_leadership = [this] {
      note_role();
      node_.shard.placement().log_topology(node_.identity());
      for (const auto& [id, peer] : peers_) peer->show_leader();
    };
    node_.on_join = [this](const JoinMessage& join) {
      if (enrolment_ != nullptr) enrolment_->members().on_join(join);
    };
    node_.on_invite = [this](const std::string& address) {
      if (enrolment_ != nullptr) enrolment_->on_invite(address);
    };
    node_.older_caller = [this](ReleaseLevel level) {
      const auto old = std::find_if(peers_.begin(), peers_.end(), [level](const auto& item) {
        return item.second->has_greeted() && item.second->peer_level() < level;
      });
      return old == peers_.end() ? std::string() : old->second->name();
    };
    if (!node_.options.name.empty()) identity_.mode = "cluster";
    node_.on_load = [this] { note_load(); };
    node_.on_room = [this] {
      node_.backpressure.resume_in_turn(sessions_, room_for_session_);
      node_.backpressure.resume_in_turn(peers_, room_for_peer_);
    };
  }

  Result<Address> start(const std::function<void(const Result<void>&)>& ready) {
    if (backups_ != nullptr) {
      const Result<void> restored = backups_->restore([this] { return node_.stats.traffic().commands; });
      if (!restored) return restored.error();
    }
    const ListenOptions listen{node_.options.connections_max, node_.options.connections_per_address_max};
    Result<std::unique_ptr<Listener>> listener = world().network.listen(node_.options.addr, listen, *this);
    if (!listener) return listener.error();
    listener_ = std::move(*listener);
    local_ = listener_->address();
    node_.shard.placement().set_self(node_.options.advertise.value_or(local_));
    node_.facts.addr = local_;
    node_.facts.advertise = node_.self;
    if (backups_ != nullptr) backups_->remember_topology();
    if (node_.topology.remembered() != nullptr) identity_.mode = "cluster";
    schedule_tick();
    if (backups_ != nullptr) backups_->start_timer();
    const auto tell = [ready](const Result<void>& outcome) {
      if (ready) ready(outcome);
    };
    if (enrolment_ != nullptr) {
      enrolment_->start(tell);
    } else {
      world().scheduler.post([tell] { tell({}); });
    }
    return local_;
  }

  void stop(std::function<void()> done) {
    done_ = std::move(done);
    if (enrolment_ == nullptr) return finish_sessions();
    // The other replicas continue, and clients need not wait for an election.
    enrolment_->transfer_leadership([this] { finish_sessions(); });
  }

  void finish_sessions() {
    listener_.reset();
    relays_.clear();
    // Sessions end one after the other; each removes itself.
    for (const auto& [id, session] : sessions_) session->finish();
    for (const auto& [id, peer] : peers_) peer->finish();
    report_if_done();
  }

  void on_shutdown_request(std::function<void()> callback) {
    node_.on_shutdown_request = std::move(callback);
  }
  void on_fault(std::function<void(const std::string&)> callback) { node_.on_stop = std::move(callback); }
  TopologyPtr topology() const { return node_.topology.current(); }
  ReplicaView replica() const {
    if (node_.replica == nullptr || node_.replica->core() == nullptr) return {.store = &node_.store};
    return {node_.replica->core(),
            &node_.store,
            node_.replica->log_time(),
            node_.shard.state().records().bytes(),
            node_.replica->log_level(),
            node_.moves(),
            node_.shard.placement().is_handing_over(),
            node_.replica->consistency().differences,
            node_.replica->snapshot_figures().unreadable,
            &node_.replica->state()};
  }
  void force_new_group(const std::string& confirmation, NewGroup::Done done) {
    new_group_ = std::make_unique<NewGroup>(world().scheduler, node_.options, node_.durable, confirmation,
                                            std::move(done));
  }
  Id128 shard_id() const { return node_.shard_id(); }
  const BackupJob* backup_job() const { return backups_ != nullptr ? backups_->job() : nullptr; }
  std::uint64_t backup_bytes() const { return backup_job() != nullptr ? backup_job()->handled_bytes() : 0; }
  bool has_unsaved_changes() const {
    return backup_job() != nullptr && backup_job()->figures().changes_since > 0;
  }

 private:
  World& world() { return node_.world; }

  void schedule_tick() {
    tick_timer_->start(until_beat(world().clock.turn_time(), limits::kHousekeepingInterval));
  }

  void tick() {
    schedule_tick();
    node_.load.sample();
    housekeeping_.tick();
    node_.stats.sample(world().clock.turn_time(), node_.store.used_bytes());
    node_.process.audit.tick(world().clock.turn_time());
    if (node_.replica != nullptr) node_.replica->tick();
    // A server that has just started may not know the clocks of the others yet.
    if (node_.leads()) node_.shard.clock().check_skew();
    node_.mover.tick();
    note_role();
    note_load();
    report_if_busy();
    node_.forwarder.on_members_changed();
    std::erase_if(with_slow_replies_, [this](std::uint64_t id) { return !sessions_.contains(id); });
    for (const std::uint64_t id : with_slow_replies_) sessions_.at(id)->report_held();
    if (enrolment_ != nullptr) enrolment_->tick();
    founder_search_.tick();
  }

  void note_role() { identity_.role = node_.follows() ? "replica" : "master"; }

  // Proxies answer some commands by it.
  void note_load() {
    const std::pair<bool, bool> refused{node_.work.is_long(), node_.is_full()};
    if (refused == std::exchange(refused_, refused)) return;
    for (const auto& [id, peer] : peers_) peer->report();
  }

  // The loop runs, so its streams send no busy signal, but commands wait all the same.
  void report_if_busy() {
    if (!node_.work.is_busy() && (node_.replica == nullptr || !node_.replica->awaits_busy_replica())) return;
    for (const auto& [id, peer] : peers_) peer->report_busy();
  }

  void on_accept(std::unique_ptr<Stream> stream) override {
    if (stream->peer().protocol == Protocol::kPeer) return peer_acceptor_.take(std::move(stream));
    const std::uint64_t id = next_id_++;
    const SessionEnvironment environment{
        node_.world,         *node_.options.authenticator, identity_, node_.stats, node_.slowlog, node_.turns,
        node_.process.audit, node_.process.key_sample,     *this,     {}};
    auto session = std::make_unique<DataSession>(id, local_, std::move(stream), environment,
                                                 node_.options.reads, node_.shard, node_.dispatcher,
                                                 node_.backpressure, node_.forwarder, node_.channels,
                                                 node_.info, admin_, static_cast<DataSessionHost&>(*this));
    DataSession& made = *session;
    sessions_.emplace(id, std::move(session));
    made.set_bulk_bytes_max(node_.store.options().value_bytes_max);
    made.start();
  }

  // Another replica of this shard.
  void take_replica(std::unique_ptr<Stream> stream) {
    if (node_.replica != nullptr) {
      node_.replica->accept(std::move(stream));
    } else {
      drop_stream(world().scheduler, std::move(stream));
    }
  }

  // A process that cannot reach another replica of this shard.
  void take_relay(std::unique_ptr<Stream> stream) {
    if (node_.replica == nullptr || relays_.size() >= limits::kRelaysMax)
      return drop_stream(world().scheduler, std::move(stream));
    const std::uint64_t id = next_id_++;
    auto relay = std::make_unique<Relay>(
        world(), std::move(stream),
        [this](const std::string& address) { return node_.shard.members()->find_at(address) != nullptr; },
        [this, id] { world().scheduler.defer([this, id] { relays_.erase(id); }); });
    Relay& made = *relay;
    relays_.emplace(id, std::move(relay));
    made.start();
  }

  void take_peer(std::unique_ptr<Stream> stream) {
    // It was accepted just before the server began to stop, too late for its session to be ended in order.
    if (listener_ == nullptr) return drop_stream(world().scheduler, std::move(stream));
    const std::uint64_t id = next_id_++;
    auto peer =
        std::make_unique<PeerSession>(id, std::move(stream), node_, static_cast<PeerSessionHost&>(*this));
    PeerSession& made = *peer;
    peers_.emplace(id, std::move(peer));
    made.start();
  }

  void request_shutdown() override {
    if (node_.on_shutdown_request) node_.on_shutdown_request();
  }
  void invite(const Address& invitee, Invitation::Done done) override {
    enrolment_->members().invite(invitee, std::move(done));
  }
  void on_slow_reply(DataSession& session) override { with_slow_replies_.insert(session.client().id); }

  // Both kinds of session call these from inside their own callbacks, so they are destroyed a little later.
  void on_session_closed(RespSession& session) override { destroy_later(sessions_, session.client().id); }
  void on_peer_closed(PeerSession& session) override { destroy_later(peers_, session.id()); }

  template <typename Sessions>
  void destroy_later(Sessions& sessions, std::uint64_t id) {
    world().scheduler.defer([this, &sessions, id] {
      sessions.erase(id);
      report_if_done();
    });
  }

  void drop_older(const PeerSession& session) override {
    for (const auto& [id, other] : peers_) {
      if (other.get() != &session && other->link() == session.link() &&
          other->link_generation() < session.link_generation()) {
        other->drop();
      }
    }
  }

  WorkerSnapshot snapshot(const ServerNeeds& needs) override {
    WorkerSnapshot snapshot = take_snapshot(needs, node_.stats, node_.slowlog, node_.process.key_sample);
    snapshot.connected_clients = sessions_.size();
    snapshot.network = world().network.figures();
    if (needs.clients) {
      for (const auto& [id, session] : sessions_) snapshot.clients.push_back(session->snapshot());
    }
    return snapshot;
  }

  void apply(const ServerEffects& effects) override {
    if (effects.reset_stats) {
      node_.stats.reset();
      node_.store.reset_stats();
    }
    if (effects.reset_slowlog) node_.slowlog.reset();
    for (const std::uint64_t id : effects.kill_clients) {
      if (const auto found = sessions_.find(id); found != sessions_.end()) found->second->kill();
    }
    if (effects.unblock) {
      if (const auto found = sessions_.find(effects.unblock->client); found != sessions_.end())
        found->second->unblock(effects.unblock->with_error);
    }
    if (!effects.config_changes.empty()) {
      for (const auto& [id, session] : sessions_) {
        session->set_bulk_bytes_max(node_.store.options().value_bytes_max);
      }
    }
  }

  void report_if_done() {
    if (!done_ || !sessions_.empty() || !peers_.empty()) return;
    std::function<void()> done = std::exchange(done_, nullptr);
    has_unsaved_changes() ? backups_->finish(done) : world().scheduler.defer(std::move(done));
  }

  Node node_;
  AdminCommands admin_{node_.world.clock, node_.options, node_.shard, node_.durable,
                       node_.forwarder,   node_.process, node_.info,  *this};
  CacheBackups* const backups_ = node_.cache != nullptr ? node_.cache->backups() : nullptr;
  Housekeeping housekeeping_;
  std::unique_ptr<Timer> tick_timer_;
  PeerAcceptor peer_acceptor_;
  std::unique_ptr<Joiner> enrolment_;  // null: a cache
  BootstrapSearch founder_search_{node_.world, node_.topology, node_.authority};
  std::unique_ptr<NewGroup> new_group_;  // for --force-new-group
  ServerIdentity identity_{.mode = "standalone", .kind = "dataserver"};
  Address local_;
  std::unique_ptr<Listener> listener_;
  std::uint64_t next_id_ = 1;
  std::map<std::uint64_t, std::unique_ptr<DataSession>> sessions_;
  std::set<std::uint64_t> with_slow_replies_;  // sessions that have had one
  std::map<std::uint64_t, std::unique_ptr<PeerSession>> peers_;
  std::pair<bool, bool> refused_{};     // commands on keys, and those that need memory: as peers know it
  std::uint64_t room_for_session_ = 0;  // who is the first to get room next time
  std::uint64_t room_for_peer_ = 0;
  std::map<std::uint64_t, std::unique_ptr<Relay>> relays_;
  std::function<void()> done_;
};

DataServer::DataServer(World world, DataServerOptions options)
    : impl_(std::make_unique<Impl>(world, std::move(options))) {}
DataServer::~DataServer() = default;
Result<Address> DataServer::start(const std::function<void(const Result<void>&)>& ready) {
  return impl_->start(ready);
}
void DataServer::on_fault(std::function<void(const std::string& why)> callback) {
  impl_->on_fault(std::move(callback));
}
void DataServer::force_new_group(const std::string& confirmation,
                                 std::function<void(const Result<std::string>&)> done) {
  impl_->force_new_group(confirmation, std::move(done));
}
Id128 DataServer::shard_id() const {
  return impl_->shard_id();
}
void DataServer::stop(std::function<void()> done) {
  impl_->stop(std::move(done));
}
void DataServer::on_shutdown_request(std::function<void()> callback) {
  impl_->on_shutdown_request(std::move(callback));
}
std::uint64_t DataServer::backup_bytes() const {
  return impl_->backup_bytes();
}
bool DataServer::has_unsaved_changes() const {
  return impl_->has_unsaved_changes();
}
TopologyPtr DataServer::topology() const {
  return impl_->topology();
}
DataServer::ReplicaView DataServer::replica() const {
  return impl_->replica();
}

}  // namespace ringhold
