// The commands about the connection itself, which proxy and data server answer in the same way: PING ECHO
// HELLO AUTH QUIT RESET SELECT CLIENT (ID GETNAME SETNAME SETINFO INFO NO-EVICT NO-TOUCH REPLY) COMMAND (…)
// HELP LOLWUT READONLY READWRITE ASKING: every row with Routing::kConnection.
#pragma once

#include <span>
#include <string_view>

#include "common/command/command_table.h"
#include "common/process/client_state.h"
#include "common/process/user_directory.h"
#include "common/reactor/world.h"
#include "common/resp/reply_writer.h"

namespace ringhold {

// The description of this process for HELLO and others.
struct ServerIdentity {
  std::string_view mode = "standalone";  // or "cluster"
  std::string_view kind = "dataserver";  // or "proxy"
  std::string_view role = "master";      // or "replica"
  std::string_view zone = {};            // --zone
};

struct ConnectionContext {
  const CommandRow& row;
  std::span<const std::string_view> args;
  ReplyWriter& reply;
  ClientState& client;
  const UserDirectory& users;
  const ServerIdentity& identity;
  MonoTime now;
  UnixMs wall_ms;  // SessionBackend::key_time
  const World& world;
};

// Precondition: row.routing == Routing::kConnection, arity and role were checked. Writes exactly one reply.
// HELLO 3 changes client.version; its own reply is in the new version already.
void execute_connection_command(ConnectionContext& context);

// The database that SELECT `number` selects for the client; or Redis's error.
Result<Database> database_named(std::string_view number, const ClientState& client);

}  // namespace ringhold
