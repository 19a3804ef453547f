#include "common/cli/password_file.h"

#include <fmt/format.h>

#include <utility>

#include "common/base/limits.h"
#include "common/base/log.h"
#include "common/cli/password.h"
#include "common/disk/files.h"

namespace ringhold {

Result<std::shared_ptr<const Authenticator>> load_password_file(const std::string& path) {
  if (path.empty()) return std::shared_ptr<const Authenticator>(std::make_shared<Authenticator>());
  const auto mode = file_mode(path);
  if (!mode) return Error{"--password-file: " + mode.error().message};
  if (is_open_to_others(*mode)) {
    return Error{fmt::format("--password-file: {} is open to other users (mode {:04o}); run: chmod 600 {}",
                             path, *mode, path)};
  }
  const auto text = read_whole_file(path, limits::kPasswordFileBytesMax);
  if (!text) return Error{"--password-file: " + text.error().message};
  auto parsed = Authenticator::parse(*text);
  if (!parsed) return Error{fmt::format("--password-file: {}: {}", path, parsed.error().message)};
  for (const std::string& remark : parsed->remarks()) log::warn("--password-file: {}: {}", path, remark);
  return std::shared_ptr<const Authenticator>(std::make_shared<Authenticator>(std::move(*parsed)));
}

PasswordFile::PasswordFile(World world, std::string path)
    : world_(world), path_(std::move(path)), debounce_(world_.scheduler.make_timer([this] { reload(); })) {}

Result<void> PasswordFile::start() {
  if (path_.empty()) return {};
  // Watched first, so that no change falls between the two.
  auto watch = world_.disk.watch_file(path_, [this] { debounce_->start(limits::kFileDebounce); });
  if (Result<void> first = read(); !first) return first;
  if (watch) {
    watch_ = std::move(*watch);
  } else {
    log::warn("cannot watch {}: send SIGHUP after changing it ({})", path_, watch.error().message);
  }
  return {};
}

void PasswordFile::reload() {
  if (path_.empty() || world_.disk.file_stamp(path_) == stamp_) return;
  const Result<void> reloaded = read();
  reloaded ? log::info("passwords reloaded from {}", path_)
           : log::warn("{}; the previous passwords stay in use", reloaded.error().message);
}

Result<void> PasswordFile::read() {
  std::string stamp = world_.disk.file_stamp(path_);
  const auto loaded = load_password_file(path_);
  if (!loaded) return loaded.error();
  authenticator_->replace_users(**loaded);
  stamp_ = std::move(stamp);
  return {};
}

}  // namespace ringhold
