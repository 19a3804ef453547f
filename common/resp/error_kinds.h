// Classifies error replies by their text. The text begins with the error code, and has no leading '-' or
// trailing CRLF.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>

#include "common/resp/memory_errors.h"
#include "common/resp/reply_parser.h"

namespace ringhold {

inline std::string_view code_of_error(std::string_view error) {
  return error.substr(0, error.find(' '));
}
inline std::string_view without_code(std::string_view error) {
  return error.substr(error.find(' ') + 1);
}
inline bool has_code(const ReplyValue& reply, std::string_view code) {
  return reply.is_error() && code_of_error(reply.text) == code;
}

// The errors that some code treats specially.
enum class ErrorKind : std::uint8_t {
  kNone,
  kOther,
  kMemoryFull,
  kBuffersFull,
  kRequestTooLarge,  // The request exceeds a server's --buffer-memory.
  kTooLarge,         // The request exceeds any other limit.
  kReplyTooLarge,
  kScriptRunning,
  kDirectoryLost,
  kDiskFull,
  kShardUnavailable,
  kUnknownCommand,
  kScriptMissing,
  kScriptInvalid,
  kLibraryMissing,
  kOutOfRange,
  kNoSuchDatabase,
  kNoCluster,
  kTooManyClients,
  kNoPasswordSet,
  kSaveFailed,
  kValueLost,
  kTargetFull,
  kOutdatedPart,  // No shard returns this kind. See Scatter::outdated.
};
// The error (LoadJob::error) of a restore or import into live data, if an eviction or a flush removed a large
// value that was only partly written. Running the restore or import again fixes it.
inline constexpr std::string_view kLoadValueLost = "a large value was removed while its parts were arriving";
inline constexpr std::string_view kTargetIsFull = "is full (--max-memory)";
// Redis uses the code MISCONF for a full disk, and released proxies and libraries recognise it as a refusal.
inline constexpr std::string_view kDiskIsFull =
    "MISCONF the disk of this shard is full, so it only reads and deletes; make room on the disk";
inline constexpr std::string_view kDiskReserveIsUsedUp =
    "MISCONF the disk of this shard is full, and its reserve is used up; make room on the disk";

// The first matching prefix wins. Redis and released versions of Ringhold give many errors no distinct code,
// so only the message identifies them. Give any new error its own code instead.
inline ErrorKind kind_of_error(std::string_view error) {
  static constexpr std::pair<std::string_view, ErrorKind> kPrefixes[] = {
      {text_of_error(kNoBufferMemory), ErrorKind::kBuffersFull},
      {text_of_error(kRequestBeyondBufferMemory), ErrorKind::kRequestTooLarge},
      {text_of_error(reply_too_large(true)), ErrorKind::kReplyTooLarge},
      {"OOM", ErrorKind::kMemoryFull},
      {"EXECABORT", ErrorKind::kMemoryFull},
      {"BUSY ", ErrorKind::kScriptRunning},
      {kDiskIsFull, ErrorKind::kDiskFull},
      {kDiskReserveIsUsedUp, ErrorKind::kDiskFull},
      {"MISCONF ", ErrorKind::kDirectoryLost},
      {"CLUSTERDOWN", ErrorKind::kShardUnavailable},
      {"NOSHARD ", ErrorKind::kShardUnavailable},
      {"NOSCRIPT", ErrorKind::kScriptMissing},
      {"ERR Error compiling", ErrorKind::kScriptInvalid},
      {"ERR Library not found", ErrorKind::kLibraryMissing},
      {"ERR value is out of range", ErrorKind::kOutOfRange},
      {"ERR unknown command", ErrorKind::kUnknownCommand},
      {"ERR DB index", ErrorKind::kNoSuchDatabase},
      {"ERR This instance has cluster support disabled", ErrorKind::kNoCluster},
      {"ERR string exceeds ", ErrorKind::kTooLarge},
      {"ERR a command to a shard ", ErrorKind::kTooLarge},
      {"ERR Protocol error: ", ErrorKind::kTooLarge},
      {"ERR max number", ErrorKind::kTooManyClients},
      {"ERR AUTH <password> called without any password", ErrorKind::kNoPasswordSet},
      {"ERR BGSAVE", ErrorKind::kSaveFailed}};
  for (const auto& [prefix, kind] : kPrefixes) {
    if (error.starts_with(prefix)) return kind;
  }
  if (error.ends_with(kLoadValueLost)) return ErrorKind::kValueLost;
  if (error.ends_with(kTargetIsFull)) return ErrorKind::kTargetFull;
  return error.find("script shebang") != std::string_view::npos ? ErrorKind::kScriptInvalid
                                                                : ErrorKind::kOther;
}
inline bool has_kind(const ReplyValue& reply, ErrorKind kind) {
  return reply.is_error() && kind_of_error(reply.text) == kind;
}

}  // namespace ringhold
