#include "tests/sim/scenario/order_drill.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "common/base/text.h"
#include "tests/sim/scenario/drill_stage.h"

namespace ringhold::sim {

namespace {

struct OrderedStep {
  DrillStage::Command command;
  std::string reply = {};
};
using OrderedSteps = std::span<const OrderedStep>;
using OrderedKeys = std::map<std::string, std::string>;

// Executes the step, and returns true if one Redis would have given its reply.
bool fits_keys(const OrderedStep& step, OrderedKeys& keys) {
  const std::string& name = step.command[0];
  const std::string& key = step.command[1];
  if (name == "DEL") return step.reply == fmt::format(":{}\r\n", keys.erase(key));
  if (name == "SET") {
    keys[key] = step.command[2];
    return step.reply == "+OK\r\n";
  }
  const auto found = keys.find(key);
  return step.reply == (found == keys.end()
                            ? "$-1\r\n"
                            : fmt::format("${}\r\n{}\r\n", found->second.size(), found->second));
}

// `last` comes after both pipelines.
bool has_interleaving(OrderedSteps one, OrderedSteps other, OrderedSteps last, const OrderedKeys& keys) {
  if (one.empty() && other.empty()) return last.empty() || has_interleaving(last, {}, {}, keys);
  const auto may_go_first = [&](OrderedSteps first, OrderedSteps second) {
    OrderedKeys after = keys;
    return !first.empty() && fits_keys(first.front(), after) &&
           has_interleaving(first.subspan(1), second, last, after);
  };
  return may_go_first(one, other) || may_go_first(other, one);
}

std::string text_of_steps(OrderedSteps steps) {
  std::string text;
  for (const OrderedStep& step : steps)
    text += fmt::format("{} got {}; ", fmt::join(step.command, " "), printable(step.reply));
  return text;
}

class OrderDrill {
 public:
  OrderDrill(SimWorld& world, SimCluster& cluster)
      : world_(world),
        stage_(world, cluster, {.name = "orderer", .host = "10.0.4.12"}, "order drill"),
        clients_{&stage_.connect(stage_.proxy().address), &stage_.connect(cluster.proxies().back().address)} {
    if (stage_.proxy().program->topologies().front()->has_one_owner()) return;
    for (RespClient* client : clients_) stage_.ask(*client, {"SELECT", "1"});
  }

  void run_round(bool loses_replies) {
    const std::array keys{stage_.draw_key(), stage_.draw_key()};
    std::array pipelines{draw_pipeline(keys, /*client=*/0), draw_pipeline(keys, /*client=*/1)};
    // The links must be open before their replies are held back.
    for (RespClient* client : clients_) stage_.ask(*client, {"GET", keys[0]});
    if (loses_replies) stage_.stall_replies();
    const std::size_t first_reply = send(*clients_[0], pipelines[0]);
    if (loses_replies) stage_.run_for_ms(DrillStage::kTravelMs);
    const std::size_t second_reply = send(*clients_[1], pipelines[1]);
    if (loses_replies) stage_.lose_replies();
    await_replies(*clients_[0], first_reply, pipelines[0]);
    await_replies(*clients_[1], second_reply, pipelines[1]);
    std::vector<OrderedStep> last{{{"GET", keys[0]}}, {{"GET", keys[1]}}};
    await_replies(*clients_[1], send(*clients_[1], last), last);
    if (!has_interleaving(pipelines[0], pipelines[1], last, {})) {
      world_.violation(fmt::format("no order explains two pipelines: {}beside {}and then {}",
                                   text_of_steps(pipelines[0]), text_of_steps(pipelines[1]),
                                   text_of_steps(last)));
    }
  }

 private:
  // The clients begin with different keys, so that each may miss or see what the other does first.
  std::vector<OrderedStep> draw_pipeline(const std::array<std::string, 2>& keys, std::size_t client) {
    std::vector<OrderedStep> steps(static_cast<std::size_t>(stage_.rng().between(2, 5)));
    for (std::size_t at = 0; at < steps.size(); ++at) {
      const std::string& key = keys[(client + at) % 2];
      if (stage_.rng().one_in(2)) {
        steps[at].command = {"SET", key, fmt::format("{}.{}", client, at)};
      } else {
        steps[at].command = {stage_.rng().one_in(3) ? "DEL" : "GET", key};
      }
    }
    return steps;
  }

  // Returns the index of the first reply.
  std::size_t send(RespClient& client, OrderedSteps steps) {
    const std::size_t index = client.replies.size();
    std::vector<DrillStage::Command> commands;
    for (const OrderedStep& step : steps) commands.push_back(step.command);
    stage_.send_together(client, commands);
    return index;
  }

  void await_replies(const RespClient& client, std::size_t index, std::span<OrderedStep> steps) {
    for (OrderedStep& step : steps) step.reply = stage_.await_reply(client, index++);
  }

  SimWorld& world_;
  DrillStage stage_;
  std::array<RespClient*, 2> clients_;
};

}  // namespace

void run_order_drill(SimWorld& world, SimCluster& cluster) {
  constexpr int kRounds = 16;
  OrderDrill drill(world, cluster);
  for (int round = 0; round < kRounds && world.violations().empty(); ++round) drill.run_round(round % 2 == 1);
}

}  // namespace ringhold::sim
