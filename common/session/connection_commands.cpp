#include "common/session/connection_commands.h"

#include <fmt/format.h>

#include <climits>
#include <utility>
#include <vector>

#include "common/base/compatibility.h"
#include "common/base/text.h"
#include "common/process/standalone.h"
#include "common/session/connection_handlers.h"

namespace ringhold {
namespace {

void handle_ping(ConnectionContext& context) {
  if (context.args.size() > 2) {
    context.reply.error("ERR wrong number of arguments for 'ping' command");
  } else if (context.args.size() == 2) {
    context.reply.bulk(context.args[1]);
  } else {
    context.reply.simple("PONG");
  }
}

void handle_quit(ConnectionContext& context) {
  context.client.close_after_reply = true;
  context.reply.ok();
}

void handle_select(ConnectionContext& context) {
  const Result<Database> database = database_named(context.args[1], context.client);
  if (!database) return context.reply.error(database.error().message);
  context.client.database = *database;
  context.client.lacking_number.reset();
  context.reply.ok();
}

// READONLY, READWRITE, ASKING: only clients that know Redis Cluster say them.
void handle_cluster_mode(ConnectionContext& context) {
  context.client.knows_cluster = true;
  if (context.row.id == CommandId::kAsking) {
    context.client.asking = true;
  } else {
    context.client.readonly = context.row.id == CommandId::kReadonly;
  }
  context.reply.ok();
}

void handle_client_getname(ConnectionContext& context) {
  if (context.client.name.empty()) {
    context.reply.null();
  } else {
    context.reply.bulk(context.client.name);
  }
}

// Libraries look here before they use JSON.
void handle_module_list(ConnectionContext& context) {
  ReplyWriter& reply = context.reply;
  reply.array(1);
  reply.map(4);
  reply.bulk("name");
  reply.bulk(kJsonModuleName);
  reply.bulk("ver");
  reply.integer(kJsonModuleVersion);
  reply.bulk("path");
  reply.bulk("");
  reply.bulk("args");
  reply.array(0);
}

}  // namespace

Result<Database> database_named(std::string_view number, const ClientState& client) {
  const std::optional<std::int64_t> index = parse_int64(number);
  if (!index) return Error{"ERR value is not an integer or out of range"};
  if (*index < INT_MIN || *index > INT_MAX)
    return Error{"ERR value is out of range, value must between -2147483648 and 2147483647"};
  const std::optional<Database> database = client.database_at(*index);
  if (!database) return Error{"ERR DB index is out of range"};
  return *database;
}

void execute_connection_command(ConnectionContext& context) {
  if (is_refused_as_standalone(context.client, context.row)) return context.reply.error(kClusterDisabled);
  switch (context.row.id) {
    case CommandId::kPing:
      return handle_ping(context);
    case CommandId::kEcho:
      return context.reply.bulk(context.args[1]);
    case CommandId::kHello:
      return handle_hello(context);
    case CommandId::kAuth:
      return handle_auth(context);
    case CommandId::kQuit:
      return handle_quit(context);
    case CommandId::kReset:
      return handle_reset(context);
    case CommandId::kSelect:
      return handle_select(context);
    case CommandId::kReadonly:
    case CommandId::kReadwrite:
    case CommandId::kAsking:
      return handle_cluster_mode(context);
    case CommandId::kClientGetname:
      return handle_client_getname(context);
    case CommandId::kClientId:
      return context.reply.integer(static_cast<std::int64_t>(context.client.id));
    case CommandId::kClientInfo:
      return context.reply.verbatim(client_info_line(context.client, context.now) + '\n');
    case CommandId::kClientNoEvict:
      return handle_client_switch(context, &ClientState::no_evict);
    case CommandId::kClientNoTouch:
      return handle_client_switch(context, &ClientState::no_touch);
    case CommandId::kClientReply:
      return handle_client_reply(context);
    case CommandId::kClientSetinfo:
      return handle_client_setinfo(context);
    case CommandId::kClientSetname:
      return handle_client_setname(context);
    case CommandId::kClientStamp:
      return handle_client_stamp(context);
    case CommandId::kCommand:
      return handle_command(context);
    case CommandId::kCommandCount:
      return context.reply.integer(static_cast<std::int64_t>(listed_commands().size()));
    case CommandId::kCommandDocs:
      return handle_command_docs(context);
    case CommandId::kCommandGetkeys:
    case CommandId::kCommandGetkeysandflags:
      return handle_command_getkeys(context);
    case CommandId::kCommandInfo:
      return handle_command_info(context);
    case CommandId::kCommandList:
      return handle_command_list(context);
    case CommandId::kHelp:
      return handle_help(context);
    case CommandId::kLolwut:
      return handle_lolwut(context);
    case CommandId::kLatencyDoctor:
      return context.reply.verbatim(
          "Ringhold records no latency events. SLOWLOG GET lists slow commands, and /metrics has the "
          "latencies of all commands.\n");
    case CommandId::kConfigRewrite:
      return context.reply.error("ERR The server is running without a config file");
    case CommandId::kClientCapa:
    case CommandId::kMemoryPurge:
      return context.reply.ok();
    case CommandId::kLatencyHistory:
    case CommandId::kLatencyLatest:
      return context.reply.array(0);
    case CommandId::kModuleList:
      return handle_module_list(context);
    case CommandId::kLatencyReset:
      return context.reply.integer(0);
    default:
      break;
  }
  if (context.row.name.starts_with("acl|")) return handle_acl(context);
  if (context.row.name.ends_with("|help")) return handle_container_help(context);
  // A row was given this routing without a handler; a test goes over all of them.
  context.reply.error("ERR this command is not implemented");
}

}  // namespace ringhold
