#include "cluster/users/user_keeper.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/acl/limits.h"
#include "common/acl/users_file.h"
#include "common/base/log.h"
#include "common/base/text.h"
#include "common/reactor/watched_files.h"
#include "common/session/access.h"

namespace ringhold {

namespace {

// This is longer than an election at the authority.
constexpr std::chrono::seconds kUsersChangeTimeout{5};
constexpr const char* kOkReply = "+OK\r\n";

std::string error_reply(std::string_view text) {
  return fmt::format("-{}\r\n", escape_controls(text));
}

// `words` are the arguments after the subcommand.
Result<std::string> apply_command(CommandId id, acl::Words words, const Authenticator& passwords,
                                  acl::UserSet& users) {
  if (id == CommandId::kAclSetuser) {
    if (const Result<void> set = users.set_user(words.front(), words.subspan(1)); !set) return set.error();
  } else if (id == CommandId::kAclTenant) {
    if (const Result<void> set = users.set_tenant(words.front(), words.subspan(1)); !set) return set.error();
  } else if (id == CommandId::kAclDeltenant || id == CommandId::kAclDroptenant) {
    const Result<bool> was_there = id == CommandId::kAclDeltenant ? users.remove_tenant(words.front())
                                                                  : users.drop_tenant(words.front());
    if (!was_there) return was_there.error();
    return fmt::format(":{:d}\r\n", *was_there);
  } else if (id == CommandId::kAclDeluser) {
    int count = 0;
    for (const std::string_view name : words) {
      const bool had_password = passwords.has_user(name) && !users.is_retired(name);
      const Result<bool> was_there = users.delete_user(name);
      if (!was_there) return was_there.error();
      count += *was_there || had_password ? 1 : 0;
    }
    return fmt::format(":{}\r\n", count);
  } else {
    const Result<std::string> hash = acl::parse_key_hash(words.front());
    if (!hash) return Error{"ERR " + hash.error().message};
    users.revoked.erase(*hash);
    if (id == CommandId::kAclRevoke) users.revoked.insert(*hash);
  }
  return std::string(kOkReply);
}

// Returns true if the change from `before` to `next` shuts out the administrator's certificate that `client` has.
bool locks_out(const ClientState& client, const acl::UserSet& before, const acl::UserSet& next) {
  return client.certificate_role == Role::kAdmin && next.is_retired_certificate(client.certificate_name) &&
         !before.is_retired_certificate(client.certificate_name);
}

}  // namespace

UserKeeper::UserKeeper(const World& world, TopologyHolder& topology, Options options)
    : world_(world),
      topology_(topology),
      options_(std::move(options)),
      proceed_timer_(world.scheduler.make_timer([this] { proceed(); })) {}

Result<void> UserKeeper::start(const TopologyPtr& of_backup, std::string own_of_backup) {
  last_users_.on_own = options_.on_own_users;
  if (Result<void> read = last_users_.read(std::move(own_of_backup)); !read) return read;
  acl::UserSet own = acl::UserSet::decode(
      last_users_.own().empty() && of_backup != nullptr ? of_backup->users : last_users_.own());
  if (!options_.file.empty()) {
    file_ = std::make_unique<UsersFileKeeper>(world_, options_.file, [this] { schedule_file_change(); });
    if (Result<void> started = file_->start(); !started) return started;
    // A restart does not replace a cluster's users. The file is checked against them once the topology is
    // known.
    const acl::UserSet kept = std::exchange(own, file_->users_at_start(own));
    retire_names(own, kept);
    if (last_users_.topology() == nullptr && !own.users.contains(acl::kDefaultUser)) {
      log::warn(
          "{} has no line for the user 'default': with this file, every client certificate may do all that "
          "its role allows; add `user default off`, or `user default on nopass ~* &* +@all` if that is "
          "intended",
          options_.file);
    }
  }
  if (own.change != 0) adopt_users(std::move(own));
  on_topology_changed();
  return {};
}

void UserKeeper::keep_users_of_start() {
  if (file_ != nullptr && cluster_users_.empty() && !users_->empty())
    last_users_.keep_own(users_->encode(), nullptr);
}

void UserKeeper::on_topology_changed() {
  const bool is_first = topology_.current() != nullptr && !std::exchange(has_topology_, true);
  if (const std::string& newest = last_users_.newest(topology_.newest()); newest != cluster_users_) {
    cluster_users_ = newest;
    adopt_users(acl::UserSet::decode(newest, users_.get()), is_first);
  } else if (is_first) {
    options_.on_users(users_, /*are_first=*/true);
  }
  if (is_first && (file_ != nullptr || has_unpublished_users())) schedule_file_change();
  if (!queued_changes_.empty()) proceed_timer_->start({});
}

std::string UserKeeper::first_users() const {
  acl::UserSet first = *users_;
  first.tenants.assign(first.change);
  return first.empty() ? "" : first.encode();
}

// The shard is checked because the file may be left over from another use of the directory.
void UserKeeper::offer_last_topology(const Id128& shard) {
  const TopologyPtr& last = last_users_.topology();
  if (last != nullptr && last->find_shard(shard) != nullptr) topology_.offer(last);
}

void UserKeeper::adopt_users(acl::UserSet users, bool are_first) {
  users_ = std::make_shared<const acl::UserSet>(std::move(users));
  log::info("users: {} defined, {} certificates revoked", users_->users.size(), users_->revoked.size());
  if (users_->is_partial)
    log::warn("users with rules of a later release are refused here: upgrade this process");
  if (file_ != nullptr) file_->compare_with(*users_);
  options_.on_users(users_, are_first);
}

// --- changes ---

void UserKeeper::change(std::shared_ptr<const UsersCommand> command, Done done) {
  const CommandId id = command->id;
  if (queued_changes_.size() < limits::kUserChangesMax)
    return enqueue({id, std::move(command), std::move(done)});
  world_.scheduler.defer(
      [done = std::move(done)] { done(error_reply("TRYAGAIN too many changes of users wait")); });
}

void UserKeeper::schedule_file_change() {
  const bool is_queued = queued_changes_.size() > 1 && !queued_changes_.back().id;
  if (!is_queued) enqueue({});
}

void UserKeeper::enqueue(Change change) {
  change.deadline = world_.clock.turn_time() + kUsersChangeTimeout;
  change.request = world_.rng.next();
  queued_changes_.push_back(std::move(change));
  proceed_timer_->start({});
}

// Only the timer calls this function, so no link callback is on the stack.
void UserKeeper::proceed() {
  if (is_saving_) return;
  if (queued_changes_.empty()) return publisher_.reset();
  Change& change = queued_changes_.front();
  const MonoTime now = world_.clock.turn_time();
  if (is_asking_) change.may_have_succeeded = true;
  if (now >= change.deadline) return give_up();
  proceed_timer_->start(change.deadline - now);
  if (publisher_ != nullptr && publisher_->is_outdated()) {
    publisher_.reset();
    is_asking_ = false;
  }
  if (!is_asking_) begin(change);
}

void UserKeeper::begin(Change& change) {
  // An earlier attempt succeeded, but its answer was lost.
  if (std::count(users_->requests.begin(), users_->requests.end(), change.request) > 0)
    return finish_successfully(change);
  if (change.sent_change_number != 0 &&
      users_->change >= change.sent_change_number + limits::kUserRequestsMax)
    return give_up();
  if (file_ == nullptr && (change.id == CommandId::kAclLoad || change.id == CommandId::kAclSave))
    return finish(error_reply(
        "ERR This Redis instance is not configured to use an ACL file: start it with --acl-file"));
  const bool is_local = !has_topology_ && cluster_users_.empty() && (!change.id || options_.is_standalone());
  if (!has_topology_ && !is_local) return;
  if (is_local && change.id == CommandId::kAclTenant) return finish(error_reply(kTenantsNeedCluster));
  if (users_->is_partial)
    return finish(
        error_reply("ERR some users have rules of a later release: upgrade this process, or use another"));
  if (const std::string why = change.id ? why_refused(*change.command) : ""; !why.empty())
    return finish(error_reply(why));
  if (change.id == CommandId::kAclSave) return save();

  acl::UserSet next = *users_;
  next.record_request(change.request, world_.clock.wall_ms());
  const Result<std::string> reply = edit(change, next);
  if (!reply) return finish(error_reply(reply.error().message));
  if (reply->empty()) return finish(kOkReply);
  retire_names(next, *users_);
  if (change.id && locks_out(change.command->client, *users_, next)) {
    return finish(
        error_reply("ERR the certificate of this connection would lose its user: connect with another one, "
                    "so that you are not "
                    "locked out"));
  }
  if (const Result<void> good = next.check_change_from(*users_); !good) {
    if (!change.id && file_ != nullptr) file_->report(good.error().message);
    return finish(error_reply("ERR " + good.error().message));
  }
  change.reply = *reply;
  if (!change.id) change.file_difference = acl::describe_difference(next, *users_);
  if (is_local) return apply_locally(std::move(next));
  next.tenants.assign(next.change);
  change.sent_change_number = next.change;
  is_asking_ = true;
  if (publisher_ == nullptr) publisher_ = std::make_unique<UsersPublisher>(world_, topology_);
  publisher_->publish(cluster_users_, next.encode(), [this](bool is_made) {
    is_asking_ = false;
    queued_changes_.front().may_have_succeeded = true;
    is_made ? finish_successfully(queued_changes_.front())
            : proceed_timer_->start(std::chrono::milliseconds(1));
  });
}

void UserKeeper::retire_names(acl::UserSet& next, const acl::UserSet& before) const {
  next.retire_names_of(before, [this](std::string_view name) { return options_.passwords->has_user(name); });
}

// The reply waits for the disk, so that a crash does not give back what the change has taken away. A cache that
// cannot write its files does not keep its keys either, so its changes succeed regardless.
void UserKeeper::apply_locally(acl::UserSet next) {
  adopt_users(std::move(next));
  is_saving_ = true;
  last_users_.keep_own(users_->encode(), [this](const Result<void>& saved) {
    is_saving_ = false;
    if (saved || options_.is_cache) return finish_successfully(queued_changes_.front());
    finish(error_reply("ERR the change is in force, but a restart would undo it: " + saved.error().message));
  });
}

// A worker may have newer users than this loop. In that case the authority refuses the change, and it is
// retried.
std::string UserKeeper::why_refused(const UsersCommand& command) const {
  if (users_->change < command.directory.users().change) return {};
  const ClientState client = command.directory.client_with_users(users_, command.client, world_.clock);
  const std::vector<std::string_view> args(command.args.begin(), command.args.end());
  return why_no_longer_allowed(client, command_row(command.id), args, client.database);
}

Result<std::string> UserKeeper::edit(const Change& change, acl::UserSet& next) {
  if (change.id && change.id != CommandId::kAclLoad) {
    const std::vector<std::string_view> words(change.command->args.begin() + 2, change.command->args.end());
    return apply_command(*change.id, words, *options_.passwords, next);
  }
  // The file may have changed in the meantime, so it is applied afterwards, as a separate change.
  if (!change.id && has_unpublished_users()) {
    schedule_file_change();
    return std::string(kOkReply);
  }
  if (file_ == nullptr) return std::string();
  const bool is_explicit = change.id.has_value();
  Result<void> good = is_explicit ? file_->read() : Result<void>();
  if (good) good = file_->judge(*users_, is_explicit);
  if (!good) return Error{"ERR " + good.error().message};
  acl::replace_by_file(next, file_->content());
  const bool has_changed = next.revision != users_->revision || users_->has_edits() ||
                           next.retired != users_->retired ||
                           next.retired_certificates != users_->retired_certificates ||
                           !acl::describe_difference(next, *users_).empty();
  return std::string(has_changed || is_explicit ? kOkReply : "");
}

// The written file is then applied as if a person had saved it. It now contains the changes made by commands,
// so later edits of the file may undo them.
void UserKeeper::save() {
  is_saving_ = true;
  // Of the deleted users, the file needs only those that would come back through the password file.
  acl::UserSet users = *users_;
  users.retired.insert(users.retired.end(), users.deleted.begin(), users.deleted.end());
  std::erase_if(users.retired,
                [this](const std::string& name) { return !options_.passwords->has_user(name); });
  file_->save(users, [this](const Result<void>& saved) {
    is_saving_ = false;
    if (!saved) return finish(error_reply("ERR " + saved.error().message));
    queued_changes_.front().id.reset();
    proceed_timer_->start({});
  });
}

void UserKeeper::report_waits(WaitReport& waits) const {
  if (file_ != nullptr && !options_.shows_warning) report_refused_file(waits, file_->refusal());
  if (queued_changes_.empty()) return;
  waits.add(WaitName("users"), queued_changes_.front().deadline - kUsersChangeTimeout,
            "a change of the users waits for {}", is_saving_ ? "the disk" : "the shards");
}

void UserKeeper::give_up() {
  const Change& change = queued_changes_.front();
  const std::string why = is_asking_      ? publisher_->why_unanswered()
                          : has_topology_ ? "other changes of users came first"
                                          : "no topology is known yet";
  publisher_.reset();
  is_asking_ = false;
  if (!change.id) {
    if (file_ != nullptr) file_->report(why + "; trying again");
    schedule_file_change();
  }
  finish(error_reply(change.may_have_succeeded
                         ? fmt::format("UNCERTAIN {}; whether the command took effect is unknown", why)
                         : fmt::format("CLUSTERDOWN {}; the command was not executed", why)));
}

void UserKeeper::finish_successfully(const Change& change) {
  if (options_.events != nullptr && !change.file_difference.empty())
    options_.events->report(
        {.kind = EventKind::kUsers, .text = "an edit of --acl-file is in effect: " + change.file_difference});
  finish(change.reply);
}

void UserKeeper::finish(const std::string& reply) {
  if (Done done = std::move(queued_changes_.front().done))
    world_.scheduler.defer(guard_.wrap([done = std::move(done), reply] { done(reply); }));
  queued_changes_.pop_front();
  // Keep the links open for a while, because scripts often make many changes in a row.
  proceed_timer_->start(queued_changes_.empty() ? kUsersChangeTimeout : std::chrono::seconds(0));
}

}  // namespace ringhold
