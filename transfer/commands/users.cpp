#include "transfer/commands/users.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "common/acl/user_set.h"
#include "common/base/text.h"

namespace ringhold::transfer {

namespace {

acl::UserSet users_of(const Layout& layout) {
  return acl::UserSet::decode(layout.topology != nullptr ? layout.topology->users : "");
}

// Returns the backup's users. With --tenant, it returns only that tenant's users.
acl::UserSet selected_users(const Context& context, const SourceUsers& users) {
  acl::UserSet set = acl::UserSet::decode(users.text());
  const std::string& only = context.request.load.selection.source_tenant();
  std::erase_if(set.users,
                [&only](const auto& one) { return !only.empty() && one.second.user->tenant() != only; });
  return set;
}

// Applies an ACL command to a dry run's copy of the users. `words` are the command's arguments.
Result<void> simulate_acl_change(Cluster& cluster, acl::Words words) {
  Result<Layout> layout = cluster.layout();
  if (!layout) return layout.error();
  // The users of a standalone server are not available here, so the change cannot be simulated.
  if (layout->topology == nullptr)
    return words[0] == "tenant" ? Error{std::string(kTenantsNeedCluster)} : Result<void>();
  const acl::UserSet before = users_of(*layout);
  acl::UserSet next = before;
  ++next.change;
  Result<void> good;
  if (words[0] == "setuser") good = next.set_user(words[1], words.subspan(2));
  if (words[0] == "tenant") good = next.set_tenant(words[1], words.subspan(2));
  if (words[0] == "deltenant") static_cast<void>(next.remove_tenant(words[1]));
  if (words[0] == "revoke") next.revoked.emplace(words[1]);
  if (good) good = next.check_change_from(before);
  if (!good) return good;
  next.tenants.assign(next.change);
  Topology topology = *layout->topology;
  set_users(topology, next.encode());
  layout->topology = std::make_shared<const Topology>(std::move(topology));
  cluster.simulate_layout(std::move(*layout));
  return {};
}

void warn_of_left_out(const Context& context, const acl::UserSet& set, const acl::UserSet& running,
                      Report& report) {
  const auto users = static_cast<std::uint64_t>(std::ranges::count_if(
      set.users, [&running](const auto& one) { return !running.users.contains(one.first); }));
  const auto revoked = static_cast<std::uint64_t>(std::ranges::count_if(
      set.revoked, [&running](const std::string& hash) { return !running.revoked.contains(hash); }));
  if (users + revoked == 0) return;
  report.fields.number("users_left_out", users).number("revocations_left_out", revoked);
  context.progress.warn(fmt::format(
      "{} and {} of the backup are left out. To bring them back, {} with --users; to do without them, say "
      "--no-users",
      counted(users, "user"), counted(revoked, "revocation"),
      context.request.may_restore_users() ? "repeat the command" : "restore the whole cluster or a tenant"));
}

Result<void> restore_users(const Context& context, const acl::UserSet& set, const acl::UserSet& running,
                           Report& report) {
  if (set.is_partial) return Error{"the users have rules of a later release: upgrade this program"};
  const std::string& only = context.request.load.selection.source_tenant();
  std::vector<std::string> lines;
  // Revocations are restored even for a single tenant, because a restored user's certificate may have been
  // revoked.
  for (const std::string& hash : set.revoked) {
    if (!running.revoked.contains(hash)) lines.push_back("revoke " + hash);
  }
  for (const Tenant& tenant : set.tenants.all()) {
    const Tenant* now = running.tenants.find(tenant.name);
    if (now != nullptr && !now->is_removed) continue;
    if (!tenant.is_removed && (only.empty() || tenant.name == only)) lines.push_back("tenant " + tenant.name);
  }
  const auto first_user = static_cast<std::ptrdiff_t>(lines.size());
  std::uint64_t count = 0;
  for (const auto& [name, entry] : set.users) {
    if (const auto* now = running.find(name);
        !only.empty() && now != nullptr && now->user->tenant() != only) {
      context.progress.warn(
          fmt::format("user '{}' is left alone: it no longer belongs to this tenant", printable(name)));
      continue;
    }
    ++count;
    // Skip an unchanged user. Once a command has changed a user, the users file can no longer change that
    // user.
    if (running.users.contains(name) && running.find(name)->user->rules_text() == entry.user->rules_text())
      continue;
    // The default user goes first, because the rule `cert` is refused while the default user needs no
    // password.
    lines.insert(name == acl::kDefaultUser ? lines.begin() + first_user : lines.end(),
                 fmt::format("setuser {} reset notenant {}", name, entry.user->rules_text()));
  }
  const bool is_dry_run = context.request.load.is_dry_run;
  for (const std::string& line : lines) {
    if (Result<void> made = change_users(context, line); !made) return made;
  }
  report.lines.push_back(
      fmt::format("{} {}", is_dry_run ? "would define" : "defined", counted(count, "user")));
  report.fields.number("users", count);
  return {};
}

}  // namespace

Result<void> change_users(const Context& context, const std::string& line) {
  std::vector<std::string_view> words = acl::words_of(line);
  words.insert(words.begin(), "ACL");
  const auto refusal = [&words](const std::string& why) {
    return Error{
        fmt::format("the cluster refuses ACL {} {}: {}", to_upper(words[1]), printable(words[2]), why)};
  };
  if (context.request.load.is_dry_run) {
    const Result<void> good = simulate_acl_change(context.cluster, acl::Words(words).subspan(1));
    return good ? good : refusal(good.error().message);
  }
  const Result<ReplyValue> reply =
      ShardLink(context.cluster, {context.cluster.address().text(), ""}).call(words);
  if (!reply) return reply.error();
  return reply->is_error() ? refusal(reply->text) : Result<void>();
}

std::optional<LeftOutUsers> left_out_users_to_record(const Context& context, const SourceUsers& users,
                                                     const Layout& layout) {
  const acl::UserSet set = selected_users(context, users);
  const LeftOutUsers left_out = !set.users.empty()     ? LeftOutUsers::kUsers
                                : !set.revoked.empty() ? LeftOutUsers::kRevocations
                                                       : LeftOutUsers::kNone;
  return context.request.no_users || users_of(layout).has_replacement_for(left_out) ? std::nullopt
                                                                                    : std::optional(left_out);
}

Result<void> restore_or_report_users(const Context& context, const SourceUsers& users, Report& report) {
  const Request& request = context.request;
  if (request.no_users) {
    const Result<bool> waived =
        request.load.is_dry_run ? false : waive_left_out_users(context.cluster, context.progress);
    return waived ? Result<void>() : waived.error();
  }
  const acl::UserSet set = selected_users(context, users);
  if (set.empty() && !request.users) return {};
  const Result<Layout> layout = context.cluster.layout();
  if (!layout) return layout.error();
  if (request.users) return restore_users(context, set, users_of(*layout), report);
  warn_of_left_out(context, set, users_of(*layout), report);
  return {};
}

Result<Report> waive_users(const Context& context) {
  const Result<bool> waived = waive_left_out_users(context.cluster, context.progress);
  if (!waived) return waived.error();
  Report report;
  report.lines.emplace_back(*waived ? "the cluster no longer warns of users that a restore has left out"
                                    : "the cluster knows of no users that a restore has left out");
  report.fields.flag("waived", *waived);
  return report;
}

}  // namespace ringhold::transfer
