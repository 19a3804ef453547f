#include "common/session/outcome.h"

#include <fmt/format.h>

#include "common/resp/memory_errors.h"

namespace ringhold {

TypedReply classify_error(std::string_view bytes, std::string_view command) {
  if (bytes.starts_with("-UNCERTAIN")) return {bytes, CommandOutcome::kUnknown, ErrorKind::kOther};
  if (bytes == reply_too_large(false)) return {bytes, CommandOutcome::kExecuted, ErrorKind::kReplyTooLarge};
  const ErrorKind kind = kind_of_error(text_of_error(bytes));
  const bool names_another = kind == ErrorKind::kUnknownCommand &&
                             !bytes.starts_with(fmt::format("-ERR unknown command '{}'", command));
  return {bytes, CommandOutcome::kNotExecuted, names_another ? ErrorKind::kOther : kind};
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
