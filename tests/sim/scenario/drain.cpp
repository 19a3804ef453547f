#include "tests/sim/scenario/drain.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include "dataserver/replica/replicated_store.h"
#include "dataserver/replica/slot_moves.h"
#include "tests/sim/everything/mixed_client.h"
#include "tests/sim/load/resp_client.h"

namespace ringhold::sim {

namespace {

// No stamp of a simulated client lives longer than those of `everything`.
constexpr auto kDrainBound = std::chrono::milliseconds(MixedLoad::kStampTimeMs + 10'000);

// Fields of INFO, and metrics.
constexpr std::array<std::string_view, 7> kGaugesOfQueues = {"blocked_clients",
                                                             "pubsub_channels",
                                                             "pubsub_patterns",
                                                             "pubsubshard_channels",
                                                             "lazyfree_pending_objects",
                                                             "ringhold_pool_requests_in_flight",
                                                             "ringhold_pool_requests_parked"};

std::string left_in_replica(const SimServer& server) {
  const DataServer::ReplicaView view = server.program->replica();
  if (view.core == nullptr) return {};
  if (view.reply_bytes > 0)
    return fmt::format("{} kept replies, {} bytes", view.state->shard().records().size(), view.reply_bytes);
  if (view.moves->unsettled().any()) return "slots that are fenced or arriving";
  if (view.moves->hidden_keys() != nullptr && view.moves->hidden_keys()->size() > 0) return "keys of a move";
  if (view.state->is_ahead()) return "a batch ahead of its log";
  return {};
}

// The first line of one of kGaugesOfQueues that is not zero.
std::string left_in_report(std::string_view report) {
  while (!report.empty()) {
    const std::string_view line = report.substr(0, report.find_first_of("\r\n"));
    report.remove_prefix(std::min(report.size(), line.size() + 1));
    const std::string_view name = line.substr(0, line.find_first_of(":{ "));
    const bool is_queue =
        std::find(kGaugesOfQueues.begin(), kGaugesOfQueues.end(), name) != kGaugesOfQueues.end();
    if (is_queue && line.substr(line.find_last_of(": ") + 1) != "0") return std::string(line);
  }
  return {};
}

std::string ask_what_is_left(SimWorld& world, SimLoop& loop, const Address& address) {
  RespClient client;
  world.run_on(loop, [&] {
    client.stream = loop.world().network.connect(address, Protocol::kRedis, client);
    client.send({"METRICS"});
    client.send({"INFO", "clients", "stats", "memory"});
  });
  const bool has_answered =
      world.run_until([&] { return client.replies.size() == 2; }, std::chrono::seconds(2));
  world.run_on(loop, [&] { client.stream.reset(); });
  if (!has_answered || !client.replies[0].starts_with('$') || !client.replies[1].starts_with('$'))
    return "no answer to METRICS and INFO";
  return left_in_report(client.replies[0] + client.replies[1]);
}

}  // namespace

void check_drain(SimWorld& world, const SimCluster& cluster, const std::vector<ShardSpec>& wanted) {
  const auto complain = [&world](const std::string& name, const std::string& left) {
    if (!left.empty() && world.violations().empty())
      world.violation(fmt::format("long after all clients have gone, {} has {}", name, left));
  };
  SimLoop& loop =
      world.add_process({.name = "inspector", .host = "10.0.6.2", .role = Role::kAdmin}).add_loop("main");
  const MonoTime end = world.now() + kDrainBound;
  for (const SimServer& server : cluster.servers()) {
    if (!is_listed(wanted, server)) continue;
    while (world.violations().empty() && world.now() < end && !left_in_replica(server).empty())
      world.run_for(std::chrono::milliseconds(200));
    complain(server.name, left_in_replica(server));
    complain(server.name, ask_what_is_left(world, loop, server.address));
  }
  for (const SimProxy& proxy : cluster.proxies())
    complain(proxy.name, ask_what_is_left(world, loop, proxy.address));
}

}  // namespace ringhold::sim
