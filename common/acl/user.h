// User: an ACL user, with a name, credentials and selectors. A User must not be modified once it is shared.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/acl/selector.h"

namespace ringhold::acl {

inline constexpr std::string_view kDefaultUser = "default";

// Splits a line at blanks.
std::vector<std::string_view> words_of(std::string_view line);
// Returns true if `text` consists of 64 lower-case hex digits.
bool is_sha256(std::string_view text);

struct RuleError {
  std::size_t index = 0;  // The index of the rule's first word.
  std::string rule;       // The rule's text, which may contain a password.
  std::string cause;      // The message. It is empty if the error is a missing ')'.
};

class User {
 public:
  // Creates a user that is disabled and has no rights.
  explicit User(std::string name);
  // Parses the result of caller_text(). Returns nullopt if this release does not understand the text.
  static std::optional<User> from_caller_text(std::string_view text);

  // Applies the rules in order. An error leaves the user partly changed, so apply rules to a copy.
  std::optional<RuleError> apply(Words rules);

  const std::string& name() const { return name_; }
  bool is_on() const { return is_on_; }
  bool needs_no_password() const { return needs_no_password_; }
  bool logs_in_by_certificate() const { return logs_in_by_certificate_; }
  bool is_admin() const { return is_admin_; }
  // Returns the name of the user's tenant, or an empty string if the user has no tenant.
  const std::string& tenant() const { return tenant_; }
  // Returns true if `password` is one of the user's passwords. It compares in constant time, so the duration
  // does not reveal how much of the password is right.
  bool has_password(std::string_view password) const;

  Denial check(const Request& request) const;
  // For REST GET and HEAD, returns the value types that the user may not read at the request's key, as a
  // comma-separated list of names.
  std::string hidden_types(const Request& request) const;
  bool allows_channel(std::string_view name, bool is_pattern) const;
  bool may_read(std::string_view key, std::int64_t database) const;
  bool allows_database(std::int64_t number) const;
  // Returns true if the user's first selector allows everything.
  bool is_unrestricted() const { return selectors_.front().allows_everything(); }
  // Returns true only if this user's selectors allow everything that the selectors of `other` allow.
  bool allows_all_of(const User& other) const;

  std::vector<std::string_view> flags() const;
  const std::vector<std::string>& password_hashes() const { return password_hashes_; }
  // The first selector holds the rules that were given outside parentheses.
  const std::vector<Selector>& selectors() const { return selectors_; }
  // Returns the user's line in ACL LIST and in the users file.
  std::string text(Audience audience = Audience::kPeople) const {
    return "user " + name_ + " " + rules_text(audience);
  }
  std::string rules_text(Audience audience = Audience::kPeople) const;
  // Returns the user's name and selectors as text. The text is sent with a script, so that the shard can
  // check the script's calls.
  const std::string& caller_text() const { return caller_text_; }
  // Returns text(Audience::kPeers). It is kept, because each change of any user needs it for all users.
  const std::string& peer_text() const { return peer_text_; }

 private:
  Result<void> apply_rule(std::string_view rule);
  Result<void> change_password(std::string_view rule);
  Result<void> add_selector(std::string_view rules);
  Denial check_as(const Request& request, CommandId id) const;
  std::string selectors_text(Audience audience) const;

  std::string name_;
  std::string tenant_;
  bool is_on_ = false;
  bool needs_no_password_ = false;
  bool logs_in_by_certificate_ = false;
  bool is_admin_ = false;
  // True after the rule skip-sanitize-payload. The flag is only displayed, because RESTORE always validates
  // its payload.
  bool skips_sanitizing_ = false;
  std::vector<std::string> password_hashes_;
  std::vector<Selector> selectors_{1};
  std::string caller_text_;
  std::string peer_text_;
};

using UserPtr = std::shared_ptr<const User>;

}  // namespace ringhold::acl
