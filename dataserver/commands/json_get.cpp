// JSON.GET and JSON.MGET, which return documents as text.
#include <set>
#include <span>
#include <string>
#include <vector>

#include "common/base/text.h"
#include "common/json/layout.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/json_command.h"

namespace ringhold::handlers {

namespace {

struct PathResult {
  std::string_view path;
  json::Matches matches;
};

// Describes the text of a reply. For one path, the text is that path's result. For several paths, it is an
// object with one result for each path. A result is an array of the matches, or only the first match if all
// paths are legacy paths.
struct ResultText {
  std::string_view document;
  std::span<const PathResult> results;
  json::Layout layout = {};
  bool is_legacy = false;
  bool names_paths = false;

  // `out` must have the methods text(bytes), line(depth) and value(text, depth).
  template <typename Out>
  void write(Out& out) const {
    if (!names_paths) return write_result(out, results.front().matches, 0);
    std::string name;
    for (const PathResult& result : results) {
      out.text(&result == results.data() ? "{" : ",");
      out.line(1);
      name.clear();
      json::append_string(name, result.path);
      out.text(name.append(1, ':'));
      out.text(layout.space);
      write_result(out, result.matches, 1);
    }
    out.line(0);
    out.text("}");
  }

  template <typename Out>
  void write_result(Out& out, const json::Matches& matches, std::size_t depth) const {
    if (is_legacy) return out.value(matches.front().in(document), depth);
    if (matches.empty()) return out.text("[]");
    for (const json::Match& match : matches) {
      out.text(&match == matches.data() ? "[" : ",");
      out.line(depth + 1);
      out.value(match.in(document), depth + 1);
    }
    out.line(depth);
    out.text("]");
  }
};

struct TextCounter {
  const json::Layout& layout;
  json::Budget& budget;
  std::uint64_t size_max;  // Measuring stops once the text is larger than this number of bytes.
  std::uint64_t size = 0;

  void text(std::string_view bytes) { size += bytes.size(); }
  void line(std::size_t depth) { size += layout.newline.size() + depth * layout.indent.size(); }
  void value(std::string_view bytes, std::size_t depth) {
    if (size <= size_max && (layout.is_compact() || budget.step(bytes.size())))
      size += json::laid_out_size(bytes, layout, depth);
  }
};

struct TextWriter {
  const json::Layout& layout;
  ByteBuffer& out;

  void text(std::string_view bytes) { out.append(bytes); }
  void line(std::size_t depth) {
    out.append(layout.newline);
    for (; depth > 0; --depth) out.append(layout.indent);
  }
  void value(std::string_view bytes, std::size_t depth) {
    if (layout.is_compact()) return out.append(bytes);
    json::lay_out(bytes, layout, depth, [this](std::string_view piece) { out.append(piece); });
  }
};

// Short arguments can ask for gigabytes of output, so measure the text before writing it.
bool reply_result_text(JsonCommand& command, const ResultText& text) {
  ReplyWriter& reply = command.context.reply;
  TextCounter counter{text.layout, command.budget(), command.context.store.memory_limits().reply_bytes_max};
  text.write(counter);
  if (!command.is_within_limits()) return false;
  if (counter.size > reply_bytes_left(command.context)) return command.fail(kTooLargeToReply);
  reply.bulk_head(counter.size);
  TextWriter writer{text.layout, reply.out()};
  text.write(writer);
  reply.bulk_end();
  return true;
}

// Parses the options into `layout`, and returns the paths. Options may appear anywhere among the paths.
// Returns no paths if an option is invalid.
std::vector<std::string_view> take_get_options(std::span<const std::string_view> words,
                                               json::Layout& layout) {
  std::vector<std::string_view> paths;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const auto is = [&](std::string_view name) {
      return i + 1 < words.size() && equals_ignore_case(words[i], name);
    };
    std::string_view* option = is("indent")    ? &layout.indent
                               : is("newline") ? &layout.newline
                               : is("space")   ? &layout.space
                                               : nullptr;
    if (option != nullptr) {
      *option = words[++i];
    } else if (is("format")) {
      if (!equals_ignore_case(words[++i], "string")) return {};
    } else if (!equals_ignore_case(words[i], "noescape")) {
      paths.push_back(words[i]);
    }
  }
  if (paths.empty()) paths.emplace_back(".");
  return paths;
}

void json_get_paths(JsonCommand& command, std::string_view document) {
  ResultText text{.document = document, .results = {}};
  const std::vector<std::string_view> paths = take_get_options(command.context.args.subspan(2), text.layout);
  if (paths.empty()) return void(command.fail("ERR wrong reply format: Ringhold has only FORMAT STRING"));
  text.is_legacy = std::ranges::all_of(paths, json::Path::is_legacy);
  text.names_paths = paths.size() > 1;
  std::vector<PathResult> results;
  std::set<std::string_view> seen;
  for (const std::string_view word : paths) {
    if (text.names_paths && !seen.insert(word).second) continue;
    const std::optional<json::Path> path = command.parse_path(word);
    if (!path) return;
    results.push_back({word, json::select(document, *path, command.budget())});
    if (!command.is_within_limits()) return;
    if (text.is_legacy && results.back().matches.empty() && !document.empty())
      return void(command.fail_at(word));
  }
  if (document.empty()) return command.context.reply.null();
  text.results = results;
  reply_result_text(command, text);
}

void json_get(CommandContext& context) {
  const auto args = context.args;
  JsonCommand command(context);
  const auto document = command.open(args[1], Use::kRead);
  if (!document) return;
  if (args.size() > 3 || path_argument(context) != ".") return json_get_paths(command, document->text());
  document->exists() ? context.reply.bulk(document->text()) : context.reply.null();
}

void json_mget(CommandContext& context) {
  JsonCommand command(context);
  const std::string_view word = context.args.back();
  const std::optional<json::Path> path = command.parse_path(word);
  if (!path) return;
  const auto keys = context.args.subspan(1, context.args.size() - 2);
  const bool is_legacy = json::Path::is_legacy(word);
  context.reply.array(keys.size());
  for (const std::string_view key : keys) {
    const documents::Document document(context.store, key, context.now, Use::kRead);
    const std::string_view text = document.is_wrong_type() ? std::string_view() : document.text();
    const PathResult result{word, json::select(text, *path, command.budget())};
    if (!command.is_within_limits()) return;
    if (text.empty() || (is_legacy && result.matches.empty())) {
      context.reply.null();
    } else if (!reply_result_text(command,
                                  {.document = text, .results = {&result, 1}, .is_legacy = is_legacy})) {
      return;
    }
  }
}

}  // namespace

constinit const HandlerTable kJsonGetHandlers = {
    {CommandId::kJsonGet, json_get},
    {CommandId::kJsonMget, json_mget},
};

}  // namespace ringhold::handlers
