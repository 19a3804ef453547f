#include "common/formats/aof_manifest.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "common/base/text.h"
#include "common/resp/split_arguments.h"

namespace ringhold::aof {

namespace {

struct ManifestLine {
  std::string file;
  std::uint64_t sequence = 0;
  std::string type;
};

std::string_view without_byte_order_mark(std::string_view text) {
  constexpr std::string_view kMark = "\xEF\xBB\xBF";
  return text.substr(text.starts_with(kMark) ? kMark.size() : 0);
}

// Removes the first line from `text` and returns it trimmed. Returns an empty string for a comment.
std::string_view take_manifest_line(std::string_view& text) {
  constexpr std::string_view kSpace = " \t\r";
  std::string_view line = take_line(text);
  line.remove_prefix(std::min(line.find_first_not_of(kSpace), line.size()));
  return line.starts_with('#') ? std::string_view() : line.substr(0, line.find_last_not_of(kSpace) + 1);
}

Result<ManifestLine> parse_manifest_line(std::string_view text) {
  std::string storage;
  std::vector<std::string_view> words;
  if (!split_arguments(text, storage, words)) return Error{"its quotes are not balanced"};
  if (words.size() % 2 != 0) return Error{"its words are not in pairs"};
  ManifestLine line;
  for (std::size_t i = 0; i < words.size(); i += 2) {
    if (equals_ignore_case(words[i], "file")) line.file = words[i + 1];
    if (equals_ignore_case(words[i], "seq")) line.sequence = parse_uint64(words[i + 1]).value_or(0);
    if (equals_ignore_case(words[i], "type")) line.type = words[i + 1];
  }
  if (line.file.empty() || line.sequence == 0 || line.type.empty())
    return Error{"it needs a file, a seq from 1 on, and a type"};
  if (line.file.find_first_of(std::string_view("/\\\0", 3)) != std::string::npos)
    return Error{fmt::format("'{}' is a path, not the name of a file", printable(line.file))};
  if (line.type != "b" && line.type != "i" && line.type != "h")
    return Error{fmt::format("the type '{}' is not b, i or h", printable(line.type))};
  return line;
}

}  // namespace

bool is_manifest(std::string_view beginning) {
  for (std::string_view text = without_byte_order_mark(beginning); !text.empty();) {
    const std::string_view line = take_manifest_line(text);
    if (line.empty()) continue;
    const auto has = [line](std::string_view word) { return line.find(word) != std::string_view::npos; };
    return has("file ") && (has("seq ") || has("type "));
  }
  return false;
}

Result<std::vector<std::string>> read_manifest(std::string_view text) {
  text = without_byte_order_mark(text);
  std::vector<std::string> names;
  bool has_base = false;
  std::uint64_t sequence = 0;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const auto failed = [number](std::string_view why) {
      return Error{fmt::format("line {}: {}", number, why)};
    };
    const std::string_view words = take_manifest_line(text);
    if (words.empty()) continue;
    const Result<ManifestLine> line = parse_manifest_line(words);
    if (!line) return failed(line.error().message);
    if (line->type == "b") {
      if (std::exchange(has_base, true)) return failed("there is a base already");
      names.insert(names.begin(), line->file);
    } else if (line->type == "i") {
      if (line->sequence <= std::exchange(sequence, line->sequence))
        return failed("its seq is not above the last");
      names.push_back(line->file);
    }
  }
  if (names.empty()) return Error{"it names no file to be loaded"};
  return names;
}

}  // namespace ringhold::aof
