#include "common/process/user_directory.h"

#include <algorithm>

#include "common/base/sha256.h"

namespace ringhold {

namespace {

using UserEntry = acl::UserSet::Entry;

// The client keeps its selected database number, which may now refer to another database.
void set_tenant(ClientState& client, std::shared_ptr<const Tenant> tenant) {
  const int number = client.lacking_number.value_or(client.database_number());
  // NOLINTNEXTLINE(clang-analyzer-core.NullDereference): it does not follow the comparison of a shared_ptr
  client.tenant_id = tenant != nullptr ? tenant->id : kNoTenant;
  client.tenant = std::move(tenant);
  client.database = client.database_at(number).value_or(*client.database_at(0));
  client.lacking_number = client.database_at(number) ? std::nullopt : std::optional(number);
}

void set_unrestricted(ClientState& client, Login login, std::string_view name, Role role) {
  client.login = login;
  client.user = name;
  client.role = role;
  client.rules = nullptr;
  set_tenant(client, nullptr);
}

bool is_retired(const acl::UserSet& users, const ClientState& client) {
  return client.certificate_role != Role::kNode && users.is_retired_certificate(client.certificate_name);
}

}  // namespace

void UserDirectory::install_users(acl::UserSetPtr users, const Clock& clock) {
  // Allow for wall-clock times being rounded to milliseconds.
  constexpr UnixMs kRounding = 2;
  const std::optional<UnixMs> changed_at = users->time_of_change_after(users_->change);
  outdated_since_ =
      changed_at ? clock.turn_time() + std::chrono::milliseconds(*changed_at + kRounding - clock.wall_ms())
                 : MonoTime::max();
  users_ = std::move(users);
}

ClientState UserDirectory::client_with_users(acl::UserSetPtr users, ClientState client,
                                             const Clock& clock) const {
  UserDirectory later = *this;
  later.install_users(std::move(users), clock);
  later.renew(client, /*are_first=*/false);
  return client;
}

// Disabling a user or changing its password closes no existing connection. But a process that learns of the
// change late may have admitted a client after the change. Returns true for such a client.
bool UserDirectory::was_login_outdated(const ClientState& client, const acl::User& user) const {
  if (std::max(client.connected_at, client.logged_in_at) <= outdated_since_) return false;
  const bool has_proof = client.login == Login::kCertificate ||
                         (user.needs_no_password() && client.certificate_role != Role::kNone) ||
                         (client.login == Login::kPassword &&
                          std::ranges::count(user.password_hashes(), client.password_hash) > 0);
  return !user.is_on() || !has_proof;
}

void UserDirectory::set_user(ClientState& client, Login login, const UserEntry& entry) const {
  const acl::User& user = *entry.user;
  set_unrestricted(client, login, user.name(),
                   std::max(client.certificate_role, user.is_admin() ? Role::kAdmin : Role::kClient));
  client.user_created = entry.created;
  if (!user.is_unrestricted()) client.rules = entry.user;
  if (user.tenant().empty()) return;
  const Tenant* tenant = users_->tenants.find(user.tenant());
  client.role = tenant != nullptr ? Role::kClient : Role::kNone;
  if (tenant != nullptr) set_tenant(client, std::make_shared<const Tenant>(*tenant));
}

bool UserDirectory::has_no_default_password() const {
  if (!users_->users.contains(acl::kDefaultUser)) return !local_users_.has_passwords();
  return users_->find(acl::kDefaultUser)->user->needs_no_password();
}

const UserEntry* UserDirectory::user_of_certificate(const ClientState& client) const {
  if (client.certificate_role == Role::kNone || client.certificate_role == Role::kNode) return nullptr;
  const UserEntry* entry = users_->find(client.certificate_name);
  return entry != nullptr && entry->user->logs_in_by_certificate() ? entry : nullptr;
}

// Returns the tenant whose name, or whose user's name, the client's certificate has, or an empty string. An
// administrator's certificate belongs to a tenant only by the rule `cert`, so that a new tenant cannot lock it out.
std::string_view UserDirectory::tenant_of_certificate(const ClientState& client) const {
  if (const UserEntry* named = user_of_certificate(client)) return named->user->tenant();
  if (client.certificate_role != Role::kClient) return {};
  const UserEntry* entry = users_->find(client.certificate_name);
  if (entry != nullptr && !entry->user->tenant().empty()) return entry->user->tenant();
  const Tenant* tenant = users_->tenants.find(client.certificate_name);
  return tenant != nullptr ? tenant->name : std::string_view();
}

// Returns true if the client's certificate admits it as this user, provided that the user needs no password. A
// tenant's certificate does so only within its tenant, and a certificate that has lost its user never does.
bool UserDirectory::may_skip_password(const ClientState& client, const acl::User& user) const {
  if (client.certificate_role == Role::kNone || !user.needs_no_password() || is_retired(*users_, client))
    return false;
  const std::string_view tenant = tenant_of_certificate(client);
  return tenant.empty() || tenant == user.tenant();
}

void UserDirectory::log_in(ClientState& client) const {
  set_unrestricted(client, Login::kRole, acl::kDefaultUser, Role::kNone);
  client.logged_in_at = client.last_active_at;
  if (client.certificate_role == Role::kNone || is_revoked(client)) return;
  const UserEntry& fallback = *users_->find(acl::kDefaultUser);
  if (const UserEntry* named = user_of_certificate(client)) {
    if (named->user->is_on()) set_user(client, Login::kCertificate, *named);
  } else if (client.certificate_role >= Role::kAdmin) {
    if (!is_retired(*users_, client)) client.role = client.certificate_role;
  } else if (fallback.user->is_on() && may_skip_password(client, *fallback.user)) {
    set_user(client, Login::kDefault, fallback);
  }
}

bool UserDirectory::log_in(ClientState& client, std::string_view name, std::string_view password) const {
  if (is_revoked(client)) return false;
  if (const auto found = users_->users.find(name); found != users_->users.end()) {
    const acl::User& user = *found->second.user;
    if (!(user.has_password(password) || may_skip_password(client, user)) || !user.is_on()) return false;
    set_user(client, Login::kPassword, found->second);
    client.logged_in_at = client.last_active_at;
    client.password_hash = sha256_hex(password);
    return true;
  }
  // As in Redis, the default user accepts any password if no passwords are set. Many clients have a leftover
  // password in their settings.
  if (name == acl::kDefaultUser && !local_users_.has_passwords() &&
      may_skip_password(client, *users_->find(name)->user)) {
    log_in(client);
    return true;
  }
  const std::optional<Role> role = local_users_.check(name, password);
  if (!role || users_->is_retired(name)) return false;
  set_unrestricted(client, Login::kLocal, name, *role);
  return true;
}

// Returns false, so that the client is disconnected, if the new users would move the client to another
// tenant's keys.
bool UserDirectory::renew(ClientState& client, bool are_first) const {
  const std::shared_ptr<const Tenant> tenant = client.tenant;
  const TenantId tenant_id = client.tenant_id;
  const Database database = client.database;
  const int number = client.database_number();
  const bool has_had_keys =
      client.role != Role::kNone && (tenant != nullptr ? tenant_id != kNoTenant : !are_first);
  if (renew_user(client, are_first) && client.database_number() == number &&
      (!has_had_keys || client.tenant_id == tenant_id))
    return true;
  // Restore the tenant and database, so that commands in progress finish where they began.
  set_tenant(client, tenant);
  client.database = database;
  client.role = Role::kNone;
  return false;
}

bool UserDirectory::renew_user(ClientState& client, bool are_first) const {
  if (client.login == Login::kHealthPort) return true;
  const bool is_implicit = client.login == Login::kDefault || client.login == Login::kCertificate;
  const bool is_named_now = client.login == Login::kDefault &&
                            (user_of_certificate(client) != nullptr || is_retired(*users_, client) ||
                             !tenant_of_certificate(client).empty());
  if (client.login == Login::kRole || is_named_now || (are_first && is_implicit)) {
    log_in(client);
    return !is_revoked(client);
  }
  if (is_revoked(client)) return false;
  if (client.login == Login::kLocal) return renew_local_user(client);
  const UserEntry* entry =
      client.login == Login::kCertificate ? user_of_certificate(client) : users_->find(client.user);
  if (entry == nullptr || entry->created != client.user_created || was_login_outdated(client, *entry->user))
    return false;
  set_user(client, client.login, *entry);
  return true;
}

// As for other users, a new password closes no connection. So the role may fall, but must not rise.
bool UserDirectory::renew_local_user(ClientState& client) const {
  const std::optional<Role> role = local_users_.role_of(client.user);
  if (!role || users_->users.contains(client.user) || users_->is_retired(client.user)) return false;
  client.role = std::min(client.role, *role);
  return true;
}

}  // namespace ringhold
