// SessionEnvironment: the services that all sessions of a loop share. They must outlive the sessions.
#pragma once

#include "common/http/http_stream.h"
#include "common/process/audit_log.h"
#include "common/process/cluster_event.h"
#include "common/process/key_sample.h"
#include "common/process/slowlog.h"
#include "common/process/stats.h"
#include "common/reactor/world.h"
#include "common/session/client_pause.h"
#include "common/session/connection_commands.h"
#include "common/session/turn_share.h"

namespace ringhold {

class RespSession;

class SessionOwner {
 public:
  virtual ~SessionOwner() = default;
  virtual void on_session_closed(RespSession& session) = 0;
  // Calls `visitor` for the client with the given id, or for all clients of the process if there is no id.
  // Each call runs on that client's loop, in a later turn. Afterwards, `done` is called on this loop. Its
  // argument is true if `visitor` has returned true for any client.
  using Visitor = std::function<bool(RespSession&)>;
  virtual void visit(std::optional<std::uint64_t> id, Visitor visitor, std::function<void(bool)> done) = 0;

 protected:
  // Implements visit() for the sessions of one loop.
  template <typename Sessions>
  static bool visit_local_sessions(const Sessions& sessions, std::optional<std::uint64_t> id,
                                   const Visitor& visitor) {
    bool any = false;
    auto [next, end] = id ? sessions.equal_range(*id) : std::pair(sessions.begin(), sessions.end());
    for (; next != end; ++next) any = visitor(*next->second) || any;
    return any;
  }
};

struct SessionEnvironment {
  World& world;
  const UserDirectory& users;
  const ServerIdentity& identity;
  ServerStats& stats;
  Slowlog& slowlog;
  // Divides the time of each event-loop turn among the connections.
  TurnShare& turns;
  AuditLog& audit;
  // A sample of the keys that recent commands have used.
  KeySample& keys;
  // The state of CLIENT PAUSE.
  Pause& pause;
  SessionOwner& owner;
  HttpPages pages;               // The pages that HTTP clients can get.
  Database first_database = {};  // The database that a new client has selected.
  EventSink* events = nullptr;   // Null if the process records no events.
};

}  // namespace ringhold
