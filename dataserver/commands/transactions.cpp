// WATCH, and what EXEC becomes: TRANSACT numkeys key ... watched [key state ...] [arguments argument ...] ...
#include <string>
#include <utility>
#include <vector>

#include "common/command/command_table.h"
#include "common/command/transact_arguments.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/nested_command.h"
#include "dataserver/store/changed_keys.h"
#include "dataserver/store/store.h"

namespace ringhold::handlers {

namespace {

using Args = std::span<const std::string_view>;
struct Queued {
  const CommandRow* row = nullptr;
  Args args;
};

bool has_changed(const CommandContext& context, Args watched) {
  for (std::size_t i = 0; i < watched.size(); i += 2) {
    if (context.changed == nullptr || !context.changed->is_unchanged(watched[i], watched[i + 1], context.now))
      return true;
  }
  return false;
}

void watch(CommandContext& context) {
  std::string states;
  if (context.changed != nullptr) context.changed->watch(context.seed.value(), context.now);
  for (const std::string_view key : context.args.subspan(1)) {
    if (!states.empty()) states += ' ';
    states += context.changed == nullptr ? "0" : context.changed->state_of(key, context.now);
  }
  context.reply.bulk(states);
}

// Nothing is executed before all of it is understood. An error of one command is its reply, and the others
// are executed.
void transact(CommandContext& context) {
  TransactArguments arguments(context.args);
  std::vector<Queued> commands;
  bool makes_sense = true;
  for (Args args; arguments.next(args);) {
    commands.push_back({find_command(args).row, args});
    makes_sense = makes_sense && commands.back().row != nullptr;
  }
  if (!makes_sense || !arguments.ok()) return context.reply.error("ERR malformed transaction");
  if (has_changed(context, arguments.watched())) return context.reply.null_array();
  context.reply.array(commands.size());
  const Database database = context.store.database();
  for (const Queued& queued : commands) {
    CommandContext one{.args = queued.args,
                       .reply = context.reply,
                       .store = context.store,
                       .now = context.now,
                       .seed = context.seed.split(),
                       .clustered = context.clustered,
                       .scripts = context.scripts,
                       .functions = context.functions,
                       .writes = context.writes,
                       .messages = context.messages};
    // Others may have selected theirs while a script was running.
    context.store.select(database);
    if (!run_nested(*queued.row, one)) context.reply.error("ERR Command not allowed inside a transaction");
  }
}

}  // namespace

constinit const HandlerTable kTransactionsHandlers = {
    {CommandId::kTransact, transact},   {CommandId::kTransactFree, transact},
    {CommandId::kTransactRo, transact}, {CommandId::kTransactScripts, transact},
    {CommandId::kWatch, watch},
};

}  // namespace ringhold::handlers
