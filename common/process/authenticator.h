// Authenticator: checks passwords, and returns the roles of users.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/ids.h"
#include "common/base/result.h"

namespace ringhold {

// The parsed --password-file: lines `user:role:password`, where role is `client` or `admin`, and password is
// plain text or `sha256$SALT$HEX` with HEX = sha256(SALT + password). '#' starts a comment line. Passwords
// are not kept, only their hashes. One per process, shared by its loops; thread-safe.
class Authenticator {
 public:
  using Sha256 = std::array<unsigned char, 32>;

  // No password file: every check fails.
  Authenticator() = default;
  // `bytes` are the content, in any encoding that read_text knows; errors name the line, never the password.
  // The caller has checked the file's mode.
  static Result<Authenticator> parse(std::string_view bytes);
  // Takes the users of `other`, and raises version().
  void replace_users(const Authenticator& other);
  std::uint64_t version() const { return guarded_->version; }

  // Their duration may reveal the answer: do not call them for unauthenticated clients.
  std::optional<Role> role_of(std::string_view name) const;
  bool has_user(std::string_view name) const { return role_of(name).has_value(); }
  bool has_passwords() const { return !current()->empty(); }
  std::vector<std::pair<std::string, Role>> users() const;
  // The role of `user` if the password is right. Its duration reveals neither how much of the password is
  // right nor whether the user exists.
  std::optional<Role> check(std::string_view user, std::string_view password) const;

 private:
  struct User {
    std::string name;
    Role role = Role::kNone;
    std::string salt;  // empty if the file has the password in plain text
    Sha256 hash{};     // of salt + password
  };
  static Result<User> parse_line(std::string_view line);
  static Result<User> with_password(User user, std::string_view password);

  // Shared, so that a check can go on while the users are replaced.
  using Users = std::shared_ptr<const std::vector<User>>;
  struct Guarded {
    std::mutex mutex;
    std::atomic<std::uint64_t> version = 0;
    Users users = std::make_shared<const std::vector<User>>();
  };
  Users current() const;

  std::shared_ptr<Guarded> guarded_ = std::make_shared<Guarded>();  // copies see the same users
};

}  // namespace ringhold
