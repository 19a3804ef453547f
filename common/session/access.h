// ClientAccess: whether one client may use a command, by its role and its user's rules. It records refusals.
// Owned by the client's RequestRunner.
#pragma once

#include <string>

#include "common/session/reply_stream.h"
#include "common/session/session_environment.h"

namespace ringhold {

// For a command that was allowed when its client sent it, and has not been executed: the error if the rights
// that the client has now do not cover it; else empty. `row` may be an internal one.
std::string why_no_longer_allowed(const ClientState& client, const CommandRow& row, Args args,
                                  Database database);

class ClientAccess {
 public:
  ClientAccess(const SessionEnvironment& environment, ClientState& client, ReplyStream& replies)
      : environment_(environment),
        client_(client),
        replies_(replies),
        awaits_users_(environment.users.patience().has_value()) {}

  // For a command on keys in its full form. If this is false, why_refused() decides.
  bool is_plainly_allowed(const CommandRow& row, Args args) const {
    if (client_.role == Role::kNone || client_.role < row.role || awaits_users_ || client_.tenant != nullptr)
      return false;
    return client_.rules == nullptr || do_rules_allow(row, args);
  }
  // The same for any command, without a record.
  bool is_allowed(const CommandRow& row, Args args) const {
    return client_.role != Role::kNone && has_role_for(row) && !check(row, args, client_.database);
  }
  // The error for a command in its full form; empty if it is allowed.
  std::string why_refused(const CommandRow& row, Args args, Database database, bool is_in_transaction);

  // Whether the command waits for the process's first users. The session is resumed when it has waited too
  // long; then why_refused() has an error for it, and for the commands that have come behind it.
  bool must_wait(const CommandRow& row, Args args);
  void on_users_changed();

 private:
  bool do_rules_allow(const CommandRow& row, Args args) const;
  // What a tenant may use is confined to it, and needs no role.
  bool has_role_for(const CommandRow& row) const {
    return client_.role >= row.role || client_.tenant != nullptr;
  }
  acl::Denial check(const CommandRow& row, Args args, Database database) const;
  bool lacks_users_for(const CommandRow& row, Args args) const;

  const SessionEnvironment& environment_;
  ClientState& client_;
  ReplyStream& replies_;
  bool awaits_users_;
  bool is_overdue_ = false;
  std::unique_ptr<Timer> timer_;  // null until a command has waited
};

}  // namespace ringhold
