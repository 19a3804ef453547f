#include "client/text/protocol_reader.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "client/text/status_fields.h"
#include "common/base/text.h"

namespace ringhold::client {

Result<bool> ProtocolReader::fill() {
  while (true) {
    const ssize_t got = ::read(input_, pending_.prepare(limits::kReadChunkBytes), limits::kReadChunkBytes);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return Error{fmt::format("cannot read the commands: {}", std::strerror(errno))};
    pending_.commit(static_cast<std::size_t>(got));
    bytes_read_ += static_cast<std::uint64_t>(got);
    at_end_ = got == 0;
    // The last inline command needs no newline.
    if (at_end_ && !pending_.view().starts_with('*')) pending_.append("\n");
    return !at_end_;
  }
}

Result<bool> ProtocolReader::next(std::vector<std::string>& args) {
  for (args.clear(); args.empty();) {
    const std::string_view input = pending_.view();
    if (input.starts_with("REDIS0") || input.starts_with("VALKEY0"))
      return refuse("this is an RDB file: load it with ringhold import");
    if (input.starts_with("\xEF\xBB\xBF") || input.starts_with("\xFF\xFE") || input.starts_with("\xFE\xFF"))
      return refuse("a byte-order mark: --pipe takes bytes, not text");
    const RequestParser::Status status = parser_.next(input);
    if (status == RequestParser::Status::kError) return refuse(printable(parser_.error(), kSentenceBytesMax));
    if (status == RequestParser::Status::kNeedMore) {
      if (at_end_ && !input.empty()) return refuse("the input ends within it, or its lines lack \\r\\n");
      return false;
    }
    if (const std::string_view damage = describe_framing_error(); !damage.empty()) return refuse(damage);
    args.assign(parser_.args().begin(), parser_.args().end());
    pending_.consume(parser_.consumed());
    offset_ += parser_.consumed();
  }
  ++command_count_;
  return true;
}

std::string_view ProtocolReader::describe_framing_error() const {
  const std::string_view input = pending_.view();
  if (input.starts_with('$') || input.substr(parser_.consumed()).starts_with('$'))
    return "there are more arguments than the count says";
  if (!input.starts_with('*')) return {};
  for (const std::string_view arg : parser_.args()) {
    if (std::string_view(arg.data() + arg.size(), 2) != "\r\n")
      return "an argument does not end where its length in bytes says";
  }
  return {};
}

Error ProtocolReader::refuse(std::string_view why) const {
  return Error{fmt::format("command {}, at byte {}: {}; it was not run, nor what follows", command_count_ + 1,
                           offset_, why)};
}

}  // namespace ringhold::client
