#include "cluster/admin/memory_advice.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/text.h"
#include "common/tenants/database_name.h"

namespace ringhold {

namespace {

// A remedy is advised only if it frees at least this part of a shard's memory.
constexpr double kReliefMin = 0.05;

// Returns the fraction of the shard's memory limit that is taken by data which weights cannot split between
// shards, such as unsharded databases and large slots. `more` bytes are added to that data first.
double unsplittable_fraction(const ShardForecast& shard, std::uint64_t more = 0) {
  if (shard.memory_limit == 0 || shard.leaves) return 0;
  return 1 - (shard.spare_bytes - static_cast<double>(more)) / static_cast<double>(shard.memory_limit);
}

// Returns the shard that would be least full after receiving the largest slot or unsharded database of
// `from`. Returns null if moving it to another shard would be no improvement.
const ShardForecast* better_shard_for(const MemoryForecast& forecast, const ShardForecast& from) {
  const ShardForecast* best = nullptr;
  double least = std::min(kNearlyFull, unsplittable_fraction(from) - kReliefMin);
  for (const ShardForecast& shard : forecast.shards) {
    const double part = unsplittable_fraction(shard, from.largest.bytes);
    if (shard.leaves || !shard.bytes_now || part >= least) continue;
    least = part;
    best = &shard;
  }
  return best;
}

std::string advice_on_largest(const MemoryForecast& forecast, const ShardForecast& shard) {
  const std::string size = fmt::format("takes {} of shard {}", format_bytes(shard.largest.bytes), shard.name);
  if (shard.largest.unit < kSlotCount) {
    return fmt::format(
        "one {{tag}} or key in slot {0} {1} (see CLUSTER GETKEYSINSLOT {0} 10): split it, or raise "
        "--max-memory",
        shard.largest.unit, size);
  }
  const Database database = database_of(first_slot_of(shard.largest.unit));
  const Tenant* tenant = forecast.tenants.owner(database);
  const std::string line = tenant != nullptr ? fmt::format(R"("tenants": ["{}"])", tenant->name)
                                             : format_databases_member({database.number});
  const ShardForecast* target = better_shard_for(forecast, shard);
  return fmt::format("database {} {}: raise --max-memory, or move it with {} at {} in servers.json",
                     name_of(database, forecast.tenants), size, line,
                     target != nullptr ? "shard " + target->name : "a new shard with more room");
}

// Returns true if unsharded databases and large slots take up most of the shard's memory limit.
bool is_filled_by_large_units(const ShardForecast& shard) {
  return unsplittable_fraction(shard) > 0.5 && shard.largest.bytes > shard.memory_limit / 100;
}

// Returns false if the shard would stay nearly full even without all the slots that weights can move.
bool can_be_relieved_by_weights(const ShardForecast& shard) {
  return unsplittable_fraction(shard) < kNearlyFull - kReliefMin;
}

std::string advice_for_shard(const MemoryForecast& forecast, const ShardForecast& shard, bool weights_help) {
  if (weights_help && can_be_relieved_by_weights(shard)) return "run `ringhold cluster balance`";
  return is_filled_by_large_units(shard) ? advice_on_largest(forecast, shard)
                                         : "add a shard, or raise --max-memory";
}

bool would_weights_help(const MemoryForecast& forecast) {
  const auto is_known = [](const ShardForecast& shard) { return shard.memory_limit > 0 && shard.bytes_now; };
  return std::ranges::all_of(forecast.shards, is_known) && may_gain_by_weights(forecast);
}

bool ends_nearly_full(const ShardForecast& shard) {
  return !shard.evicts && shard.memory_limit > 0 &&
         shard.bytes > kNearlyFull * static_cast<double>(shard.memory_limit);
}

void warn_of_assumptions(const ShardForecast& shard, std::vector<std::string>& out) {
  if (!shard.bytes_now)
    out.push_back(
        fmt::format("shard {} has not reported its memory, so its keys are not counted", shard.name));
  if (shard.is_new && shard.memory_limit > 0)
    out.push_back(fmt::format("the new shard {} is assumed to have {}, like the smallest other", shard.name,
                              format_bytes(shard.memory_limit)));
}

}  // namespace

void add_memory_advice(const Topology& running, const MemoryForecast& forecast,
                       std::vector<ShardStatus>& shards) {
  const bool is_mixed = std::ranges::any_of(running.shards, &Shard::is_durable) &&
                        !std::ranges::all_of(running.shards, &Shard::is_durable);
  const bool weights_help = !is_mixed && would_weights_help(forecast);
  for (std::size_t i = 0; i < shards.size(); ++i) {
    if (!shards[i].is_nearly_full()) continue;
    const bool is_relieved = !forecast.moves.empty() && !ends_nearly_full(forecast.shards[i]);
    shards[i].memory.advice = is_relieved ? "the slots that have yet to move will make room"
                                          : advice_for_shard(forecast, forecast.shards[i], weights_help);
  }
}

std::vector<std::string> plan_warnings(const MemoryForecast& forecast) {
  constexpr std::uint32_t kFarHeavier = 10;
  const std::uint32_t heaviest =
      std::ranges::max_element(forecast.shards, {}, &ShardForecast::weight)->weight;
  const bool weights_help = would_weights_help(forecast);
  std::vector<std::string> out;
  for (const ShardForecast& shard : forecast.shards) {
    if (ends_nearly_full(shard))
      out.push_back(fmt::format("shard {} would be {:.0f}% full: {}{}", shard.name,
                                100 * shard.bytes / static_cast<double>(shard.memory_limit),
                                advice_for_shard(forecast, shard, weights_help),
                                weights_help && can_be_relieved_by_weights(shard) ? " with this file" : ""));
    if (shard.memory_limit > 0 && shard.quotas > shard.memory_limit)
      out.push_back(fmt::format("the tenants of shard {} have quotas of {}, but it has only {}", shard.name,
                                format_bytes(shard.quotas), format_bytes(shard.memory_limit)));
    if (shard.is_new && shard.weight == 1 && heaviest >= kFarHeavier)
      out.push_back(fmt::format("the new shard {} has weight 1 and another has {}, so it gets few slots",
                                shard.name, heaviest));
    warn_of_assumptions(shard, out);
  }
  return out;
}

std::string balance_summary(const Balance& balance) {
  const MemoryForecast& forecast = balance.forecast;
  if (balance.has_new_weights) {
    return fmt::format(
        "with these weights, database 0 can hold {} instead of {}{}",
        format_bytes(round_estimate(forecast.capacity())),
        format_bytes(round_estimate(balance.capacity_before)),
        may_gain_by_weights(forecast) ? "; because of a large slot, a second balance may gain more" : "");
  }
  std::string text = forecast.fits()
                         ? "the weights stay: others would not let database 0 grow by a tenth more"
                         : "the keys do not fit, with these weights or others";
  const ShardForecast& tightest = *std::ranges::max_element(
      forecast.shards, {}, [](const ShardForecast& shard) { return unsplittable_fraction(shard); });
  const bool is_obstacle = unsplittable_fraction(tightest) > kNearlyFull || may_gain_by_weights(forecast);
  if (is_obstacle && tightest.largest.bytes > 0) text += "; " + advice_on_largest(forecast, tightest);
  return text;
}

}  // namespace ringhold
