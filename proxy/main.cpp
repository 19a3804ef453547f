// ringhold-proxy: routes commands to data servers. Everything that it consists of is put together here.
//
// Threads: the main thread runs the control loop (servers.json, topology, certificates, signals); each worker
// thread runs a loop of its own, which serves clients. They are started after everything has been set up, and
// have ended before anything is taken down.
#include <fmt/format.h>
#include <pthread.h>

#include <algorithm>
#include <cstdio>
#include <memory>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "cluster/topology/server_address.h"
#include "common/base/log.h"
#include "common/base/standard_streams.h"
#include "common/cli/command_line.h"
#include "common/cli/memory_budget.h"
#include "common/cli/password_file.h"
#include "common/cli/server_flags.h"
#include "common/loop/cgroup.h"
#include "common/loop/graceful_stop.h"
#include "common/loop/process.h"
#include "common/loop/service_manager.h"
#include "common/loop/signals.h"
#include "common/loop/system_rng.h"
#include "common/net/reactor.h"
#include "common/process/allocator.h"
#include "common/process/process_probe.h"
#include "common/process/run_id.h"
#include "common/tls/certificate_files.h"
#include "common/tls/certificate_reloader.h"
#include "proxy/dashboard.h"
#include "proxy/proxy.h"

namespace ringhold {
namespace {

// Each worker has its own connections to every data server; more would carry too few commands per write.
constexpr unsigned kThreadsDefaultMax = 16;

struct Flags : ServerFlags {
  std::optional<Address> one_redis;
  SentinelOptions sentinel;
  std::string sentinel_peers;  // read into `sentinel`
  std::string servers = "cluster/servers.json";
  std::uint32_t conns = 10;
  CgroupLimits cgroup = read_cgroup_limits();
  std::uint32_t threads =
      std::min({usable_cores(), kThreadsDefaultMax, cgroup.cores != 0 ? cgroup.cores : kThreadsDefaultMax});
  std::string stop_delay = "0s";
};

ProxyOptions options_from(const Flags& flags, std::shared_ptr<const Authenticator> authenticator,
                          std::shared_ptr<const CertificateEnds> certificates) {
  ProxyOptions options;
  options.addr = flags.addr;
  options.advertise = flags.advertise;
  options.one_redis = flags.one_redis;
  options.sentinel = flags.sentinel;
  options.health_addr = flags.health_addr;
  options.stop_delay = *parse_duration(flags.stop_delay);
  options.servers_file = flags.servers;
  options.conns = flags.conns;
  options.deadline = flags.deadline;
  options.connections_per_address_max = flags.connections_per_address_max;
  SystemRng rng;
  options.first_client_id = draw_first_client_id(rng);
  options.acl_file = flags.acl_file;
  options.keeps_events = true;
  options.authenticator = std::move(authenticator);
  options.probe = make_system_process_probe(std::move(certificates));
  options.pages = {.dashboard_file = dashboard_file, .manual_file = manual_file};
  return options;
}

using Workers = std::vector<std::unique_ptr<Reactor>>;

// Stacks count towards `ulimit -d` in full, and a worker needs far less than the usual 8 MB.
void use_small_stacks() {
  pthread_attr_t attributes;
  pthread_attr_init(&attributes);
  pthread_attr_setstacksize(&attributes, limits::kMiB);
  pthread_setattr_default_np(&attributes);
  pthread_attr_destroy(&attributes);
}

// Runs the workers' loops for as long as it lives.
class WorkerThreads {
 public:
  WorkerThreads(Workers& workers, bool share_arena) : workers_(workers) {
    use_small_stacks();
    for (std::size_t i = 0; i < workers_.size(); ++i) {
      threads_.emplace_back([&loop = workers_[i]->loop(), share_arena] {
        if (share_arena) share_main_arena();
        loop.run();
      });
      pthread_setname_np(threads_.back().native_handle(), fmt::format("worker-{}", i + 1).c_str());
    }
  }
  ~WorkerThreads() {
    for (const auto& worker : workers_) {
      worker->loop().post([&loop = worker->loop()] { loop.stop(); });
    }
    for (std::thread& thread : threads_) thread.join();
  }
  WorkerThreads(const WorkerThreads&) = delete;
  WorkerThreads& operator=(const WorkerThreads&) = delete;

 private:
  Workers& workers_;
  std::vector<std::thread> threads_;
};

void use_everywhere(const TlsContextPtr& context, Reactor& control, const Workers& workers) {
  control.network().use(context);
  for (const auto& worker : workers) {
    worker->loop().post([&network = worker->network(), context] { network.use(context); });
  }
}

Result<void> check_role(const TlsContext& context, const std::string& file) {
  if (context.role() == Role::kNode) return {};
  return Error{
      fmt::format("the certificate in {} has the role {}; a proxy needs one with the role node (OU=node), "
                  "such as the server.crt that {} creates",
                  file, role_name(context.role()), make_certs_command())};
}

Result<void> serve(const Flags& flags) {
  prepare_process();
  queue_standard_streams();
  give_memory_back_aside();
  CertificateFiles tls(
      {.files = flags.tls,
       .needs = {.serves = true, .role = Role::kNode, .host = flags.advertise.value_or(flags.addr).host},
       .check = [&flags](const TlsContext& context) { return check_role(context, flags.tls.cert_file); },
       .holds_warnings = true});
  if (Result<void> loaded = tls.load(); !loaded) return loaded;
  const std::uint64_t buffer_bytes =
      flags.buffer_memory.value_or(memory_budget(ServerKind::kProxy, flags.cgroup.memory_bytes).buffer_bytes);
  if (flags.cgroup.memory_bytes != 0) {
    log::info("the cgroup allows {} MB: --buffer-memory is {}mb", flags.cgroup.memory_bytes / limits::kMiB,
              buffer_bytes / limits::kMiB);
  }
  if (flags.cgroup.cores != 0)
    log::info("the cgroup allows the time of {} cores: --threads is {}", flags.cgroup.cores, flags.threads);

  const auto certificate_ends = std::make_shared<CertificateEnds>(tls.context()->ends());
  const auto resources = std::make_shared<ProcessResources>(buffer_bytes);
  Reactor control(resources, tls.context());
  PasswordFile passwords(control.world(), flags.password_file);
  if (Result<void> read = passwords.start(); !read) return read;
  Workers workers;
  std::vector<World> worlds;
  for (std::uint32_t i = 0; i < flags.threads; ++i) {
    workers.push_back(std::make_unique<Reactor>(resources, tls.context()));
    worlds.push_back(workers.back()->world());
  }
  CertificateReloader certificates(control.world(), std::move(tls), [&](const TlsContextPtr& context) {
    certificate_ends->set(context->ends());
    use_everywhere(context, control, workers);
  });
  ProxyOptions options = options_from(flags, passwords.authenticator(), certificate_ends);
  options.connections_max = connections_max_of(flags, buffer_bytes);
  options.report_file_waits = [&certificates, &passwords](WaitReport& waits) {
    certificates.report_waits(waits);
    passwords.report_waits(waits);
  };
  Proxy proxy(control.world(), std::move(worlds), std::move(options));
  const auto address = proxy.start();
  if (!address) return address.error();
  certificates.release_warnings();

  const SignalWatch reloads(control.loop(), SignalWatch::Kind::kReload, [&](int /*signal*/) {
    certificates.reload();
    passwords.reload();
  });
  GracefulStop stop(control.loop(), [&proxy](GracefulStop::Done done) { proxy.stop(std::move(done)); },
                    {.limit = limits::kStopTimeout + *parse_duration(flags.stop_delay)});
  proxy.on_shutdown_request([&stop] { stop.request(); });

  const WorkerThreads threads(workers, /*share_arena=*/buffer_bytes < limits::kBufferBytesTotal);
  announce_ready(*address);
  control.loop().run();
  return {};
}

Result<void> check_sentinel(const Flags& flags) {
  const SentinelOptions& sentinel = flags.sentinel;
  if (!sentinel.addr && (sentinel.master || sentinel.replica || !flags.sentinel_peers.empty() ||
                         sentinel.name != SentinelOptions().name))
    return Error{"the flags that begin with --sentinel- need --sentinel HOST:PORT"};
  if (sentinel.addr && !flags.one_redis)
    return Error{"--sentinel needs --one-redis HOST:PORT, which it names as the master"};
  if (sentinel.name.find_first_of(" \t\r\n,") != std::string::npos)
    return Error{"--sentinel-name must be one word, without commas"};
  return {};
}

Result<void> read_sentinel_peers(Flags& flags) {
  if (flags.sentinel_peers.empty()) return {};
  for (const std::string_view text : split_at(flags.sentinel_peers, ',')) {
    const Result<Address> peer = parse_server_address(text);
    if (!peer) return Error{"--sentinel-peers: " + peer.error().message};
    flags.sentinel.peers.push_back(*peer);
  }
  return {};
}

Result<void> check_use(const CommandLine& line, const Flags& flags) {
  const OptionUse uses[] = {
      {kServerFlagNames},
      {"one-redis sentinel servers conns threads stop-delay"},
      {"sentinel-name sentinel-master sentinel-replica sentinel-peers", flags.sentinel.addr.has_value(),
       "without --sentinel"},
  };
  return line.check_use(uses, FileOptions::kForThisMode);
}

int run(int argc, char** argv) {
  open_standard_streams();
  catch_stop_signals(StopMeans::kSuccess);
  queue_reload_signal();
  Flags flags;
  CommandLine line("ringhold-proxy", "The proxy of Ringhold: one address for all shards of a cluster.");
  declare(line, flags);
  line.address("one-redis", flags.one_redis,
               "HOST:PORT of a second address that behaves like a single Redis server");
  line.address("sentinel", flags.sentinel.addr,
               "HOST:PORT of an address that answers as Redis Sentinel; needs --one-redis");
  line.text("sentinel-name", flags.sentinel.name, "The master's name that clients of --sentinel ask for");
  line.address("sentinel-master", flags.sentinel.master,
               "HOST:PORT that --sentinel names as master (default: that of --one-redis)");
  line.address("sentinel-replica", flags.sentinel.replica,
               "HOST:PORT to listen on as that master's replica (default: --sentinel's port + 10)");
  line.text("sentinel-peers", flags.sentinel_peers,
            "HOST:PORT,... that --sentinel names as the other sentinels (default: its port + 20 and + 30)",
            IfEmpty::kWarn);
  line.text("servers", flags.servers, "The file that lists the data servers; it is watched");
  line.number("conns", flags.conns, {1, 1000}, "Connections to each data server, shared by the threads");
  line.number("threads", flags.threads, {1, 64},
              "Worker threads (default: one per core that the cgroup allows, at most 16)");
  line.text("stop-delay", flags.stop_delay,
            "After SIGTERM, for how long it goes on serving while it reports that it is not ready");
  if (const auto code = line.parse(argc, argv)) return *code;
  if (const auto good = check(flags); !good) return line.usage_error(good.error().message);
  if (const auto good = check_sentinel(flags); !good) return line.usage_error(good.error().message);
  if (const auto read = read_sentinel_peers(flags); !read) return line.usage_error(read.error().message);
  if (const auto delay = parse_duration(flags.stop_delay); !delay)
    return line.usage_error(fmt::format("--stop-delay {}: {}", flags.stop_delay, delay.error().message));
  if (const auto good = check_use(line, flags); !good) return line.usage_error(good.error().message);
  const auto served = serve(flags);
  if (served) return 0;
  line.complain(served.error().message);
  return 1;
}

}  // namespace
}  // namespace ringhold

int main(int argc, char** argv) {
  return ringhold::run(argc, argv);
}
