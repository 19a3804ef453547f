#include "dataserver/load/load_queries.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <vector>

#include "common/base/text.h"
#include "dataserver/backup/key_pieces.h"
#include "dataserver/backup/value_items.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/load/value_digest.h"
#include "dataserver/store/types/stream/stream_value.h"

namespace ringhold {

namespace {

// The number of keys that one LOAD SCAN visits, which takes about 0.1 ms.
constexpr std::size_t kScannedKeys = 1000;

void answer_status(CommandContext& context, const LoadJobs& jobs, LeftOutUsers left_out) {
  LoadStatus status{.jobs = jobs, .left_out_users = left_out};
  DatabaseSet::all().for_each([&](Database database) {
    const DatabaseFigures figures = context.store.figures(database);
    status.keys[database.number] = figures.keys;
    status.bytes[database.number] = figures.bytes;
  });
  context.reply.bulk(encode_load_status(status));
}

void answer_scan(CommandContext& context, Database database) {
  const std::optional<std::uint64_t> cursor = parse_uint64(context.args[4]);
  if (!cursor) return context.reply.error("ERR invalid cursor");
  std::vector<std::string_view> keys;
  const auto visit = [&](const Entry& entry) {
    if (!context.store.is_due(entry, database, context.now)) keys.push_back(entry.key());
  };
  const ScanPosition next = context.store.scan(ScanPosition::from_cursor(*cursor, database), kScannedKeys,
                                               visit, end_slot(database));
  context.reply.array(1 + keys.size());
  context.reply.bulk(std::to_string(next.cursor(database)));
  for (const std::string_view key : keys) context.reply.bulk(key);
}

void answer_digest(CommandContext& context, const HashedKey& key, const SlotSet& served, bool with_bytes) {
  if (!served[unit_of(key.slot)])
    return context.reply.error(fmt::format("{} the key is elsewhere", kLoadMoving));
  const Entry* entry = context.store.peek(key);
  if (entry == nullptr || context.store.is_due(*entry, database_of(key.slot), context.now))
    return context.reply.null();
  const ValueDigest digest = ValueDigest::of(*entry, context.now);
  if (digest.has_expired()) return context.reply.null();
  context.reply.array(with_bytes ? 3 : 2);
  context.reply.integer(static_cast<std::int64_t>(digest.value()));
  context.reply.integer(entry->deadline());
  if (with_bytes) context.reply.integer(static_cast<std::int64_t>(context.store.entry_bytes(*entry)));
}

void answer_read(CommandContext& context, const LoadJobs& jobs) {
  const auto is_import = [](const LoadJob& job) { return job.is_open() && job.spec.databases.has({}); };
  const auto job = std::ranges::find_if(jobs, is_import);
  context.reply.array(2);
  context.reply.bulk(job == jobs.end() ? std::string_view() : job->position);
  const std::string_view key = context.args[4];
  if (!equals_ignore_case(context.args[3], "value")) {
    const std::string_view args[] = {"lindex", key,
                                     equals_ignore_case(context.args[3], "first") ? "0" : "-1"};
    context.store.select({});
    CommandContext one{
        .args = args, .reply = context.reply, .store = context.store, .now = context.now, .seed = 1};
    return run_handler(command_row(CommandId::kLindex), one);
  }
  const Entry* entry = context.store.peek(context.store.hash(key, {}));
  if (entry != nullptr && expanded_bytes(*entry) > limits::kFollowedCopyBytesMax) return context.reply.null();
  KeyBundle bundle;
  if (entry != nullptr) bundle.add(*entry, context.now);
  context.reply.bulk(bundle.take());
}

}  // namespace

void answer_load_query(const CommandRow& row, CommandContext& context, const LoadJobs& jobs,
                       LeftOutUsers left_out, const SlotSet& served) {
  if (row.id == CommandId::kLoadStatus) return answer_status(context, jobs, left_out);
  if (row.id == CommandId::kLoadRead) return answer_read(context, jobs);
  const bool with_bytes = context.args[3].ends_with('+');
  const std::optional<std::uint64_t> number =
      parse_uint64(context.args[3].substr(0, context.args[3].size() - (with_bytes ? 1 : 0)));
  if (!number || *number > kWholeDatabases) return context.reply.error("ERR DB index is out of range");
  const Database database{static_cast<std::uint8_t>(*number)};
  if (row.id == CommandId::kLoadScan) return answer_scan(context, database);
  const auto keys = context.args.subspan(4);
  context.reply.array(keys.size());
  for (const std::string_view key : keys)
    answer_digest(context, context.store.hash(key, database), served, with_bytes);
}

}  // namespace ringhold
