#include "tests/sim/scenario/retry_drill.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <vector>

#include "dataserver/replica/kept_read_limits.h"
#include "tests/sim/scenario/drill_stage.h"

namespace ringhold::sim {

namespace {

class RetryDrill {
 public:
  RetryDrill(SimWorld& world, SimCluster& cluster)
      : world_(world),
        cluster_(cluster),
        stage_(world, cluster, {.name = "retrier", .host = "10.0.4.8"}, "retry drill") {}

  // A second execution of the pop would change nothing.
  void retry_writes() {
    const std::string queue = stage_.draw_key();
    RespClient& client = stage_.connect(stage_.proxy().address);
    stage_.ask(client, {"RPUSH", queue, "job"});
    stage_.stall_replies();
    stage_.send(client, {"RPOP", queue});
    stage_.lose_replies();
    expect(client, 1, "$3\r\njob\r\n", "a pop");

    const auto increments = static_cast<std::size_t>(stage_.rng().between(4, 20));
    stage_.stall_replies();
    stage_.send_together(client, std::vector<DrillStage::Command>(increments, {"INCR", queue + "count"}));
    stage_.lose_replies();
    for (std::size_t count = 1; count <= increments; ++count)
      expect(client, 1 + count, fmt::format(":{}\r\n", count), "an increment");
  }

  // The proxy holds all commands behind the first read, and then sends them as a chain. The reply to the
  // second read is too large to keep, so the deletion must wait until the proxy has it.
  void retry_chain() {
    const std::string key = stage_.draw_key();
    const std::size_t length = limits::kept_read_bytes_max + 1;
    RespClient& client = stage_.connect(stage_.proxy().address);
    stage_.ask(client, {"EXISTS", key});
    stage_.stall_replies();
    stage_.send_together(
        client,
        {{"GET", key}, {"SETRANGE", key, std::to_string(length - 1), "x"}, {"GET", key}, {"DEL", key}});
    stage_.run_for_ms(kTravelMs);
    for (const SimServer& server : cluster_.servers()) world_.fabric().stall(proxy(), *server.process);
    for (const SimServer& server : cluster_.servers()) world_.fabric().unstall(*server.process, proxy());
    stage_.run_for_ms(kTravelMs);
    stage_.stall_replies();
    for (const SimServer& server : cluster_.servers()) world_.fabric().unstall(proxy(), *server.process);
    stage_.lose_replies();
    expect(client, 3, fmt::format("${}\r\n", length), "a read before a deletion");
    expect(client, 4, ":1\r\n", "a deletion");
  }

  void retry_message() {
    const std::string channel = stage_.draw_key();
    RespClient& subscriber = stage_.connect(cluster_.proxies().back().address);
    RespClient& publisher = stage_.connect(stage_.proxy().address);
    stage_.ask(subscriber, {"SUBSCRIBE", channel});
    stage_.ask(publisher, {"PUBLISH", channel, "first"});  // opens the link
    stage_.stall_replies();
    stage_.send(publisher, {"PUBLISH", channel, "second"});
    stage_.lose_replies();
    stage_.await_reply(publisher, 1);
    stage_.run_for_ms(kTravelMs);
    const auto is_second = [](const std::string& message) { return message.ends_with("second\r\n"); };
    if (std::ranges::count_if(subscriber.replies, is_second) > 1)
      world_.violation("a message whose reply was lost has come twice");
  }

 private:
  static constexpr std::int64_t kTravelMs = DrillStage::kTravelMs;

  const SimProcess& proxy() const { return *stage_.proxy().process; }

  void expect(const RespClient& client, std::size_t index, const std::string& start, const char* what) {
    if (!world_.violations().empty()) return;
    const std::string reply = stage_.await_reply(client, index);
    if (!reply.starts_with(start))
      world_.violation(
          fmt::format("after its reply was lost, {} got '{}'", what, reply.substr(0, reply.find('\r'))));
  }

  SimWorld& world_;
  SimCluster& cluster_;
  DrillStage stage_;
};

}  // namespace

void run_retry_drill(SimWorld& world, SimCluster& cluster) {
  RetryDrill drill(world, cluster);
  for (const auto round : {&RetryDrill::retry_writes, &RetryDrill::retry_chain, &RetryDrill::retry_message}) {
    if (world.violations().empty()) (drill.*round)();
  }
}

}  // namespace ringhold::sim
