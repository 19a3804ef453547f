#include "cluster/admin/plan_json.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include <nlohmann/json.hpp>

#include "cluster/admin/memory_advice.h"

namespace ringhold {

namespace {

using PlanJson = nlohmann::ordered_json;

// Estimates how long the slot migrations take. Without client load, a shard sends about 40 MB/s, and all
// shards send in parallel.
double seconds_of_moves(const std::vector<MoveStatus>& moves) {
  constexpr double kBytesPerSecond = 40e6;
  constexpr double kSlotsPerSecond = 10'000;
  std::map<std::string, double> seconds;
  for (const MoveStatus& move : moves)
    seconds[move.from] += static_cast<double>(move.bytes) / kBytesPerSecond + move.slots / kSlotsPerSecond;
  double longest = 0;
  for (const auto& item : seconds) longest = std::max(longest, item.second);
  return longest;
}

PlanJson plan_document(const MemoryForecast& forecast) {
  PlanJson shards = PlanJson::array();
  for (const ShardForecast& shard : forecast.shards) {
    shards.push_back({{"name", shard.name},
                      {"weight", shard.leaves ? PlanJson() : PlanJson(shard.weight)},
                      {"room_bytes", shard.memory_limit == 0 ? PlanJson() : PlanJson(shard.memory_limit)},
                      {"bytes", shard.bytes_now ? PlanJson(*shard.bytes_now) : PlanJson()},
                      {"bytes_after", shard.bytes_now ? PlanJson(round_estimate(shard.bytes)) : PlanJson()}});
  }
  std::vector<std::string> warnings = plan_warnings(forecast);
  if (!forecast.shard_with_undeclared_keys.empty()) {
    warnings.push_back(fmt::format(
        R"(scripts have used undeclared keys of database 0 within the last day, and will lock all its keys for each call while it is on several shards: )"
        R"(add "databases": [0] to shard '{}' to keep it there)",
        forecast.shard_with_undeclared_keys));
  }
  return {{"slots", slots_in(forecast.moves)},
          {"moves", moves_json(forecast.moves)},
          {"seconds", seconds_of_moves(forecast.moves)},
          {"shards", std::move(shards)},
          {"warnings", warnings}};
}

}  // namespace

PlanJson moves_json(const std::vector<MoveStatus>& moves) {
  PlanJson list = PlanJson::array();
  for (const MoveStatus& move : moves) {
    list.push_back({{"from", move.from},
                    {"to", move.to},
                    {"slots", move.slots},
                    {"keys", move.keys},
                    {"bytes", move.bytes}});
    if (!move.databases.empty()) list.back()["databases"] = move.databases;
  }
  return list;
}

std::string move_plan_json(const MemoryForecast& forecast) {
  return plan_document(forecast).dump(-1, ' ', false, PlanJson::error_handler_t::replace);
}

std::string balance_json(const Balance& balance, const Topology& running) {
  ServersFile file = balance.file;
  const bool changes = !describe_difference(running.specs(), file.servers).empty();
  if (changes && file.revision) file.revision = std::max(*file.revision, running.revision + 1);
  PlanJson document = plan_document(balance.forecast);
  document.update({{"summary", balance_summary(balance)},
                   {"changes", changes},
                   {"fits", balance.forecast.fits()},
                   {"epoch", running.version.epoch.value},
                   {"file", format_servers_file(file)}});
  return document.dump(-1, ' ', false, PlanJson::error_handler_t::replace);
}

}  // namespace ringhold
