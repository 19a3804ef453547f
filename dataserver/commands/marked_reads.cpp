// READ_MARKED and READ_MARKED_ALL: see common/command/marked_reads.h.
#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/command/envelopes.h"
#include "common/command/marked_reads.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/store/keyspace/change_marks.h"
#include "dataserver/store/store.h"

namespace ringhold::handlers {

namespace {

constexpr std::string_view kMalformedRead = "ERR malformed marked read";

void execute_marked(CommandContext& context, Envelope& envelope) {
  std::vector<std::string_view> transaction;
  Envelope::Args args;
  if (const Envelope::Args commands = envelope.counted_commands(); !commands.empty()) {
    transaction = {command_row(CommandId::kTransactRo).name, "0", "0"};
    transaction.insert(transaction.end(), commands.begin(), commands.end());
    args = transaction;
  } else if (!envelope.next(args)) {
    return context.reply.error(kMalformedRead);
  }
  const CommandRow* row = find_command_row(args);
  if (row == nullptr || !row->has(kReadOnly) || store_handler(row->id) == nullptr)
    return context.reply.error(kMalformedRead);
  const Envelope::Args own = std::exchange(context.args, args);
  run_handler(*row, context);
  context.args = own;
}

// The keys are judged before they are read, because reading may remove one that has expired.
void read_marked(CommandContext& context) {
  Envelope envelope(command_row(CommandId::kReadMarked), context.args);
  if (!envelope.ok() || context.marks == nullptr) return context.reply.error(kMalformedRead);
  ChangeMarks& marks = *context.marks;
  Store& store = context.store;
  const Envelope::Args keys = envelope.marked_keys();
  const std::string mark = marks.mark(context.seed.value(), context.now);
  const auto is_changed = [&](std::string_view key) {
    return marks.has_changed(envelope.mark(), key, context.now);
  };
  const bool has_changed =
      keys.empty() ? marks.has_other_keys(envelope.mark()) : std::ranges::any_of(keys, is_changed);
  context.reply.array(2);
  context.reply.bulk((has_changed ? '\1' : '\0') + mark);
  if (envelope.question() == MarkedQuestion::kCheck) return context.reply.integer(0);
  if (envelope.question() == MarkedQuestion::kExists) {
    const auto is_stored = [&store](std::string_view key) { return store.peek(store.hash(key)) != nullptr; };
    return context.reply.integer(marks.is_monitored || std::ranges::any_of(keys, is_stored) ? 1 : 0);
  }
  const StoreStats before = store.stats();
  execute_marked(context, envelope);
  if (envelope.question() == MarkedQuestion::kReadAgain) store.forget_lookups(before);
}

}  // namespace

constinit const HandlerTable kMarkedReadsHandlers = {
    {CommandId::kReadMarked, read_marked},
    {CommandId::kReadMarkedAll, read_marked},
};

}  // namespace ringhold::handlers
