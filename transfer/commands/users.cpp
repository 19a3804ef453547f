#include "transfer/commands/users.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "common/acl/user_set.h"
#include "common/base/text.h"
#include "transfer/archive/lone_users.h"

namespace ringhold::transfer {

namespace {

// For a second look at an archive, whose warnings would be about a point in time that is not restored.
class Silence final : public Progress {
  void begin(std::string_view /*stage*/) override {}
  void advance(std::uint64_t /*done*/, std::uint64_t /*total*/) override {}
  void show(std::string_view /*state*/) override {}
  void say(std::string_view /*text*/) override {}
  void warn(std::string_view /*text*/) override {}
};

acl::UserSet users_of(const Layout& layout) {
  return acl::UserSet::decode(layout.topology != nullptr ? layout.topology->users : "");
}

Result<acl::UserSet> running_users(Cluster& cluster) {
  const Result<Layout> layout = cluster.layout();
  if (!layout) return layout.error();
  if (layout->topology != nullptr) return users_of(*layout);
  const Result<std::string> text = ask_lone_users(cluster);
  if (!text) return text.error();
  return acl::UserSet::decode(*text);
}

// A standalone server's tenants have no keys, so they are left out with their users.
Result<void> take_lone_users(const Result<std::string>& text, BackupUsers& backup) {
  if (!text) return Error{text.error().message + "; to restore the keys without their users, say --no-users"};
  if (text->empty()) return {};
  acl::UserSet set = acl::UserSet::decode(*text);
  set.tenants = {};
  std::erase_if(set.users, [](const auto& one) { return !one.second.user->tenant().empty(); });
  backup = {set, set};
  return {};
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
  if (words[0] == "deluser") {
    for (const std::string_view name : words.subspan(1)) static_cast<void>(next.delete_user(name));
  }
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

Result<void> UserRestore::read_archive(ObjectStore& store, const ArchiveSource& archive,
                                       const SourceUsers& users, bool is_own) {
  if (context_.request.no_users) return {};
  const acl::UserSet set = acl::UserSet::decode(users.text());
  backup_ = {set, set, is_own};
  if (!context_.request.to.empty() && !is_own) {
    CutRequest cut = context_.cut();
    cut.to.clear();
    cut.cluster = archive.cluster().hex();
    Silence silence;
    const auto end = ArchiveSource::open(context_.tasks, store, silence, cut);
    acl::UserSet newest = end ? acl::UserSet::decode((*end)->read_users().text()) : acl::UserSet();
    if (newest.change > set.change) backup_.newest = std::move(newest);
  }
  if (backup_.newest.change != 0) return {};
  Result<void> taken = take_lone_users(archived_lone_users(store, archive.cluster()), backup_);
  backup_.is_own = is_own;
  return taken;
}

// A cache that has left its cluster has newer users than the topology in its backup.
Result<void> UserRestore::read_files(const SourceUsers& users) {
  if (context_.request.no_users) return {};
  const acl::UserSet set = acl::UserSet::decode(users.text());
  backup_ = {set, set};
  return take_lone_users(
      lone_users_of_files(context_.tasks.world().disk, context_.request.places, users.text()), backup_);
}

Result<void> UserRestore::before_keys() {
  if (!plan_ && !(backup_.restored.empty() && backup_.newest.empty())) {
    const Result<acl::UserSet> running = running_users(context_.cluster);
    Result<UsersPlan> plan = running ? plan_users(context_.request, backup_, *running) : running.error();
    if (!plan) return plan.error();
    plan_ = std::move(*plan);
    for (const std::string& warning : plan_->warnings) context_.progress.warn(warning);
  }
  return plan_ ? execute(plan_->first) : Result<void>();
}

Result<void> UserRestore::execute(std::vector<std::string>& lines) {
  for (const std::string& line : lines) {
    if (Result<void> made = change_users(context_, line); !made) return made;
  }
  lines.clear();
  return {};
}

Result<Report> UserRestore::after_keys(Result<Report> report) {
  if (!report || !report->failure.empty()) return report;
  if (const Result<void> done = finish(*report); !done) report->failure = done.error().message;
  return report;
}

Result<void> UserRestore::finish(Report& report) {
  const Request& request = context_.request;
  if (request.no_users) {
    const Result<bool> waived =
        request.load.is_dry_run ? false : waive_left_out_users(context_.cluster, context_.progress);
    return waived ? Result<void>() : waived.error();
  }
  if (Result<void> done = before_keys(); !done) return done;
  UsersPlan plan = plan_.value_or(UsersPlan());
  if (Result<void> done = execute(plan.last); !done) return done;
  if (request.users || plan.users + plan.revocations > 0) {
    report.lines.push_back(fmt::format("{} {} and {}", request.load.is_dry_run ? "would define" : "defined",
                                       counted(plan.users, "user"), counted(plan.revocations, "revocation")));
    report.fields.number("users", plan.users).number("revocations", plan.revocations);
  }
  if (plan.users_left_out + plan.revocations_left_out == 0) return {};
  report.fields.number("users_left_out", plan.users_left_out)
      .number("revocations_left_out", plan.revocations_left_out);
  context_.progress.warn(fmt::format(
      "{} and {} of the backup are left out. To bring them back, {} with --users; to do without them, say "
      "--no-users",
      counted(plan.users_left_out, "user"), counted(plan.revocations_left_out, "revocation"),
      request.may_restore_users() ? "repeat the command" : "restore the whole cluster or a tenant"));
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
