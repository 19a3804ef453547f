// ringhold-dataserver: one replica of one shard. Everything that it consists of is put together here.
//
// With --proxy, a proxy runs on the same loop, and reaches this server through memory (LocalNetwork). Only
// this file knows both.
#include <fmt/format.h>

#include <chrono>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/limits.h"
#include "common/base/log.h"
#include "common/base/standard_streams.h"
#include "common/cli/command_line.h"
#include "common/cli/password_file.h"
#include "common/disk/uv_disk.h"
#include "common/loop/cgroup.h"
#include "common/loop/graceful_stop.h"
#include "common/loop/process.h"
#include "common/loop/service_manager.h"
#include "common/loop/signals.h"
#include "common/net/reactor.h"
#include "common/process/allocator.h"
#include "common/process/process_probe.h"
#include "common/reactor/local_network.h"
#include "common/tls/certificate_files.h"
#include "common/tls/certificate_reloader.h"
#include "dataserver/backup/restore.h"
#include "dataserver/data_server_flags.h"
#include "dataserver/default_backup.h"
#include "dataserver/server.h"
#include "proxy/proxy.h"
#include "proxy/proxy_flags.h"

namespace ringhold {
namespace {

// A replica needs for its next snapshot what it needed for the last one.
constexpr std::chrono::seconds kFreedMemoryTime = std::chrono::minutes(10);
// But it counts towards the limit of a cgroup.
constexpr std::chrono::seconds kFreedMemoryTimeInCgroup{1};

// For systemd: how long it may take to read the data, which is as long as it takes.
constexpr std::chrono::hours kLoadingTime{24};

struct Flags : DataServerFlags {
  std::optional<Address> proxy_addr;
  std::optional<Address> proxy_advertise;
  std::optional<Address> proxy_health_addr;
  ProxyFlags proxy;

  bool runs_proxy() const { return proxy_addr && !is_once(); }
};

ProxyOptions options_of_proxy(const Flags& flags, const DataServerOptions& of_server) {
  ProxyOptions options = proxy_options_from(flags, flags.proxy);
  options.addr = flags.proxy_addr.value_or(Address{});
  options.advertise = flags.proxy_advertise;
  options.health_addr = flags.proxy_health_addr;
  options.connections_max = of_server.connections_max;
  options.authenticator = of_server.authenticator;
  return options;
}

// Stops the data server, and the proxy if there is one. The proxy stops first, because it needs the data server
// to answer what is in flight. But a long script may never be answered. The data server then stops beside the
// proxy, and deals with the script as it does when it runs alone.
class StopOrder {
 public:
  StopOrder(const World& world, DataServer& server, std::optional<Proxy>& proxy)
      : world_(world),
        server_(server),
        proxy_(proxy),
        timer_(world.scheduler.make_timer([this] { go_on(); })) {}

  // The proxy goes on serving for `delay`.
  void start(std::chrono::milliseconds delay, GracefulStop::Done done) {
    done_ = std::move(done);
    delay_ends_ = world_.clock.turn_time() + delay;
    has_proxy_stopped_ = !proxy_;
    if (proxy_) {
      proxy_->stop([this] {
        has_proxy_stopped_ = true;
        go_on();
      });
    }
    go_on();
  }
  // Changes while there is progress. So the data server gets its whole time after the proxy has stopped.
  std::uint64_t progress() const { return server_.backup_bytes() + (proxy_ && has_proxy_stopped_ ? 1 : 0); }

 private:
  void go_on() {
    const bool passes_proxy =
        server_.has_long_script() && (server_.is_discarding() || world_.clock.turn_time() >= delay_ends_);
    if (has_server_stopped_ && (has_proxy_stopped_ || passes_proxy)) return done_();
    timer_->start(limits::kHousekeepingInterval);
    if ((!has_proxy_stopped_ && !passes_proxy) || std::exchange(is_server_stopping_, true)) return;
    server_.stop([this] {
      has_server_stopped_ = true;
      go_on();
    });
  }

  World world_;
  DataServer& server_;
  std::optional<Proxy>& proxy_;
  std::unique_ptr<Timer> timer_;
  GracefulStop::Done done_;
  MonoTime delay_ends_{};
  bool has_proxy_stopped_ = false;
  bool is_server_stopping_ = false;
  bool has_server_stopped_ = false;
};

std::chrono::milliseconds stop_delay_of(const Flags& flags) {
  return flags.runs_proxy() ? *parse_duration(flags.proxy.stop_delay) : std::chrono::milliseconds(0);
}

GracefulStop::Options stop_options(const Flags& flags, const StopOrder& order) {
  auto limit = flags.backup.empty() ? limits::kStopTimeout : limits::kStopWithBackupTimeout;
  limit += stop_delay_of(flags);
  return {.limit = limit, .progress = [&order] { return order.progress(); }};
}

Result<void> serve(const Flags& flags) {
  prepare_process();
  queue_standard_streams();
  const std::uint64_t memory_limit = read_cgroup_limits().memory_bytes;
  const MemoryBudget budget = budget_of(flags, memory_limit);
  if (memory_limit != 0 || !flags.data_dir.empty())
    keep_freed_memory(memory_limit != 0 ? kFreedMemoryTimeInCgroup : kFreedMemoryTime);
  give_memory_back_aside();
  // Nobody connects to a process that does one job and ends.
  const std::string host = flags.is_once() ? "" : flags.advertise.value_or(flags.addr).host;
  CertificateFiles tls({.files = flags.tls,
                        .needs = {.serves = true, .role = Role::kNode, .host = host},
                        .check =
                            [&flags](const TlsContext& context) {
                              return flags.runs_proxy() ? check_proxy_role(context, flags.tls.cert_file)
                                                        : Result<void>();
                            },
                        .holds_warnings = true});
  if (Result<void> loaded = tls.load(); !loaded) return loaded;

  const auto certificate_ends = std::make_shared<CertificateEnds>(tls.context()->ends());
  ask_for_time(kLoadingTime);
  Reactor reactor(std::make_shared<ProcessResources>(budget.buffer_bytes), tls.context());
  CertificateReloader certificates(reactor.world(), std::move(tls), [&](TlsContextPtr context) {
    certificate_ends->set(context->ends());
    reactor.network().use(std::move(context));
  });
  PasswordFile passwords(reactor.world(), flags.password_file);
  if (Result<void> read = passwords.start(); !read) return read;
  DataServerOptions options = data_server_options_from(flags, passwords.authenticator(), certificate_ends);
  // The proxy applies the ACL file to the cluster. Only a server without a name needs the file itself, because it
  // serves before it is in a cluster.
  if (flags.runs_proxy() && !flags.name.empty()) options.acl_file.clear();
  bound_keys(options, flags, memory_limit);
  options.connections_max = connections_max_of(flags, budget.buffer_bytes);
  options.script_memory = budget.script_bytes;
  options.memory_limits = memory_limits_for(budget.buffer_bytes);
  options.report_file_waits = [&certificates, &passwords](WaitReport& waits) {
    certificates.report_waits(waits);
    passwords.report_waits(waits);
  };
  LocalNetwork local(reactor.world());
  const World world = flags.runs_proxy() ? local.world() : reactor.world();
  DataServer server(world, options);
  std::optional<Proxy> proxy;
  Result<void> outcome;
  if (flags.is_once()) outcome = Error{"interrupted by a signal"};
  const auto end_with = [&reactor, &outcome](const std::string& why) {
    outcome = Error{why};
    reactor.loop().stop();
  };
  server.on_fault(end_with);
  // For one-time actions: the process prints the result and ends.
  const auto end_well = [&reactor, &outcome](const std::string& what) {
    outcome = {};
    write_stdout(what + "\n");
    reactor.loop().stop();
  };
  Result<Address> address = flags.addr;
  address = server.start([&](const Result<void>& ready) {
    if (!ready) return end_with(ready.error().message);
    if (flags.bootstrap) {
      return end_well(fmt::format("created shard '{}' {} in {}: now start the server without --bootstrap",
                                  flags.name, server.shard_id().hex(), flags.data_dir));
    }
    if (!flags.force_new_group.empty()) {
      return server.force_new_group(flags.force_new_group, [&](const Result<std::string>& forced) {
        forced ? end_well(*forced) : end_with(forced.error().message);
      });
    }
    announce_ready(*address);
  });
  if (!address) return address.error();
  if (flags.runs_proxy()) {
    local.add_alias(flags.advertise.value_or(*address), *address);
    // Other replicas must not wait for this one's disk to get their entries and heartbeats.
    reactor.disk().sync_on_loop_while([&server] { return server.is_lone_replica(); });
    ProxyOptions of_proxy = options_of_proxy(flags, options);
    of_proxy.probe = make_system_process_probe(certificate_ends);
    of_proxy.shut_down = [&server](const ShutdownOptions& how, const ShutdownDone& done) {
      server.shut_down(how, done);
    };
    log::info("the data server listens on {}", address->text());
    // Clients connect to the proxy, so its address is the one that is announced.
    address = proxy.emplace(world, std::vector<World>{world}, std::move(of_proxy)).start();
    if (!address) return address.error();
  }
  certificates.release_warnings();
  if (!flags.is_once()) log_budget(flags, budget, memory_limit);

  const SignalWatch reloads(reactor.loop(), SignalWatch::Kind::kReload, [&](int /*signal*/) {
    certificates.reload();
    passwords.reload();
  });
  StopOrder order(world, server, proxy);
  const auto stop_both = [&](const GracefulStop::Done& done) { order.start(stop_delay_of(flags), done); };
  GracefulStop stop(reactor.loop(), stop_both, stop_options(flags, order));
  server.on_shutdown_request([&stop] { stop.request(); });

  reactor.loop().run();
  reactor.disk().sync_on_loop_while(nullptr);
  if (!outcome) return outcome;
  if (server.has_unsaved_changes()) return Error{"stopped without a final backup; see the log"};
  return {};
}

// ringhold-dataserver --check-backup FILE
int check_backup_file(const CommandLine& line, const std::string& path) {
  Loop loop;
  UvDisk disk(loop);
  const auto summary = check_backup(disk, path, {});
  if (!summary) {
    line.complain(summary.error().message);
    return 1;
  }
  fmt::print("{}", describe_backup(path, *summary));
  return 0;
}

// Checks the flags of --proxy, and derives its advertised address if it needs one.
Result<void> complete_proxy(Flags& flags) {
  if (Result<void> good = complete(flags.proxy); !good || !flags.proxy_addr) return good;
  const Address& addr = *flags.proxy_addr;
  if (addr.port != 0 && addr == flags.addr) {
    return Error{fmt::format("--proxy and --addr are both {}: give the data server another port with --addr",
                             addr.text())};
  }
  if (!flags.proxy_advertise && addr.is_wildcard() && addr.port != 0 && flags.advertise)
    flags.proxy_advertise = Address{flags.advertise->host, addr.port};
  if (!flags.proxy_advertise && addr.is_wildcard()) {
    return Error{fmt::format(
        "--proxy {} is a wildcard address, to which others cannot connect: add --proxy-advertise HOST:PORT",
        addr.text())};
  }
  if (flags.proxy_advertise && (flags.proxy_advertise->is_wildcard() || flags.proxy_advertise->port == 0)) {
    return Error{fmt::format("--proxy-advertise {} is not an address that others can connect to",
                             flags.proxy_advertise->text())};
  }
  return {};
}

Result<void> check_use(const CommandLine& line, const Flags& flags) {
  constexpr std::string_view kOfAllShards =
      "name value-bytes-max max-memory memory-shared-by script-memory tenant-script-time-limit machine zone "
      "eviction data-dir backup no-backup";
  constexpr std::string_view kOfDurableShards =
      "leader-zones archive-log-max keep-flushed join reads election-timeout";
  const bool serves = flags.check_backup.empty();
  const bool is_durable = !flags.data_dir.empty();
  const bool has_backup = !flags.backup.empty();
  const bool has_proxy = flags.runs_proxy();
  const std::string_view without_proxy =
      flags.is_once() ? "in a process that does one job and ends" : "without --proxy";
  const OptionUse uses[] = {
      {"check-backup"},
      {"bootstrap force-new-group", serves, "with --check-backup", IfUnused::kRefuse},
      {kServerFlagNames, serves, "with --check-backup"},
      {kOfAllShards, serves, "with --check-backup"},
      {kOfDurableShards, serves, "with --check-backup"},
      {"backup-interval", serves, "with --check-backup"},
      {kOfDurableShards, is_durable, "without --data-dir: this server is a cache"},
      {"backup", has_backup || is_durable, "when it is empty: name a file, or leave the option out",
       IfUnused::kRefuse},
      {"backup-interval no-backup", !is_durable, "with --data-dir: every write is in the log"},
      {"backup-interval", !flags.no_backup, "with --no-backup: this cache loses its keys when it stops"},
      {"value-bytes-max", !is_durable || flags.value_bytes_max <= limits::durable_value_bytes_max,
       "above 128mb, which is the limit with --data-dir"},
      {"proxy", !flags.is_once(), without_proxy},
      {"proxy-advertise proxy-health-addr", has_proxy, without_proxy},
      {kProxyFlagNames, has_proxy, without_proxy},
      {kSentinelFlagNames, has_proxy, without_proxy},
      {kSentinelFlagNames, flags.proxy.sentinel.addr.has_value(), "without --sentinel"},
  };
  // The file describes the server, also when the process only does one job for it.
  return line.check_use(uses, flags.is_once() ? FileOptions::kForAllModes : FileOptions::kForThisMode);
}

int run(int argc, char** argv) {
  open_standard_streams();
  const bool has_job = has_any_option(argc, argv, {"--bootstrap", "--force-new-group", "--check-backup"});
  catch_stop_signals(has_job ? StopMeans::kFailure : StopMeans::kSuccess);
  queue_reload_signal();
  Flags flags;
  CommandLine line("ringhold-dataserver",
                   "A data server of Ringhold: keeps the keys of one shard, in memory.");
  declare(line, flags);
  line.address("proxy", flags.proxy_addr,
               "Also run a proxy in this process, at this HOST:PORT; configure it with the proxy's flags, "
               "such as --servers");
  line.address(
      "proxy-advertise", flags.proxy_advertise,
      "HOST:PORT under which clients reach the proxy (default: --proxy, or the host of --advertise)");
  line.address("proxy-health-addr", flags.proxy_health_addr, "The same as --health-addr, for the proxy");
  declare(line, flags.proxy);
  if (const auto code = line.parse(argc, argv)) return *code;
  if (flags.is_once()) catch_stop_signals(StopMeans::kFailure);
  if (const auto good = check(flags); !good) return line.usage_error(good.error().message);
  if (!flags.check_backup.empty()) {
    const auto good = check_use(line, flags);
    return good ? check_backup_file(line, flags.check_backup) : line.usage_error(good.error().message);
  }
  if (const auto good = check_combinations(flags); !good) return line.usage_error(good.error().message);
  if (const auto good = complete_proxy(flags); !good) return line.usage_error(good.error().message);
  if (const auto good = check_name(flags); !good) return line.usage_error(good.error().message);
  if (const auto good = check_use(line, flags); !good) return line.usage_error(good.error().message);
  if (flags.data_dir.empty() && flags.backup.empty() && !flags.no_backup) {
    Result<std::string> file = default_backup_file(flags);
    if (!file) return line.usage_error(file.error().message);
    flags.backup = std::move(*file);
  }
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
