// PasswordFile: a server's --password-file, which is reloaded when it changes. If the new content is invalid,
// the reason is logged and the old passwords stay in use. The object lives on the main loop.
#pragma once

#include <memory>
#include <string>

#include "common/base/result.h"
#include "common/process/authenticator.h"
#include "common/reactor/watched_files.h"
#include "common/reactor/world.h"

namespace ringhold {

// Fails if the file is missing, invalid or open to other users. An empty path yields an Authenticator without
// users.
Result<std::shared_ptr<const Authenticator>> load_password_file(const std::string& path);

class PasswordFile {
 public:
  // An empty `path` means that there are no users.
  PasswordFile(World world, std::string path);

  // Loads the file and starts watching it. Fails in the same cases as load_password_file().
  Result<void> start();
  // Reloads the file now. Called on SIGHUP.
  void reload();
  void report_waits(WaitReport& waits) const { report_refused_file(waits, refusal_reason_); }
  std::shared_ptr<const Authenticator> authenticator() const { return authenticator_; }

 private:
  // Reads the file. Returns true if its content differs from the content that was in use.
  Result<bool> read();
  void reload_if_changed();

  std::string path_;
  // All event loops share this object.
  std::shared_ptr<Authenticator> authenticator_ = std::make_shared<Authenticator>();
  std::string content_digest_;  // The SHA-256 of the content that is in use.
  std::string refusal_reason_;  // The reason why the file on disk is not in use, or empty if it is in use.
  WatchedFiles file_;
};

}  // namespace ringhold
