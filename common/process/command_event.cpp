#include "common/process/command_event.h"

#include <algorithm>
#include <string>
#include <vector>

#include "common/command/scatter_traits.h"
#include "common/command/script_names.h"
#include "common/process/audit_log.h"
#include "common/tenants/database_name.h"

namespace ringhold {

namespace {

// If the caller forgot the user's name, a rule with a password or its hash may stand in the name's position.
bool may_be_secret(std::string_view word) {
  return word.find_first_of("><#!") == 0;
}

std::string describe_users_change(const CommandRow& row, std::span<const std::string_view> args) {
  if (row.id == CommandId::kAclRevoke || row.id == CommandId::kAclUnrevoke)
    return describe_call(row, args.first(2)) + " of a certificate";
  std::vector<std::string_view> words(args.begin(), args.end());
  std::replace_if(words.begin(), words.end(), may_be_secret, "?");
  return describe_call(row, words);
}

}  // namespace

std::optional<EventKind> event_kind_of(const CommandRow& row) {
  if (is_flush(row) || row.id == CommandId::kFunctionFlush) return EventKind::kFlush;
  if (!row.is_audited()) return std::nullopt;
  if (changes_users(row)) return EventKind::kUsers;
  if (row.routing == Routing::kCluster || row.routing == Routing::kMember) return EventKind::kEdit;
  if (row.id == CommandId::kSave || row.id == CommandId::kBgsave) return EventKind::kBackup;
  if (row.id == CommandId::kConfigSet) return EventKind::kConfig;
  return std::nullopt;
}

ClusterEvent flush_event(const CommandRow& row, Database database, const Tenant* tenant) {
  ClusterEvent event{.kind = EventKind::kFlush, .severity = EventSeverity::kWarning};
  if (row.id == CommandId::kFlushall) {
    event.database = "all";
    event.text = database == kOneRedis ? "FLUSHALL at the one-redis address" : "FLUSHALL";
  } else {
    event.database =
        tenant != nullptr ? std::to_string(tenant->number_of(database).value_or(0)) : name_of(database);
    event.text = "FLUSHDB of database " + event.database;
  }
  if (tenant == nullptr) return event;
  event.tenant_id = tenant->id;
  event.tenant = tenant->name;
  event.text += " of tenant '" + tenant->name + "'";
  return event;
}

std::optional<ClusterEvent> command_event(const CommandRow& row, std::span<const std::string_view> args,
                                          const ClientState& client, Database database) {
  const std::optional<EventKind> kind = event_kind_of(row);
  if (!kind || (is_flush(row) && !is_flush_option(args.subspan(1)))) return std::nullopt;
  ClusterEvent event{.kind = *kind};
  if (is_flush(row)) {
    event = flush_event(row, row.id == CommandId::kFlushall ? client.database_of(row) : database,
                        client.tenant.get());
  } else {
    event.text = kind == EventKind::kUsers ? describe_users_change(row, args) : describe_call(row, args);
  }
  event.by = event_caller(client);
  return event;
}

EventCaller event_caller(const ClientState& client) {
  // A client's name can be as long as a value. Copy a little more than an event keeps, so that the event
  // shows that the name was truncated.
  constexpr std::size_t kCopiedBytesMax = 256;
  return {client.user, client.certificate_name, client.address.text(),
          client.name.substr(0, kCopiedBytesMax)};
}

}  // namespace ringhold
