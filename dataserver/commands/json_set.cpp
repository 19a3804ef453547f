// The commands that put values into documents or remove them: JSON.SET, MSET, MERGE, DEL and CLEAR.
#include <fmt/format.h>

#include <list>
#include <map>
#include <string>
#include <vector>

#include "common/base/text.h"
#include "common/command/error_text.h"
#include "common/json/merge.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/json_command.h"
#include "dataserver/store/types/string/strings.h"

namespace ringhold::handlers {

namespace {

constexpr std::string_view kNotAtRoot = "ERR new objects must be created at the root";

// A path and the value to assign to it, which are two consecutive arguments.
struct Assignment {
  json::Path path;
  json::Canonical value;
};

std::optional<Assignment> assignment_at(JsonCommand& command, std::size_t at) {
  std::optional<json::Path> path = command.parse_path(command.context.args[at]);
  std::optional<json::Canonical> value =
      path ? command.parse_value(command.context.args[at + 1]) : std::nullopt;
  if (!value) return std::nullopt;
  return Assignment{std::move(*path), std::move(*value)};
}

enum class Planned : std::uint8_t { kDone, kNoPlace, kFailed };

// Handles a path without a match. The last name of the path is added as a field to the parent object.
Planned plan_new_member(JsonCommand& command, std::string_view document, const Assignment& set,
                        json::Splices& splices) {
  if (!set.path.is_definite()) {
    command.fail("ERR wrong static path: only a path of single names and indexes can add a member");
    return Planned::kFailed;
  }
  const json::Selector& last = set.path.selectors.back();
  if (last.kind != json::Selector::Kind::kName) {
    command.fail("ERR array index out of range");
    return Planned::kFailed;
  }
  const json::Matches parents = json::select_parent(document, set.path, command.budget());
  if (!command.is_within_limits()) return Planned::kFailed;
  if (parents.empty() || json::kind_of(parents.front().in(document)) != json::Kind::kObject)
    return Planned::kNoPlace;
  const json::Match& parent = parents.front();
  if (!command.fits_at_depth(parent.depth + 1, set.value)) return Planned::kFailed;
  splices.replace_by_copy(
      parent.end - 1, parent.end - 1,
      fmt::format("{}{}:{}", parent.in(document) == "{}" ? "" : ",", last.name, set.value.text()));
  return Planned::kDone;
}

bool fits_at_every_match(JsonCommand& command, const json::Matches& matches, const json::Canonical& value) {
  return std::ranges::all_of(
      matches, [&](const json::Match& match) { return command.fits_at_depth(match.depth, value); });
}

Planned plan_set(JsonCommand& command, std::string_view document, const Assignment& set,
                 strings::Condition condition, json::Splices& splices) {
  json::Matches matches = json::select(document, set.path, command.budget());
  if (!command.is_within_limits()) return Planned::kFailed;
  if (condition == (matches.empty() ? strings::Condition::kIfPresent : strings::Condition::kIfAbsent))
    return Planned::kNoPlace;
  if (matches.empty()) return plan_new_member(command, document, set, splices);
  json::keep_outermost(matches);
  if (!fits_at_every_match(command, matches, set.value)) return Planned::kFailed;
  for (const json::Match& match : matches) splices.replace(match, set.value.text());
  return Planned::kDone;
}

void reply_planned(JsonCommand& command, Planned planned, documents::Document& document,
                   json::Splices& splices) {
  if (planned == Planned::kNoPlace) return command.context.reply.null();
  if (planned == Planned::kDone && command.commit(document, splices)) command.context.reply.ok();
}

void set_whole(JsonCommand& command, documents::Document& document, const Assignment& set) {
  if (!set.path.is_root()) return void(command.fail(kNotAtRoot));
  if (!command.fits_size(document.text().size(), set.value.text().size())) return;
  document.set(set.value.text());
  command.context.reply.ok();
}

// FORMAT JSON and FPHA tell Redis how to parse and to pack a value. They are accepted, but have no effect
// here.
std::optional<strings::Condition> parse_json_set_options(std::span<const std::string_view> words) {
  strings::Condition condition = strings::Condition::kAlways;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const auto is = [&](std::string_view name) {
      return i < words.size() && equals_ignore_case(words[i], name);
    };
    if (condition == strings::Condition::kAlways && (is("nx") || is("xx"))) {
      condition = is("nx") ? strings::Condition::kIfAbsent : strings::Condition::kIfPresent;
      continue;
    }
    const bool is_format = is("format");
    const bool is_packing = is("fpha");
    ++i;
    if (!(is_format && (is("json") || is("string"))) &&
        !(is_packing && (is("fp16") || is("bf16") || is("fp32") || is("fp64"))))
      return std::nullopt;
  }
  return condition;
}

void json_set(CommandContext& context) {
  const auto condition = parse_json_set_options(context.args.subspan(4));
  if (!condition) return context.reply.error(errors::kSyntax);
  JsonCommand command(context);
  const std::optional<Assignment> set = assignment_at(command, 2);
  auto document = set ? command.open(context.args[1], Use::kWrite) : std::nullopt;
  if (!document) return;
  if (!document->exists() || set->path.is_root()) {
    const auto unmet = document->exists() ? strings::Condition::kIfAbsent : strings::Condition::kIfPresent;
    return condition == unmet ? context.reply.null() : set_whole(command, *document, *set);
  }
  json::Splices splices(document->text(), command.budget());
  reply_planned(command, plan_set(command, document->text(), *set, *condition, splices), *document, splices);
}

void json_merge(CommandContext& context) {
  JsonCommand command(context);
  const std::optional<Assignment> set = assignment_at(command, 2);
  auto document = set ? command.open(context.args[1], Use::kWrite) : std::nullopt;
  if (!document) return;
  if (!document->exists()) return set_whole(command, *document, *set);
  json::Splices splices(document->text(), command.budget());
  json::Matches matches = json::select(document->text(), set->path, command.budget());
  if (!command.is_within_limits() || !fits_at_every_match(command, matches, set->value)) return;
  if (matches.empty())
    return reply_planned(command, plan_new_member(command, document->text(), *set, splices), *document,
                         splices);
  json::merge_into(document->text(), std::move(matches), set->value.text(), splices, command.budget());
  reply_planned(command, Planned::kDone, *document, splices);
}

// --- JSON.MSET ---

// The new text of a document while a command is still editing it. Each assignment sees the result of the
// earlier assignments.
struct Draft {
  std::string_view key;
  std::size_t size_before = 0;
  // Points into the store until the first change, and to `own` afterwards.
  std::string_view text;
  std::string own = {};
};

bool assign_in_draft(JsonCommand& command, Draft& draft, std::size_t path_at) {
  const std::optional<Assignment> set = assignment_at(command, path_at);
  if (!set) return false;
  if (set->path.is_root()) {
    draft.text = draft.own = set->value.text();
    return command.fits_size(draft.size_before, draft.text.size());
  }
  if (draft.text.empty()) return command.fail(kNotAtRoot);
  json::Budget& budget = command.budget();
  json::Splices splices(draft.text, budget);
  const Planned planned = plan_set(command, draft.text, *set, strings::Condition::kAlways, splices);
  if (planned == Planned::kNoPlace)
    return command.fail_at(command.context.args[path_at], ", nor does the object before it");
  if (planned == Planned::kFailed || !command.is_within_limits()) return false;
  const std::uint64_t size = splices.finish();
  if (!command.fits_size(draft.size_before, size)) return false;
  const json::Replacement change = splices.replacement();
  // Copying text is much faster than parsing it, so charge the work budget less than for parsing.
  budget.step(size / 8);
  if (draft.own.empty() && budget.hold(2 * size)) draft.own = draft.text;
  if (!command.is_within_limits()) return false;
  draft.text = draft.own.replace(change.at, change.removed, change.added);
  return true;
}

void json_mset(CommandContext& context) {
  JsonCommand command(context);
  std::list<Draft> drafts;
  std::map<std::string_view, Draft*> by_key;
  for (std::size_t at = 1; at < context.args.size(); at += 3) {
    Draft*& draft = by_key[context.args[at]];
    if (draft == nullptr) {
      const auto document = command.open(context.args[at], Use::kWrite);
      if (!document) return;
      draft = &drafts.emplace_back(Draft{context.args[at], document->text().size(), document->text()});
    }
    if (!assign_in_draft(command, *draft, at + 1)) return;
  }
  std::uint64_t added = 0;
  for (const Draft& draft : drafts)
    added += draft.text.size() - std::min(draft.text.size(), draft.size_before);
  if (!command.has_room_for(added)) return;
  for (const Draft& draft : drafts) {
    documents::Document(context.store, draft.key, context.now, Use::kWrite).set(draft.text);
    tell_key_event(context, "json.mset", KeyEventClass::kModule, draft.key);
  }
  context.reply.ok();
}

// --- JSON.DEL, JSON.CLEAR ---

// Returns whether the option `name` follows the path. Returns nullopt after replying with an error if
// anything else follows.
std::optional<bool> has_last_option(CommandContext& context, std::string_view name) {
  if (context.args.size() <= 3) return false;
  if (context.args.size() == 4 && equals_ignore_case(context.args[3], name)) return true;
  return refuse(context, errors::kSyntax);
}

void json_del(CommandContext& context) {
  const std::optional<bool> prunes = has_last_option(context, "prune");
  if (!prunes) return;
  JsonCommand command(context);
  const std::optional<json::Path> path = command.parse_path(path_argument(context));
  auto document = path ? command.open(context.args[1], Use::kWrite) : std::nullopt;
  if (!document) return;
  if (!document->exists()) return context.reply.integer(0);
  if (path->is_root()) {
    document->erase();
    return context.reply.integer(1);
  }
  json::Splices splices(document->text(), command.budget());
  context.reply.integer(
      static_cast<std::int64_t>(splices.remove(json::select(document->text(), *path, command.budget()))));
  if (command.commit(*document, splices) && *prunes && !splices.empty() && document->text().size() == 2)
    document->erase();
}

// Returns the text that JSON.CLEAR puts in place of the value, or an empty string if the value is unchanged.
std::string_view cleared(std::string_view value, bool clears_scalars) {
  const json::Kind kind = json::kind_of(value);
  if (clears_scalars && value == "true") return "false";
  if (clears_scalars && kind == json::Kind::kString && value.size() > 2) return R"("")";
  if (kind == json::Kind::kNumber) return value == "0" || value == "0.0" || value == "-0.0" ? "" : "0";
  if (!json::is_container(kind) || value.size() == 2) return {};
  return kind == json::Kind::kArray ? "[]" : "{}";
}

void json_clear(CommandContext& context) {
  const std::optional<bool> clears_scalars = has_last_option(context, "scalars");
  if (!clears_scalars) return;
  JsonCommand command(context);
  const std::optional<json::Path> path = command.parse_path(path_argument(context));
  auto document = path ? command.open(context.args[1], Use::kWrite) : std::nullopt;
  if (!document) return;
  if (!document->exists()) return context.reply.error(kNoDocument);
  json::Matches matches = json::select(document->text(), *path, command.budget());
  json::keep_outermost(matches);
  json::Splices splices(document->text(), command.budget());
  std::int64_t count = 0;
  for (const json::Match& match : matches) {
    const std::string_view empty = cleared(match.in(document->text()), *clears_scalars);
    if (empty.empty()) continue;
    splices.replace(match, empty);
    ++count;
  }
  context.reply.integer(count);
  command.commit(*document, splices);
}

}  // namespace

constinit const HandlerTable kJsonSetHandlers = {
    {CommandId::kJsonClear, json_clear}, {CommandId::kJsonDel, json_del},
    {CommandId::kJsonForget, json_del},  {CommandId::kJsonMerge, json_merge},
    {CommandId::kJsonMset, json_mset},   {CommandId::kJsonSet, json_set},
};

}  // namespace ringhold::handlers
