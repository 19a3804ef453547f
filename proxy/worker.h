// Worker: one loop of the proxy, with its own share of the listening port, client sessions and connection
// pools. Workers share only the immutable topology; everything else goes through Scheduler::post.
//
// Created by Proxy before its loop runs; after that, all members except post_* must be called on the loop's
// thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "cluster/admin/cluster_status.h"
#include "cluster/events/event_reply.h"
#include "cluster/peer/topology_holder.h"
#include "cluster/upstream/router.h"
#include "cluster/users/settings_publisher.h"
#include "cluster/users/user_keeper.h"
#include "common/process/config_table.h"
#include "common/process/server_commands.h"
#include "common/process/wait_watch.h"
#include "common/reactor/wait_report.h"
#include "common/reactor/world.h"
#include "common/session/health_port.h"
#include "common/session/resp_session.h"
#include "proxy/cluster_change.h"
#include "proxy/one_at_a_time.h"
#include "proxy/proxy.h"
#include "proxy/proxy_settings.h"
#include "proxy/sentinel_port.h"
#include "proxy/traffic_history.h"

namespace ringhold {

class ProxySession;
class Worker;

// The figures of one worker, or summed over several.
struct WorkerReport {
  WorkerSnapshot own;
  UpstreamReport upstream;

  void add(WorkerReport other) {
    own.add(std::move(other.own));
    upstream.add(other.upstream);
  }
};

// What workers need from the rest of the proxy. Can be called from any worker's thread.
class WorkerHost {
 public:
  virtual ~WorkerHost() = default;
  // A worker has received a newer topology from a data server.
  virtual void post_topology(TopologyPtr topology) = 0;
  // `answer` is called on `asker`'s loop. `is_fresh`: after Control::refresh_figures.
  virtual void post_status_request(Worker& asker, bool is_fresh,
                                   std::function<void(const ClusterStatus&)> answer) = 0;
  // See Control::change; `answer` is called on `asker`'s loop.
  virtual void post_change(Worker& asker, const ClusterChange& change,
                           std::function<void(const Result<std::string>&)> answer) = 0;
  // See UserKeeper::change; `answer` is called on `asker`'s loop, when all workers have the new users.
  virtual void post_users_change(Worker& asker, std::shared_ptr<const UsersCommand> command,
                                 std::function<void(const std::string& reply)> answer) = 0;
  // See SettingsPublisher; `answer` is called on `asker`'s loop, when all workers have the new settings.
  virtual void post_settings_change(Worker& asker, const SettingValues& values,
                                    SettingsPublisher::Done answer) = 0;
  // `answer` is called on `asker`'s loop, with the reply's JSON.
  virtual void post_events_request(Worker& asker, const events::EventQuery& query,
                                   std::function<void(const std::string&)> answer) = 0;
  // Null if the proxy keeps no events.
  virtual EventSink* event_sink() = 0;
  virtual void post_shutdown_request() = 0;
  virtual bool is_stopping() const = 0;
  virtual const std::vector<std::unique_ptr<Worker>>& workers() const = 0;
  virtual const ProcessFacts& facts() const = 0;
  // Figures of all keys in the cluster, as last reported by the data servers.
  virtual StoreFigures cluster_figures() const = 0;
  // Resets the counters in these figures (CONFIG RESETSTAT).
  virtual void reset_cluster_figures() = 0;
  virtual ScriptTexts& scripts() = 0;
  virtual AclLog& acl_log() = 0;
  virtual TenantMeters& tenant_meters() = 0;
  virtual Pause& pause() = 0;
  // For gathering the reports of all workers, each of which may have a copy of every client's state.
  virtual SerialTaskQueue& gatherings() = 0;
  virtual WaitWatch& wait_watch() = 0;
  virtual const TrafficHistory& history() const = 0;
};

class Worker final : private SessionOwner {
 public:
  // `index` of `count` workers; `conns` links per data server.
  struct Place {
    std::uint32_t index = 0;
    std::uint32_t count = 1;
    std::uint32_t conns = 1;
    LaggingShards* lagging_shards = nullptr;  // shared by all workers, and outlives them
  };

  Worker(World world, Place place, const ProxyOptions& options, WorkerHost& host);
  ~Worker() override;

  // Call it before the loop runs. `first_database`: the initial database of clients that connect to
  // `address`.
  Result<Address> listen(const Address& address, Database first_database = {});
  // Likewise, at one worker.
  Result<void> listen_for_health(const Address& address) {
    return health_port_.listen(world_.network, address);
  }
  Result<Address> listen_as_sentinel(const Address& address);
  // Likewise: what the Sentinel addresses tell, in the order in which they were opened.
  void announce(const std::vector<SentinelMaster>& masters);
  // Likewise, at every worker: from now on, the address that listen() has returned calls itself a replica.
  void pose_as_replica(const Address& address, const Address& master) { replica_ = {address, master}; }

  // From any thread: runs `task` on this worker's loop.
  void post(std::function<void()> task) { world_.scheduler.post(std::move(task)); }

  // --- on this worker's loop ---
  void adopt(TopologyPtr topology) { topology_.offer(std::move(topology)); }
  void adopt(acl::UserSetPtr users, bool are_first);
  void stop(std::function<void()> done);
  WorkerReport report(const ServerNeeds& needs);
  void apply(const ServerEffects& effects);

  World& world() { return world_; }
  WorkerHost& host() { return host_; }
  Router& router() { return router_; }
  // Whether a shard's report that it is full may be from before a CONFIG SET that gave it more memory.
  bool has_just_raised_memory() const { return world_.clock.turn_time() < memory_raised_until_; }
  ConfigTable& config() { return config_; }
  ProxySettings& settings() { return settings_; }
  const UserDirectory& users() const { return users_; }
  const ProxyOptions& options() const { return options_; }
  const TopologyPtr& topology() const { return topology_.current(); }
  // What ROLE and INFO tell the clients of this address.
  ReplicationFigures replication_at(const Address& local) const;

 private:
  // An address on which clients connect.
  struct ClientPort final : AcceptHandler {
    ClientPort(Worker& owner, Database first) : worker(owner), first_database(first) {}
    void on_accept(std::unique_ptr<Stream> stream) override {
      worker.accept(std::move(stream), listener->address(), first_database, worker.options_.pages);
    }

    Worker& worker;
    Database first_database;
    std::unique_ptr<Listener> listener;
  };
  struct ReplicaPose {
    Address address;
    Address master;
  };
  bool is_replica(const Address& local) const { return replica_ && replica_->address == local; }
  void accept(std::unique_ptr<Stream> stream, const Address& local, Database first_database,
              const HttpPages& pages);
  void on_session_closed(RespSession& session) override;
  void visit(std::optional<std::uint64_t> id, Visitor visitor, std::function<void(bool)> done) override;
  // The session with this id, or null.
  ProxySession* find_session(std::uint64_t id);
  void report_if_done();
  bool has_topology_with_users() const { return topology() != nullptr && !topology()->users.empty(); }
  void replace_users(acl::UserSetPtr users, bool are_first);
  void take_users_of_topology(bool are_first);
  void add_parameters();
  void sample();
  void report_waits();

  World world_;
  Place place_;
  const ProxyOptions& options_;
  WorkerHost& host_;
  TopologyHolder topology_;
  Router router_;
  UserDirectory users_{*options_.authenticator, host_.acl_log(), host_.tenant_meters()};
  ServerStats stats_;
  Slowlog slowlog_;
  TurnShare turns_{world_};
  AuditLog audit_;
  KeySample keys_;
  WaitReport waits_{world_.clock};
  ConfigTable config_;
  // Clients need not know Redis Cluster: those that see "cluster" here refuse commands over several slots.
  ServerIdentity identity_{.mode = "standalone", .kind = "proxy"};
  ServerIdentity replica_identity_{.mode = "standalone", .kind = "proxy", .role = "replica"};
  std::uint64_t bulk_bytes_max_ = limits::kBulkBytesMax;
  ProxySettings settings_;
  MonoTime memory_raised_until_{};
  std::vector<std::unique_ptr<ClientPort>> client_ports_;
  HealthPort health_port_{[this](std::unique_ptr<Stream> stream, const HttpPages& pages) {
    accept(std::move(stream), *options_.health_addr, {}, pages);
  }};
  std::vector<std::unique_ptr<SentinelPort>> sentinel_ports_;
  std::optional<ReplicaPose> replica_;
  std::unique_ptr<Timer> sample_timer_;
  std::uint64_t next_id_;
  std::map<std::uint64_t, std::unique_ptr<ProxySession>> sessions_;
  std::function<void()> done_;
};

}  // namespace ringhold
