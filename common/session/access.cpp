#include "common/session/access.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/bug.h"
#include "common/base/text.h"
#include "common/process/standalone.h"

namespace ringhold {

std::string why_no_longer_allowed(const ClientState& client, const CommandRow& row, Args args,
                                  Database database) {
  const bool has_tenant = client.tenant != nullptr;
  if (client.role == Role::kNone || has_tenant != database.is_for_tenants() ||
      (client.role < row.role && !has_tenant))
    return "NOPERM this connection has lost its rights; the command was not executed";
  if (client.rules == nullptr) return {};
  // Scripts, transactions and REST commands embed decisions that were made under the old rules, so the client
  // must send them again.
  if (row.has(kInternal) || row.group == CommandGroup::kHttp)
    return "TRYAGAIN the rules of this user have changed; the command was not executed";
  const acl::Denial denial = client.rules->check({row, args, client.number_of(database)});
  return denial ? denial.error(printable(client.user)) : std::string();
}

// Returns true if the command needs the cluster's users, and this process has not received them yet. Commands
// about the process itself do not need them, because operators use these commands to find out why there is no
// topology.
bool ClientAccess::lacks_users_for(const CommandRow& row, Args args) const {
  if (!awaits_users_ || broken("admitted-before-topology")) return false;
  if (client_.tenant != nullptr) return true;
  if (row.id == CommandId::kAuth || row.id == CommandId::kHello) {
    const auto is_auth = [](std::string_view word) { return equals_ignore_case(word, "auth"); };
    const Args credentials(std::find_if(args.begin(), args.end(), is_auth), args.end());
    return !credentials.empty() && !environment_.users.local_users().has_user(
                                       credentials.size() > 2 ? credentials[1] : acl::kDefaultUser);
  }
  const bool needs_cluster = row.is_for_shards() || row.group == CommandGroup::kPubsub ||
                             row.id == CommandId::kClientTracking || row.id == CommandId::kMonitor ||
                             row.id == CommandId::kEvents || row.id == CommandId::kConfigSet ||
                             row.id == CommandId::kClusterGetkeysinslot ||
                             row.id == CommandId::kClusterCountkeysinslot || row.name.starts_with("acl|");
  return needs_cluster && (client_.role != Role::kNone || client_.certificate_role != Role::kNone);
}

bool ClientAccess::must_wait(const CommandRow& row, Args args) {
  if (has_wait_timed_out_ || !lacks_users_for(row, args)) return false;
  if (users_timer_ == nullptr) {
    users_timer_ = environment_.world.scheduler.make_timer([this] {
      has_wait_timed_out_ = true;
      replies_.resume();
      has_wait_timed_out_ = !replies_.stream().input().empty();
    });
  }
  if (!users_timer_->active()) users_timer_->start(*environment_.users.users_timeout());
  return true;
}

void ClientAccess::on_users_changed() {
  awaits_users_ = environment_.users.users_timeout().has_value();
  if (!awaits_users_) users_timer_.reset();
}

bool ClientAccess::do_rules_allow(const CommandRow& row, Args args) const {
  const acl::Request request{row, args, client_.database_number()};
  return row.group != CommandGroup::kHttp &&
         (client_.rules->selectors().front().allows_by_fast_path(request) || !client_.rules->check(request));
}

acl::Denial ClientAccess::check(const CommandRow& row, Args args, Database database) const {
  if (client_.tenant != nullptr && !row.is_open_to_tenants())
    return {acl::Denial::Reason::kCommand, 0, row.name};
  return client_.rules != nullptr ? client_.rules->check({row, args, client_.number_of(database)})
                                  : acl::Denial();
}

std::string ClientAccess::why_refused(const CommandRow& row, Args args, Database database,
                                      bool is_in_transaction) {
  if (lacks_users_for(row, args))
    return "CLUSTERDOWN no topology is known yet, so no data server could be asked";
  if (client_.role == Role::kNone && environment_.users.is_revoked(client_)) {
    environment_.audit.record_refusal(row, "because the certificate is revoked", client_,
                                      replies_.stream().peer());
    client_.close_after_reply = true;
    return "NOPERM this certificate has been revoked";
  }
  // Refuse AUTH in a transaction if there are tenants. AUTH could change the tenant, but the shard executes
  // the transaction's commands on keys first, in the current tenant's database.
  if (row.id == CommandId::kAuth && is_in_transaction && !environment_.users.users().tenants.all().empty())
    return "ERR Command not allowed inside a transaction";
  if (row.has(kNoAuth)) return {};
  if (client_.role == Role::kNone) return "NOAUTH Authentication required.";
  if (client_.tenant != nullptr) {
    if (client_.tenant_id == kNoTenant) return std::string(kTenantsNeedCluster);
    if (row.group == CommandGroup::kCluster) return std::string(kClusterDisabled);
    if (client_.lacking_number && row.is_for_shards()) return "ERR DB index is out of range";
  }
  const auto record = [&](const acl::Denial& denial, const std::string& why) {
    const Clock& clock = environment_.world.clock;
    environment_.users.log().record(
        {denial.reason_name(), is_in_transaction ? "multi" : "toplevel", denial.object, client_.user},
        client_info_line(client_, clock.turn_time()), clock.wall_ms());
    environment_.audit.record_refusal(row, why, client_, replies_.stream().peer());
  };
  if (const acl::Denial denial = check(row, args, database)) {
    record(denial, fmt::format("because the user may not use this {}", denial.reason_name()));
    return denial.error(printable(client_.user));
  }
  if (!has_role_for(row)) {
    record({acl::Denial::Reason::kCommand, 0, row.name},
           fmt::format("which needs the role {}", role_name(row.role)));
    return fmt::format(
        "NOPERM '{}' needs the role {}; this connection has the role {}{}", row.name, role_name(row.role),
        role_name(client_.role),
        row.role == Role::kAdmin ? ". Connect with admin.crt and admin.key (--cert, --key)" : "");
  }
  if (row.id == CommandId::kAclRevoke && equals_ignore_case(args[2], client_.certificate_key))
    return "ERR this connection uses that certificate: connect with another one, so that you are not locked "
           "out";
  return {};
}

}  // namespace ringhold
