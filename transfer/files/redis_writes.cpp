#include "transfer/files/redis_writes.h"

#include <algorithm>
#include <initializer_list>
#include <optional>

#include "common/base/limits.h"
#include "common/base/text.h"
#include "common/command/bit_options.h"
#include "common/command/command_table.h"
#include "common/command/field_options.h"
#include "common/command/foreign_types.h"
#include "common/command/stream_options.h"
#include "common/command/zset_options.h"
#include "transfer/files/json_writes.h"

namespace ringhold::transfer {

namespace {

using Words = std::span<const std::string_view>;

struct Rewriting {
  Words words;
  UnixMs now;
  std::vector<std::string>& out;

  void add(Words more) const { out.insert(out.end(), more.begin(), more.end()); }
  // Rewrites the command as `name`, followed by the original key and by `rest`.
  WriteKind rewrite_as(std::string_view name, Words rest) const {
    out.emplace_back(name);
    out.emplace_back(words[1]);
    add(rest);
    return WriteKind::kWrite;
  }
};

bool is_any_of(std::string_view word, std::initializer_list<std::string_view> names) {
  return std::any_of(names.begin(), names.end(),
                     [word](std::string_view name) { return equals_ignore_case(word, name); });
}

// Converts a relative time to an absolute time in milliseconds. Returns nullopt if `time` is not a number, or
// is out of range.
std::optional<std::string> absolute_ms(std::string_view time, bool is_seconds, UnixMs now) {
  const auto number = parse_int64(time);
  UnixMs deadline = 0;
  if (!number || __builtin_mul_overflow(*number, is_seconds ? 1000 : 1, &deadline) ||
      __builtin_add_overflow(deadline, now, &deadline))
    return std::nullopt;
  return std::to_string(deadline);
}

// --- strings and keys ---

// Rewrites the options of SET, GETEX and MSETEX, which begin at words[first]. Unchanged options keep their
// order.
WriteKind rewrite_string_options(const Rewriting& command, std::size_t first, CommandId id) {
  const Words words = command.words.subspan(first);
  const auto options =
      id == CommandId::kGetex ? parse_getex_options(words) : parse_set_options(words, kOwnLevel);
  if (!options) return WriteKind::kUnknown;
  std::optional<std::string> deadline;
  if (options->expire && options->expire->base == TimeBase::kNow) {
    deadline = absolute_ms(options->expire->text, options->expire->unit == TimeUnit::kSeconds, command.now);
    if (!deadline) return WriteKind::kUnknown;
  }
  const bool drops_condition = id == CommandId::kMsetex && (options->only_new || options->only_existing);
  if (!deadline && !drops_condition && !options->comparison) return WriteKind::kWrite;
  command.add(command.words.first(first));
  for (std::size_t i = 0; i < words.size(); ++i) {
    const bool is_time = deadline && is_any_of(words[i], {"ex", "px"});
    if (is_time) command.out.insert(command.out.end(), {"PXAT", *deadline});
    if (is_time || comparison_named(words[i])) {
      ++i;
    } else if (!drops_condition || !is_any_of(words[i], {"nx", "xx"})) {
      command.out.emplace_back(words[i]);
    }
  }
  return WriteKind::kWrite;
}

WriteKind rewrite_set(const Rewriting& command) {
  return rewrite_string_options(command, 3, CommandId::kSet);
}

WriteKind rewrite_getex(const Rewriting& command) {
  return rewrite_string_options(command, 2, CommandId::kGetex);
}

WriteKind rewrite_msetex(const Rewriting& command) {
  const auto keys = parse_uint64(command.words[1]);
  if (!keys || *keys == 0 || *keys > (command.words.size() - 2) / 2) return WriteKind::kUnknown;
  return rewrite_string_options(command, 2 + 2 * *keys, CommandId::kMsetex);
}

WriteKind rewrite_msetnx(const Rewriting& command) {
  return command.words.size() % 2 == 1 ? command.rewrite_as("MSET", command.words.subspan(2))
                                       : WriteKind::kUnknown;
}

template <bool IsSeconds>
WriteKind rewrite_setex(const Rewriting& command) {
  const auto deadline = absolute_ms(command.words[2], IsSeconds, command.now);
  if (!deadline || command.words.size() != 4) return WriteKind::kUnknown;
  const std::string_view rest[] = {command.words[3], "PXAT", *deadline};
  return command.rewrite_as("SET", rest);
}

template <bool IsSeconds>
WriteKind rewrite_expire(const Rewriting& command) {
  const auto deadline = absolute_ms(command.words[2], IsSeconds, command.now);
  if (!deadline) return WriteKind::kUnknown;
  command.rewrite_as("PEXPIREAT", {});
  command.out.push_back(*deadline);
  command.add(command.words.subspan(3));
  return WriteKind::kWrite;
}

WriteKind rewrite_delex(const Rewriting& command) {
  return command.rewrite_as("DEL", {});
}

WriteKind rewrite_restore_asking(const Rewriting& command) {
  return command.rewrite_as("RESTORE", command.words.subspan(2));
}

WriteKind check_bitop(const Rewriting& command) {
  return parse_bitop(command.words, kOwnLevel) ? WriteKind::kWrite : WriteKind::kUnknown;
}

// Validates ZUNIONSTORE and ZINTERSTORE.
WriteKind check_aggregate(const Rewriting& command) {
  const auto parsed =
      parse_zset_combination(command.words, ZsetOperation::kUnion, ZsetTarget::kKey, kOwnLevel);
  return parsed.error.empty() ? WriteKind::kWrite : WriteKind::kUnknown;
}

// --- hashes ---

// Parses a clause such as "FIELDS count ..." at words[at], and returns the words after the count. Returns an
// empty span unless words[at] is `word` and exactly `count` groups of `width` words follow.
Words counted_words(Words words, std::size_t at, std::string_view word, std::size_t width) {
  if (at + 2 >= words.size() || !equals_ignore_case(words[at], word)) return {};
  const Words rest = words.subspan(at + 2);
  return rest.size() % width == 0 && parse_uint64(words[at + 1]) == rest.size() / width ? rest : Words();
}

WriteKind rewrite_hgetdel(const Rewriting& command) {
  const Words fields = counted_words(command.words, 2, "fields", 1);
  return fields.empty() ? WriteKind::kUnknown : command.rewrite_as("HDEL", fields);
}

// Rewrites a command that sets the expiry of hash fields. The time is capped, because Valkey allows later
// expiry times than Redis and Ringhold do.
template <bool IsSeconds, bool IsDate>
WriteKind rewrite_hexpire(const Rewriting& command) {
  auto deadline = absolute_ms(command.words[2], IsSeconds, IsDate ? 0 : command.now);
  if (!deadline) return WriteKind::kUnknown;
  if (parse_int64(*deadline) > limits::kFieldDeadlineMax)
    deadline = std::to_string(limits::kFieldDeadlineMax);
  command.rewrite_as("HPEXPIREAT", {});
  command.out.push_back(*deadline);
  command.add(command.words.subspan(3));
  return WriteKind::kWrite;
}

WriteKind rewrite_hsetex(const Rewriting& command) {
  const FieldOptions options =
      parse_field_access(command.words, FieldAccess::kReplicatedSet, command.now, kOwnLevel);
  if (!options.error.empty()) return WriteKind::kUnknown;
  if (!options.deadline && !options.keeps_deadlines) return command.rewrite_as("HSET", options.fields);
  command.rewrite_as("HSETEX", {});
  command.out.emplace_back(options.keeps_deadlines ? "KEEPTTL" : "PXAT");
  if (!options.keeps_deadlines) command.out.push_back(std::to_string(*options.deadline));
  command.out.insert(command.out.end(), {"FIELDS", std::to_string(options.fields.size() / 2)});
  command.add(options.fields);
  return WriteKind::kWrite;
}

// --- streams ---

// Rewrites XADD and XTRIM. The source propagates `~` as `=` with the threshold that was actually reached. It
// leaves the LIMIT in the command, but the LIMIT no longer applies.
template <bool IsAdd>
WriteKind rewrite_stream_options(const Rewriting& command) {
  const Result<StreamAdd> add = parse_stream_add(command.words, IsAdd, kOwnLevel, /*is_replicated=*/true);
  if (!add || (IsAdd && add->fields.empty())) return WriteKind::kUnknown;
  // Redis also propagates the duplicates that it has rejected. Only those still have `*` as their ID.
  if (add->idempotence && !add->id.ms) return WriteKind::kIgnored;
  const StreamTrim& trim = add->trim;
  if (!add->idempotence && trim.references != GroupReferences::kKeep && (!trim.limit || trim.is_about))
    return WriteKind::kWrite;
  command.rewrite_as(command.words[0], trim.threshold);
  if (trim.limit && trim.is_about)
    command.out.insert(command.out.end(), {"LIMIT", std::to_string(*trim.limit)});
  if (trim.references == GroupReferences::kDelete) command.out.emplace_back("DELREF");
  if (trim.references == GroupReferences::kRespect) command.out.emplace_back("ACKED");
  if (!add->makes_stream) command.out.emplace_back("NOMKSTREAM");
  if (IsAdd) command.add(command.words.last(1 + add->fields.size()));
  return WriteKind::kWrite;
}

// Prefer XDEL, which does not depend on the state of the groups. With ACKED, this is correct only for a
// single ID, because with several IDs it is unknown which entries were deleted.
WriteKind rewrite_xdelex(const Rewriting& command) {
  const bool is_acked = equals_ignore_case(command.words[2], "acked");
  const bool has_mode = is_acked || equals_ignore_case(command.words[2], "keepref");
  const Words ids = counted_words(command.words, has_mode ? 3 : 2, "ids", 1);
  return ids.empty() || (is_acked && ids.size() > 1) ? WriteKind::kWrite : command.rewrite_as("XDEL", ids);
}

// --- dispatch by command name ---

template <WriteKind Kind>
WriteKind always(const Rewriting& /*command*/) {
  return Kind;
}

WriteKind check_script(const Rewriting& command) {
  return is_any_of(command.words[1], {"load", "flush"}) ? WriteKind::kIgnored : WriteKind::kUnknown;
}

struct RewriteRule {
  std::string_view name;
  std::size_t words_min;
  WriteKind (*apply)(const Rewriting&);
};

constexpr RewriteRule kRewriteRules[] = {
    {"set", 3, rewrite_set},
    {"ping", 1, always<WriteKind::kIgnored>},
    {"select", 2, always<WriteKind::kWrite>},
    {"multi", 1, always<WriteKind::kWrite>},
    {"exec", 1, always<WriteKind::kWrite>},
    {"move", 3, always<WriteKind::kWrite>},
    {"swapdb", 3, always<WriteKind::kWrite>},
    {"setex", 4, rewrite_setex<true>},
    {"psetex", 4, rewrite_setex<false>},
    {"expire", 3, rewrite_expire<true>},
    {"pexpire", 3, rewrite_expire<false>},
    {"getex", 2, rewrite_getex},
    {"msetex", 4, rewrite_msetex},
    {"msetnx", 3, rewrite_msetnx},
    {"delex", 2, rewrite_delex},
    {"delifeq", 3, rewrite_delex},
    {"restore-asking", 4, rewrite_restore_asking},
    {"bitop", 4, check_bitop},
    {"zunionstore", 4, check_aggregate},
    {"zinterstore", 4, check_aggregate},
    {"hgetdel", 5, rewrite_hgetdel},
    {"hsetex", 6, rewrite_hsetex},
    {"hexpire", 6, rewrite_hexpire<true, false>},
    {"hexpireat", 6, rewrite_hexpire<true, true>},
    {"hpexpire", 6, rewrite_hexpire<false, false>},
    {"hpexpireat", 6, rewrite_hexpire<false, true>},
    {"hpersist", 5, always<WriteKind::kWrite>},
    {"xadd", 5, rewrite_stream_options<true>},
    {"xtrim", 4, rewrite_stream_options<false>},
    {"xdelex", 5, rewrite_xdelex},
    // PFDEBUG changes only the value's encoding.
    {"pfdebug", 3, always<WriteKind::kIgnored>},
    {"publish", 3, always<WriteKind::kIgnored>},
    {"spublish", 3, always<WriteKind::kIgnored>},
    {"replconf", 1, always<WriteKind::kIgnored>},
    {"script", 2, check_script},
};

WriteKind kind_by_row(Words words) {
  const CommandRow* row = find_command_row(words);
  if (is_json_command(words) && (row == nullptr || !row->is_read_only())) return WriteKind::kJson;
  if (row == nullptr || row->is_short_form() || row->has(kInternal)) return WriteKind::kUnknown;
  if (!row->is_for_shards() || row->routing == Routing::kShard) return WriteKind::kUnknown;
  return row->is_read_only() ? WriteKind::kIgnored : WriteKind::kWrite;
}

}  // namespace

WriteKind rewrite_redis_write(std::span<const std::string_view> words, UnixMs now,
                              std::vector<std::string>& rewritten) {
  rewritten.clear();
  for (const RewriteRule& rule : kRewriteRules) {
    if (rule.name.size() != words[0].size() || !equals_ignore_case(rule.name, words[0])) continue;
    return words.size() < rule.words_min ? WriteKind::kUnknown : rule.apply({words, now, rewritten});
  }
  return kind_by_row(words);
}

std::vector<std::vector<std::string>> further_writes(std::span<const std::string_view> words) {
  if (!is_keyword(words[0], "xadd") || !(has_keyword(words, "idmp") || has_keyword(words, "idmpauto")))
    return {};
  const Result<StreamAdd> add = parse_stream_add(words, /*is_add=*/true, kOwnLevel, /*is_replicated=*/true);
  if (!add || !add->idempotence) return {};
  const auto& [producer, name] = *add->idempotence;
  const std::string_view id = words.last(1 + add->fields.size()).front();
  return {{"XIDMPRECORD", std::string(words[1]), std::string(producer),
           name.empty() ? automatic_name(add->fields) : std::string(name), std::string(id)}};
}

std::optional<ModuleWrite> find_module_write(std::span<const std::string_view> words) {
  const std::string name = to_upper(words[0]);
  const ForeignType* type = foreign_type_of_command(name);
  // The commands of other modules have a dot in their names.
  if (words.size() < 2 || (type == nullptr && name.find('.') == std::string::npos)) return std::nullopt;
  if (type == &search_indexes()) return ModuleWrite();
  ModuleWrite write;
  write.incompatibility.detail =
      "it was written by " + printable(name) + ", whose type Ringhold does not have";
  if (type != nullptr)
    write.incompatibility = {IncompatibilityKind::kModule, type->unsupported_reason(),
                             std::string(type->plural_name)};
  const std::size_t step = name == "TS.MADD" ? 3 : words.size();
  for (std::size_t i = 1; i < words.size(); i += step) write.keys.push_back(words[i]);
  return write;
}

bool has_sort_pattern(std::span<const std::string_view> words) {
  for (std::size_t i = 2; i + 1 < words.size(); ++i) {
    const bool is_pattern = equals_ignore_case(words[i], "by") || equals_ignore_case(words[i], "get");
    if (is_pattern && words[i + 1].find('*') != std::string_view::npos) return true;
  }
  return false;
}

}  // namespace ringhold::transfer
