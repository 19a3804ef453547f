#include "cluster/events/server_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/checksum.h"
#include "common/base/limits.h"

namespace ringhold::events {

namespace {

std::uint64_t series_of_server(const Address& address) {
  return checksum("server " + address.text());
}

bool is_loss_event(const ClusterEvent* event) {
  return event != nullptr && event->severity != EventSeverity::kGood;
}

}  // namespace

// A link that comes up for the first time is left to review(), because the peers' events may not have arrived
// yet.
void ServerWatch::on_change(const Server& server) {
  ServerState& known = server_states_[server.address];
  if (known.is_reported_down == server.is_up) record(server);
  known = {.is_reported_down = !server.is_up, .doubted_since = std::nullopt};
}

void ServerWatch::review(std::span<const Server> servers) {
  const MonoTime now = clock_.turn_time();
  // For each server's ClusterEvent::series, the time of the newest event, and whether that event says that
  // the server is lost.
  std::map<std::uint64_t, std::pair<UnixMs, bool>> is_lost;
  for (const auto& [id, entry] : log_.set().entries()) {
    if (entry.event.kind != EventKind::kServer) continue;
    std::pair<UnixMs, bool>& newest = is_lost[entry.event.series];
    newest = std::max(newest, {entry.event.last, is_loss_event(&entry.event)});
  }
  std::map<Address, ServerState> before = std::exchange(server_states_, {});
  for (const Server& server : servers) {
    ServerState& known = server_states_[server.address] = before[server.address];
    if (!server.is_up) {
      if (!known.is_reported_down && now - server.since > limits::kPeerSilenceMax) on_change(server);
    } else if (!is_lost[series_of_server(server.address)].second) {
      known.doubted_since.reset();
    } else if (!known.doubted_since) {
      known.doubted_since = now;
    } else if (server.since > *known.doubted_since) {
      // Only an answer after the event counts, because another proxy may have noticed the silence sooner.
      record(server);
    }
  }
}

void ServerWatch::record(const Server& server) {
  const std::uint64_t series = series_of_server(server.address);
  const ClusterEvent* last = log_.set().newest_of(series);
  if (is_loss_event(last) != server.is_up) return;
  const std::string name = fmt::format("{} of shard '{}'", server.address.text(), server.shard);
  log_.record(
      {.kind = EventKind::kServer,
       .severity = server.is_up ? EventSeverity::kGood : EventSeverity::kError,
       .text = server.is_up ? name + " is back" : fmt::format("{} was lost: {}", name, server.why_down),
       .id = checksum("next", last != nullptr ? last->id : series),
       .series = series,
       // The clocks of proxies may differ, so make sure that this event is later than the previous event.
       .time = std::max(clock_.wall_ms(), last != nullptr ? last->last + 1 : 0),
       .shard = std::string(server.shard)});
}

}  // namespace ringhold::events
