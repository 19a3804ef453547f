#include "common/command/lookup_error.h"

#include <algorithm>

#include "common/base/text.h"
#include "common/command/absent_commands.h"
#include "common/command/error_text.h"

namespace ringhold {
namespace {

// Redis quotes at most this much of a request.
constexpr std::size_t kQuotedBytesMax = 128;

// As C's "%.*s" prints it: up to `bytes_max` bytes, and not beyond a zero byte.
std::string_view quoted(std::string_view bytes, std::size_t bytes_max) {
  return until_nul(bytes.substr(0, bytes_max));
}

}  // namespace

// Client libraries look for "ERR unknown command", some with the name in its quotes behind it.
std::string unknown_command_error(std::span<const std::string_view> args) {
  const std::string name = std::string("ERR unknown command '").append(quoted(args[0], kQuotedBytesMax));
  const bool is_name = args[0].find('|') == std::string_view::npos;
  if (const std::string missing = what_is_missing_for(args[0]); is_name && !missing.empty())
    return name + "': " + missing;
  std::string beginning;
  for (std::size_t i = 1; i < args.size() && beginning.size() < kQuotedBytesMax; ++i) {
    const std::size_t room = kQuotedBytesMax - beginning.size();
    beginning.append("'").append(quoted(args[i], room)).append("' ");
  }
  return name + "', with args beginning with: " + beginning;
}

std::string unknown_subcommand_error(std::span<const std::string_view> args) {
  const std::string missing =
      what_is_missing_for(std::string(args[0]).append("|").append(args[1].substr(0, kQuotedBytesMax)));
  return std::string("ERR unknown subcommand '")
      .append(quoted(args[1], kQuotedBytesMax))
      .append(missing.empty() ? "'" : "': ")
      .append(missing)
      .append(". Try ")
      .append(to_upper(args[0]))
      .append(" HELP.");
}

std::string arity_error(const CommandRow& row) {
  return std::string("ERR wrong number of arguments for '").append(row.name).append("' command");
}

}  // namespace ringhold
