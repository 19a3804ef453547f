// EXPIRE and its like, which set a deadline, and TTL and its like, which tell it.
#include <fmt/format.h>

#include <limits>

#include "common/command/error_text.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/handler_tables.h"

namespace ringhold::handlers {

namespace {

// Empty after replying with an error.
std::optional<ExpireRule> parse_rule(CommandContext& context) {
  ExpireRule rule;
  for (const std::string_view word : context.args.subspan(3)) {
    bool* flag = rule.flag_of(word);
    if (flag == nullptr) return refuse(context, fmt::format("ERR Unsupported option {}", until_nul(word)));
    *flag = true;
  }
  if (rule.nx && (rule.xx || rule.gt || rule.lt))
    return refuse(context, "ERR NX and XX, GT or LT options at the same time are not compatible");
  if (rule.gt && rule.lt) return refuse(context, "ERR GT and LT options at the same time are not compatible");
  return rule;
}

void set_expiry(CommandContext& context, TimeUnit unit, TimeBase base) {
  const auto rule = parse_rule(context);
  if (!rule) return;
  constexpr std::int64_t kAnyTime = std::numeric_limits<std::int64_t>::min();
  const auto deadline = expire_deadline(context, {context.args[2], unit, base}, context.args[0], kAnyTime);
  if (!deadline) return;
  HashedKey key;
  Place place = context.store.find_lazily(context.args[1], context.now, Use::kWrite, key);
  if (!place || !rule_allows(*rule, place.entry->deadline(), *deadline)) return context.reply.integer(0);
  if (context.store.is_over(*deadline, context.store.database(), context.now)) {
    context.store.erase(key, place);
  } else {
    context.store.set_deadline(key, place, *deadline);
  }
  context.reply.integer(1);
}

void tell_expiry(CommandContext& context, TimeUnit unit, TimeBase base) {
  constexpr std::int64_t kNoKey = -2;
  constexpr std::int64_t kNoExpiry = -1;
  HashedKey key;
  const Place place = context.store.find_lazily(context.args[1], context.now, Use::kLook, key);
  if (!place) return context.reply.integer(kNoKey);
  if (!place.entry->has_deadline()) return context.reply.integer(kNoExpiry);
  const std::int64_t ms = place.entry->deadline() - (base == TimeBase::kNow ? context.now : 0);
  if (unit == TimeUnit::kMilliseconds) return context.reply.integer(ms);
  context.reply.integer(ms / 1000 + (ms % 1000 >= 500 ? 1 : 0));  // rounded, as in Redis
}

void persist(CommandContext& context) {
  HashedKey key;
  Place place = context.store.find_lazily(context.args[1], context.now, Use::kWrite, key);
  if (!place || !place.entry->has_deadline()) return context.reply.integer(0);
  context.store.set_deadline(key, place, kNoDeadline);
  context.reply.integer(1);
}

}  // namespace

constinit const HandlerTable kExpiryHandlers = {
    {CommandId::kExpire, with<set_expiry, TimeUnit::kSeconds, TimeBase::kNow>},
    {CommandId::kExpireat, with<set_expiry, TimeUnit::kSeconds, TimeBase::kEpoch>},
    {CommandId::kExpiretime, with<tell_expiry, TimeUnit::kSeconds, TimeBase::kEpoch>},
    {CommandId::kPersist, persist},
    {CommandId::kPexpire, with<set_expiry, TimeUnit::kMilliseconds, TimeBase::kNow>},
    {CommandId::kPexpireat, with<set_expiry, TimeUnit::kMilliseconds, TimeBase::kEpoch>},
    {CommandId::kPexpiretime, with<tell_expiry, TimeUnit::kMilliseconds, TimeBase::kEpoch>},
    {CommandId::kPttl, with<tell_expiry, TimeUnit::kMilliseconds, TimeBase::kNow>},
    {CommandId::kTtl, with<tell_expiry, TimeUnit::kSeconds, TimeBase::kNow>},
};

}  // namespace ringhold::handlers
