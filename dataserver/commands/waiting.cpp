// The turn of a command that has waited: TAKE_TURN key BLPOP key ... timeout
#include <vector>

#include "common/base/bug.h"
#include "common/command/command_table.h"
#include "common/command/envelopes.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/handler_tables.h"

namespace ringhold::handlers {

namespace {

// Only the type that it waits for counts. What has come of another one is nothing to it, unlike when it began
// to wait.
bool has_something(CommandContext& context, const CommandRow& row, std::string_view key) {
  const ValueType wanted = row.group == CommandGroup::kList ? ValueType::kList : ValueType::kZset;
  const Place place = find(context, key, Use::kInspect);
  return place && (place.entry->type() == wanted || broken("ready-for-the-wrong-type"));
}

void take_turn(CommandContext& context) {
  const auto args = context.args;
  const auto own = only_command_in(command_row(CommandId::kTakeTurn), args);
  const CommandRow* row = find_command(own).row;
  std::vector<std::uint32_t> keys;
  if (row == nullptr || !row->has(kBlocking) || row->id == CommandId::kTakeTurn ||
      !key_positions(*row, own, keys))
    return context.reply.error("ERR malformed turn of a waiting command");
  // Where an element goes is no place that it comes from.
  if (row->keys.second_flags != 0) keys.resize(1);
  // It looks at all its streams together.
  if (row->group == CommandGroup::kStream) {
    context.args = own;
    run_handler(*row, context);
    context.args = args;
    return;
  }
  for (const std::uint32_t at : keys) {
    if (!has_something(context, *row, own[at])) continue;
    // Redis executes the whole command again, so an earlier key of another type is an error. Logs of lower
    // levels execute it for this key alone.
    std::vector<std::string_view> one(own.begin(), own.end());
    if (keys.size() > 1 && context.store.level() < kLevelOfSameResults) {
      one.erase(one.begin() + at + 1, one.begin() + keys.back() + 1);
      one.erase(one.begin() + keys.front(), one.begin() + at);
      if (row->keys.numkeys_at > 0) one[static_cast<std::size_t>(row->keys.numkeys_at)] = "1";
    }
    context.args = one;
    run_handler(*row, context);
    context.args = args;
    return;
  }
  context.reply.null_array();
}

}  // namespace

constinit const HandlerTable kWaitingHandlers = {
    {CommandId::kTakeTurn, take_turn},
};

}  // namespace ringhold::handlers
