#include "common/process/authenticator.h"

#include <fmt/format.h>
#include <openssl/crypto.h>
#include <openssl/sha.h>

#include <algorithm>
#include <utility>

#include "common/base/password_text.h"
#include "common/base/text.h"
#include "common/base/text_file.h"
#include "common/base/utf8.h"

namespace ringhold {
namespace {

using Sha256 = Authenticator::Sha256;

constexpr std::string_view kHashForm = "sha256$";

Sha256 salted_hash(std::string_view salt, std::string_view password) {
  std::string bytes(salt);
  bytes += password;
  Sha256 hash{};
  SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), hash.data());
  OPENSSL_cleanse(bytes.data(), bytes.size());
  return hash;
}

std::optional<Sha256> parse_hex(std::string_view hex) {
  Sha256 hash{};
  if (hex.size() != 2 * hash.size()) return std::nullopt;
  for (std::size_t i = 0; i < hash.size(); ++i) {
    const auto byte = parse_hex_byte(hex.substr(2 * i, 2));
    if (!byte) return std::nullopt;
    hash[i] = *byte;
  }
  return hash;
}

// The roles that a password may give. Nodes are told by their certificates alone.
std::optional<Role> parse_role(std::string_view name) {
  if (equals_ignore_case(name, "client")) return Role::kClient;
  if (equals_ignore_case(name, "admin")) return Role::kAdmin;
  return std::nullopt;
}

bool is_user_name(std::string_view name) {
  return !name.empty() && std::all_of(name.begin(), name.end(), [](char c) { return c > ' ' && c <= '~'; });
}

// Cuts `text` at its first `mark` and returns what was before; nothing if there is no mark.
std::optional<std::string_view> take_until(std::string_view& text, char mark) {
  const std::size_t at = text.find(mark);
  if (at == std::string_view::npos) return std::nullopt;
  const std::string_view taken = text.substr(0, at);
  text.remove_prefix(at + 1);
  return taken;
}

}  // namespace

// Whatever is wrong, the message quotes no part of the line beyond its role: any other may be a password.
Result<Authenticator::User> Authenticator::parse_line(std::string_view line) {
  if (line.size() >= 2 && line.front() == '"' && line.back() == '"')
    return Error{R"(the line is in quotation marks, as spreadsheets save it; remove them)"};
  const std::optional<std::string_view> name = take_until(line, ':');
  const std::optional<std::string_view> role_text = name ? take_until(line, ':') : std::nullopt;
  if (!role_text) return Error{"write user:role:password"};
  if (!is_user_name(*name))
    return Error{"the user name must be printable ASCII without blanks, and not empty"};
  const std::optional<Role> role = parse_role(*role_text);
  if (!role) return Error{"the role must be client or admin"};
  if (line.empty()) return Error{"the password is empty"};
  if (!is_utf8(line)) {
    return Error{
        "the password is not UTF-8, and its code page is unknown; save the file as UTF-8, or write the "
        "password as its hash"};
  }
  return with_password({std::string(*name), *role, {}, {}}, line);
}

Result<Authenticator::User> Authenticator::with_password(User user, std::string_view password) {
  std::string_view rest = password;
  const bool is_form = equals_ignore_case(password.substr(0, kHashForm.size()), kHashForm);
  if (is_form) rest.remove_prefix(kHashForm.size());
  const std::optional<std::string_view> salt = is_form ? take_until(rest, '$') : std::nullopt;
  const std::optional<Sha256> hash = parse_hex(rest.substr(0, rest.find_last_not_of(" \t") + 1));
  if (salt && !salt->empty() && hash) {
    user.salt = *salt;
    user.hash = *hash;
    return user;
  }
  if (const std::string_view why = why_password_is_doubtful(password); !why.empty()) {
    return Error{fmt::format(
        "the password {}; remove that, or write the password as sha256$SALT$HEX if it is a part of it", why)};
  }
  if (password.starts_with(kHashForm))
    return Error{"write a hashed password as sha256$SALT$HEX, where HEX is 64 hex digits"};
  user.hash = salted_hash({}, password);
  return user;
}

Result<Authenticator> Authenticator::parse(std::string_view bytes) {
  const auto file = read_text(bytes);
  if (!file) return file.error();
  Authenticator authenticator;
  const auto users = std::make_shared<std::vector<User>>();
  authenticator.guarded_->users = users;
  std::string_view text = file->text;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::string_view line = take_line(text);
    const std::size_t begin = line.find_first_not_of(" \t");
    if (begin == std::string_view::npos || line[begin] == '#') continue;

    Result<User> user = parse_line(line);
    if (!user) return error_at(number, "{}", user.error().message);
    if (authenticator.has_user(user->name)) return error_at(number, "user '{}' is listed twice", user->name);
    users->push_back(std::move(*user));
  }
  return authenticator;
}

Authenticator::Users Authenticator::current() const {
  const std::scoped_lock lock(guarded_->mutex);
  return guarded_->users;
}

void Authenticator::replace_users(const Authenticator& other) {
  Users users = other.current();
  const std::scoped_lock lock(guarded_->mutex);
  guarded_->users = std::move(users);
  ++guarded_->version;
}

std::vector<std::pair<std::string, Role>> Authenticator::users() const {
  const Users all = current();
  std::vector<std::pair<std::string, Role>> users;
  for (const User& user : *all) users.emplace_back(user.name, user.role);
  return users;
}

std::optional<Role> Authenticator::role_of(std::string_view name) const {
  const Users users = current();
  const auto found = std::ranges::find(*users, name, &User::name);
  return found != users->end() ? std::optional(found->role) : std::nullopt;
}

std::optional<Role> Authenticator::check(std::string_view user, std::string_view password) const {
  // For a user that does not exist the same work is done, against a hash that nothing has.
  const User nobody;
  const User* found = &nobody;
  const Users users = current();
  for (const User& candidate : *users) {
    if (candidate.name == user) found = &candidate;
  }
  const Sha256 hash = salted_hash(found->salt, password);
  const bool right = CRYPTO_memcmp(hash.data(), found->hash.data(), hash.size()) == 0;
  if (!right || found == &nobody) return std::nullopt;
  return found->role;
}

}  // namespace ringhold
