#include "tests/sim/traffic/traffic_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "tests/sim/world/sim_world.h"

namespace ringhold::sim {

namespace {

std::string describe_commands(const std::vector<Talker::Command>& commands) {
  constexpr std::size_t kCommandsShown = 12;
  constexpr std::size_t kWordBytesShown = 24;
  std::string text = fmt::format("{} commands:", commands.size());
  for (std::size_t i = 0; i < std::min(commands.size(), kCommandsShown); ++i) {
    for (const std::string& word : commands[i]) text.append(" ").append(word, 0, kWordBytesShown);
    text += ";";
  }
  return text;
}

}  // namespace

TrafficClient::TrafficClient(Stage& stage, const std::string& name, Database database)
    : Talker(stage.loop, SimRng(stage.loop.sim().seed(), "proxy of " + name).pick(stage.proxies),
             derive_seed(stage.loop.sim().seed(), name)),
      stage_(stage),
      name_(name),
      database_(database) {}

void TrafficClient::on_open() {
  ask({{"SELECT", std::to_string(database_.number)}},
      [this](const Replies& replies) { replies.front().is_error() ? give_up() : rest(1, 1000); });
}

void TrafficClient::go_on() {
  if (!stage_.is_over || outlasts_run()) act();
}

void TrafficClient::on_lost() {
  const std::string no_reply;
  if (errand_) end_errand(&no_reply);
  on_connection_lost();
}

bool TrafficClient::moves_to_leader_of(const std::string& key) {
  const Address leader = stage_.leader_of(key, database_);
  if (leader == front()) return false;
  is_direct_ = std::find(stage_.proxies.begin(), stage_.proxies.end(), leader) == stage_.proxies.end();
  move_to(leader);
  return true;
}

void TrafficClient::run_errand(const std::vector<Command>& commands, const Cost& cost,
                               std::function<void(const Replies&)> then, bool in_parts) {
  errand_ = {.client = fmt::format("{} (at {}, database {})", name_, front().text(), database_.number),
             .what = describe_commands(commands),
             .is_direct = is_direct_,
             .barriers = cost.barriers,
             .bytes = cost.bytes};
  is_judged_ = cost.is_judged;
  stage_.referee.begin(*errand_);
  const auto judge = [this, then = std::move(then)](const Replies& replies) {
    const auto error = std::find_if(replies.begin(), replies.end(),
                                    [](const ReplyValue& reply) { return reply.is_error(); });
    end_errand(error == replies.end() ? nullptr : &error->text);
    then(replies);
  };
  in_parts ? ask_in_parts(commands, judge) : ask(commands, judge);
}

// A server that has been removed from the cluster owes its clients nothing.
void TrafficClient::end_errand(const std::string* failure) {
  Errand errand = *std::exchange(errand_, std::nullopt);
  errand.sent = sent_at();
  if (!is_judged_ || (is_direct_ && !stage_.is_listed(front()))) return stage_.referee.excuse(errand);
  failure != nullptr ? stage_.referee.failed(errand, *failure) : stage_.referee.answered(errand, now());
}

}  // namespace ringhold::sim
