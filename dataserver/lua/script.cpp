#include "dataserver/lua/script.h"

#include <fmt/format.h>

#include <vector>

#include "common/base/sha1.h"
#include "common/resp/split_arguments.h"

namespace ringhold::lua {

namespace {

constexpr std::string_view kOptionFlags = "flags=";

// An error's text, or none.
std::string take_flag(std::string_view flag, Script& script) {
  if (flag == "no-writes") {
    script.may_write = false;
  } else if (flag == "allow-oom") {
    script.may_run_without_memory = true;
  } else if (flag != "allow-stale" && flag != "no-cluster" && flag != "allow-cross-slot-keys") {
    return fmt::format("ERR Unexpected flag in script shebang: {}", flag);
  }
  return {};
}

std::string take_flags(std::string_view flags, Script& script) {
  while (!flags.empty()) {
    const std::size_t end = flags.find(',');
    if (std::string why = take_flag(flags.substr(0, end), script); !why.empty()) return why;
    if (end == std::string_view::npos) break;
    flags.remove_prefix(end + 1);
    if (flags.empty()) return take_flag({}, script);
  }
  return {};
}

}  // namespace

Result<Script> Script::read(std::string_view text) {
  Script script{.name = sha1_hex(text), .text = std::string(text)};
  if (!text.starts_with("#!")) return script;
  const std::size_t end = text.find('\n');
  if (end == std::string_view::npos) return Error{"ERR Invalid script shebang"};
  std::string storage;
  std::vector<std::string_view> words;
  if (!split_arguments(text.substr(0, end), storage, words) || words.empty())
    return Error{"ERR Invalid engine in script shebang"};
  if (words.front() != "#!lua")
    return Error{fmt::format("ERR Unexpected engine in script shebang: {}", words.front())};
  script.has_flags = true;
  script.may_run_without_memory = false;
  for (std::size_t i = 1; i < words.size(); ++i) {
    if (!words[i].starts_with(kOptionFlags))
      return Error{fmt::format("ERR Unknown lua shebang option: {}", words[i])};
    if (std::string why = take_flags(words[i].substr(kOptionFlags.size()), script); !why.empty())
      return Error{std::move(why)};
  }
  // The line feed stays: errors count lines from the first.
  script.shebang = text.substr(0, end);
  script.text.erase(0, end);
  return script;
}

}  // namespace ringhold::lua
