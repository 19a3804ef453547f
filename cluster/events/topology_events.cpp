#include "cluster/events/topology_events.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>
#include <utility>

#include "common/base/checksum.h"

namespace ringhold::events {

namespace {

std::uint64_t id_in_edit(const Topology& topology, std::string_view what) {
  return checksum(fmt::format("{} {} {}", topology.cluster.hex(), topology.edited_at().text(), what));
}

std::uint64_t series_of_moves() {
  return checksum("slots begin to move");
}

ClusterEvent move_begins(const Topology& topology, std::uint32_t slots) {
  std::set<std::string_view> from;
  std::set<std::string_view> to;
  for (std::uint32_t unit = 0; unit < topology.units(); ++unit) {
    if (topology.owner_of_unit(unit) == topology.wanted_of_unit(unit)) continue;
    from.insert(topology.shards[topology.owner_of_unit(unit)].name);
    to.insert(topology.shards[topology.wanted_of_unit(unit)].name);
  }
  return {
      .kind = EventKind::kMove,
      .text = fmt::format("{} {} to move from {} to {}", slots, slots == 1 ? "slot begins" : "slots begin",
                          fmt::join(from, ", "), fmt::join(to, ", ")),
      .id = id_in_edit(topology, "move"),
      .series = series_of_moves(),
      .amount = slots};
}

}  // namespace

std::vector<ClusterEvent> events_between(const Topology& before, const Topology& now) {
  std::vector<ClusterEvent> events;
  const std::vector<std::string> difference = describe_difference(before.specs(), now.specs());
  if (!difference.empty()) {
    events.push_back(
        {.kind = EventKind::kEdit,
         .text = fmt::format("an edit of servers.json is in effect: {}", fmt::join(difference, "; ")),
         .id = id_in_edit(now, "edit")});
  }
  const std::uint32_t slots = now.slots_to_move();
  const bool were_moving = before.slots_to_move() > 0;
  if (slots > 0 && (!were_moving || !difference.empty())) events.push_back(move_begins(now, slots));
  if (slots == 0 && were_moving) {
    events.push_back({.kind = EventKind::kMove,
                      .severity = EventSeverity::kGood,
                      .text = "all slots are where they belong",
                      .id = id_in_edit(now, "moved")});
  }
  for (const Shard& shard : before.shards) {
    if (now.find_shard(shard.name) != nullptr) continue;
    events.push_back({.kind = EventKind::kMove,
                      .text = fmt::format("shard '{}' has left the cluster", shard.name),
                      .id = checksum(shard.id.hex() + " left"),
                      .shard = shard.name});
  }
  return events;
}

ClusterEvent refused_edit_event(const Topology* running, const std::string& why) {
  return {.kind = EventKind::kEdit,
          .severity = EventSeverity::kError,
          .text = "an edit of servers.json was refused: " + why,
          .id = running != nullptr ? id_in_edit(*running, why) : checksum(why)};
}

std::uint64_t slots_of_last_move(const EventSet& set) {
  const ClusterEvent* event = set.newest_of(series_of_moves());
  return event != nullptr ? event->amount : 0;
}

}  // namespace ringhold::events
