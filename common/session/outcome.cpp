#include "common/session/outcome.h"

#include <fmt/format.h>

#include <utility>

#include "common/resp/memory_errors.h"

namespace ringhold {

TypedReply classify_error(std::string_view bytes, std::string_view command) {
  // The first match counts. Errors that share a code are told apart by their first words.
  static constexpr std::pair<std::string_view, ErrorKind> kPrefixes[] = {
      {kNoBufferMemory, ErrorKind::kBuffersFull},
      {kRequestBeyondBufferMemory, ErrorKind::kRequestTooLarge},
      {"-OOM", ErrorKind::kMemoryFull},
      {"-EXECABORT", ErrorKind::kMemoryFull},
      {"-BUSY ", ErrorKind::kScriptRunning},
      {"-MISCONF ", ErrorKind::kDirectoryLost},
      {"-CLUSTERDOWN", ErrorKind::kShardUnavailable},
      {"-NOSHARD ", ErrorKind::kShardUnavailable},
      {"-NOSCRIPT", ErrorKind::kScriptMissing},
      {"-ERR Error compiling", ErrorKind::kScriptInvalid},
      {"-ERR Library not found\r", ErrorKind::kLibraryMissing},
      {"-ERR value is out of range", ErrorKind::kOutOfRange}};
  if (bytes.starts_with("-UNCERTAIN")) return {bytes, CommandOutcome::kUnknown, ErrorKind::kOther};
  if (bytes == reply_too_large(false)) return {bytes, CommandOutcome::kExecuted, ErrorKind::kOther};
  for (const auto& [prefix, kind] : kPrefixes) {
    if (bytes.starts_with(prefix)) return {bytes, CommandOutcome::kNotExecuted, kind};
  }
  if (bytes.starts_with("-ERR unknown") &&
      bytes.starts_with(fmt::format("-ERR unknown command '{}'", command)))
    return {bytes, CommandOutcome::kNotExecuted, ErrorKind::kUnknownCommand};
  const bool has_bad_shebang = bytes.find("script shebang") != std::string_view::npos;
  return {bytes, CommandOutcome::kNotExecuted,
          has_bad_shebang ? ErrorKind::kScriptInvalid : ErrorKind::kOther};
}

std::string encode_error(std::string_view error) {
  ByteBuffer reply;
  ReplyWriter(reply, RespVersion::k2).error(error);
  return std::string(reply.view());
}

std::string CommandFailure::text() const {
  if (outcome == CommandOutcome::kNotExecuted) return fmt::format("CLUSTERDOWN {}{}", reason, advice);
  return fmt::format("UNCERTAIN {}; whether the command took effect is unknown", reason);
}

}  // namespace ringhold
