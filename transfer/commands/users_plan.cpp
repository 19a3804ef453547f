#include "transfer/commands/users_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/text.h"

namespace ringhold::transfer {

namespace {

using acl::kDefaultUser;
using acl::User;
using acl::UserSet;

bool has_same(const UserSet& set, const User& user) {
  const auto found = set.users.find(user.name());
  return found != set.users.end() && found->second.user->rules_text() == user.rules_text();
}

class UsersPlanner {
 public:
  UsersPlanner(const Request& request, const BackupUsers& backup, const UserSet& running)
      : request_(request),
        backup_(backup),
        source_(request.users ? backup.restored : backup.newest),
        running_(running) {}

  Result<UsersPlan> run() {
    if (source_.is_partial && !is_superseded_)
      return Error{"the users have rules of a later release: upgrade this program"};
    if (const Result<void> closed = check_default(); !closed) return closed.error();
    add_revocations();
    if (request_.users) add_tenants();
    // The rule `cert` is refused while `default` is open, so those users follow `default`. The others precede it, so
    // that a repeated restore still finds `default` open if it was interrupted among them.
    add_users([](const User& user) { return user.name() != kDefaultUser && !user.logs_in_by_certificate(); });
    add_users([](const User& user) { return user.name() == kDefaultUser; });
    if (brings_shared_users_) add_retired_names();
    add_users([](const User& user) { return user.name() != kDefaultUser && user.logs_in_by_certificate(); });
    // These users were deleted after the time that is restored.
    for (const auto& [name, entry] : backup_.restored.users) {
      if (is_selected(*entry.user) && !source_.users.contains(name) && !running_.users.contains(name))
        ++plan_.users_left_out;
    }
    return std::move(plan_);
  }

 private:
  // Returns true if the cluster has a user, of this tenant if one is given, that no earlier attempt has defined.
  bool has_own_users(std::optional<std::string_view> tenant) const {
    return std::ranges::any_of(running_.users, [&](const auto& one) {
      const User& user = *one.second.user;
      return (!tenant || user.tenant() == *tenant) && !has_same(source_, user) &&
             !source_.is_retired_certificate(user.name());
    });
  }

  bool brings_default() const {
    return brings_shared_users_ && source_.users.contains(kDefaultUser) &&
           (request_.users || !running_.users.contains(kDefaultUser));
  }
  bool stays_open() const { return (brings_default() ? source_ : running_).is_default_open(); }

  Result<void> check_default() const {
    const User& theirs = *source_.find(kDefaultUser)->user;
    if (brings_default()) {
      const std::optional<std::string>& password = request_.cluster.password;
      const bool is_own_login =
          password && (request_.cluster.user.empty() || request_.cluster.user == kDefaultUser);
      if (!is_own_login || has_same(running_, theirs) ||
          (theirs.is_on() && (theirs.needs_no_password() || theirs.has_password(*password))))
        return {};
      return Error{
          "the backup's user 'default' would lock this command out before it has loaded the keys: repeat it "
          "with the "
          "administrator's certificate and without a password, or as another user"};
    }
    if (!brings_shared_users_ || request_.users || !running_.is_default_open() ||
        (source_.is_default_open() && theirs.allows_all_of(*running_.find(kDefaultUser)->user)))
      return {};
    return Error{
        "this cluster's user 'default' may do more than that of the backup, so it would open the restored "
        "keys to "
        "every client certificate: say --users to replace that user, or --no-users to keep it"};
  }

  // Revocations are restored even for a single tenant, because the certificate of one of its users may be revoked.
  void add_revocations() {
    auto revoked = source_.revoked;
    revoked.insert(backup_.newest.revoked.begin(), backup_.newest.revoked.end());
    for (const std::string& hash : revoked) {
      if (running_.revoked.contains(hash)) continue;
      ++(is_superseded_ ? plan_.revocations_left_out : plan_.revocations);
      if (!is_superseded_) plan_.first.push_back("revoke " + hash);
    }
  }

  void add_tenants() {
    for (const Tenant& tenant : source_.tenants.all()) {
      if (!has_tenant(tenant.name) && !tenant.is_removed && (only_.empty() || tenant.name == only_))
        plan_.first.push_back("tenant " + tenant.name);
    }
  }

  bool has_tenant(std::string_view name) const {
    const Tenant* tenant = running_.tenants.find(name);
    return tenant != nullptr && !tenant->is_removed;
  }

  // Returns true if a restore without --users defines this user, which the cluster lacks.
  bool comes_by_default(const User& user) const {
    if (is_superseded_ || running_.is_retired(user.name())) return false;
    if (!user.tenant().empty())
      return request_.may_restore_users() && has_tenant(user.tenant()) && !has_own_users(user.tenant());
    // After a renumbering, the rule db= would refer to other keys.
    const bool names_databases = std::ranges::any_of(
        user.selectors(), [](const acl::Selector& one) { return !one.databases_text().empty(); });
    return brings_shared_users_ &&
           (user.name() == kDefaultUser || !names_databases || !request_.load.selection.renames());
  }

  bool is_selected(const User& user) const { return only_.empty() || user.tenant() == only_; }

  template <typename Filter>
  void add_users(Filter is_due) {
    for (const auto& [name, entry] : source_.users) {
      if (is_due(*entry.user) && is_selected(*entry.user)) add_user(*entry.user);
    }
  }

  void add_user(const User& user) {
    const std::string& name = user.name();
    if (!request_.users && running_.users.contains(name)) return;
    if (!request_.users && !comes_by_default(user)) return void(++plan_.users_left_out);
    if (const auto* now = running_.find(name);
        !only_.empty() && now != nullptr && now->user->tenant() != only_) {
      return plan_.warnings.push_back(
          fmt::format("user '{}' is left alone: it no longer belongs to this tenant", printable(name)));
    }
    ++plan_.users;
    // Skip an unchanged user. Once a command has changed a user, the users file can no longer change that user.
    if (has_same(running_, user)) return;
    const bool loses_certificate = user.logs_in_by_certificate() && stays_open();
    if (loses_certificate) {
      plan_.warnings.push_back(fmt::format(
          "user '{}' loses the rule cert, because the user 'default' is open here", printable(name)));
    }
    add(name, fmt::format("setuser {} reset notenant {}{}", name, user.rules_text(),
                          loses_certificate ? " nocert" : ""));
  }

  // The cluster retires a name when it is deleted, and a certificate when its user loses the rule `cert`.
  void add_retired_names() {
    constexpr std::size_t kLineBytes = 4096;
    std::string line;
    for (const auto* names : {&source_.retired, &source_.deleted}) {
      for (const std::string& name : *names) {
        if (running_.users.contains(name) || running_.is_retired(name) || !source_.is_retired(name)) continue;
        is_own_name(name) ? plan_.last.push_back("deluser " + name) : void(line += " " + name);
        if (line.size() >= kLineBytes) plan_.first.push_back("deluser" + std::exchange(line, {}));
      }
    }
    if (!line.empty()) plan_.first.push_back("deluser" + line);
    for (const std::string& name : source_.retired_certificates) {
      if (stays_open() || is_own_name(name) || running_.is_retired_certificate(name) ||
          running_.users.contains(name))
        continue;
      plan_.first.push_back(fmt::format("setuser {} cert", name));
      const bool is_defined = source_.users.contains(name);
      plan_.first.push_back(is_defined ? fmt::format("setuser {} nocert", name) : "deluser " + name);
    }
  }

  bool is_own_name(const std::string& name) const {
    return name != kDefaultUser && (name == request_.certificate_name || name == request_.cluster.user);
  }
  void add(const std::string& name, std::string line) {
    (is_own_name(name) ? plan_.last : plan_.first).push_back(std::move(line));
  }

  const Request& request_;
  const BackupUsers& backup_;
  const UserSet& source_;
  const UserSet& running_;
  const std::string& only_ = request_.load.selection.source_tenant();
  // True if the cluster's users are a later state of the backup's users.
  const bool is_superseded_ = !request_.users && backup_.is_own && running_.change >= source_.change;
  // True if the users that belong to no tenant are restored. A cluster that has closed `default`, and has other users
  // than the backup, has decided by itself who may use its keys.
  const bool brings_shared_users_ =
      only_.empty() && !is_superseded_ &&
      (request_.users || running_.is_default_open() || !has_own_users(std::nullopt));
  UsersPlan plan_;
};

}  // namespace

Result<UsersPlan> plan_users(const Request& request, const BackupUsers& backup, const UserSet& running) {
  return UsersPlanner(request, backup, running).run();
}

}  // namespace ringhold::transfer
