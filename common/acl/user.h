// User: a name with its ways to log in and its selectors. Immutable once it is shared.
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
// Whether it is 64 hex digits in lower case.
bool is_sha256(std::string_view text);

struct RuleError {
  std::size_t index = 0;  // of the word with which the rule begins
  std::string rule;       // may have a password
  std::string cause;      // empty: a selector is not closed
};

class User {
 public:
  // It is off, and may do nothing.
  explicit User(std::string name);
  // The user that caller_text() describes; nullopt if this release does not understand the text.
  static std::optional<User> from_caller_text(std::string_view text);

  // After an error the user is half changed: apply rules to a copy.
  std::optional<RuleError> apply(Words rules);

  const std::string& name() const { return name_; }
  bool is_on() const { return is_on_; }
  bool needs_no_password() const { return needs_no_password_; }
  bool logs_in_by_certificate() const { return by_certificate_; }
  bool is_admin() const { return is_admin_; }
  // Empty if it belongs to none.
  const std::string& tenant() const { return tenant_; }
  // Its duration does not reveal how much of the password is right.
  bool has_password(std::string_view password) const;

  Denial check(const Request& request) const;
  // For REST GET and HEAD: the names of the types whose values the user may not read at that key, with
  // commas.
  std::string hidden_types(const Request& request) const;
  bool allows_channel(std::string_view name, bool is_pattern) const;
  bool may_read(std::string_view key, std::int64_t database) const;
  bool allows_database(std::int64_t number) const;
  // Whether its selectors allow everything.
  bool is_unrestricted() const { return selectors_.front().allows_everything(); }
  // True only if its selectors allow whatever those of `other` allow.
  bool allows_all_of(const User& other) const;

  std::vector<std::string_view> flags() const;
  const std::vector<std::string>& password_hashes() const { return hashes_; }
  // The first one is that of the rules outside parentheses.
  const std::vector<Selector>& selectors() const { return selectors_; }
  // Its line in ACL LIST and in files.
  std::string text(Audience audience = Audience::kPeople) const {
    return "user " + name_ + " " + rules_text(audience);
  }
  std::string rules_text(Audience audience = Audience::kPeople) const;
  // Name and selectors. They go with a script to its shard, which checks the script's calls.
  const std::string& caller_text() const { return caller_text_; }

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
  bool by_certificate_ = false;
  bool is_admin_ = false;
  bool skips_sanitizing_ = false;  // only shown: RESTORE checks every payload
  std::vector<std::string> hashes_;
  std::vector<Selector> selectors_{1};
  std::string caller_text_;
};

using UserPtr = std::shared_ptr<const User>;

}  // namespace ringhold::acl
