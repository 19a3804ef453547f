#include "common/cli/config_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <map>
#include <memory>
#include <system_error>

#include "common/base/limits.h"
#include "common/base/text.h"
#include "common/base/text_file.h"

namespace ringhold {

namespace {

constexpr std::string_view kBlanks = " \t";
constexpr std::string_view kNoBreakSpace = "\xC2\xA0";  // what text copied from a web page has between words

std::string_view trimmed(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(kBlanks), text.size()));
  text.remove_suffix(text.size() - (text.find_last_not_of(kBlanks) + 1));  // npos + 1 is 0
  return text;
}

std::string_view without_comment(std::string_view text) {
  return trimmed(text.substr(0, text.find('#')));
}

// A no-break space cannot be seen, so it must not silently become a part of a name or a value.
Result<void> check_unquoted(std::string_view text) {
  if (text.find(kNoBreakSpace) == std::string_view::npos) return {};
  return Error{fmt::format("there is {}", describe_lookalike(kNoBreakSpace))};
}

// "Max_Memory" and "\"max-memory\"" mean max-memory.
std::string flag_name(std::string_view key) {
  if (key.size() >= 2 && (key.front() == '"' || key.front() == '\'') && key.back() == key.front())
    key = key.substr(1, key.size() - 2);
  std::string name = to_lower(key);
  std::replace(name.begin(), name.end(), '_', '-');
  return name;
}

// The escapes of TOML's basic strings that a value can need; `at` is behind the backslash.
std::optional<char> unescaped(char c) {
  constexpr std::string_view kLetters = "btnfr\"\\";
  constexpr std::string_view kMeanings = "\b\t\n\f\r\"\\";
  const std::size_t at = kLetters.find(c);
  return at == std::string_view::npos ? std::nullopt : std::optional(kMeanings[at]);
}

// `text` begins with a quotation mark.
Result<std::string> quoted_value(std::string_view text) {
  const char quote = text.front();
  if (text.starts_with(R"(""")") || text.starts_with("'''"))
    return Error{R"(multi-line strings are not supported; write the value on one line, in "...")"};
  std::string value;
  std::size_t at = 1;
  for (; at < text.size() && text[at] != quote; ++at) {
    if (quote == '\'' || text[at] != '\\') {
      value += text[at];
      continue;
    }
    const auto meant = ++at < text.size() ? unescaped(text[at]) : std::nullopt;
    if (!meant)
      return Error{
          R"(unknown escape sequence within "..."; write \\ for a backslash, or put the value in '...')"};
    value += *meant;
  }
  if (at >= text.size()) return Error{fmt::format("the closing {} is missing", quote)};
  const std::string_view rest = without_comment(text.substr(at + 1));
  if (auto good = check_unquoted(rest); !good) return good.error();
  if (!rest.empty())
    return Error{fmt::format("unexpected '{}' after the closing {}; remove it", printable(rest), quote)};
  return value;
}

// TOML writes 20000 as 20_000, too.
std::string plain_value(std::string_view text) {
  std::string value(text);
  const bool is_number = !text.empty() && text.find_first_not_of("0123456789_") == std::string_view::npos &&
                         text.front() != '_' && text.back() != '_';
  if (is_number) std::erase(value, '_');
  return value;
}

Result<std::string> read_value(std::string_view text) {
  if (text.starts_with('"') || text.starts_with('\'')) return quoted_value(text);
  const std::string_view value = without_comment(text);
  if (const std::string_view what = describe_lookalike(value); !what.empty())
    return Error{fmt::format("the value begins with {}", what)};
  if (auto good = check_unquoted(value); !good) return good.error();
  if (value.find(';') != std::string_view::npos)
    return Error{"a comment begins with '#', not with ';'. If the value has a semicolon, put it in quotes"};
  // But "[::1]:9443" is an address.
  if (value.starts_with('[') && value.find("]:") == std::string_view::npos)
    return Error{"an option has one value, not a list; write it without [ and ]"};
  return plain_value(value);
}

// A line without '=': a switch, or one of the mistakes that people make most.
Result<std::optional<std::string>> read_lone_name(std::string_view line) {
  if (line.starts_with("```"))
    return Error{"``` is a Markdown code fence and not part of the file; remove this line"};
  if (line.starts_with('{')) return Error{"this is not TOML; write one option per line: NAME = VALUE"};
  if (line.find_first_of(" \t:") == std::string_view::npos) return std::optional<std::string>();
  return Error{fmt::format("'{}' has no '='; write NAME = VALUE", printable(line))};
}

Result<std::optional<ConfigEntry>> read_line(std::string_view line) {
  line = trimmed(line);
  if (line.empty() || line.front() == '#') return std::optional<ConfigEntry>();
  if (line.front() == ';') return Error{"a comment begins with '#', not with ';'"};
  if (line.front() == '[') {
    return Error{
        fmt::format("sections are not supported; remove the line {}", printable(without_comment(line)))};
  }
  ConfigEntry entry;
  const std::size_t equals = line.find('=');
  const std::string_view key =
      equals == std::string_view::npos ? without_comment(line) : trimmed(line.substr(0, equals));
  if (auto good = check_unquoted(key); !good) return good.error();
  if (equals == std::string_view::npos) {
    auto lone = read_lone_name(key);
    if (!lone) return lone.error();
  } else {
    auto value = read_value(trimmed(line.substr(equals + 1)));
    if (!value) return Error{fmt::format("{}: {}", printable(key), value.error().message)};
    entry.value = std::move(*value);
  }
  if (key.starts_with('-'))
    return Error{fmt::format("'{}' is a flag; in this file, write its name without the leading dashes",
                             printable(key))};
  entry.name = flag_name(key);
  return std::optional(std::move(entry));
}

}  // namespace

Result<std::vector<ConfigEntry>> parse_config(std::string_view bytes) {
  const auto file = read_text(bytes);
  if (!file) return file.error();
  std::vector<ConfigEntry> entries;
  std::map<std::string, std::size_t> lines;
  std::string_view rest = file->text;
  for (std::size_t number = 1; !rest.empty(); ++number) {
    const std::string_view line = take_line(rest);
    auto entry = read_line(line);
    if (!entry) return error_at(number, "{}", entry.error().message);
    if (!*entry) continue;
    // Comments may be in any code page.
    if (auto good = check_utf8((*entry)->name + " " + (*entry)->value.value_or(""), number); !good)
      return good.error();
    const auto [seen, fresh] = lines.emplace((*entry)->name, number);
    if (!fresh) {
      return error_at(number, "'{}' is set twice (first on line {}); keep one of them",
                      printable(seen->first), seen->second);
    }
    (*entry)->line = number;
    entries.push_back(std::move(**entry));
  }
  return entries;
}

Result<std::string> read_config_file(const std::string& path) {
  const auto failed = [&path](int code) {
    return Error{fmt::format("{} cannot be read: {}", path, std::generic_category().message(code))};
  };
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "re"), &std::fclose);
  if (file == nullptr) return failed(errno);
  std::string content;
  std::array<char, 4 * limits::kKiB> piece{};
  while (const std::size_t got = std::fread(piece.data(), 1, piece.size(), file.get())) {
    content.append(piece.data(), got);
    if (content.size() > limits::kConfigFileBytesMax)
      return Error{fmt::format("{} is larger than {} bytes, too large for a file of options", path,
                               limits::kConfigFileBytesMax)};
  }
  if (std::ferror(file.get()) != 0) return failed(errno);
  return content;
}

}  // namespace ringhold
