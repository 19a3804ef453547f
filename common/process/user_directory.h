// UserDirectory: one event loop's copy of the users. It logs clients in, and updates their rights when the
// users change. The rules are in common/acl/README.md.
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
  // All three arguments must outlive this object.
  UserDirectory(const Authenticator& local_users, AclLog& log, TenantMeters& meters)
      : local_users_(local_users), log_(log), meters_(meters) {}

  // Returns the users of --password-file.
  const Authenticator& local_users() const { return local_users_; }
  const acl::UserSet& users() const { return *users_; }
  AclLog& log() const { return log_; }
  TenantMeters& meters() const { return meters_; }
  bool has_user(std::string_view name) const {
    return users_->find(name) != nullptr || (local_users_.has_user(name) && !users_->is_retired(name));
  }
  // Returns true once after --password-file has changed. The owner must then call RespSession::on_users_changed().
  bool take_change_of_passwords() {
    const std::uint64_t version = local_users_.version();
    return std::exchange(passwords_version_, version) != version;
  }
  // Returns true if the default user has no password, so that `AUTH password` can only be a mistake.
  bool has_no_default_password() const;

  // Makes commands that need the users wait for the first set of users, for at most `users_timeout`.
  void await_users(std::chrono::milliseconds users_timeout) { users_timeout_ = users_timeout; }
  const std::optional<std::chrono::milliseconds>& users_timeout() const { return users_timeout_; }
  // Installs a new set of users. The owner must then call RespSession::on_users_changed() on its sessions.
  void replace(acl::UserSetPtr users, bool are_first, const Clock& clock) {
    install_users(std::move(users), clock);
    meters_.keep_only(users_->tenants);
    if (are_first) users_timeout_.reset();
  }

  // Logs the client in by its certificate alone. Called when the client connects, and on RESET.
  void log_in(ClientState& client) const;
  // Logs the client in by password. If the password is wrong, returns false and leaves the client unchanged.
  bool log_in(ClientState& client, std::string_view name, std::string_view password) const;
  // Gives the client its user's current rules. Returns false if the client must be disconnected, and then
  // also removes its role.
  bool renew(ClientState& client, bool are_first) const;
  // Returns the state that the client would have after replace() and renew() with these users. It works on a
  // copy of the directory, so any thread may call it.
  ClientState client_with_users(acl::UserSetPtr users, ClientState client, const Clock& clock) const;
  bool is_revoked(const ClientState& client) const {
    return users_->revoked.contains(client.certificate_key);
  }

 private:
  void install_users(acl::UserSetPtr users, const Clock& clock);
  bool was_login_outdated(const ClientState& client, const acl::User& user) const;
  void set_user(ClientState& client, Login login, const acl::UserSet::Entry& entry) const;
  bool renew_user(ClientState& client, bool are_first) const;
  bool renew_local_user(ClientState& client) const;
  const acl::UserSet::Entry* user_of_certificate(const ClientState& client) const;
  std::string_view tenant_of_certificate(const ClientState& client) const;
  bool may_skip_password(const ClientState& client, const acl::User& user) const;

  const Authenticator& local_users_;
  AclLog& log_;
  TenantMeters& meters_;
  acl::UserSetPtr users_ = std::make_shared<const acl::UserSet>();
  std::optional<std::chrono::milliseconds> users_timeout_;
  std::uint64_t passwords_version_ = local_users_.version();
  MonoTime outdated_since_ = MonoTime::max();  // The time since which the previous set of users was outdated.
};

}  // namespace ringhold
