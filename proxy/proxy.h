// Proxy: workers that serve clients, and a Control that follows servers.json and the cluster's topology. Each
// of them has its own loop, but they may share one; the simulator runs the same class.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/topology/topology.h"
#include "common/base/limits.h"
#include "common/base/result.h"
#include "common/http/plan.h"
#include "common/process/authenticator.h"
#include "common/process/process_probe.h"
#include "common/reactor/world.h"
#include "common/session/shutdown_arguments.h"

namespace ringhold {

class WaitReport;

struct SentinelOptions {
  std::optional<Address> addr;
  std::string name = "mymaster";
  std::optional<Address> master;  // none: this proxy's one-redis address
  // Where the replica listens. None: above the port of `addr`; with `master`, the master is its own replica.
  std::optional<Address> replica;
  std::vector<Address> peers;  // the other sentinels; none: this proxy emulates two
};

struct ProxyOptions {
  Address addr{"127.0.0.1", 9443};
  std::optional<Address> advertise;
  // A second address that behaves like a single Redis server: its database 0 is a whole database.
  std::optional<Address> one_redis;
  SentinelOptions sentinel;  // needs one_redis
  std::optional<Address> health_addr;
  // For how long stop() only reports that the proxy is not ready, so that load balancers can turn away from
  // it.
  std::chrono::milliseconds stop_delay{0};
  std::string servers_file = "cluster/servers.json";
  std::uint32_t conns = 10;  // connections per data server, distributed over the workers
  std::chrono::milliseconds spare_links_within{2000};  // see ShardUpstream
  std::chrono::milliseconds deadline{2000};
  std::uint32_t ordered_pipeline = limits::kOrderedPipelineDefault;  // UINT32_MAX: all

  std::uint32_t connections_max = limits::kConnectionsMax;
  std::uint32_t connections_per_address_max = limits::kConnectionsPerAddressMax;
  std::uint64_t first_client_id = 1;  // see draw_first_client_id
  std::string acl_file;               // empty: none
  std::shared_ptr<const Authenticator> authenticator = std::make_shared<Authenticator>();
  std::shared_ptr<const ProcessProbe> probe = std::make_shared<FixedProcessProbe>();
  // Adds the refused files that the program watches itself. Called on the control loop; may be null.
  std::function<void(WaitReport&)> report_file_waits;
  // Executes SHUTDOWN, on the loop of the worker that has received it. If it is null, see
  // on_shutdown_request.
  ShutdownHandler shut_down;
  HttpPages pages;
  bool keeps_events = false;  // see cluster/events/README.md
};

class Proxy {
 public:
  // `workers` holds one World per worker, at least one; each outlives the Proxy.
  Proxy(World control, std::vector<World> workers, ProxyOptions options);
  ~Proxy();  // like a crash. Precondition: all loops have ended, or they share this thread.
  Proxy(const Proxy&) = delete;
  Proxy& operator=(const Proxy&) = delete;

  // Reads servers.json and listens on every worker. Call it on the control loop's thread before the other
  // loops run. Errors include a missing or invalid file; after the start, such a file is ignored.
  Result<Address> start();
  // Reports that it is not ready, and after stop_delay stops accepting, answers what is in flight and closes;
  // then calls `done` on the control loop.
  void stop(std::function<void()> done);
  void on_shutdown_request(std::function<void()> callback);
  // The topologies that the control part and each worker use now, or null. For the simulator, which has all
  // loops on one thread.
  std::vector<TopologyPtr> topologies() const;
  // Likewise: see Router::report_lost_elements.
  std::uint64_t lost_elements() const;
  // Likewise: see AbandonedWaits.
  bool has_abandoned_waits() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace ringhold
