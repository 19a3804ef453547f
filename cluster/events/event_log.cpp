#include "cluster/events/event_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cluster/events/limits.h"
#include "common/base/checksum.h"

namespace ringhold::events {

namespace {

std::uint64_t series_by_content(const ClusterEvent& event) {
  const EventCaller by = event.by.value_or(EventCaller());
  return checksum(fmt::format("{}\n{}\n{}\n{}", event.text, event.tenant_id, by.user, by.certificate));
}

// Ports are ignored, because they differ between the connections of one application.
bool has_same_origin(const ClusterEvent& a, const ClusterEvent& b) {
  if (a.client != 0 || b.client != 0 || !a.by || !b.by) return a.client == b.client;
  const auto host = [](std::string_view address) { return address.substr(0, address.rfind(':')); };
  return host(a.by->address) == host(b.by->address) && a.by->name == b.by->name;
}

}  // namespace

void EventLog::record(ClusterEvent event) {
  if (event.time == 0) event.time = world_.clock.wall_ms();
  if (event.last == 0) event.last = event.time;
  event.via = name_;
  if (event.series == 0) event.series = series_by_content(event);
  const bool is_own = event.id == 0;
  if (const ClusterEvent* earlier = is_own ? fold_target(event) : nullptr) {
    const UnixMs now = event.time;
    event = *earlier;
    event.last = std::max(event.last, now);
    ++event.count;
  } else if (is_own) {
    event.id = world_.rng.next();
  }
  add({std::move(event)}, is_own);
}

const ClusterEvent* EventLog::fold_target(const ClusterEvent& event) const {
  const ClusterEvent* target = nullptr;
  std::uint64_t recent = 0;
  for (const auto& [id, entry] : set_.entries()) {
    const ClusterEvent& earlier = entry.event;
    if (earlier.series != event.series || !entry.is_own || !has_same_origin(earlier, event) ||
        event.time - earlier.last > limits::kEventFoldTime.count())
      continue;
    recent += earlier.count;
    if (target == nullptr || std::pair(earlier.count, earlier.last) > std::pair(target->count, target->last))
      target = &earlier;
  }
  return recent >= limits::kEventsUnfoldedMax ? target : nullptr;
}

void EventLog::add(std::vector<ClusterEvent> events, bool are_own) {
  for (ClusterEvent& event : events) {
    if (!event.by && event.client != 0) event.by = callers_.find(event.client);
  }
  const std::uint64_t before = set_.digest();
  set_.merge(std::move(events), are_own);
  if (set_.digest() == before) return;
  for (const auto& on_change : observers_) on_change();
}

}  // namespace ringhold::events
