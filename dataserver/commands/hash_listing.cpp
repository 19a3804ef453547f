// The commands that go through the fields of a hash: all of them, a few at each call, or random ones.
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/bounded_reply.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/hash_replies.h"
#include "dataserver/commands/large_replies.h"
#include "dataserver/commands/random_arguments.h"
#include "dataserver/commands/scan_replies.h"
#include "dataserver/store/types/hash/hashes.h"

namespace ringhold {

std::optional<hashes::Fields> fields_or_error(CommandContext& context, std::string_view key) {
  auto fields = hashes::read(context.store, key, context.now);
  if (!fields) context.reply.error(errors::kWrongType);
  return fields;
}

void reply_all(CommandContext& context, const hashes::Fields& fields) {
  if (fields.table() != nullptr && reply_slowly(context, *fields.table(), MemberReplyForm::kMap)) return;
  context.reply.map(fields.size());
  fields.for_each([&context](const StringValue& field, const StringValue& value) {
    reply_item(context, field);
    reply_item(context, value);
  });
}

namespace handlers {

namespace {

using hashes::Fields;

// --- HRANDFIELD ---

// Random fields of either form, given to `visit(field, value)`.
template <typename Visit>
void pick_fields(CommandContext& context, const Fields& fields, const RandomArguments& how, Visit&& visit) {
  if (const MemberTable* table = fields.table()) {
    return pick(TableItems(*table), how, context.seed.value(), [&](const Element* element) {
      visit(StringValue::raw(element->name()), StringValue::raw(element->value()));
    });
  }
  const PackedItems items = fields.items();
  const auto visit_at = [&](std::size_t at) { visit(items.at(at), items.at(items.next(at))); };
  if (pick_few_indexes(fields.size(), how, context.seed,
                       [&](std::size_t index) { visit_at(items.nth(2 * index)); }))
    return;
  const auto hashed = HashedItems::of(items, 2, context.store.member_seed(context.args[1]));
  pick(hashed, how, context.seed.value(), [&](const HashedItems::Item* item) { visit_at(item->position); });
}

// With values, RESP3 has pairs and RESP2 a flat array.
void reply_random_fields(CommandContext& context, const Fields& fields, const RandomArguments& how) {
  const auto picks = picks_of(context, how, fields.size());
  if (!picks) return;
  BoundedReply bound(context.reply);
  const bool pairs = how.with_values && context.reply.version() == RespVersion::k3;
  context.reply.array(how.with_values && !pairs ? *picks * 2 : *picks);
  if (*picks == 0) return;
  pick_fields(context, fields, how, [&](const StringValue& field, const StringValue& value) {
    if (bound.is_over()) return;
    if (pairs) context.reply.array(2);
    reply_item(context, field);
    if (how.with_values) reply_item(context, value);
  });
}

// --- HSCAN ---

void scan_packed(CommandContext& context, const Fields& fields, const ScanOptions& options) {
  const auto for_each_match = [&](auto&& visit) {
    fields.for_each([&](const StringValue& field, const StringValue& value) {
      IntText scratch;
      if (options.matches(field.text(scratch))) visit(field, value);
    });
  };
  std::size_t found = 0;
  for_each_match([&found](const StringValue&, const StringValue&) { ++found; });
  reply_scan_head(context, 0, found * (options.has_values ? 2 : 1));
  for_each_match([&](const StringValue& field, const StringValue& value) {
    reply_item(context, field);
    if (options.has_values) reply_item(context, value);
  });
}

void hgetall(CommandContext& context) {
  if (const auto fields = fields_or_error(context, context.args[1])) reply_all(context, *fields);
}

// HKEYS and HVALS.
void reply_fields_or_values(CommandContext& context, MemberReplyForm form) {
  const auto fields = fields_or_error(context, context.args[1]);
  if (!fields) return;
  if (fields->table() != nullptr && reply_slowly(context, *fields->table(), form)) return;
  context.reply.array(fields->size());
  fields->for_each([&](const StringValue& field, const StringValue& value) {
    reply_item(context, form == MemberReplyForm::kFields ? field : value);
  });
}

void hrandfield(CommandContext& context) {
  const bool counted = context.args.size() > 2;
  const auto how = counted ? random_arguments(context, "withvalues") : RandomArguments();
  if (!how) return;
  const auto fields = fields_or_error(context, context.args[1]);
  if (!fields) return;
  if (counted) return reply_random_fields(context, *fields, *how);
  if (fields->empty()) return context.reply.null();
  pick_fields(context, *fields, *how,
              [&context](const StringValue& field, const StringValue&) { reply_item(context, field); });
}

// The options of a key that is missing or of another type are not looked at, as in Redis.
void hscan(CommandContext& context) {
  const auto cursor = cursor_argument(context, context.args[2]);
  if (!cursor) return;
  const auto fields = fields_or_error(context, context.args[1]);
  if (!fields) return;
  if (fields->empty()) return reply_scan_head(context, 0, 0);
  const auto options = parse_scan_options(context.args.subspan(3), ScanOf::kFields);
  if (reply_if_invalid(context, options)) return;
  if (const MemberTable* table = fields->table()) {
    reply_table_scan(context, *table, *cursor, *options,
                     [](ReplyWriter& reply, const Element& element) { reply.bulk(element.value()); });
  } else {
    scan_packed(context, *fields, *options);
  }
}

}  // namespace

constinit const HandlerTable kHashListingHandlers = {
    {CommandId::kHgetall, hgetall},
    {CommandId::kHkeys, with<reply_fields_or_values, MemberReplyForm::kFields>},
    {CommandId::kHrandfield, hrandfield},
    {CommandId::kHscan, hscan},
    {CommandId::kHvals, with<reply_fields_or_values, MemberReplyForm::kValues>},
};

}  // namespace handlers
}  // namespace ringhold
