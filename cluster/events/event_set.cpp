#include "cluster/events/event_set.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "cluster/events/event_codec.h"
#include "cluster/events/limits.h"
#include "common/base/checksum.h"

namespace ringhold::events {

namespace {

void shorten_text(std::string& text, std::size_t bytes_max) {
  constexpr std::string_view kCut = "...";
  if (text.size() > bytes_max) text = text.substr(0, bytes_max - kCut.size()).append(kCut);
}

void shorten_texts(ClusterEvent& event) {
  shorten_text(event.text, limits::kEventTextBytesMax);
  for (std::string* name : {&event.database, &event.shard, &event.tenant, &event.via})
    shorten_text(*name, limits::kEventNameBytesMax);
  if (!event.by) return;
  for (std::string* name : {&event.by->user, &event.by->certificate, &event.by->address, &event.by->name})
    shorten_text(*name, limits::kEventNameBytesMax);
}

// The version with the higher rank wins. The criteria are, in this order: more repeats, a known caller, a
// known caller name, and the earlier time.
auto rank_of_version(const ClusterEvent& event, std::string_view record) {
  return std::tuple(event.count, event.by.has_value(), event.by && !event.by->name.empty(), -event.time,
                    record);
}

bool is_newer_event(const ClusterEvent* a, const ClusterEvent* b) {
  return std::pair(a->last, a->id) > std::pair(b->last, b->id);
}

}  // namespace

void EventSet::merge(std::vector<ClusterEvent> events, bool are_own) {
  const std::size_t before = entries_.size();
  for (ClusterEvent& event : events) {
    shorten_texts(event);
    std::string record = encode_event(event);
    const auto [found, is_new] = entries_.try_emplace(event.id);
    Entry& entry = found->second;
    if (!is_new && rank_of_version(event, record) <= rank_of_version(entry.event, entry.record)) continue;
    digest_ += checksum(record) - (is_new ? 0 : checksum(entry.record));
    entry = {std::move(event), std::move(record), ++changes_, entry.is_own || are_own};
  }
  if (entries_.size() > before) trim();
}

// An event that exceeds a narrower limit does not count towards a wider limit. This ensures that all
// processes drop the same events.
void EventSet::trim() {
  std::map<std::uint64_t, std::size_t> of_series;
  std::map<EventKind, std::size_t> of_kind;
  std::map<TenantId, std::size_t> of_tenant;
  std::size_t of_tenants = 0;
  for (const ClusterEvent* event : newest_first()) {
    const bool fits =
        ++of_series[event->series] <= limits::kEventsOfSeriesMax &&
        (event->tenant_id == kNoTenant ? ++of_kind[event->kind] <= limits::kEventsOfKindMax
                                       : ++of_tenant[event->tenant_id] <= limits::kEventsOfTenantMax &&
                                             ++of_tenants <= limits::kEventsOfTenantsMax);
    if (fits) continue;
    const auto found = entries_.find(event->id);
    digest_ -= checksum(found->second.record);
    entries_.erase(found);
  }
}

std::vector<const ClusterEvent*> EventSet::newest_first() const {
  std::vector<const ClusterEvent*> events;
  events.reserve(entries_.size());
  for (const auto& [id, entry] : entries_) events.push_back(&entry.event);
  std::sort(events.begin(), events.end(), is_newer_event);
  return events;
}

const ClusterEvent* EventSet::newest_of(std::uint64_t series) const {
  const ClusterEvent* newest = nullptr;
  for (const auto& [id, entry] : entries_) {
    if (entry.event.series == series && (newest == nullptr || is_newer_event(&entry.event, newest)))
      newest = &entry.event;
  }
  return newest;
}

}  // namespace ringhold::events
