// PasswordFile: a server's --password-file, which is read again when it changes. If it is not valid then, the
// log says why, and the old passwords stay in use. Lives on the main loop.
#pragma once

#include <memory>
#include <string>

#include "common/base/result.h"
#include "common/process/authenticator.h"
#include "common/reactor/watched_files.h"
#include "common/reactor/world.h"

namespace ringhold {

// Errors: the file is missing, invalid, or open to other users. An empty path gives one without users.
Result<std::shared_ptr<const Authenticator>> load_password_file(const std::string& path);

class PasswordFile {
 public:
  // An empty `path` means that there are no users.
  PasswordFile(World world, std::string path);

  // Errors: those of load_password_file.
  Result<void> start();
  // Checks the file now (SIGHUP).
  void reload();
  void report_waits(WaitReport& waits) const { report_refused_file(waits, refusal_); }
  std::shared_ptr<const Authenticator> authenticator() const { return authenticator_; }

 private:
  // Returns whether the file has another content than the one that was in use.
  Result<bool> read();
  void check();

  std::string path_;
  std::shared_ptr<Authenticator> authenticator_ = std::make_shared<Authenticator>();  // shared with all loops
  std::string digest_;                                                                // of the content in use
  std::string refusal_;  // why the file on disk is not in use; empty if it is
  WatchedFiles file_;
};

}  // namespace ringhold
