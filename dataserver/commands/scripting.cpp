// Scripts and what they have written: see common/command/rows_scripting.h. ScriptRunner runs them.
#include "common/base/text.h"
#include "common/command/command_table.h"
#include "common/command/envelopes.h"
#include "common/command/script_names.h"
#include "dataserver/commands/command_cost.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/nested_command.h"
#include "dataserver/commands/script_runner.h"

namespace ringhold::handlers {

namespace {

constexpr std::string_view kNoScripts = "ERR scripts cannot run here";
constexpr std::string_view kNonsense = "ERR the recorded writes of this script are malformed";

// That of the selected database's tenant. Precondition: scripts can run here.
ScriptRunner& runner_of(const CommandContext& context) {
  return context.scripts->of(context.store.tenant());
}

void eval(CommandContext& context) {
  context.scripts == nullptr ? context.reply.error(kNoScripts) : runner_of(context).run(context);
}

void call_script(CommandContext& context) {
  const auto args = context.args;
  Envelope envelope(command_row(CommandId::kCallScript), args);
  if (!envelope.next(context.args)) return context.reply.error(kNoScripts);
  const std::string_view caller = envelope.caller();
  context.caller = &caller;
  const CommandRow* row = find_command(context.args).row;
  row != nullptr&& is_script(*row) ? eval(context) : context.reply.error(kNoScripts);
  context.args = args;
  context.caller = nullptr;
}

void script_exists(CommandContext& context) {
  const auto names = context.args.subspan(2);
  context.reply.array(names.size());
  // Compiling may pause, and other clients select their databases meanwhile.
  ScriptRunner* runner = context.scripts != nullptr ? &runner_of(context) : nullptr;
  for (const std::string_view name : names)
    context.reply.integer(runner != nullptr && runner->has(to_lower(name)) ? 1 : 0);
}

void script_flush(CommandContext& context) {
  if (!is_flush_option(context.args.subspan(2)))
    return context.reply.error("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
  if (context.scripts != nullptr) runner_of(context).forget_all();
  context.reply.ok();
}

void script_kill(CommandContext& context) {
  const std::string why = context.scripts == nullptr ? std::string(kNoScripts) : runner_of(context).kill();
  why.empty() ? context.reply.ok() : context.reply.error(why);
}

void script_load(CommandContext& context) {
  if (context.scripts == nullptr) return context.reply.error(kNoScripts);
  const Result<std::string> name = runner_of(context).load(context.args[2]);
  name.ok() ? context.reply.bulk(*name) : context.reply.error(name.error().message);
}

void script_writes(CommandContext& context) {
  // No write may be refused here that the leader has executed, perhaps with the shorter replies of the other
  // version of RESP.
  CostBounds bounds = context.bounds;
  if (bounds.recorded_reply_bytes_max == 0)
    bounds.recorded_reply_bytes_max = 3 * write_reply_bytes_max(context);
  ByteBuffer ignored;
  Envelope commands(command_row(CommandId::kScriptWrites), context.args);
  for (Envelope::Args args; commands.next(args);) {
    const CommandRow* row = find_command(args).row;
    ignored.clear();
    ReplyWriter reply(ignored, context.reply.version());
    CommandContext one{.args = args,
                       .reply = reply,
                       .store = context.store,
                       .now = context.now,
                       .seed = context.seed.split(),
                       .clustered = context.clustered,
                       .bounds = bounds};
    if (row == nullptr || !run_nested(*row, one)) return context.reply.error(kNonsense);
  }
  commands.ok() ? context.reply.raw(context.args[2]) : context.reply.error(kNonsense);
}

}  // namespace

constinit const HandlerTable kScriptingHandlers = {
    {CommandId::kCallScript, call_script},
    {CommandId::kCallScriptRo, call_script},
    {CommandId::kEval, eval},
    {CommandId::kEvalRo, eval},
    {CommandId::kEvalsha, eval},
    {CommandId::kEvalshaRo, eval},
    {CommandId::kFcall, eval},
    {CommandId::kFcallRo, eval},
    {CommandId::kFunctionKill, script_kill},
    {CommandId::kScriptExists, script_exists},
    {CommandId::kScriptFlush, script_flush},
    {CommandId::kScriptKill, script_kill},
    {CommandId::kScriptLoad, script_load},
    {CommandId::kScriptWrites, script_writes},
};

}  // namespace ringhold::handlers
