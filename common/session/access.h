// ClientAccess: decides whether one client may use a command, based on its role and its user's rules, and
// records refusals. The client's RequestRunner owns it.
#pragma once

#include <string>

#include "common/session/reply_stream.h"
#include "common/session/session_environment.h"

namespace ringhold {

// Rechecks a command that was allowed when the client sent it, but has not been executed yet. Returns an
// error if the client's current rights do not cover the command, and otherwise an empty string. `row` may be
// an internal command.
std::string why_no_longer_allowed(const ClientState& client, const CommandRow& row, Args args,
                                  Database database);

class ClientAccess {
 public:
  ClientAccess(const SessionEnvironment& environment, ClientState& client, ReplyStream& replies)
      : environment_(environment),
        client_(client),
        replies_(replies),
        awaits_users_(environment.users.users_timeout().has_value()) {}

  // A fast check for a command on keys that is not a short form, such as `SET key value 60`. If it returns
  // false, the caller must ask why_refused().
  bool is_allowed_by_fast_path(const CommandRow& row, Args args) const {
    if (client_.role == Role::kNone || client_.role < row.role || awaits_users_ || client_.tenant != nullptr)
      return false;
    return client_.rules == nullptr || do_rules_allow(row, args);
  }
  // Returns true if the client may use the command. Unlike why_refused(), it does not record a refusal.
  bool is_allowed(const CommandRow& row, Args args) const {
    return client_.role != Role::kNone && has_role_for(row) && !check(row, args, client_.database);
  }
  // Returns the error for a command and records the refusal, or returns an empty string if the command is
  // allowed. A short form, such as `SET key value 60`, must already have been expanded to the full command.
  std::string why_refused(const CommandRow& row, Args args, Database database, bool is_in_transaction);

  // Returns true if the command must wait until the process has received its first set of users. If the wait
  // times out, the session is resumed, and why_refused() returns an error for this command and for those
  // queued behind it.
  bool must_wait(const CommandRow& row, Args args);
  void on_users_changed();

 private:
  bool do_rules_allow(const CommandRow& row, Args args) const;
  // A tenant's client needs no role, because all commands that it may use are confined to the tenant.
  bool has_role_for(const CommandRow& row) const {
    return client_.role >= row.role || client_.tenant != nullptr;
  }
  // Returns the reason why the user's rules or tenant forbid the command, or an empty Denial.
  acl::Denial check(const CommandRow& row, Args args, Database database) const;
  // Returns true if the command needs the cluster's users, and this process has not received them yet.
  bool lacks_users_for(const CommandRow& row, Args args) const;

  const SessionEnvironment& environment_;
  ClientState& client_;
  ReplyStream& replies_;
  // True until the process has received the cluster's users for the first time.
  bool awaits_users_;
  bool has_wait_timed_out_ = false;
  // Ends the wait for the first set of users. Null until a command has had to wait.
  std::unique_ptr<Timer> users_timer_;
};

}  // namespace ringhold
