#include "client/text/typed_command.h"

#include <fmt/format.h>

#include <algorithm>

#include "client/text/subcommands.h"
#include "common/base/text.h"
#include "common/base/text_file.h"
#include "common/command/command_table.h"
#include "common/resp/error_kinds.h"
#include "common/resp/split_arguments.h"

namespace ringhold::client {

namespace {

constexpr std::int64_t kRepeatMax = 1000000;

bool is(const std::string& arg, std::string_view word) {
  return equals_ignore_case(arg, word);
}

bool has_url_with_password(std::string_view text) {
  const std::size_t scheme = text.find("://");
  return scheme != std::string_view::npos && text.find('@', scheme) != std::string_view::npos;
}

// Returns true for a line such as "backup DIR -a secret", or for a shell command with a password option.
bool has_password_option(std::span<const std::string> args) {
  const bool takes_options = subcommand_named(to_lower(args[0])) != nullptr || is(args[0], "ringhold") ||
                             is(args[0], "redis-cli") || args[0].starts_with('-');
  return takes_options && std::any_of(args.begin(), args.end(), [](const std::string& arg) {
           return arg == "-a" || arg == "--pass" || arg.starts_with("--pass=");
         });
}

// Command names are ASCII. If the name contains a character that comes from a wrong encoding or from copying
// formatted text, describes that character. Otherwise returns an empty string.
std::string describe_bad_name(std::string_view name) {
  if (name.find('\0') != std::string_view::npos)
    return fmt::format("a zero byte in the command's name: {}", kZeroByteCause);
  constexpr std::size_t kNameBytesMax = 64;  // Anything longer is data, not a name.
  for (std::size_t at = 0; at < std::min(name.size(), kNameBytesMax); ++at) {
    if (const std::string_view what = describe_lookalike(name.substr(at)); !what.empty())
      return fmt::format("in the command's name is {}", what);
  }
  return "";
}

// Returns true for a RESP header such as "*3" or "$5".
bool is_protocol_header(std::span<const std::string_view> words) {
  return words.size() == 1 && (words[0].starts_with('*') || words[0].starts_with('$')) &&
         parse_int64(words[0].substr(1));
}

}  // namespace

Result<TypedCommand> parse_typed_command(std::string_view line) {
  std::string storage;
  std::vector<std::string_view> words;
  if (!split_arguments(line, storage, words)) {
    // Without a better cause, the error text is the same as in redis-cli.
    const std::string why = describe_bad_name(line.substr(0, line.find(' ')));
    return Error{why.empty() ? "Invalid argument(s)" : why};
  }
  if (is_protocol_header(words)) return Error{"this is Redis's protocol: load it with ringhold --pipe"};
  TypedCommand command;
  if (words.size() > 1) {
    if (const auto repeat = parse_int64(words[0])) {
      if (*repeat <= 0 || *repeat > kRepeatMax) {
        return Error{fmt::format("Invalid number of repetitions (1 to {})", kRepeatMax)};
      }
      command.repeat = static_cast<std::uint32_t>(*repeat);
      words.erase(words.begin());
    }
  }
  if (std::string why = words.empty() ? "" : describe_bad_name(words[0]); !why.empty())
    return Error{std::move(why)};
  command.args.assign(words.begin(), words.end());
  return command;
}

bool may_continue(std::string_view line) {
  std::string storage;
  std::vector<std::string_view> words;
  return !split_arguments(line, storage, words) || is_protocol_header(words);
}

bool is_quit(std::span<const std::string> args) {
  return args.size() == 1 && (is(args[0], "quit") || is(args[0], "exit"));
}

std::vector<std::uint32_t> key_positions_so_far(std::span<const std::string_view> args) {
  constexpr std::size_t kMissingArgumentsMax = 16;
  std::vector<std::uint32_t> positions;
  std::vector<std::string_view> whole(args.begin(), args.end());
  // The command table works only on complete commands, so add dummy arguments until the command is complete.
  for (; !args.empty() && whole.size() <= args.size() + kMissingArgumentsMax; whole.emplace_back("0")) {
    const CommandRow* row = find_command_row(whole);
    if (row == nullptr || !key_positions(*row, whole, positions)) continue;
    if ((row->keys.flags & kNotKey) != 0) break;
    std::erase_if(positions, [&args](std::uint32_t at) { return at >= args.size(); });
    return positions;
  }
  return {};
}

bool may_block(std::span<const std::string> args) {
  const CommandRow* row = args.empty() ? nullptr : find_row(args[0]);
  return row != nullptr && (row->has(kBlocking) || row->has(kMayBlock) || row->id == CommandId::kSave ||
                            row->id == CommandId::kShutdown);
}

bool contains_password(std::span<const std::string> args) {
  if (args.empty()) return false;
  if (is(args[0], "auth") || std::any_of(args.begin(), args.end(), has_url_with_password)) return true;
  if (has_password_option(args)) return true;
  if (is(args[0], "hello")) {
    return std::any_of(args.begin(), args.end(), [](const std::string& arg) { return is(arg, "auth"); });
  }
  if (is(args[0], "migrate")) {
    return std::any_of(args.begin(), args.end(),
                       [](const std::string& arg) { return is(arg, "auth") || is(arg, "auth2"); });
  }
  if (args.size() < 2) return false;
  if (is(args[0], "acl")) return is(args[1], "setuser");
  if (!is(args[0], "config") || !is(args[1], "set")) return false;
  return std::any_of(args.begin() + 2, args.end(), [](const std::string& arg) {
    const std::string name = to_lower(arg);
    return name == "requirepass" || name == "masterauth" || name.find("pass") != std::string::npos;
  });
}

bool may_contain_password(std::string_view line) {
  const std::string text = to_lower(line);
  return text.find("auth") != std::string::npos || text.find("pass") != std::string::npos ||
         text.find("acl") != std::string::npos || text.find(" -a ") != std::string::npos ||
         has_url_with_password(text);
}

void hide_echoed_url(ReplyValue& reply) {
  if (!has_kind(reply, ErrorKind::kUnknownCommand)) return;
  // The server truncates long arguments, so the '@' after a password may be missing.
  const std::size_t scheme = reply.text.find("://");
  if (scheme != std::string::npos) reply.text.replace(scheme, std::string::npos, "://...'");
}

}  // namespace ringhold::client
