// Chooses the format for replies, and prints them.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "client/text/format_redis_cli.h"
#include "client/text/style.h"
#include "common/resp/reply_parser.h"

namespace ringhold::client {

enum class OutputFormat : std::uint8_t {
  kTerminal,  // As redis-cli prints to a terminal.
  kRaw,       // The raw bytes, as redis-cli writes to a pipe.
  kCsv,       // One line for each reply, as with redis-cli --csv.
  kJson,      // One JSON document on each line.
};

struct OutputStyle {
  OutputFormat format = OutputFormat::kTerminal;
  Style style;
  // The delimiters for kRaw. They are views into the options.
  std::string_view element_delimiter = "\n";
  std::string_view reply_delimiter = "\n";
};

// Returns the complete output for the reply to the command `args`.
std::string render_reply(const ReplyValue& reply, std::span<const std::string> args, OutputStyle output);
// Like render_reply(), but writes in pieces. Returns false if the sink stopped it.
bool write_reply(const ReplyValue& reply, std::span<const std::string> args, OutputStyle output,
                 const Sink& sink);

// Writes to stdout. Returns false if stdout is closed.
bool print(const std::string& text);

}  // namespace ringhold::client
