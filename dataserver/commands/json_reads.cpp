// The JSON commands that report types, lengths and field names, as well as JSON.ARRINDEX and JSON.RESP.
#include <fmt/format.h>

#include <algorithm>
#include <string>

#include "common/json/compare.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/json_command.h"

namespace ringhold::handlers {

namespace {

using json::Kind;

// The reply when there is nothing to read. In Redis, it differs from command to command.
enum class Absence : std::uint8_t { kNil, kZero, kEmptyArray, kNoKeyError, kNoPathError };

struct ReadRules {
  std::optional<Kind> kind = {};  // The kind of value that the command reads, or nullopt for any kind.
  // The next three fields are the replies for a missing key with a JSONPath, for a missing key with a legacy
  // path, and for a legacy path without a match.
  Absence no_key = Absence::kNoKeyError;
  Absence no_key_legacy = Absence::kNil;
  Absence no_match = Absence::kNoPathError;
  // The end of the error message when a legacy path matches another kind. If empty, the error is WRONGTYPE.
  std::string_view other_kind = {};
  std::size_t key_at = 1;
};

bool reply_absent(JsonCommand& command, Absence absence, std::string_view path) {
  ReplyWriter& reply = command.context.reply;
  if (absence == Absence::kNoKeyError) return command.fail(kNoDocument);
  if (absence == Absence::kNoPathError) return command.fail_at(path);
  absence == Absence::kNil ? reply.null() : absence == Absence::kZero ? reply.integer(0) : reply.array(0);
  return true;
}

void reply_other_kind(JsonCommand& command, const ReadRules& rules, std::string_view path,
                      std::string_view value) {
  if (!rules.other_kind.empty()) return void(command.fail_at(path, rules.other_kind));
  const std::string_view wanted = rules.kind == Kind::kString  ? "string"
                                  : rules.kind == Kind::kArray ? "array"
                                                               : "object";
  command.fail(fmt::format("WRONGTYPE wrong type of path value - expected {} but found {}", wanted,
                           json::type_name(value)));
}

// Calls `reply_one(value)` to write the reply for each match, or only for the first match of a legacy path.
template <typename ReplyOne>
void read_matches(JsonCommand& command, const ReadRules& rules, ReplyOne&& reply_one) {
  CommandContext& context = command.context;
  const std::string_view word = path_argument(context, rules.key_at + 1);
  const std::optional<json::Path> path = command.parse_path(word);
  const auto document = path ? command.open(context.args[rules.key_at], Use::kRead) : std::nullopt;
  if (!document) return;
  const bool is_legacy = json::Path::is_legacy(word);
  if (!document->exists())
    return void(reply_absent(command, is_legacy ? rules.no_key_legacy : rules.no_key, word));
  json::Matches matches = json::select(document->text(), *path, command.budget());
  if (!command.is_within_limits()) return;
  if (is_legacy && matches.empty()) return void(reply_absent(command, rules.no_match, word));
  is_legacy ? matches.resize(1) : context.reply.array(matches.size());
  for (const json::Match& match : matches) {
    const std::string_view value = match.in(document->text());
    if (rules.kind.value_or(json::kind_of(value)) != json::kind_of(value)) {
      if (is_legacy) return reply_other_kind(command, rules, word, value);
      context.reply.null();
    } else if (command.budget().step(rules.kind ? value.size() : 0)) {
      reply_one(value);
    }
    if (!command.is_within_limits()) return;
  }
}

void reply_count(CommandContext& context, std::size_t count) {
  context.reply.integer(static_cast<std::int64_t>(count));
}

void json_arrlen(CommandContext& context) {
  JsonCommand command(context);
  read_matches(command, {.kind = Kind::kArray, .other_kind = " or not an array"},
               [&](std::string_view array) { reply_count(context, json::count_children(array)); });
}

void json_objlen(CommandContext& context) {
  JsonCommand command(context);
  read_matches(command, {.kind = Kind::kObject, .no_key = Absence::kNoPathError, .no_match = Absence::kNil},
               [&](std::string_view object) { reply_count(context, json::count_children(object)); });
}

void json_strlen(CommandContext& context) {
  JsonCommand command(context);
  read_matches(command, {.kind = Kind::kString},
               [&](std::string_view string) { reply_count(context, json::unescaped_size(string)); });
}

void json_objkeys(CommandContext& context) {
  JsonCommand command(context);
  std::string scratch;
  read_matches(command, {.kind = Kind::kObject, .no_match = Absence::kNil, .other_kind = " or not an object"},
               [&](std::string_view object) {
                 context.reply.array(json::count_children(object));
                 for (json::Children member(object); member.next();)
                   context.reply.bulk(json::unescaped(member.name(), scratch));
               });
}

void json_type(CommandContext& context) {
  JsonCommand command(context);
  if (context.reply.version() == RespVersion::k3) context.reply.array(1);
  read_matches(command, {.no_key = Absence::kNil, .no_match = Absence::kNil},
               [&](std::string_view value) { context.reply.bulk(json::type_name(value)); });
}

void json_debug_memory(CommandContext& context) {
  JsonCommand command(context);
  read_matches(command, {.no_key = Absence::kEmptyArray, .no_key_legacy = Absence::kZero, .key_at = 2},
               [&](std::string_view value) { reply_count(context, value.size()); });
}

void reply_nested(ReplyWriter& reply, std::string_view value, json::Budget& budget) {
  if (!budget.step(limits::kValueSteps + 2 * value.size()) || reply.is_beyond_end()) return;
  std::string scratch;
  const Kind kind = json::kind_of(value);
  if (kind == Kind::kNull) return reply.null();
  if (kind == Kind::kBoolean) return reply.simple(value);
  if (kind == Kind::kNumber) return reply_json_number(reply, value);
  if (kind == Kind::kString) return reply.bulk(json::unescaped(value, scratch));
  reply.array(1 + json::count_children(value) * (kind == Kind::kObject ? 2 : 1));
  reply.simple(value.substr(0, 1));
  for (json::Children child(value); child.next();) {
    if (kind == Kind::kObject) reply.bulk(json::unescaped(child.name(), scratch));
    reply_nested(reply, child.value(), budget);
  }
}

void json_resp(CommandContext& context) {
  JsonCommand command(context);
  read_matches(command, {.no_key = Absence::kNil},
               [&](std::string_view value) { reply_nested(context.reply, value, command.budget()); });
}

// Returns the index of `wanted` in the range [start, stop) of the array, or -1. `start` is clamped to the
// array, and a `stop` of 0 means the end.
std::int64_t index_in_array(std::string_view array, std::string_view wanted, std::int64_t start,
                            std::int64_t stop, json::Budget& budget) {
  const auto size = static_cast<std::int64_t>(json::count_children(array));
  start = start < 0 ? size + start : std::min(start, size - 1);
  stop = stop <= 0 ? size + stop : stop;
  std::int64_t index = 0;
  for (json::Children element(array); index < stop && element.next(); ++index) {
    if (index >= start && json::are_equal(element.value(), wanted, json::Numbers::kByText, budget))
      return index;
  }
  return -1;
}

void json_arrindex(CommandContext& context) {
  const auto args = context.args;
  if (args.size() > 6) return context.reply.error(errors::kSyntax);
  const auto start = args.size() > 4 ? integer_argument(context, args[4]) : 0;
  const auto stop = start && args.size() > 5 ? integer_argument(context, args[5]) : 0;
  if (!start || !stop) return;
  JsonCommand command(context);
  const std::optional<json::Canonical> wanted = command.parse_value(args[3]);
  if (!wanted) return;
  read_matches(
      command,
      {.kind = Kind::kArray, .no_key = Absence::kNoPathError, .no_key_legacy = Absence::kNoPathError},
      [&](std::string_view array) {
        context.reply.integer(index_in_array(array, wanted->text(), *start, *stop, command.budget()));
      });
}

}  // namespace

constinit const HandlerTable kJsonReadsHandlers = {
    {CommandId::kJsonArrindex, json_arrindex},
    {CommandId::kJsonArrlen, json_arrlen},
    {CommandId::kJsonDebugMemory, json_debug_memory},
    {CommandId::kJsonObjkeys, json_objkeys},
    {CommandId::kJsonObjlen, json_objlen},
    {CommandId::kJsonResp, json_resp},
    {CommandId::kJsonStrlen, json_strlen},
    {CommandId::kJsonType, json_type},
};

}  // namespace ringhold::handlers
