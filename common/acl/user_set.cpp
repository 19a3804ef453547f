#include "common/acl/user_set.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "common/acl/limits.h"
#include "common/base/linear_search.h"
#include "common/base/text.h"

namespace ringhold::acl {

namespace {

const UserSet::Entry& open_default() {
  static const UserSet::Entry entry{
      std::make_shared<const User>(*User::from_caller_text("default on nopass ~* &* +@all"))};
  return entry;
}

// Decodes the line "CREATED EDITED user NAME RULE...". Returns false if the line is not understood.
bool decode_user(Words words, UserSet& set) {
  if (words.size() < 4 || words[2] != "user") return false;
  const std::string name(words[3]);
  User user(name);
  const bool is_understood = !user.apply(words.subspan(4));
  set.users[name] = {std::make_shared<const User>(is_understood ? std::move(user) : User(name)),
                     parse_uint64(words[0]).value_or(0), words[1] == "1"};
  return is_understood;
}

// Finds the users of an earlier set by their lines. Both the set and the lines are in the order of the names.
class KnownUsers {
 public:
  explicit KnownUsers(const UserSet* known) {
    if (known != nullptr) left_ = {known->users.begin(), known->users.end()};
  }

  // Adds the user of the line "CREATED EDITED user NAME RULE..." to `set`, if it is known with just these rules.
  bool share(std::string_view line, UserSet& set) {
    const std::optional<std::uint64_t> created = parse_uint64(take_up_to(line, ' '));
    const std::string_view edited = take_up_to(line, ' ');
    std::string_view rest = line;
    if (!created || (edited != "0" && edited != "1") || take_up_to(rest, ' ') != "user") return false;
    const std::string_view name = take_up_to(rest, ' ');
    while (!left_.empty() && left_.front().first < name) left_.advance(1);
    if (left_.empty() || left_.front().second.user->peer_text() != line) return false;
    set.users.insert_or_assign(set.users.end(), left_.front().first,
                               UserSet::Entry{left_.front().second.user, *created, edited == "1"});
    return true;
  }

 private:
  std::ranges::subrange<decltype(UserSet::users)::const_iterator> left_;
};

// Returns true if an element of UserSet::requests is a time and not a request id. Times are stored in the
// list of request ids, because every release preserves that list. A time is recognised by its range.
bool is_request_time(std::uint64_t number) {
  return number >> 32U != 0 && number >> 44U == 0;
}

// Returns the encoded size of the users. The numbers before each line count as a fixed size, because a users
// file lacks them and must have the same size as the running set.
std::size_t bytes_of_users(const UserSet& set) {
  constexpr std::size_t kNumbersBytes = 5;
  std::size_t bytes = 0;
  for (const auto& [name, entry] : set.users) bytes += entry.user->peer_text().size() + kNumbersBytes;
  return bytes;
}

// Returns true if `next` may have a user, a password or a right that `before` lacks.
bool may_grant_more(const UserSet& next, const UserSet& before) {
  return std::ranges::any_of(next.users, [&before](const auto& one) {
    const UserSet::Entry* old = before.find(one.first);
    const User& user = *one.second.user;
    if (old == nullptr || !old->user->allows_all_of(user)) return true;
    const std::size_t passwords = old->user->needs_no_password() ? 1 : old->user->password_hashes().size();
    return user.password_hashes().size() > passwords;
  });
}

void add_name(std::vector<std::string>& names, std::string_view name) {
  if (name != kDefaultUser && !contains(names, name)) names.emplace_back(name);
}

void forget_excess_names(UserSet& set, const std::function<bool(std::string_view)>& is_in_password_file) {
  const auto bytes_of = [](const std::string& name) { return name.size() + sizeof("deleted "); };
  std::size_t bytes = 0;
  for (const std::string& name : set.retired) bytes += bytes_of(name);
  for (const std::string& name : set.retired_certificates) bytes += bytes_of(name);
  const auto forget = [&](std::vector<std::string>& names, bool spares_passwords) {
    std::erase_if(names, [&](const std::string& name) {
      if (bytes <= limits::kRetiredNamesBytesMax || (spares_passwords && is_in_password_file(name)))
        return false;
      bytes -= bytes_of(name);
      return true;
    });
  };
  forget(set.retired, /*spares_passwords=*/true);
  forget(set.retired_certificates, /*spares_passwords=*/false);
  forget(set.retired, /*spares_passwords=*/false);
}

}  // namespace

Result<void> check_user_name(std::string_view name) {
  if (name.find_first_of(kBlanks) != std::string_view::npos)
    return Error{"Usernames can't contain spaces or null characters"};
  if (name.empty() || name.size() > limits::kUserNameBytesMax)
    return Error{fmt::format("Usernames have 1 to {} bytes", limits::kUserNameBytesMax)};
  return {};
}

Result<std::string> parse_key_hash(std::string_view text) {
  constexpr std::string_view kPrefix = "sha256:";
  std::string hash = to_lower(text);
  if (hash.starts_with(kPrefix) && is_sha256(hash.substr(kPrefix.size()))) return hash;
  return Error{
      "expected sha256: and 64 hex digits, the hash of a public key; `ringhold revoke FILE` computes it"};
}

bool UserSet::is_retired(std::string_view name) const {
  return !users.contains(name) && (contains(deleted, name) || contains(retired, name));
}

bool UserSet::is_retired_certificate(std::string_view name) const {
  return contains(retired_certificates, name);
}

bool UserSet::is_default_open() const {
  const User& fallback = *find(kDefaultUser)->user;
  return fallback.is_on() && fallback.needs_no_password();
}

bool UserSet::has_edits() const {
  return !deleted.empty() || std::any_of(tenants.all().begin(), tenants.all().end(), [](const Tenant& one) {
    return one.is_edited;
  }) || std::any_of(users.begin(), users.end(), [](const auto& one) { return one.second.is_edited; });
}

bool UserSet::has_replacement_for(LeftOutUsers left_out) const {
  return left_out == LeftOutUsers::kNone || !users.empty() || !deleted.empty() ||
         (left_out == LeftOutUsers::kRevocations && !revoked.empty());
}

const UserSet::Entry* UserSet::find(std::string_view name) const {
  if (const auto found = users.find(name); found != users.end()) return &found->second;
  return name == kDefaultUser ? &open_default() : nullptr;
}

Result<void> UserSet::set_user(std::string_view name, Words rules) {
  if (const Result<void> good = check_user_name(name); !good) return Error{"ERR " + good.error().message};
  const Entry* before = find(name);
  User user = before != nullptr ? *before->user : User(std::string(name));
  if (const std::optional<RuleError> error = user.apply(rules)) {
    const std::string rule = printable(error->rule, limits::kAclLogTextBytesMax);
    return Error{error->cause.empty()
                     ? fmt::format("ERR Unmatched parenthesis in acl selector starting at '{}'.", rule)
                     : fmt::format("ERR Error in ACL SETUSER modifier '{}': {}", rule, error->cause)};
  }
  const std::uint64_t created = before != nullptr ? before->created : change;
  users[std::string(name)] = {std::make_shared<const User>(std::move(user)), created, /*is_edited=*/true};
  std::erase(deleted, name);
  return {};
}

Result<bool> UserSet::delete_user(std::string_view name) {
  if (name == kDefaultUser) return Error{"ERR The 'default' user cannot be removed"};
  if (users.erase(std::string(name)) == 0) {
    // A word that begins with '>' is probably a password that was typed into the wrong command.
    if (check_user_name(name) && !name.starts_with('>') && !is_retired(name)) retired.emplace_back(name);
    return false;
  }
  if (deleted.size() >= limits::kDeletedUsersMax) deleted.erase(deleted.begin());
  deleted.emplace_back(name);
  return true;
}

Result<void> UserSet::set_tenant(std::string_view name, Words settings) {
  const Tenant* before = tenants.find(name);
  TenantSettings next = before != nullptr ? before->settings : TenantSettings();
  Result<void> good = check_tenant_name(name);
  if (good) good = next.apply(settings);
  if (!good) return Error{"ERR " + good.error().message};
  tenants.define(name, next, /*is_edit=*/true);
  return {};
}

Result<bool> UserSet::remove_tenant(std::string_view name) {
  const Tenant* tenant = tenants.find(name);
  if (tenant == nullptr || tenant->is_removed) return false;
  for (auto next = users.begin(); next != users.end();) {
    const UserPtr user = (next++)->second.user;
    if (user->tenant() != name) continue;
    if (Result<bool> gone = delete_user(user->name()); !gone) return gone;
  }
  tenants.remove(name, /*is_edit=*/true);
  return true;
}

Result<bool> UserSet::drop_tenant(std::string_view name) {
  const Tenant* tenant = tenants.find(name);
  if (tenant == nullptr) return false;
  if (!tenant->is_removed)
    return Error{
        fmt::format("ERR tenant '{0}' is in use: first remove it with `ringhold tenant remove {0}`", name)};
  tenants.drop(name);
  return true;
}

void UserSet::retire_names_of(const UserSet& before,
                              const std::function<bool(std::string_view)>& is_in_password_file) {
  const auto has_certificate = [this](std::string_view name) {
    const auto found = users.find(name);
    return found != users.end() && found->second.user->logs_in_by_certificate();
  };
  for (const std::string& name : before.deleted) {
    if (!contains(deleted, name)) add_name(retired, name);
  }
  for (const auto& [name, entry] : before.users) {
    const bool is_gone = !users.contains(name);
    if (is_gone && !contains(deleted, name)) add_name(retired, name);
    if (entry.user->logs_in_by_certificate() ? !has_certificate(name)
                                             : is_gone && !entry.user->tenant().empty())
      add_name(retired_certificates, name);
  }
  std::erase_if(retired, [this](const std::string& name) { return users.contains(name); });
  std::erase_if(retired_certificates, has_certificate);
  forget_excess_names(*this, is_in_password_file);
}

Result<void> UserSet::check() const {
  if (Result<void> fits = tenants.check(); !fits) return fits;
  for (const auto& [name, entry] : users) {
    const std::string& own = entry.user->tenant();
    if (const Tenant* tenant = tenants.find(own); !own.empty() && (tenant == nullptr || tenant->is_removed))
      return Error{
          fmt::format("user '{}' belongs to tenant '{}', which is not defined", printable(name), own)};
    if (!entry.user->logs_in_by_certificate() || !is_default_open()) continue;
    return Error{
        fmt::format("user '{}' has the rule cert, but every certificate may log in as 'default': turn that "
                    "user off, or give it a password",
                    printable(name))};
  }
  if (revoked.size() > limits::kRevocationsMax)
    return Error{fmt::format("at most {} keys can be revoked: replace the CA", limits::kRevocationsMax)};
  if (bytes_of_users(*this) <= limits::kNarrowedUsersBytesMax) return {};
  return Error{fmt::format("all users together are limited to {} KB, and to {} KB with rules that forbid",
                           limits::kUsersBytesMax / limits::kKiB,
                           limits::kNarrowedUsersBytesMax / limits::kKiB)};
}

Result<void> UserSet::check_change_from(const UserSet& before) const {
  const std::size_t bytes = bytes_of_users(*this);
  if (bytes > limits::kUsersBytesMax && bytes > bytes_of_users(before) && may_grant_more(*this, before))
    return Error{
        fmt::format("all users together are limited to {} KB", limits::kUsersBytesMax / limits::kKiB)};
  return check();
}

void UserSet::record_request(std::uint64_t id, UnixMs now) {
  ++change;
  if (const auto time = static_cast<std::uint64_t>(now); is_request_time(time)) requests.push_back(time);
  requests.push_back(id);
  if (requests.size() > 2 * limits::kUserRequestsMax)
    requests.erase(requests.begin(), requests.end() - 2 * limits::kUserRequestsMax);
}

std::optional<UnixMs> UserSet::time_of_change_after(std::uint64_t known) const {
  std::optional<UnixMs> time;
  std::uint64_t missed = change - std::min(change, known);
  for (auto next = requests.rbegin(); next != requests.rend(); ++next) {
    if (is_request_time(*next)) {
      time = static_cast<UnixMs>(*next);
    } else if (missed-- == 0) {
      break;
    }
  }
  return time;
}

std::string UserSet::encode() const {
  if (change == 0) return {};
  std::string text = tenants.encode() + fmt::format("change {}\nrevision {}\n", change, revision);
  for (const auto& [name, entry] : users)
    text.append(fmt::format_int(entry.created).c_str())
        .append(entry.is_edited ? " 1 " : " 0 ")
        .append(entry.user->peer_text())
        .append("\n");
  // Retired names are sent as deleted users, which every release understands. The user `default`, which cannot be
  // deleted, ends each of the first two lists.
  bool has_names = false;
  for (const std::vector<std::string>* names : {&retired_certificates, &retired, &deleted}) {
    if (has_names) text += fmt::format("deleted {}\n", kDefaultUser);
    for (const std::string& name : *names) text += fmt::format("deleted {}\n", name);
    has_names = has_names || !names->empty();
  }
  for (const std::string& hash : revoked) text += fmt::format("revoke {}\n", hash);
  for (const std::uint64_t id : requests) text += fmt::format("request {}\n", id);
  return text;
}

UserSet UserSet::decode(std::string_view text, const UserSet* known) {
  UserSet set;
  set.tenants = TenantTable::take(text, set.is_partial);
  KnownUsers known_users(known);
  while (!text.empty()) {
    const std::string_view line = take_line(text);
    if (known_users.share(line, set)) continue;
    const std::vector<std::string_view> words = words_of(line);
    const std::string_view kind = words.size() == 2 ? words[0] : "";
    if (kind == "change" || kind == "revision") {
      (kind == "change" ? set.change : set.revision) = parse_uint64(words[1]).value_or(0);
    } else if (kind == "deleted" && words[1] == kDefaultUser) {
      set.retired_certificates = std::exchange(set.retired, std::exchange(set.deleted, {}));
    } else if (kind == "deleted") {
      set.deleted.emplace_back(words[1]);
    } else if (kind == "request") {
      set.requests.push_back(parse_uint64(words[1]).value_or(0));
    } else if (kind == "revoke") {
      set.revoked.emplace(words[1]);
    } else if (!decode_user(words, set)) {
      set.is_partial = true;
    }
  }
  return set;
}

}  // namespace ringhold::acl
