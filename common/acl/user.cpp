#include "common/acl/user.h"

#include <fmt/format.h>
#include <openssl/crypto.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "common/acl/limits.h"
#include "common/base/linear_search.h"
#include "common/base/sha256.h"
#include "common/base/text.h"
#include "common/tenants/tenants.h"
#include "common/types/value_type.h"

namespace ringhold::acl {

namespace {

// For each value type, the command that a user must be allowed to run in order to read such a value with REST
// GET.
constexpr std::pair<ValueType, CommandId> kReadCommandByType[] = {{ValueType::kString, CommandId::kGet},
                                                                  {ValueType::kList, CommandId::kLrange},
                                                                  {ValueType::kHash, CommandId::kHgetall},
                                                                  {ValueType::kJson, CommandId::kJsonGet}};

}  // namespace

std::vector<std::string_view> words_of(std::string_view line) {
  std::vector<std::string_view> words;
  for (std::size_t at = line.find_first_not_of(kBlanks); at != std::string_view::npos;) {
    const std::size_t end = line.find_first_of(kBlanks, at);
    words.push_back(line.substr(at, end - at));
    at = line.find_first_not_of(kBlanks, end);
  }
  return words;
}

bool is_sha256(std::string_view text) {
  return text.size() == 64 && text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

User::User(std::string name)
    : name_(std::move(name)), caller_text_(name_), peer_text_(text(Audience::kPeers)) {}

std::optional<User> User::from_caller_text(std::string_view text) {
  const std::vector<std::string_view> words = words_of(text);
  if (words.empty()) return std::nullopt;
  User user{std::string(words.front())};
  if (user.apply(Words(words).subspan(1))) return std::nullopt;
  return user;
}

// --- rules ---

std::optional<RuleError> User::apply(Words rules) {
  for (std::size_t at = 0; at < rules.size(); ++at) {
    const std::size_t first = at;
    std::string rule(rules[at]);
    // A selector may be spread over several words.
    while (rule.starts_with('(') && !rule.ends_with(')')) {
      if (++at == rules.size()) return RuleError{first, std::string(rules[first]), ""};
      rule.append(" ").append(rules[at]);
    }
    if (const Result<void> applied = apply_rule(rule); !applied)
      return RuleError{first, rule, applied.error().message};
  }
  caller_text_ = name_ + " " + selectors_text(Audience::kPeers);
  peer_text_ = text(Audience::kPeers);
  return std::nullopt;
}

Result<void> User::apply_rule(std::string_view rule) {
  constexpr std::tuple<std::string_view, std::string_view, bool User::*> kSwitches[] = {
      {"on", "off", &User::is_on_},
      {"nopass", "resetpass", &User::needs_no_password_},
      {"cert", "nocert", &User::logs_in_by_certificate_},
      {"admin", "noadmin", &User::is_admin_},
      {"skip-sanitize-payload", "sanitize-payload", &User::skips_sanitizing_}};
  const auto is = [rule](std::string_view word) { return equals_ignore_case(rule, word); };
  if (rule.empty()) return {};
  if (is("nopass") || is("resetpass")) password_hashes_.clear();
  for (const auto& [sets, clears, flag] : kSwitches) {
    if (!is(sets) && !is(clears)) continue;
    this->*flag = is(sets);
    return {};
  }
  if (is("reset")) {
    // The user stays in its tenant, because leaving would give it access to different keys.
    std::string tenant = tenant_;
    *this = User(name_);
    tenant_ = std::move(tenant);
  } else if (is("notenant")) {
    tenant_.clear();
  } else if (equals_ignore_case(rule.substr(0, 7), "tenant=")) {
    tenant_ = rule.substr(7);
    return check_tenant_name(tenant_);
  } else if (is("clearselectors")) {
    selectors_.resize(1);
  } else if (rule.find_first_of("><#!") == 0) {
    return change_password(rule);
  } else if (rule.starts_with('(')) {
    return add_selector(rule.substr(1, rule.size() - 2));
  } else {
    return selectors_.front().apply(rule);
  }
  return {};
}

Result<void> User::change_password(std::string_view rule) {
  const char sign = rule.front();
  const std::string hash =
      sign == '>' || sign == '<' ? sha256_hex(rule.substr(1)) : std::string(rule.substr(1));
  if (!is_sha256(hash))
    return Error{
        "The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters"};
  if (sign == '<' || sign == '!') {
    if (std::erase(password_hashes_, hash) == 0)
      return Error{"The password you are trying to remove from the user does not exist"};
    return {};
  }
  if (!contains(password_hashes_, hash)) password_hashes_.push_back(hash);
  needs_no_password_ = false;
  if (password_hashes_.size() <= limits::kAclPatternsMax) return {};
  return Error{fmt::format("A user has at most {} passwords", limits::kAclPatternsMax)};
}

Result<void> User::add_selector(std::string_view rules) {
  if (selectors_.size() > limits::kAclSelectorsMax)
    return Error{fmt::format("A user has at most {} selectors", limits::kAclSelectorsMax)};
  Selector& selector = selectors_.emplace_back();
  for (const std::string_view rule : words_of(rules)) {
    if (Result<void> applied = selector.apply(rule); !applied) return applied;
    // When the user's text is parsed again, this parenthesis would end the selector.
    if (rule.ends_with(')'))
      return Error{"A rule in a selector cannot end with ')'; in a pattern, write [)]"};
  }
  return {};
}

// --- checks ---

bool User::has_password(std::string_view password) const {
  const std::string given = sha256_hex(password);
  return std::any_of(password_hashes_.begin(), password_hashes_.end(), [&given](const std::string& hash) {
    return CRYPTO_memcmp(hash.data(), given.data(), given.size()) == 0;
  });
}

Denial User::check(const Request& request) const {
  if (!tenant_.empty() && !request.row.is_open_to_tenants())
    return {Denial::Reason::kCommand, 0, request.row.name};
  switch (request.row.id) {
    case CommandId::kClientStamp:
      // CLIENT STAMP is always allowed, because the next write could be executed twice without its stamp.
      return {};
    case CommandId::kRestPut:
      return check_as(request, CommandId::kSet);
    case CommandId::kRestDelete:
      return check_as(request, CommandId::kDel);
    case CommandId::kRestGet:
    case CommandId::kRestHead:
      for (const auto& [type, read] : kReadCommandByType) {
        if (!check_as(request, read)) return {};
      }
      return check_as(request, CommandId::kGet);
    default:
      return request.row.has(kNoAuth) ? Denial() : check_as(request, request.row.id);
  }
}

Denial User::check_as(const Request& request, CommandId id) const {
  Denial furthest;
  for (const Selector& selector : selectors_) {
    const Denial denial = selector.check(request, id);
    if (!denial) return denial;
    if (std::tie(denial.reason, denial.position) > std::tie(furthest.reason, furthest.position))
      furthest = denial;
  }
  return furthest;
}

std::string User::hidden_types(const Request& request) const {
  std::string types;
  if (request.row.id != CommandId::kRestGet && request.row.id != CommandId::kRestHead) return types;
  for (const auto& [type, read] : kReadCommandByType) {
    if (check_as(request, read)) types.append(types.empty() ? "" : ",").append(type_row(type).name);
  }
  return types;
}

bool User::allows_channel(std::string_view name, bool is_pattern) const {
  return std::any_of(selectors_.begin(), selectors_.end(),
                     [=](const Selector& one) { return one.allows_channel(name, is_pattern); });
}

bool User::may_read(std::string_view key, std::int64_t database) const {
  return std::any_of(selectors_.begin(), selectors_.end(), [=](const Selector& one) {
    return one.allows_database(database) && one.allows_key(key, kKeyAccess);
  });
}

bool User::allows_database(std::int64_t number) const {
  return std::any_of(selectors_.begin(), selectors_.end(),
                     [number](const Selector& one) { return one.allows_database(number); });
}

bool User::allows_all_of(const User& other) const {
  return caller_text_ == other.caller_text_ ||
         std::ranges::all_of(other.selectors_, [this](const Selector& theirs) {
           return std::ranges::any_of(selectors_,
                                      [&theirs](const Selector& own) { return own.allows_all_of(theirs); });
         });
}

// --- texts ---

std::vector<std::string_view> User::flags() const {
  std::vector<std::string_view> flags = {is_on_ ? "on" : "off"};
  if (needs_no_password_) flags.emplace_back("nopass");
  flags.emplace_back(skips_sanitizing_ ? "skip-sanitize-payload" : "sanitize-payload");
  if (logs_in_by_certificate_) flags.emplace_back("cert");
  if (is_admin_) flags.emplace_back("admin");
  return flags;
}

std::string User::selectors_text(Audience audience) const {
  std::string text = selectors_.front().text(audience);
  for (std::size_t i = 1; i < selectors_.size(); ++i)
    text += fmt::format(" ({})", selectors_[i].text(audience));
  return text;
}

std::string User::rules_text(Audience audience) const {
  std::string text;
  for (const std::string_view flag : flags()) text.append(text.empty() ? "" : " ").append(flag);
  if (!tenant_.empty()) text += " tenant=" + tenant_;
  for (const std::string& hash : password_hashes_) text.append(" #").append(hash);
  return text + " " + selectors_text(audience);
}

}  // namespace ringhold::acl
