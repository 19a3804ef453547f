// LostShard: what a shard owned when the cluster gave it up. No later topology shows that, and a backup may
// be older than the last resize. So proxies keep these records, and `ringhold restore --shard` asks for them.
#pragma once

#include <fmt/format.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/topology/slot_set.h"
#include "cluster/topology/topology.h"
#include "common/base/json_text.h"
#include "common/base/text.h"

namespace ringhold {

struct LostShard {
  // Returns one line without its end: "CLUSTER GENERATION EPOCH UNITS NAME". UNITS is the base64 of one bit
  // for each slot and unsharded database, with the lowest bit first.
  std::string encode() const {
    std::string bits((kUnitCount + 7) / 8, '\0');
    for_each_unit(units, [&bits](std::uint32_t unit) {
      bits[unit / 8] = static_cast<char>(bits[unit / 8] | 1 << unit % 8);
    });
    return fmt::format("{} {} {} {} {}", cluster, version.generation, version.epoch.value, base64(bits),
                       name);
  }

  // Returns nullopt if the line is malformed.
  static std::optional<LostShard> decode(std::string_view line) {
    const std::vector<std::string_view> words = split_at(line, ' ');
    if (words.size() != 5) return std::nullopt;
    const std::optional<std::uint64_t> generation = parse_uint64(words[1]);
    const std::optional<std::uint64_t> epoch = parse_uint64(words[2]);
    const std::optional<std::string> bits = base64_decoded(words[3]);
    if (!generation || !epoch || !bits) return std::nullopt;
    const auto has = [&bytes = *bits](std::uint32_t unit) {
      return unit / 8 < bytes.size() && (static_cast<unsigned char>(bytes[unit / 8]) >> unit % 8 & 1) != 0;
    };
    return LostShard{std::string(words[4]),
                     std::string(words[0]),
                     {*generation, Epoch{*epoch}},
                     units_where(kUnitCount, has)};
  }

  std::string name;
  std::string cluster;      // The cluster's id, in hex.
  TopologyVersion version;  // The last topology in which the shard owned `units`.
  SlotSet units;
};

}  // namespace ringhold
