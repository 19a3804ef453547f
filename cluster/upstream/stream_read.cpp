#include "cluster/upstream/stream_read.h"

#include <fmt/format.h>

#include <cstddef>

#include "common/command/command_table.h"
#include "common/resp/reply_parser.h"
#include "common/session/outcome.h"

namespace ringhold {

std::vector<std::string_view> transaction_of_stream_read(const PerKeyCommands& streams,
                                                         std::deque<std::string>& numbers) {
  std::vector<std::string_view> args = {command_row(CommandId::kTransactRo).name,
                                        numbers.emplace_back(std::to_string(streams.size()))};
  for (std::size_t i = 0; i < streams.size(); ++i) args.push_back(streams.key(i));
  args.emplace_back("0");
  for (std::size_t i = 0; i < streams.size(); ++i) {
    const std::size_t count_at = args.size();
    args.emplace_back();
    streams.append_command(i, args);
    args[count_at] = numbers.emplace_back(std::to_string(args.size() - count_at - 1));
    args[count_at + 1] = command_row(CommandId::kXread).name;
  }
  return args;
}

// Each reply is nil, an error, or an array or map with one stream.
std::string merge_stream_reads(std::string_view reply, RespVersion resp) {
  constexpr std::size_t kHeadBytes = std::string_view("*1\r\n").size();
  const Result<std::vector<std::string_view>> replies = split_aggregate(reply);
  if (!replies) return std::string(reply);
  std::string streams;
  std::size_t count = 0;
  for (const std::string_view one : *replies) {
    if (one.starts_with('-')) return std::string(one);
    if (one == timeout_reply(resp)) continue;
    streams += one.substr(kHeadBytes);
    ++count;
  }
  if (count == 0) return std::string(timeout_reply(resp));
  return fmt::format("{}{}\r\n{}", resp == RespVersion::k3 ? '%' : '*', count, streams);
}

}  // namespace ringhold
