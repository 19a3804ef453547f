#include "proxy/key_use.h"

#include <algorithm>

namespace ringhold {

namespace {

constexpr std::uint64_t KeyFigures::*kFigures[] = {&KeyFigures::hits, &KeyFigures::misses,
                                                   &KeyFigures::expired, &KeyFigures::evicted,
                                                   &KeyFigures::expired_fields};

// A server that was restarted, or whose statistics were reset, counts from zero.
bool has_begun_again(const KeyFigures& before, const KeyFigures& now) {
  return std::any_of(std::begin(kFigures), std::end(kFigures),
                     [&](const auto figure) { return now.*figure < before.*figure; });
}

}  // namespace

void KeyUse::take(const Address& server, const std::string& shard, const KeyFigures& figures) {
  const auto [known, is_new_server] = servers_.try_emplace(server, figures);
  KeyFigures before = known->second;
  known->second = figures;
  if (shard.empty()) return;
  const auto [sum, is_new_shard] = shards_.try_emplace(shard);
  // When this process starts, a shard's counters begin with its leader's figures. A later leader that is seen
  // for the first time may have counted the same events as the previous one.
  if (is_new_shard || has_begun_again(before, figures)) before = {};
  for (const auto figure : kFigures) {
    const std::uint64_t more = figures.*figure - before.*figure;
    sum->second.*figure += more;
    total_.*figure += more;
  }
}

KeyFigures KeyUse::of(const std::string& shard) const {
  const auto found = shards_.find(shard);
  return found == shards_.end() ? KeyFigures() : found->second;
}

}  // namespace ringhold
