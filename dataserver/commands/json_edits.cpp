// The JSON commands that modify numbers, booleans, strings and arrays in place.
#include <algorithm>
#include <string>

#include "common/json/number.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/json_command.h"

namespace ringhold::handlers {

namespace {

// Finds the matches of one command's path, and collects the changes to them. Each change refers to the
// document as it was before the command.
class MatchEditor {
 public:
  // `other_kind` is the end of the error message for a legacy path that matches no value of `kind`.
  MatchEditor(JsonCommand& command, std::string_view path, json::Kind kind, std::string_view other_kind)
      : command_(command), path_(path), kind_(kind), other_kind_(other_kind) {}

  bool is_legacy() const { return json::Path::is_legacy(path_); }
  json::Splices& splices() { return *splices_; }
  const json::Matches& matches() const { return matches_; }
  std::string_view text() const { return document_->text(); }
  bool has_kind(const json::Match& match) const { return json::kind_of(match.in(text())) == kind_; }

  // Opens the document and finds the matches. Returns false after replying with an error.
  bool open() {
    const std::optional<json::Path> path = command_.parse_path(path_);
    if (const auto document = path ? command_.open(command_.context.args[1], Use::kWrite) : std::nullopt)
      document_.emplace(*document);
    if (!document_) return false;
    if (!document_->exists()) return command_.fail(kNoDocument);
    splices_.emplace(text(), command_.budget());
    matches_ = json::select(text(), *path, command_.budget());
    if (!command_.is_within_limits()) return false;
    const auto fits = [this](const json::Match& match) { return has_kind(match); };
    return !is_legacy() || std::ranges::any_of(matches_, fits) || command_.fail_at(path_, other_kind_);
  }
  void commit() { command_.commit(*document_, *splices_); }

  // Calls `edit(match, value)` for each match, and then changes the document. `edit` records its text
  // replacements and writes the reply for its match, or returns false. For a legacy path (one that does not
  // start with `$`), only the reply for the last match is kept.
  template <typename Edit>
  void run(Edit&& edit) {
    if (!open()) return;
    ReplyWriter& reply = command_.context.reply;
    const std::size_t start = reply.out().size();
    if (!is_legacy()) reply.array(matches_.size());
    for (const json::Match& match : matches_) {
      if (!has_kind(match)) {
        if (!is_legacy()) reply.null();
        continue;
      }
      if (is_legacy()) reply.out().truncate(start);
      // Editing an array scans its text up to three times, so charge the work budget three times.
      command_.budget().step(std::uint64_t{match.end - match.at} * (kind_ == json::Kind::kArray ? 3 : 1));
      if (!command_.is_within_limits() || !edit(match, match.in(text()))) return;
    }
    commit();
  }

 private:
  JsonCommand& command_;
  std::string_view path_;
  json::Kind kind_;
  std::string_view other_kind_;
  std::optional<documents::Document> document_;
  std::optional<json::Splices> splices_;
  json::Matches matches_;
};

// --- numbers, booleans, strings ---

using Arithmetic = std::optional<json::Number> (json::Number::*)(const json::Number&) const;

// A RESP3 client gets an array of numbers. A RESP2 client gets JSON text, which is an array, or only the last
// number for a legacy path.
void change_numbers(CommandContext& context, Arithmetic arithmetic) {
  JsonCommand command(context);
  const std::optional<json::Canonical> given = command.parse_value(context.args[3]);
  if (!given) return;
  if (json::kind_of(given->text()) != json::Kind::kNumber) return context.reply.error("ERR bad input number");
  const json::Number operand = json::Number::parse(given->text()).value_or(json::Number());
  MatchEditor editor(command, context.args[2], json::Kind::kNumber, " or does not contains a number");
  if (!editor.open()) return;
  const bool is_resp3 = context.reply.version() == RespVersion::k3;
  if (is_resp3) context.reply.array(editor.matches().size());
  std::string number;
  std::string all = "[";
  for (const json::Match& match : editor.matches()) {
    const bool is_number = editor.has_kind(match);
    if (is_number) {
      const auto result =
          (json::Number::parse(match.in(editor.text())).value_or(json::Number()).*arithmetic)(operand);
      if (!result) return void(command.fail("ERR result is not a number: it would overflow"));
      number.clear();
      result->append_to(number);
      editor.splices().replace_by_copy(match.at, match.end, number);
    }
    if (is_resp3) {
      is_number ? reply_json_number(context.reply, number) : context.reply.null();
    } else if (command.budget().hold(3 * (number.size() + 5))) {
      all.append(all.size() > 1 ? "," : "").append(is_number ? std::string_view(number) : "null");
    }
  }
  if (!is_resp3) context.reply.bulk(editor.is_legacy() ? number : all += ']');
  editor.commit();
}

void json_toggle(CommandContext& context) {
  if (context.args.size() > 3) return context.reply.error(errors::kSyntax);
  JsonCommand command(context);
  MatchEditor editor(command, path_argument(context), json::Kind::kBoolean, " or not a bool");
  editor.run([&](const json::Match& match, std::string_view value) {
    const std::string_view other = value == "true" ? "false" : "true";
    editor.splices().replace(match, other);
    editor.is_legacy() ? context.reply.bulk(other) : context.reply.integer(other == "true" ? 1 : 0);
    return true;
  });
}

bool reply_new_length(CommandContext& context, std::size_t length) {
  context.reply.integer(static_cast<std::int64_t>(length));
  return true;
}

void json_strappend(CommandContext& context) {
  if (context.args.size() > 4) return context.reply.error(errors::kSyntax);
  JsonCommand command(context);
  const std::optional<json::Canonical> given = command.parse_value(context.args.back());
  if (!given) return;
  const std::string_view string = given->text();
  if (json::kind_of(string) != json::Kind::kString)
    return context.reply.error("WRONGTYPE wrong type of value - expected a JSON string, with its quotes");
  const std::size_t added = json::unescaped_size(string);
  MatchEditor editor(command, context.args.size() == 4 ? context.args[2] : ".", json::Kind::kString,
                     " or not a string");
  editor.run([&](const json::Match& match, std::string_view value) {
    editor.splices().replace(match.end - 1, match.end - 1, string.substr(1, string.size() - 2));
    return reply_new_length(context, json::unescaped_size(value) + added);
  });
}

// --- arrays ---

constexpr std::string_view kNotAnArray = " or not an array";

std::int64_t length_of_array(std::string_view array) {
  return static_cast<std::int64_t>(json::count_children(array));
}

// Precondition: the array has an element at `index`.
json::Match element_at(const json::Match& array, std::string_view document, std::int64_t index) {
  json::Children element(document, array.at);
  while (element.next() && index > 0) --index;
  const auto at = static_cast<std::uint32_t>(element.at());
  return {at, at, static_cast<std::uint32_t>(element.end()), array.depth + 1};
}

// Inserts the values from args[first] on into each matching array. Without an index, they are appended.
void insert_elements(CommandContext& context, std::size_t first, std::optional<std::int64_t> given_index) {
  JsonCommand command(context);
  // The values are joined by commas, with an extra comma at each end.
  std::string values = ",";
  json::Canonical deepest;
  for (const std::string_view word : context.args.subspan(first)) {
    std::optional<json::Canonical> value = command.parse_value(word);
    if (!value) return;
    values.append(value->text()).append(1, ',');
    if (!command.fits_size(values.size(), values.size() - 2)) return;
    if (value->depth() > deepest.depth()) deepest = std::move(*value);
  }
  MatchEditor editor(command, context.args[2], json::Kind::kArray, kNotAnArray);
  editor.run([&](const json::Match& match, std::string_view array) {
    const std::int64_t length = length_of_array(array);
    const std::int64_t index = !given_index       ? length
                               : *given_index < 0 ? length + *given_index
                                                  : *given_index;
    if (index < 0 || index > length) return command.fail("ERR index out of bounds");
    if (!command.fits_at_depth(match.depth + 1, deepest)) return false;
    std::string_view added = values;
    if (index == length) added.remove_suffix(1);
    if (index < length || length == 0) added.remove_prefix(1);
    const std::size_t at = index == length ? match.end - 1 : element_at(match, editor.text(), index).at;
    editor.splices().replace(at, at, added);
    return reply_new_length(context, static_cast<std::size_t>(length) + context.args.size() - first);
  });
}

void json_arrappend(CommandContext& context) {
  insert_elements(context, 3, std::nullopt);
}

void json_arrinsert(CommandContext& context) {
  if (const auto index = integer_argument(context, context.args[3])) insert_elements(context, 4, index);
}

// An index outside the array is clamped to the first or last element.
void json_arrpop(CommandContext& context) {
  if (context.args.size() > 4) return context.reply.error(errors::kSyntax);
  const auto given = context.args.size() > 3 ? integer_argument(context, context.args[3]) : -1;
  if (!given) return;
  JsonCommand command(context);
  MatchEditor editor(command, path_argument(context), json::Kind::kArray, kNotAnArray);
  editor.run([&](const json::Match& match, std::string_view array) {
    const std::int64_t length = length_of_array(array);
    if (length == 0) {
      context.reply.null();
      return true;
    }
    const std::int64_t index = std::clamp<std::int64_t>(*given < 0 ? length + *given : *given, 0, length - 1);
    const json::Match element = element_at(match, editor.text(), index);
    context.reply.bulk(element.in(editor.text()));
    editor.splices().remove({element});
    return true;
  });
}

// The range includes the element at `stop`.
void json_arrtrim(CommandContext& context) {
  const auto start = integer_argument(context, context.args[3]);
  const auto stop = start ? integer_argument(context, context.args[4]) : std::nullopt;
  if (!stop) return;
  JsonCommand command(context);
  MatchEditor editor(command, context.args[2], json::Kind::kArray, kNotAnArray);
  editor.run([&](const json::Match& match, std::string_view array) {
    const std::int64_t length = length_of_array(array);
    const std::int64_t first = std::max<std::int64_t>(*start < 0 ? length + *start : *start, 0);
    const std::int64_t last =
        std::min(std::max<std::int64_t>(*stop < 0 ? length + *stop : *stop, 0), length - 1);
    if (first > last) {
      editor.splices().replace(match.at + 1, match.end - 1, {});
      return reply_new_length(context, 0);
    }
    editor.splices().replace(element_at(match, editor.text(), last).end, match.end - 1, {});
    if (first > 0) editor.splices().replace(match.at + 1, element_at(match, editor.text(), first).at, {});
    return reply_new_length(context, static_cast<std::size_t>(last - first + 1));
  });
}

}  // namespace

constinit const HandlerTable kJsonEditsHandlers = {
    {CommandId::kJsonArrappend, json_arrappend},
    {CommandId::kJsonArrinsert, json_arrinsert},
    {CommandId::kJsonArrpop, json_arrpop},
    {CommandId::kJsonArrtrim, json_arrtrim},
    {CommandId::kJsonNumincrby, with<change_numbers, &json::Number::plus>},
    {CommandId::kJsonNummultby, with<change_numbers, &json::Number::times>},
    {CommandId::kJsonStrappend, json_strappend},
    {CommandId::kJsonToggle, json_toggle},
};

}  // namespace ringhold::handlers
