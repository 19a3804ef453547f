// Formats replies as redis-cli 7.0 does, because scripts and users expect that format. The output is
// identical unless the style asks for colours or Unicode.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "client/text/style.h"
#include "common/resp/reply_parser.h"

namespace ringhold::client {

// Receives the next piece of a text. It returns false to stop.
using Sink = std::function<bool(std::string_view)>;

// Returns the format for terminals, such as (integer) 1, "quoted" or (nil). The text ends with a newline.
std::string format_for_terminal(const ReplyValue& reply, Style style = {});
// Like format_for_terminal(), but writes in pieces, so that a long list begins to appear immediately and can
// be stopped. Returns false if it was stopped.
bool write_for_terminal(const ReplyValue& reply, Style style, const Sink& sink);

// Returns the format for pipes: the raw bytes, with `delimiter` between elements and no final newline.
std::string format_raw(const ReplyValue& reply, std::string_view delimiter = "\n");

// Returns the format for --csv: all elements on one line without a newline, strings as by quoted(), and NULL
// for nil.
std::string format_csv(const ReplyValue& reply);

// Returns true if the command's reply is already readable text, as for INFO and CLIENT LIST. Such a reply is
// printed raw on a terminal.
bool replies_with_text(std::span<const std::string> args);

// Returns `bytes` in double quotes, with unprintable bytes escaped as \n or \xNN. With `unicode`, printable
// Unicode characters are kept, but characters that would control a terminal are still escaped.
std::string quoted(std::string_view bytes, bool unicode = false);

}  // namespace ringhold::client
