// Formats replies as JSON for scripts, with one document for each reply.
#pragma once

#include <string>

#include "common/resp/reply_parser.h"

namespace ringhold::client {

// Returns one line without a newline. No information is lost:
// - Nil becomes null.
// - Bytes that are not UTF-8 become {"base64": "..."}.
// - An error becomes {"error": "..."}.
// - Infinity, NaN and numbers of more than 64 bits become strings.
// - A map whose keys are not all distinct strings becomes [[key, value], ...].
std::string format_json(const ReplyValue& reply);

}  // namespace ringhold::client
