// UsersFileKeeper watches the file of --acl-file, compares it with the running users, and writes it. It is
// part of a UserKeeper.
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
  // `on_saved` is called when the file has been saved and has no errors.
  UsersFileKeeper(const World& world, std::string path, std::function<void()> on_saved);

  // Both functions return an error that names the file if it is missing or invalid.
  Result<void> start();
  Result<void> read();
  // Returns the last valid content of the file.
  const acl::UserSet& content() const { return content_; }

  // Returns an error if content() may not replace the running users. `is_explicit` is true for ACL LOAD.
  Result<void> judge(const acl::UserSet& running, bool is_explicit);
  // Returns the users with which a process starts. `kept` has those that it had stored when it stopped, which stay
  // in force if the file is refused.
  acl::UserSet users_at_start(const acl::UserSet& kept);
  // Call this whenever the running users have changed.
  void compare_with(const acl::UserSet& running);
  // Logs why the file is not in force, and keeps the reason for warning().
  void report(const std::string& why);
  // Returns why the file is not in force, or an empty string if it has not been refused.
  std::string refusal() const;
  // Returns an empty string if the file matches the running users.
  std::string warning() const;
  // Writes the running users to the file. Only one save may run at a time. `done` may be called immediately.
  void save(const acl::UserSet& running, const DiskDone& done);

 private:
  void on_file_settled();

  World world_;
  std::string path_;
  std::function<void()> on_saved_;
  WatchedFiles file_;
  FileSaver saver_{world_.disk};
  // The Disk::file_stamp() before the last read, or nullopt if that read failed.
  std::optional<std::string> file_stamp_;
  TextForm form_;
  acl::UserSet content_;
  acl::UserSet basis_;  // The users against which an edit of the file is checked. See why_file_refused().
  bool is_always_newest_ = false;  // See kAlwaysNewestLine.
  std::string read_error_;         // The error of the last read.
  std::string refusal_;            // Why `content_` was refused.
  std::string difference_;         // How `content_` differs from the running users.
};

}  // namespace ringhold
