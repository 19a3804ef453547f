#include "cluster/events/event_reply.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <utility>

#include <nlohmann/json.hpp>

#include "common/base/text.h"

namespace ringhold::events {

namespace {

using EventJson = nlohmann::ordered_json;

// These names are in the order of the enums.
constexpr std::array<std::string_view, 9> kEventKindNames = {"flush",  "leader",  "server", "edit",  "move",
                                                             "backup", "restore", "users",  "config"};
constexpr std::array<std::string_view, 4> kSeverityNames = {"info", "good", "warning", "error"};
static_assert(kEventKindNames.size() == static_cast<std::size_t>(EventKind::kConfig) + 1);

// As in CLIENT LIST and ACL USERS, only administrators may see other tenants and the names of users.
bool may_see(const EventQuery& query, const ClusterEvent& event) {
  if (!query.tenant.empty()) return event.tenant_id == query.tenant_id && event.tenant == query.tenant;
  return query.is_admin || (event.tenant_id == kNoTenant && event.kind != EventKind::kUsers);
}

EventJson text_or_null(const std::string& text) {
  return text.empty() ? EventJson(nullptr) : EventJson(printable(text, text.size()));
}

EventJson caller_json(const std::optional<EventCaller>& by) {
  if (!by) return nullptr;
  return {{"user", printable(by->user, by->user.size())},
          {"certificate", text_or_null(by->certificate)},
          {"address", escape_controls(by->address)},
          {"name", text_or_null(by->name)}};
}

EventJson event_json(const ClusterEvent& event, bool shows_servers) {
  const bool is_backup = event.kind == EventKind::kBackup;
  EventJson json = {{"id", fmt::format("{:016x}", event.id)},
                    {"kind", kEventKindNames.at(static_cast<std::size_t>(event.kind))},
                    {"severity", kSeverityNames.at(static_cast<std::size_t>(event.severity))},
                    {"time_ms", event.time},
                    {"last_ms", event.last},
                    {"count", event.count},
                    {"text", escape_controls(event.text)},
                    {"uncertain", event.is_uncertain},
                    {"database", text_or_null(is_backup ? "" : event.database)},
                    {"tenant", text_or_null(event.tenant)},
                    {"shard", text_or_null(shows_servers ? event.shard : "")},
                    {"by", caller_json(event.by)},
                    {"via", text_or_null(shows_servers ? event.via : "")}};
  if (is_backup && !event.database.empty()) json["archive"] = escape_controls(event.database);
  // See ServerEvents::record_backup.
  if (is_backup && event.count == 1 && event.time != event.last) json["covers_to_ms"] = event.time;
  // Only a one-time backup can complete, and its event then has the severity kGood.
  if (is_backup && event.amount != 0)
    json.update({{"covers_from_ms", event.amount}, {"continuous", event.severity != EventSeverity::kGood}});
  return json;
}

}  // namespace

Result<EventQuery> parse_event_query(std::span<const std::string_view> args, const ClientState& client) {
  EventQuery query{.is_admin = client.role >= Role::kAdmin, .tenant_id = client.tenant_id};
  if (client.tenant != nullptr) query.tenant = client.tenant->name;
  if (args.size() % 2 == 0) return Error{"ERR syntax error"};
  for (std::size_t at = 1; at < args.size(); at += 2) {
    const std::string option = to_lower(args[at]);
    if (option == "kind") {
      const auto found = std::find(kEventKindNames.begin(), kEventKindNames.end(), to_lower(args[at + 1]));
      if (found == kEventKindNames.end())
        return Error{fmt::format("ERR the kinds of events are {}", fmt::join(kEventKindNames, ", "))};
      query.kind = static_cast<EventKind>(found - kEventKindNames.begin());
      continue;
    }
    if (option != "count" && option != "since") return Error{"ERR syntax error"};
    const std::optional<std::uint64_t> number = parse_uint64(args[at + 1]);
    if (!number) return Error{"ERR value is not an integer or out of range"};
    (option == "count" ? query.count : query.since) = *number;
  }
  return query;
}

std::string events_json(const EventSet& set, const EventQuery& query, UnixMs now) {
  EventJson list = EventJson::array();
  bool has_more = false;
  for (const ClusterEvent* event : set.newest_first()) {
    if (!may_see(query, *event) || query.kind.value_or(event->kind) != event->kind ||
        static_cast<std::uint64_t>(event->last) < query.since)
      continue;
    has_more = list.size() == query.count;
    if (has_more) break;
    list.push_back(event_json(*event, /*shows_servers=*/query.tenant.empty()));
  }
  const EventJson document = {{"now_ms", now},
                              {"more", has_more},
                              {"restricted", !query.is_admin && query.tenant.empty()},
                              {"events", std::move(list)}};
  return document.dump(-1, ' ', false, EventJson::error_handler_t::replace);
}

}  // namespace ringhold::events
