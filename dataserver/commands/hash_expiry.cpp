// The commands that set and report the expiry times of hash fields, and HGETDEL.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <unordered_set>
#include <utility>

#include "dataserver/commands/arguments.h"
#include "dataserver/commands/bounded_reply.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/store/types/hash/hash_editor.h"

namespace ringhold::handlers {

namespace {

using hashes::HashEditor;

constexpr std::int64_t kNoSuchField = -2;
constexpr std::int64_t kFieldHasNoExpiry = -1;

// Sets the same expiry time for several fields of one hash, and sends one keyspace notification for all of
// them. If the time is in the past, the fields are deleted.
class DeadlineChange {
 public:
  DeadlineChange(CommandContext& context, HashEditor& hash, UnixMs deadline)
      : context_(context), hash_(hash), deadline_(deadline) {}

  bool deletes() const {
    return deadline_ != kNoDeadline &&
           context_.store.is_over(deadline_, context_.store.database(), context_.now);
  }

  // Applies the change to one field, and returns the code that HEXPIRE or HPERSIST replies for the field.
  std::int64_t apply(std::string_view field, const ExpireRule& rule = {}) {
    constexpr std::int64_t kDeleted = 2;
    if (!hash_.fields().find(field)) return kNoSuchField;
    const UnixMs before = hash_.deadline(field);
    const bool persists = deadline_ == kNoDeadline;
    if (persists && before == kNoDeadline) return kFieldHasNoExpiry;
    if (!rule_allows(rule, before, deadline_)) return 0;
    // Send the notification first, because the store sends `del` if the hash becomes empty.
    if (!std::exchange(has_notified_, true))
      tell_key_event(context_,
                     persists    ? "hpersist"
                     : deletes() ? "hdel"
                                 : "hexpire",
                     KeyEventClass::kHash, context_.args[1]);
    if (deletes()) {
      hash_.remove(field);
      return kDeleted;
    }
    hash_.set_deadline(field, deadline_);
    return 1;
  }

 private:
  CommandContext& context_;
  HashEditor& hash_;
  UnixMs deadline_;
  bool has_notified_ = false;
};

void hexpire(CommandContext& context, TimeUnit unit, TimeBase base) {
  HashEditor hash(context.store, context.args[1], context.args.subspan(2), context.now);
  if (hash.is_other_type()) return context.reply.error(errors::kWrongType);
  const auto options = parse_hexpire(context.args, unit, base, context.now, context.store.level());
  if (reply_if_invalid(context, options)) return;
  DeadlineChange change(context, hash, options.deadline.value());
  context.reply.array(options.fields.size());
  for (const std::string_view field : options.fields)
    context.reply.integer(change.apply(field, options.rule));
}

void hpersist(CommandContext& context) {
  HashEditor hash(context.store, context.args[1], context.args.subspan(2), context.now);
  if (hash.is_other_type()) return context.reply.error(errors::kWrongType);
  const auto fields = parse_plain_fields(context.args);
  if (reply_if_invalid(context, fields)) return;
  DeadlineChange change(context, hash, kNoDeadline);
  context.reply.array(fields->size());
  for (const std::string_view field : *fields) context.reply.integer(change.apply(field));
}

void httl(CommandContext& context, TimeUnit unit, TimeBase base) {
  const HashEditor hash(context.store, context.args[1], context.args.subspan(2), context.now, Use::kRead);
  if (hash.is_other_type()) return context.reply.error(errors::kWrongType);
  const auto fields = parse_plain_fields(context.args);
  if (reply_if_invalid(context, fields)) return;
  const auto time_of = [&](std::string_view field) {
    if (!hash.fields().find(field)) return kNoSuchField;
    const UnixMs deadline = hash.deadline(field);
    if (deadline == kNoDeadline) return kFieldHasNoExpiry;
    // A follower keeps an expired field until the log's time has passed its expiry, so clamp the result at 0.
    const std::int64_t ms = std::max<std::int64_t>(deadline - (base == TimeBase::kNow ? context.now : 0), 0);
    return unit == TimeUnit::kSeconds ? (ms + 999) / 1000 : ms;  // Redis rounds up, too.
  };
  context.reply.array(fields->size());
  for (const std::string_view field : *fields) context.reply.integer(time_of(field));
}

// Replies with the values of the fields, and then sets their expiry. No field changes unless the whole reply
// fits.
void get_and_change_fields(CommandContext& context, HashEditor& hash,
                           std::span<const std::string_view> fields, std::optional<UnixMs> deadline) {
  DeadlineChange change(context, hash, deadline.value_or(kNoDeadline));
  std::unordered_set<std::string_view> deleted;
  BoundedReply bound(context.reply);
  context.reply.array(fields.size());
  for (const std::string_view field : fields) {
    const std::optional<StringValue> value = hash.fields().find(field);
    const bool is_there = value && (!change.deletes() || deleted.insert(field).second);
    is_there ? reply_item(context, *value) : context.reply.null();
    if (bound.is_over()) return;
  }
  if (!deadline) return;
  for (const std::string_view field : fields) change.apply(field);
}

void hgetdel(CommandContext& context) {
  constexpr UnixMs kAlwaysOver = 0;
  HashEditor hash(context.store, context.args[1], context.args.subspan(2), context.now);
  if (hash.is_other_type()) return context.reply.error(errors::kWrongType);
  const auto fields = parse_plain_fields(context.args);
  if (!reply_if_invalid(context, fields)) get_and_change_fields(context, hash, *fields, kAlwaysOver);
}

void hgetex(CommandContext& context) {
  HashEditor hash(context.store, context.args[1], context.args.subspan(2), context.now);
  if (hash.is_other_type()) return context.reply.error(errors::kWrongType);
  const auto options =
      parse_field_access(context.args, FieldAccess::kGet, context.now, context.store.level());
  if (reply_if_invalid(context, options)) return;
  get_and_change_fields(context, hash, options.fields, options.persists ? kNoDeadline : options.deadline);
}

void hsetex(CommandContext& context) {
  const auto options =
      parse_field_access(context.args, FieldAccess::kSet, context.now, context.store.level());
  if (reply_if_invalid(context, options)) return;
  HashEditor hash(context.store, context.args[1], context.args.subspan(2), context.now);
  if (hash.is_other_type()) return context.reply.error(errors::kWrongType);
  if (options.key_must_exist == (hash.size() == 0)) return context.reply.integer(0);
  const auto pairs = options.fields;
  for (std::size_t i = 0; options.must_exist && i < pairs.size(); i += 2) {
    if (hash.fields().find(pairs[i]).has_value() != options.must_exist) return context.reply.integer(0);
  }
  if (options.deadline || options.keeps_deadlines) {
    for (std::size_t i = 0; i < pairs.size(); i += 2) hash.put(pairs[i], pairs[i + 1]);
  } else {
    hash.replace_all(pairs);
  }
  tell_key_event(context, "hset", KeyEventClass::kHash, context.args[1]);
  if (options.deadline) {
    DeadlineChange change(context, hash, *options.deadline);
    for (std::size_t i = 0; i < pairs.size(); i += 2) change.apply(pairs[i]);
  }
  context.reply.integer(1);
}

}  // namespace

constinit const HandlerTable kHashExpiryHandlers = {
    {CommandId::kHexpire, with<hexpire, TimeUnit::kSeconds, TimeBase::kNow>},
    {CommandId::kHpexpire, with<hexpire, TimeUnit::kMilliseconds, TimeBase::kNow>},
    {CommandId::kHexpireat, with<hexpire, TimeUnit::kSeconds, TimeBase::kEpoch>},
    {CommandId::kHpexpireat, with<hexpire, TimeUnit::kMilliseconds, TimeBase::kEpoch>},
    {CommandId::kHttl, with<httl, TimeUnit::kSeconds, TimeBase::kNow>},
    {CommandId::kHpttl, with<httl, TimeUnit::kMilliseconds, TimeBase::kNow>},
    {CommandId::kHexpiretime, with<httl, TimeUnit::kSeconds, TimeBase::kEpoch>},
    {CommandId::kHpexpiretime, with<httl, TimeUnit::kMilliseconds, TimeBase::kEpoch>},
    {CommandId::kHgetdel, hgetdel},
    {CommandId::kHgetex, hgetex},
    {CommandId::kHpersist, hpersist},
    {CommandId::kHsetex, hsetex},
};

}  // namespace ringhold::handlers
