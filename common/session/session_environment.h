// SessionEnvironment: the services that all sessions of a loop share. They must outlive the sessions.
#pragma once

#include "common/http/http_stream.h"
#include "common/process/audit_log.h"
#include "common/process/key_sample.h"
#include "common/process/slowlog.h"
#include "common/process/stats.h"
#include "common/reactor/world.h"
#include "common/session/connection_commands.h"
#include "common/session/turn_share.h"

namespace ringhold {

class RespSession;

class SessionOwner {
 public:
  virtual ~SessionOwner() = default;
  virtual void on_session_closed(RespSession& session) = 0;
};

struct SessionEnvironment {
  World& world;
  const UserDirectory& users;
  const ServerIdentity& identity;
  ServerStats& stats;
  Slowlog& slowlog;
  TurnShare& turns;
  AuditLog& audit;
  KeySample& keys;
  SessionOwner& owner;
  HttpPages pages;               // for HTTP
  Database first_database = {};  // initially selected
};

}  // namespace ringhold
