#include "common/cli/password_file.h"

#include <fmt/format.h>

#include <string_view>
#include <utility>

#include "common/base/limits.h"
#include "common/base/log.h"
#include "common/base/sha256.h"
#include "common/base/shell_word.h"
#include "common/cli/password.h"
#include "common/disk/files.h"

namespace ringhold {

namespace {

Result<std::string> read_password_text(const std::string& path) {
  const auto mode = file_mode(path);
  if (!mode) return Error{"--password-file: " + mode.error().message};
  if (is_open_to_others(*mode)) {
    return Error{fmt::format("--password-file: {} is open to other users (mode {:04o}); run: chmod 600 {}",
                             path, *mode, shell_word(path))};
  }
  auto text = read_whole_file(path, limits::kPasswordFileBytesMax);
  if (!text) return Error{"--password-file: " + text.error().message};
  return text;
}

Result<std::shared_ptr<const Authenticator>> parse_passwords(const std::string& path, std::string_view text) {
  auto parsed = Authenticator::parse(text);
  if (!parsed) return Error{fmt::format("--password-file: {}: {}", path, parsed.error().message)};
  return std::shared_ptr<const Authenticator>(std::make_shared<Authenticator>(std::move(*parsed)));
}

}  // namespace

Result<std::shared_ptr<const Authenticator>> load_password_file(const std::string& path) {
  if (path.empty()) return std::shared_ptr<const Authenticator>(std::make_shared<Authenticator>());
  const Result<std::string> text = read_password_text(path);
  return text ? parse_passwords(path, *text) : text.error();
}

PasswordFile::PasswordFile(World world, std::string path)
    : path_(std::move(path)), file_(world, [this] { reload_if_changed(); }) {}

Result<void> PasswordFile::start() {
  if (path_.empty()) return {};
  const Result<void> watch = file_.watch(path_);
  if (const Result<bool> first = read(); !first) return first.error();
  if (!watch) log::warn("cannot watch {}: send SIGHUP after changing it ({})", path_, watch.error().message);
  return {};
}

void PasswordFile::reload() {
  if (path_.empty()) return;
  refusal_reason_.clear();  // The operator asked for a reload, so a repeated error is logged again.
  reload_if_changed();
}

void PasswordFile::reload_if_changed() {
  const Result<bool> is_new = read();
  const std::string before = std::exchange(
      refusal_reason_, is_new ? "" : is_new.error().message + "; the previous passwords stay in use");
  if (!is_new) {
    if (refusal_reason_ != before) log::warn("{}", refusal_reason_);
  } else if (*is_new || !before.empty()) {
    log::info("passwords reloaded from {}", path_);
  }
}

// The mode is checked even if the content is the same, because the next start will check it.
Result<bool> PasswordFile::read() {
  const Result<std::string> text = read_password_text(path_);
  if (!text) {
    file_.retry();
    return text.error();
  }
  std::string digest = sha256_hex(*text);
  if (digest == content_digest_) return false;
  const auto parsed = parse_passwords(path_, *text);
  if (!parsed) return parsed.error();
  authenticator_->replace_users(**parsed);
  content_digest_ = std::move(digest);
  return true;
}

}  // namespace ringhold
