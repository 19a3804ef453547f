// Classifies the errors that come from another process.
#pragma once

#include <cstdint>
#include <string_view>

#include "common/resp/reply_parser.h"

namespace ringhold {

// Whether the reply is an error whose first word is `code`.
inline bool has_code(const ReplyValue& reply, std::string_view code) {
  return reply.is_error() && std::string_view(reply.text).substr(0, reply.text.find(' ')) == code;
}

// Redis and released versions of Ringhold give these errors no code of their own, so only the sentence
// identifies them. Give a new error a code instead.
enum class UncodedError : std::uint8_t {
  kOther,
  kUnknownCommand,
  kUnknownSubcommand,
  kNoSuchDatabase,
  kNoCluster,
  kTooLarge,
  kTooManyClients,
  kNoPasswordSet,
  kSaveFailed,
  kScriptSyntax,
  kValueLost,
  kTargetFull
};
// LoadJob::error after an eviction or a flush in a merge. Loading again helps.
inline constexpr std::string_view kLoadValueLost = "a large value was removed while its parts were arriving";
inline constexpr std::string_view kTargetIsFull = "is full (--max-memory)";

inline UncodedError classify_uncoded(std::string_view error) {
  if (error.ends_with(kLoadValueLost)) return UncodedError::kValueLost;
  if (error.ends_with(kTargetIsFull)) return UncodedError::kTargetFull;
  if (!error.starts_with("ERR ")) return UncodedError::kOther;
  const auto is = [error](std::string_view start) { return error.substr(4).starts_with(start); };
  if (is("unknown command")) return UncodedError::kUnknownCommand;
  if (is("unknown subcommand")) return UncodedError::kUnknownSubcommand;
  if (is("DB index")) return UncodedError::kNoSuchDatabase;
  if (is("This instance has cluster support disabled")) return UncodedError::kNoCluster;
  if (is("string exceeds ") || is("a command to a shard ") || is("Protocol error: "))
    return UncodedError::kTooLarge;
  if (is("max number")) return UncodedError::kTooManyClients;
  if (is("AUTH <password> called without any password")) return UncodedError::kNoPasswordSet;
  if (is("BGSAVE")) return UncodedError::kSaveFailed;
  return is("Error compiling script") ? UncodedError::kScriptSyntax : UncodedError::kOther;
}
inline bool is_uncoded(const ReplyValue& reply, UncodedError kind) {
  return reply.is_error() && classify_uncoded(reply.text) == kind;
}

}  // namespace ringhold
