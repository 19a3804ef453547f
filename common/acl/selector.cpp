#include "common/acl/selector.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "common/acl/limits.h"
#include "common/base/text.h"
#include "common/command/effects.h"

namespace ringhold::acl {

namespace {

using Reason = Denial::Reason;

Error pattern_after_all(std::string_view kind, std::string_view list) {
  return {fmt::format(
      "Adding a pattern after the * pattern (or the 'all{0}' flag) is not valid and does not have "
      "any effect. Try 'reset{0}' to start with an empty list of {1}",
      kind, list)};
}

// Returns the part of a pattern before its first special character.
std::string_view literal_prefix(std::string_view pattern) {
  return pattern.substr(0, pattern.find_first_of("*?[\\"));
}

void append_word(std::string& text, std::string_view word) {
  if (!text.empty() && !word.empty()) text += ' ';
  text += word;
}

}  // namespace

// --- rules ---

Result<void> Selector::apply(std::string_view rule) {
  const auto is = [rule](std::string_view word) { return equals_ignore_case(rule, word); };
  if (rule.empty() || rule.find_first_of(kBlanks) != std::string_view::npos) return Error{kRuleSyntaxError};
  if (is("allkeys") || is("~*") || is("resetkeys")) {
    has_all_keys_ = !is("resetkeys");
    key_patterns_.clear();
    key_prefixes_.clear();
  } else if (is("allchannels") || is("&*") || is("resetchannels")) {
    has_all_channels_ = !is("resetchannels");
    channel_patterns_.clear();
  } else if (is("alldbs") || is("resetdbs")) {
    is("alldbs") ? allowed_databases_.set() : allowed_databases_.reset();
  } else if (is("allcommands") || is("nocommands")) {
    return commands_.apply(is("allcommands") ? "+@all" : "-@all");
  } else if (rule.front() == '+' || rule.front() == '-') {
    return commands_.apply(rule);
  } else if (rule.front() == '~' || rule.front() == '%') {
    return add_keys(rule);
  } else if (rule.front() == '&') {
    if (has_all_channels_) return pattern_after_all("channels", "channels");
    return add_pattern(channel_patterns_, rule.substr(1), kBothRights);
  } else if (equals_ignore_case(rule.substr(0, 3), "db=")) {
    return set_databases(rule.substr(3));
  } else {
    return Error{kRuleSyntaxError};
  }
  return {};
}

// Applies a rule of the form ~PATTERN, %R~PATTERN, %W~PATTERN or %RW~PATTERN.
Result<void> Selector::add_keys(std::string_view rule) {
  if (has_all_keys_) return pattern_after_all("keys", "patterns");
  const std::size_t tilde = std::min(rule.find('~'), rule.size());
  const std::string head = to_upper(rule.substr(0, tilde));
  const bool has_both = head.empty() || head == "%RW" || head == "%WR";
  if (!has_both && head != "%R" && head != "%W") return Error{kRuleSyntaxError};
  const unsigned rights = has_both ? kBothRights : head == "%R" ? kReadRight : kWriteRight;
  const std::string_view text = rule.substr(std::min(tilde + 1, rule.size()));
  const std::size_t known = key_patterns_.size();
  Result<void> added = add_pattern(key_patterns_, text, rights);
  const std::string_view plain = literal_prefix(text);
  if (key_patterns_.size() > known && has_both && !plain.empty() && text.substr(plain.size()) == "*")
    key_prefixes_.emplace_back(plain);
  return added;
}

Result<void> Selector::add_pattern(std::vector<Pattern>& patterns, std::string_view text, unsigned rights) {
  for (Pattern& known : patterns) {
    if (known.text != text) continue;
    known.rights |= rights;
    return {};
  }
  if (patterns.size() >= limits::kAclPatternsMax)
    return Error{fmt::format("A selector has at most {} patterns of a kind", limits::kAclPatternsMax)};
  Result<Glob> glob = Glob::parse(text);
  if (!glob) return Error{"The pattern is too long"};
  patterns.push_back({std::string(text), std::move(*glob), rights});
  return {};
}

Result<void> Selector::set_databases(std::string_view list) {
  allowed_databases_.reset();
  for (const std::string_view word : split_at(list, ',')) {
    const auto number = parse_uint64(word);
    if (!number) return Error{kRuleSyntaxError};
    if (*number >= allowed_databases_.size()) return Error{"The provided database ID is out of range"};
    allowed_databases_.set(*number);
  }
  return {};
}

// --- checks ---

Denial Selector::check(const Request& request, CommandId checked_as) const {
  const CommandRow& row = request.row;
  if (!allowed_databases_.all() && !allows_databases_of(request)) return {Reason::kDatabase, 0, row.name};
  if (!commands_.allows(checked_as) &&
      !(request.args.size() > 1 && commands_.allows_with(row.id, request.args[1])))
    return {Reason::kCommand, 0, command_row(checked_as).name};
  if (row.group == CommandGroup::kPubsub) return check_channels(request);
  return has_all_keys_ ? Denial() : check_keys(request);
}

// Precondition: at least one database is forbidden.
bool Selector::allows_databases_of(const Request& request) const {
  const CommandRow& row = request.row;
  if (row.id == CommandId::kFlushall || row.routing == Routing::kShard) return false;
  if (row.id == CommandId::kSelect) return allows_database(parse_int64(request.args[1]).value_or(-1));
  if (row.id == CommandId::kClusterGetkeysinslot || row.id == CommandId::kClusterCountkeysinslot)
    return allows_database(0);
  const bool is_shared =
      row.group == CommandGroup::kPubsub || (row.group == CommandGroup::kScripting && !is_script(row));
  return !row.is_for_shards() || is_shared || allows_database(request.database);
}

bool Selector::allows_database(std::int64_t number) const {
  return number >= 0 && number < kSelectableDatabases && allowed_databases_[static_cast<std::size_t>(number)];
}

Denial Selector::check_keys(const Request& request) const {
  const auto& [row, args, database] = request;
  // The commands that address a whole shard, for backups and restores, can access any key.
  if (row.routing == Routing::kShard) return {Reason::kKey, 0, "*"};
  thread_local std::vector<std::uint32_t> positions;
  if (!key_positions(row, args, positions)) return {Reason::kArguments, 0, row.name};
  const Effects effects = effects_of(row, args);
  for (std::size_t i = 0; i < positions.size(); ++i) {
    const std::string_view key = args[positions[i]];
    if (!allows_key(key, effects.flags_of_key(i))) return {Reason::kKey, positions[i], key};
  }
  return row.keys.patterns ? check_sort(args) : Denial();
}

bool Selector::allows_key(std::string_view key, std::uint16_t flags) const {
  unsigned needed = 0;
  if ((flags & kKeyAccess) != 0) needed |= kReadRight;
  if ((flags & (kKeyInsert | kKeyUpdate | kKeyDelete)) != 0) needed |= kWriteRight;
  return has_all_keys_ ||
         std::any_of(key_patterns_.begin(), key_patterns_.end(), [key, needed](const Pattern& pattern) {
           return (pattern.rights & needed) == needed && pattern.glob.matches(key);
         });
}

// The BY and GET patterns of SORT can lead to any key, so they need the right to read all keys.
Denial Selector::check_sort(Words args) const {
  const auto reads_all = [](const Pattern& one) { return one.text == "*" && (one.rights & kReadRight) != 0; };
  if (std::any_of(key_patterns_.begin(), key_patterns_.end(), reads_all)) return {};
  for (std::size_t i = 2; i + 1 < args.size(); ++i) {
    if (args[i + 1].find('*') == std::string_view::npos) continue;
    for (const std::string_view option : {"BY", "GET"}) {
      if (equals_ignore_case(args[i], option)) return {Reason::kSortPattern, 0, option};
    }
  }
  return {};
}

Denial Selector::check_channels(const Request& request) const {
  const auto& [row, args, database] = request;
  const bool is_pattern = row.id == CommandId::kPsubscribe;
  const bool subscribes = is_pattern || row.id == CommandId::kSubscribe || row.id == CommandId::kSsubscribe;
  const std::size_t end = subscribes ? args.size() : is_message(row) ? 2 : 0;
  for (std::uint32_t at = 1; at < end; ++at) {
    if (!allows_channel(args[at], is_pattern)) return {Reason::kChannel, at, args[at]};
  }
  return {};
}

bool Selector::allows_channel(std::string_view name, bool is_pattern) const {
  return has_all_channels_ ||
         std::any_of(channel_patterns_.begin(), channel_patterns_.end(), [=](const Pattern& pattern) {
           return is_pattern ? pattern.text == name : pattern.glob.matches(name);
         });
}

bool Selector::allows_everything() const {
  return commands_.allows_all() && has_all_keys_ && has_all_channels_ && allowed_databases_.all();
}

bool Selector::allows_all_of(const Selector& other) const {
  return commands_.allows_all_of(other.commands_) &&
         (other.allowed_databases_ & ~allowed_databases_).none() &&
         (has_all_keys_ || (!other.has_all_keys_ && covers(key_patterns_, other.key_patterns_))) &&
         (has_all_channels_ ||
          (!other.has_all_channels_ && covers(channel_patterns_, other.channel_patterns_)));
}

// Returns true if each pattern in `narrow` is covered by a pattern in `wide`. A pattern is covered by an
// equal pattern, or by a prefix of it followed by a star. A literal name is also covered by any pattern that
// matches it.
bool Selector::covers(const std::vector<Pattern>& wide, const std::vector<Pattern>& narrow) {
  std::map<std::string_view, unsigned> rights;
  for (const Pattern& one : wide) rights[one.text] = one.rights;
  return std::ranges::all_of(narrow, [&](const Pattern& one) {
    if ((one.rights & ~rights[one.text]) == 0) return true;
    const std::string_view head = literal_prefix(one.text);
    return std::ranges::any_of(wide, [&](const Pattern& other) {
      const std::string_view prefix = literal_prefix(other.text);
      if ((one.rights & ~other.rights) != 0 || !head.starts_with(prefix)) return false;
      return std::string_view(other.text).substr(prefix.size()) == "*" ||
             (head == one.text && other.glob.matches(head));
    });
  });
}

// --- texts ---

std::string Selector::keys_text() const {
  std::string text = has_all_keys_ ? "~*" : "";
  for (const Pattern& one : key_patterns_) {
    // Write the pattern * as %RW~*, because the parser accepts no other pattern after ~*.
    const char* both = one.text == "*" ? "%RW~" : "~";
    append_word(text, (one.rights == kBothRights  ? both
                       : one.rights == kReadRight ? "%R~"
                                                  : "%W~") +
                          one.text);
  }
  return text;
}

std::string Selector::channels_text() const {
  std::string text = has_all_channels_ ? "&*" : "";
  for (const Pattern& one : channel_patterns_) append_word(text, "&" + one.text);
  return text;
}

std::string Selector::databases_text() const {
  if (allowed_databases_.all()) return {};
  std::string text;
  for (std::size_t number = 0; number < allowed_databases_.size(); ++number) {
    if (allowed_databases_[number]) text += fmt::format("{}{}", text.empty() ? "db=" : ",", number);
  }
  return text.empty() ? "resetdbs" : text;
}

std::string Selector::text(Audience audience) const {
  std::string text = keys_text();
  if (!has_all_channels_) append_word(text, "resetchannels");
  for (const std::string& part : {channels_text(), databases_text(), commands_.text(audience)})
    append_word(text, part);
  return text;
}

}  // namespace ringhold::acl
