#include "common/acl/users_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "common/base/bug.h"
#include "common/base/linear_search.h"
#include "common/base/text.h"
#include "common/base/text_file.h"

namespace ringhold::acl {

namespace {

// Describes an error without revealing a password. An invalid word after a password may be the second half of
// a password that contains a space.
std::string describe_rule_error(const RuleError& error, Words rules) {
  const bool follows_password = error.index > 0 && rules[error.index - 1].find_first_of("><") == 0;
  const bool may_be_secret = error.rule.find_first_of("><#!") != std::string::npos ||
                             (error.rule.find_first_of("+-~%&(") != 0 && follows_password);
  const std::string rule =
      may_be_secret ? fmt::format("rule {}", error.index + 1) : "'" + printable(error.rule) + "'";
  if (error.rule == "#") return "a comment needs a line of its own";
  return fmt::format("{}: {}", rule,
                     error.cause.empty() ? "the selector has no closing parenthesis" : error.cause);
}

Result<void> parse_user(Words words, UserSet& set) {
  if (Result<void> good = check_user_name(words[1]); !good) return good;
  User user{std::string(words[1])};
  if (const auto error = user.apply(words.subspan(2)))
    return Error{describe_rule_error(*error, words.subspan(2))};
  if (set.users.emplace(words[1], UserSet::Entry{std::make_shared<const User>(std::move(user))}).second)
    return {};
  return Error{fmt::format("Duplicate user '{}'", printable(words[1]))};
}

Result<void> parse_tenant(Words words, UserSet& set) {
  if (Result<void> good = check_tenant_name(words[1]); !good) return good;
  if (set.tenants.find(words[1]) != nullptr) return Error{fmt::format("Duplicate tenant '{}'", words[1])};
  TenantSettings settings;
  if (Result<void> good = settings.apply(words.subspan(2)); !good) return good;
  set.tenants.define(words[1], settings, /*is_edit=*/false);
  return set.tenants.check();
}

constexpr std::string_view kRetiredWord = "retired-user:";
constexpr std::string_view kRetiredCertificateWord = "retired-certificate:";

// The revision and the retired names are written like "# revision 12", so that Redis treats them as comments.
Result<void> parse_comment(std::string_view text, UserSet& set) {
  const std::vector<std::string_view> words = words_of(text);
  if (words.size() == 2 && (words[0] == kRetiredWord || words[0] == kRetiredCertificateWord)) {
    if (words[1] == kDefaultUser) return Error{"the user 'default' cannot be retired"};
    (words[0] == kRetiredWord ? set.retired : set.retired_certificates).emplace_back(words[1]);
    return check_user_name(words[1]);
  }
  if (words.size() != 2 ||
      !(equals_ignore_case(words[0], "revision") || equals_ignore_case(words[0], "revision:")))
    return {};
  const auto number = parse_int64(words[1]);
  if (!number || *number < 1) return Error{"the revision must be a whole number from 1 on"};
  if (set.revision != 0) return Error{"the file has a revision already"};
  set.revision = static_cast<std::uint64_t>(*number);
  return {};
}

Result<void> check_plain_text(std::string_view line) {
  if (!check_utf8(line))
    return Error{"it is not UTF-8, and its code page is unknown; save the file as UTF-8"};
  // A Unicode space would join two rules into one word, and the second rule would silently have no effect.
  for (const std::string_view blank : {"\u00A0", "\u200B", "\u202F", "\u3000"}) {
    if (line.find(blank) != std::string_view::npos)
      return Error{"it has a non-breaking, wide or invisible space; type a plain one"};
  }
  return {};
}

// In a line that begins with this word, \xNN stands for a byte. In all other lines, a backslash is part of a
// pattern.
constexpr std::string_view kEscapedWord = "escaped";

std::string as_line_of_file(const std::string& line) {
  if (check_plain_text(line)) return line + "\n";
  std::string text = std::string(kEscapedWord) + " ";
  for (const char byte : line) {
    const bool is_plain = byte >= ' ' && byte <= '~' && byte != '\\';
    text += is_plain ? std::string(1, byte) : fmt::format("\\x{:02x}", static_cast<unsigned char>(byte));
  }
  return text + "\n";
}

Result<void> parse_escaped_user(Words words, UserSet& set) {
  constexpr std::size_t kEscapeBytes = 4;
  std::vector<std::string> decoded(words.begin(), words.end());
  for (std::string& word : decoded) {
    for (std::size_t at = word.find('\\'); at != std::string::npos; at = word.find('\\', at + 1)) {
      unsigned char byte = 0;
      const char* const escape = word.data() + at;
      if (word.size() - at < kEscapeBytes || escape[1] != 'x' ||
          std::from_chars(escape + 2, escape + kEscapeBytes, byte, 16).ptr != escape + kEscapeBytes)
        return Error{"in an escaped line, a backslash must begin \\xNN; write one itself as \\x5c"};
      word.replace(at, kEscapeBytes, 1, static_cast<char>(byte));
    }
  }
  return parse_user(std::vector<std::string_view>(decoded.begin(), decoded.end()), set);
}

Result<void> parse_users_line(std::string_view line, UserSet& set) {
  const std::vector<std::string_view> words = words_of(line);
  if (words.empty()) return {};
  if (words[0].starts_with('#')) return parse_comment(line.substr(line.find('#') + 1), set);
  if (Result<void> plain = check_plain_text(line); !plain) return plain;
  if (words.size() >= 3 && equals_ignore_case(words[0], kEscapedWord) && equals_ignore_case(words[1], "user"))
    return parse_escaped_user(Words(words).subspan(1), set);
  if (words.size() >= 2 && equals_ignore_case(words[0], "user")) return parse_user(words, set);
  if (words.size() >= 2 && equals_ignore_case(words[0], "tenant")) return parse_tenant(words, set);
  if (words.size() != 2 || !equals_ignore_case(words[0], "revoke"))
    return Error{
        "write `user NAME RULE...`, `tenant NAME SETTING...`, `revoke sha256:HASH` or a comment, without "
        "quotation marks"};
  Result<std::string> hash = parse_key_hash(words[1]);
  if (!hash) return hash.error();
  set.revoked.insert(std::move(*hash));
  return {};
}

// Identifies what a line of the users file defines, by its kind ("user" or "tenant") and its name.
using Subject = std::pair<std::string_view, std::string>;
constexpr std::string_view kTenantWord = "tenant";

// Returns the line that defines `subject`, or an empty string if the set does not define it.
std::string line_of(const UserSet& set, const Subject& subject) {
  if (subject.first == kTenantWord) {
    const Tenant* tenant = set.tenants.find(subject.second);
    return tenant != nullptr && !tenant->is_removed ? tenant->text() : "";
  }
  const auto found = set.users.find(subject.second);
  return found != set.users.end() ? found->second.user->text() : "";
}

bool agree_on(const UserSet& a, const UserSet& b, const Subject& subject) {
  return line_of(a, subject) == line_of(b, subject);
}

std::set<Subject> differing_subjects(const UserSet& a, const UserSet& b) {
  std::set<Subject> subjects;
  for (const UserSet* set : {&a, &b}) {
    for (const auto& [name, entry] : set->users) subjects.emplace("user", name);
    for (const Tenant& tenant : set->tenants.all()) subjects.emplace(kTenantWord, tenant.name);
  }
  std::erase_if(subjects, [&](const Subject& one) { return agree_on(a, b, one); });
  return subjects;
}

std::string name_subjects(const std::set<Subject>& subjects) {
  constexpr std::size_t kNamed = 5;
  std::string text;
  std::size_t count = 0;
  for (const auto& [kind, name] : subjects) {
    if (count++ == kNamed) return fmt::format("{} and {} more", text, subjects.size() - kNamed);
    text += fmt::format("{}{} '{}'", text.empty() ? "" : ", ", kind, printable(name));
  }
  return text;
}

bool is_changed_by_command(const UserSet& running, const Subject& subject) {
  const auto& [kind, name] = subject;
  if (kind == kTenantWord)
    return running.tenants.find(name) != nullptr && running.tenants.find(name)->is_edited;
  const auto found = running.users.find(name);
  return found != running.users.end() ? found->second.is_edited
                                      : std::count(running.deleted.begin(), running.deleted.end(), name) > 0;
}

// Returns true if `user` may admit a client, or allow something, that `other` does not.
bool is_more_open(const User& user, const User& other) {
  if (!user.is_on()) return false;
  const bool has_other_password = std::ranges::any_of(
      user.password_hashes(),
      [&other](const std::string& hash) { return !contains(other.password_hashes(), hash); });
  return !other.is_on() || !other.allows_all_of(user) || user.tenant() != other.tenant() ||
         (user.is_admin() && !other.is_admin()) ||
         (user.logs_in_by_certificate() && !other.logs_in_by_certificate()) ||
         ((has_other_password || user.needs_no_password()) && !other.needs_no_password());
}

std::string why_file_is_outdated(const UserSet& running, const UserSet& file) {
  const std::string difference = describe_difference(running, file);
  if (file.revision == 0 || file.revision >= running.revision || difference.empty()) return {};
  return fmt::format("it has revision {}, but the cluster runs revision {}, which differs in {}",
                     file.revision, running.revision, difference);
}

// An empty or truncated file must not open the cluster to everybody.
std::string why_file_is_truncated(const UserSet& running, const UserSet& file) {
  if (!running.users.contains(kDefaultUser) || file.users.contains(kDefaultUser)) return {};
  return "it has no line for the user 'default', which could then do everything; add one";
}

}  // namespace

Result<UserSet> parse_users_file(std::string_view bytes) {
  const Result<TextFile> file = read_text(bytes);
  if (!file) return file.error();
  UserSet set{.change = 1};
  std::string_view text = file->text;
  for (std::size_t number = 1; !text.empty(); ++number) {
    if (const Result<void> parsed = parse_users_line(take_line(text), set); !parsed)
      return error_at(number, "{}", parsed.error().message);
  }
  if (const Result<void> good = set.check(); !good) return good.error();
  return set;
}

std::string format_users_file(const UserSet& set, std::uint64_t revision) {
  std::string text = revision == 0 ? "" : fmt::format("# revision {}\n", revision);
  for (const Tenant& tenant : set.tenants.all()) {
    if (!tenant.is_removed) text += tenant.text() + "\n";
  }
  for (const auto& [name, entry] : set.users) text += as_line_of_file(entry.user->text());
  for (const std::string& hash : set.revoked) text += fmt::format("revoke {}\n", hash);
  for (const auto& [word, names] : {std::pair(kRetiredWord, &set.retired),
                                    std::pair(kRetiredCertificateWord, &set.retired_certificates)}) {
    for (const std::string& name : *names) {
      if (check_plain_text(name)) text += fmt::format("# {} {}\n", word, name);
    }
  }
  return text;
}

std::string describe_difference(const UserSet& a, const UserSet& b) {
  std::string text = name_subjects(differing_subjects(a, b));
  if (a.revoked != b.revoked) text += text.empty() ? "revocations" : ", revocations";
  return text;
}

std::string why_file_refused(const UserSet& running, const UserSet& file, const UserSet* basis) {
  const std::string difference = describe_difference(running, file);
  if (difference.empty() || broken("old-file-applied")) return {};
  for (const std::string& hash : running.revoked) {
    if (!file.revoked.contains(hash))
      return fmt::format("it would undo a revocation: add the line `revoke {}`, or use ACL UNREVOKE", hash);
  }
  if (std::string why = why_file_is_outdated(running, file); !why.empty()) return why;
  if (basis == nullptr) return why_file_is_truncated(running, file);
  const bool is_higher = file.revision > running.revision;
  std::set<Subject> undone = differing_subjects(running, file);
  std::erase_if(undone, [&](const Subject& name) {
    return !is_changed_by_command(running, name) && (is_higher || agree_on(running, *basis, name));
  });
  if (!undone.empty()) {
    return fmt::format(
        "it would undo what was changed elsewhere in {}; ACL SAVE writes the running users into it, "
        "ACL LOAD applies it all the same",
        name_subjects(undone));
  }
  if (file.revision != 0 && !is_higher)
    return fmt::format("it changes {}, but not its revision: give it revision {}", difference,
                       running.revision + 1);
  return why_file_is_truncated(running, file);
}

void replace_by_file(UserSet& next, const UserSet& file) {
  auto users = file.users;
  for (auto& [name, entry] : users) {
    const UserSet::Entry* before = next.find(name);
    entry.created = before != nullptr ? before->created : next.change;
  }
  next.users = std::move(users);
  for (const Tenant& tenant : std::vector(next.tenants.all()))
    next.tenants.remove(tenant.name, /*is_edit=*/false);
  for (const Tenant& tenant : file.tenants.all())
    next.tenants.define(tenant.name, tenant.settings, /*is_edit=*/false);
  next.deleted.clear();
  next.revoked = file.revoked;
  next.revision = std::max(next.revision, file.revision);
  for (const auto names : {&UserSet::retired, &UserSet::retired_certificates}) {
    for (const std::string& name : file.*names) {
      if (!contains(next.*names, name)) (next.*names).push_back(name);
    }
  }
}

Result<UserSet> users_at_start(const UserSet& kept, const UserSet& file) {
  if (kept.change == 0) return file;
  for (const std::string& why : {why_file_is_truncated(kept, file), why_file_is_outdated(kept, file)}) {
    if (!why.empty()) return Error{why};
  }
  UserSet next = kept;
  ++next.change;
  replace_by_file(next, file);
  next.revoked.insert(kept.revoked.begin(), kept.revoked.end());
  for (const std::string& name : kept.deleted) {
    if (next.users.erase(name) > 0) next.deleted.push_back(name);
  }
  for (auto& [name, entry] : next.users) {
    const UserSet::Entry* before = kept.find(name);
    if (before != nullptr && before->is_edited && is_more_open(*entry.user, *before->user)) entry = *before;
  }
  if (const Result<void> good = next.check(); !good) return good.error();
  return next;
}

}  // namespace ringhold::acl
