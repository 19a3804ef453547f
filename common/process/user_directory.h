// UserDirectory: the users that one loop admits clients by, and how a client becomes one of them. The rules
// are in common/acl/README.md.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "common/acl/user_set.h"
#include "common/process/acl_log.h"
#include "common/process/authenticator.h"
#include "common/process/client_state.h"
#include "common/process/tenant_meter.h"

namespace ringhold {

class UserDirectory {
 public:
  // All three outlive it.
  UserDirectory(const Authenticator& local_users, AclLog& log, TenantMeters& meters)
      : local_users_(local_users), log_(log), meters_(meters) {}

  // Those of --password-file.
  const Authenticator& local_users() const { return local_users_; }
  const acl::UserSet& users() const { return *users_; }
  AclLog& log() const { return log_; }
  TenantMeters& meters() const { return meters_; }
  bool has_user(std::string_view name) const {
    return users_->find(name) != nullptr || local_users_.has_user(name);
  }
  // Whether `AUTH password` can only be a mistake.
  bool has_no_default_password() const;

  // Until the first users come, commands that need them wait, for at most `patience`.
  void await_users(std::chrono::milliseconds patience) { patience_ = patience; }
  const std::optional<std::chrono::milliseconds>& patience() const { return patience_; }
  // The owner then calls RespSession::on_users_changed.
  void replace(acl::UserSetPtr users, bool are_first, const Clock& clock) {
    take(std::move(users), clock);
    meters_.keep_only(users_->tenants);
    if (are_first) patience_.reset();
  }

  // Gives the client what its certificate alone gives: when it connects, and at RESET.
  void log_in(ClientState& client) const;
  // False if the password is wrong; then nothing has changed.
  bool log_in(ClientState& client, std::string_view name, std::string_view password) const;
  // Gives the client its user's present rules. False if it must be disconnected; then it has no role.
  bool renew(ClientState& client, bool are_first) const;
  // What replace() and renew() would make of the client. At any thread, on a copy of the directory.
  ClientState as_with(acl::UserSetPtr users, ClientState client, const Clock& clock) const;
  bool is_revoked(const ClientState& client) const {
    return users_->revoked.contains(client.certificate_key);
  }

 private:
  void take(acl::UserSetPtr users, const Clock& clock);
  bool was_login_outdated(const ClientState& client, const acl::User& user) const;
  void set_user(ClientState& client, Login login, const acl::UserSet::Entry& entry) const;
  bool renew_user(ClientState& client, bool are_first) const;
  const acl::UserSet::Entry* user_of_certificate(const ClientState& client) const;

  const Authenticator& local_users_;
  AclLog& log_;
  TenantMeters& meters_;
  acl::UserSetPtr users_ = std::make_shared<const acl::UserSet>();
  std::optional<std::chrono::milliseconds> patience_;
  MonoTime outdated_since_ = MonoTime::max();  // of the users before the present ones
};

}  // namespace ringhold
