// UsersFileKeeper: watches the file of --acl-file, knows how it stands to the running users, and writes it.
// Part of a UserKeeper.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "common/acl/user_set.h"
#include "common/base/text_file.h"
#include "common/reactor/file_saver.h"
#include "common/reactor/watched_files.h"
#include "common/reactor/world.h"

namespace ringhold {

class UsersFileKeeper {
 public:
  // `on_saved` is called when somebody has saved a file without mistakes.
  UsersFileKeeper(const World& world, std::string path, std::function<void()> on_saved);

  // Errors of both name the file: it is missing, or has a mistake.
  Result<void> start();
  Result<void> read();
  // The last one without mistakes.
  const acl::UserSet& content() const { return content_; }

  // Whether content() may replace the running users. `is_chosen`: by ACL LOAD.
  Result<void> judge(const acl::UserSet& running, bool is_chosen);
  // For a start at which content() takes effect without being judged: logs what a running process would have
  // refused. `before`: the users that this process had when it stopped, as far as it has kept them.
  void warn_at_start(const acl::UserSet& before) const;
  // Call it whenever the running users have changed.
  void compare_with(const acl::UserSet& running);
  // Logs why the file is not in force, and keeps that for warning().
  void report(const std::string& why);
  // Why the file is not in force; empty if it has not been refused.
  std::string refusal() const;
  // Empty if the file has the running users.
  std::string warning() const;
  // Writes the running users into it. One save at a time. `done` may be called at once.
  void save(const acl::UserSet& running, const DiskDone& done);

 private:
  void on_quiet();

  World world_;
  std::string path_;
  std::function<void()> on_saved_;
  WatchedFiles file_;
  FileSaver saver_{world_.disk};
  std::optional<std::string> stamp_;  // Disk::file_stamp before the last read; nullopt if that read failed
  TextForm form_;
  acl::UserSet content_;
  acl::UserSet basis_;             // see why_file_refused
  bool is_always_newest_ = false;  // see kAlwaysNewestLine
  std::string mistake_;            // of the last read
  std::string refusal_;            // of content_
  std::string difference_;         // between content_ and the running users
};

}  // namespace ringhold
