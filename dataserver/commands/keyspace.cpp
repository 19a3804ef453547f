// Commands on all keys of a database, as far as this store has them. Over several shards, the proxy merges
// their replies.
#include <deque>
#include <limits>
#include <vector>

#include "common/base/bug.h"
#include "common/base/text.h"
#include "common/command/lookup_error.h"
#include "common/command/script_names.h"
#include "common/types/value_type.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/bounded_reply.h"
#include "dataserver/commands/command_writes.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/scan_replies.h"

namespace ringhold::handlers {

namespace {

void active_expiry(CommandContext& context) {
  const auto active = integer_argument(context, context.args[2]);
  if (!active) return;
  context.store.set_active_expiry(*active != 0);
  context.reply.ok();
}

void dbsize(CommandContext& context) {
  const Store& store = context.store;
  context.reply.integer(static_cast<std::int64_t>(store.figures(store.database()).keys));
}

// FLUSHALL and FLUSHDB [ASYNC | SYNC]: ASYNC and SYNC are the same here, since the keys are gone at once and
// the memory is freed in slices. FLUSHALL clears what its client can SELECT.
void flush(CommandContext& context) {
  if (!is_flush_option(context.args.subspan(1))) return context.reply.error(errors::kSyntax);
  Store& store = context.store;
  // In a transaction or script, too.
  if (store.is_loading(store.database()) && equals_ignore_case(context.args[0], "flushall"))
    return context.reply.error(kLoadInProgress);
  const bool is_all = !equals_ignore_case(context.args[0], "flushdb");
  if (context.writes != nullptr && context.writes->savepoint != nullptr) {
    context.writes->savepoint->flush(flushed_databases(store, is_all));
    return context.reply.ok();
  }
  if (FlushWitness* witness = store.flush_witness()) witness->before_flush(flushed_databases(store, is_all));
  if (!is_all && !broken("flushdb-flushes-all")) {
    store.flush(store.database());
  } else if (!store.database().is_for_tenants() && store.tenants().all().empty() &&
             store.figures(store.database() == kOneRedis ? Database() : kOneRedis).keys == 0) {
    store.flush();
  } else {
    store.tenants().databases_of_flushall(store.database()).for_each([&store](Database one) {
      store.flush(one);
    });
  }
  context.reply.ok();
}

void keys(CommandContext& context) {
  const Result<Glob> pattern = Glob::parse(context.args[1]);
  if (reply_if_invalid(context, pattern)) return;
  std::deque<const Entry*> found;
  const std::size_t bytes_max = reply_bytes_left(context);
  std::size_t bytes = 0;
  const Database database = context.store.database();
  const auto visit = [&](const Entry& entry) {
    if (bytes > bytes_max || context.store.is_due(entry, database, context.now) ||
        !pattern->matches(entry.key()))
      return;
    found.push_back(&entry);
    bytes += kBulkFramingMin + entry.key().size();
  };
  context.store.scan({first_slot(database), 0}, std::numeric_limits<std::size_t>::max(), visit,
                     end_slot(database));
  if (bytes > bytes_max) return context.reply.error(kTooLargeToReply);
  context.reply.array(found.size());
  for (const Entry* entry : found) context.reply.bulk(entry->key());
}

void randomkey(CommandContext& context) {
  if (const Entry* entry = context.store.random_entry(context.seed.value(), context.now)) {
    context.reply.bulk(entry->key());
  } else {
    context.reply.null();
  }
}

// COUNT is how many keys are looked at, as in Redis, so a reply may well be empty before the end.
void scan(CommandContext& context) {
  const auto cursor = cursor_argument(context, context.args[1]);
  if (!cursor) return;
  const auto options = parse_scan_options(context.args.subspan(2), ScanOf::kKeys);
  if (reply_if_invalid(context, options)) return;
  std::vector<std::string_view> found;
  const Database database = context.store.database();
  const auto visit = [&](const Entry& entry) {
    if (context.store.is_due(entry, database, context.now) || !options->matches(entry.key())) return;
    if (options->type && !equals_ignore_case(*options->type, type_row(entry.type()).name)) return;
    found.push_back(entry.key());
  };
  const ScanPosition next = context.store.scan(ScanPosition::from_cursor(*cursor, database), options->count,
                                               visit, end_slot(database));
  reply_scan_head(context, next.cursor(database), found.size());
  for (const std::string_view key : found) context.reply.bulk(key);
}

}  // namespace

constinit const HandlerTable kKeyspaceHandlers = {
    {CommandId::kDbsize, dbsize},  {CommandId::kDebugSetActiveExpire, active_expiry},
    {CommandId::kFlushall, flush}, {CommandId::kFlushdb, flush},
    {CommandId::kKeys, keys},      {CommandId::kRandomkey, randomkey},
    {CommandId::kScan, scan},
};

}  // namespace ringhold::handlers
