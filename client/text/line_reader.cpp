#include "client/text/line_reader.h"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string>

#include "common/base/limits.h"

namespace ringhold::client {

namespace {

constexpr std::string_view kMark = byte_order_mark(TextEncoding::kUtf8);

// Returns the end of the first command in `segment`: the first '\r' outside quotes that is not the last byte,
// or else the end of `segment`. The quoting rules are those of split_arguments().
std::size_t end_of_command(std::string_view segment) {
  std::size_t at = segment.find('\r');
  if (at == std::string_view::npos || at + 1 >= segment.size()) return segment.size();
  char quote = '\0';
  for (at = 0; at + 1 < segment.size(); ++at) {
    const char c = segment[at];
    if (quote == '\0' && c == '\r') return at;
    if (quote == '\0' && (c == '"' || c == '\'')) {
      quote = c;
    } else if (quote != '\0' && c == '\\' && (quote == '"' || segment[at + 1] == quote)) {
      ++at;
    } else if (c == quote) {
      quote = '\0';
    }
  }
  return segment.size();
}

}  // namespace

Result<bool> LineReader::fill() {
  pending_.consume(returned_bytes_);
  returned_bytes_ = 0;
  if (pending_.size() > limits::kRequestBytesMax) {
    return Error{fmt::format("line {} of the input is longer than {} MB, the most that a command may have",
                             line_count_ + 1, limits::kRequestBytesMax / limits::kMiB)};
  }
  while (true) {
    const ssize_t got = ::read(input_, pending_.prepare(limits::kReadChunkBytes), limits::kReadChunkBytes);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return Error{fmt::format("cannot read the commands: {}", std::strerror(errno))};
    at_end_ = got == 0;
    if (auto taken = commit_read(static_cast<std::size_t>(got)); !taken) return taken.error();
    return !at_end_;
  }
}

// Adds the bytes that were just read to the buffer. They were read into the free space of pending_, so they
// need no copy unless they must be decoded.
Result<void> LineReader::commit_read(std::size_t bytes) {
  bytes_read_ += bytes;
  if (decoder_.passes_through()) {
    pending_.commit(bytes);
    return {};
  }
  std::string text;
  const std::string_view read(pending_.prepare(bytes), bytes);
  const auto decoded = at_end_ ? decoder_.finish(text) : decoder_.decode(read, text);
  pending_.append(text);
  if (decoded) return {};
  const std::string_view unread = pending_.view().substr(returned_bytes_);
  const auto before =
      line_count_ + static_cast<std::uint64_t>(std::count(unread.begin(), unread.end(), '\n'));
  return Error{fmt::format("line {} of the input: {}", before + 1, decoded.error().message)};
}

bool would_wait(int input) {
  pollfd descriptor{.fd = input, .events = POLLIN, .revents = 0};
  return ::poll(&descriptor, 1, 0) == 0;
}

bool LineReader::find_segment() {
  const std::string_view rest = pending_.view().substr(returned_bytes_);
  const std::size_t newline = rest.find('\n', returned_bytes_ == 0 ? searched_bytes_ : 0);
  if (newline == std::string_view::npos && !(at_end_ && !rest.empty())) {
    searched_bytes_ = rest.size();
    return false;
  }
  segment_bytes_ = newline == std::string_view::npos ? rest.size() : newline + 1;
  searched_bytes_ = 0;
  return true;
}

bool LineReader::next(std::string_view& line) {
  if (segment_bytes_ == 0 && !find_segment()) return false;
  std::string_view segment = pending_.view().substr(returned_bytes_, segment_bytes_);
  has_newlines_ = has_newlines_ || segment.ends_with('\n');
  if (segment.ends_with('\n')) segment.remove_suffix(1);
  line = segment.substr(0, end_of_command(segment));
  constexpr std::string_view kBlanks(" \t\r\0", 4);
  has_ambiguous_end_ = has_newlines_ && !line.empty() &&
                       segment.find_first_not_of(kBlanks, line.size()) != std::string_view::npos;
  const std::size_t taken = std::min(line.size() + 1, segment_bytes_);
  returned_bytes_ += taken;
  segment_bytes_ -= taken;
  ++line_count_;
  // If files were concatenated, each may begin with a byte-order mark.
  if (line.starts_with(kMark)) line.remove_prefix(kMark.size());
  return true;
}

}  // namespace ringhold::client
