#include "cluster/users/users_file_keeper.h"

#include <fmt/format.h>

#include <utility>

#include "common/acl/limits.h"
#include "common/acl/users_file.h"
#include "common/base/log.h"
#include "common/base/text.h"

namespace ringhold {

UsersFileKeeper::UsersFileKeeper(const World& world, std::string path, std::function<void()> on_saved)
    : world_(world),
      path_(std::move(path)),
      on_saved_(std::move(on_saved)),
      file_(world, [this] { on_file_settled(); }) {}

Result<void> UsersFileKeeper::start() {
  const Result<void> watch = file_.watch(path_);
  if (const Result<void> first = read(); !first) return Error{"--acl-file: " + first.error().message};
  if (!watch) return Error{"--acl-file: " + watch.error().message};
  basis_ = content_;
  return {};
}

Result<void> UsersFileKeeper::read() {
  file_stamp_ = world_.disk.file_stamp(path_);
  const Result<std::string> bytes = world_.disk.read_file(path_, limits::kUsersFileBytesMax);
  if (!bytes) {
    file_stamp_.reset();
    file_.retry();
  }
  Result<acl::UserSet> parsed = bytes ? acl::parse_users_file(*bytes) : bytes.error();
  if (!parsed) {
    read_error_ = bytes ? fmt::format("{}: {}", path_, parsed.error().message) : bytes.error().message;
    return Error{read_error_};
  }
  const TextFile file = *read_text(*bytes);
  form_ = file.form;
  is_always_newest_ = false;
  for (std::string_view rest = file.text; !rest.empty() && !is_always_newest_;)
    is_always_newest_ = take_line(rest) == acl::kAlwaysNewestLine;
  content_ = std::move(*parsed);
  read_error_.clear();
  refusal_.clear();
  return {};
}

void UsersFileKeeper::on_file_settled() {
  if (world_.disk.file_stamp(path_) == file_stamp_) return;
  const std::string earlier_error = file_stamp_ ? "" : read_error_;
  if (read()) return on_saved_();
  if (read_error_ != earlier_error) log::error("{}", warning());
}

acl::UserSet UsersFileKeeper::users_at_start(const acl::UserSet& kept) {
  Result<acl::UserSet> users = acl::users_at_start(kept, content_);
  if (!users) {
    basis_ = kept;
    report(users.error().message);
    return kept;
  }
  if (const std::string difference = acl::describe_difference(*users, content_); !difference.empty()) {
    log::warn(
        "{} does not give back what commands have taken away in {}; ACL SAVE writes the running users into "
        "it",
        path_, difference);
  }
  return std::move(*users);
}

Result<void> UsersFileKeeper::judge(const acl::UserSet& running, bool is_explicit) {
  compare_with(running);
  const acl::UserSet& basis = is_always_newest_ ? running : basis_;
  const std::string why = acl::why_file_refused(running, content_, is_explicit ? nullptr : &basis);
  if (why.empty()) return {};
  report(why);
  return Error{refusal_};
}

void UsersFileKeeper::compare_with(const acl::UserSet& running) {
  difference_ = acl::describe_difference(running, content_);
  if (!difference_.empty()) return;
  basis_ = content_;
  refusal_.clear();
}

void UsersFileKeeper::report(const std::string& why) {
  const std::string refusal = fmt::format("{} is not applied: {}", path_, why);
  if (std::exchange(refusal_, refusal) != refusal) log::error("{}", refusal_);
}

std::string UsersFileKeeper::refusal() const {
  return read_error_.empty() ? refusal_ : read_error_ + "; the running users are unchanged";
}

std::string UsersFileKeeper::warning() const {
  if (std::string why = refusal(); !why.empty() || difference_.empty()) return why;
  return fmt::format("{} differs from the running users in {}; ACL SAVE writes it", path_, difference_);
}

// The revision is raised if the users have changed, because each revision must identify exactly one content.
void UsersFileKeeper::save(const acl::UserSet& running, const DiskDone& done) {
  const std::uint64_t revision =
      content_.revision == 0 ? 0 : running.revision + (running.has_edits() ? 1 : 0);
  const std::string head = is_always_newest_ ? fmt::format("{}\n", acl::kAlwaysNewestLine) : "";
  std::string bytes = write_text(head + acl::format_users_file(running, revision), form_);
  // The process would fail to restart with a file that it cannot parse.
  if (const Result<acl::UserSet> again = acl::parse_users_file(bytes); !again) {
    return done(Error{
        fmt::format("{} is unchanged, since it could not be read again: {}", path_, again.error().message)});
  }
  saver_.replace(
      path_, std::move(bytes),
      [this, stamp = world_.disk.file_stamp(path_)] { return world_.disk.file_stamp(path_) == stamp; },
      [this, done](const Result<void>& saved) { done(saved ? read() : saved); });
}

}  // namespace ringhold
