#include "common/formats/aof_reader.h"

#include <fmt/format.h>

#include <charconv>

#include "common/base/text.h"
#include "common/resp/reply_writer.h"

namespace ringhold::aof {

namespace {

// A header consists of '*' or '$', up to 20 digits, CR and LF.
constexpr std::size_t kHeaderBytesMax = 23;
// Redis does not accept longer annotations.
constexpr std::size_t kAnnotationBytesMax = 1024;
constexpr std::string_view kLineEnd = "\r\n";

}  // namespace

void Reader::feed(std::string_view bytes) {
  drop_command();
  buffer_.append(bytes);
}

void Reader::drop_command() {
  if (words_.empty()) return;
  buffer_.consume(parsed_bytes_);
  offset_ += std::exchange(parsed_bytes_, 0);
  words_.clear();
  word_ranges_.clear();
}

Result<bool> Reader::next() {
  drop_command();
  if (parsed_bytes_ == 0) {
    if (Result<bool> skipped = skip_annotations(); !skipped || !*skipped) return skipped;
    const auto count = read_header('*', "a command");
    if (!count) return count.error();
    if (!*count) return false;
    words_left_ = **count;
    if (words_left_ == 0) return error_at(0, "a command has no words");
  }
  for (; words_left_ > 0; --words_left_) {
    if (Result<bool> read = read_word(); !read || !*read) return read;
  }
  const char* const bytes = buffer_.view().data();
  for (const auto& [begin, size] : word_ranges_) words_.emplace_back(bytes + begin, size);
  return true;
}

Result<bool> Reader::skip_annotations() {
  while (buffer_.view().starts_with('#')) {
    const std::size_t end = buffer_.view().substr(0, kAnnotationBytesMax).find('\n');
    if (end == std::string_view::npos && buffer_.size() < kAnnotationBytesMax) return false;
    if (end == std::string_view::npos) return error_at(0, "an annotation has no end");
    buffer_.consume(end + 1);
    offset_ += end + 1;
  }
  return true;
}

Result<std::optional<std::uint64_t>> Reader::read_header(char mark, std::string_view what) {
  const std::string_view line = buffer_.view().substr(parsed_bytes_, kHeaderBytesMax);
  if (line.empty()) return std::optional<std::uint64_t>();
  if (line.front() != mark)
    return error_at(parsed_bytes_, fmt::format("{} must begin with '{}', not '{}'", what, mark,
                                               printable(line.substr(0, 1))));
  std::size_t end = 1;
  while (end < line.size() && line[end] >= '0' && line[end] <= '9') ++end;
  const std::string_view rest = line.substr(end, kLineEnd.size());
  if (rest != kLineEnd && kLineEnd.starts_with(rest) && line.size() < kHeaderBytesMax)
    return std::optional<std::uint64_t>();
  if (rest.starts_with('\n')) return error_at(parsed_bytes_ + end, "a line ends with LF, not with CR LF");
  std::uint64_t number = 0;
  if (rest != kLineEnd || std::from_chars(line.data() + 1, line.data() + end, number).ec != std::errc())
    return error_at(parsed_bytes_, fmt::format("the length of {} is no number", what));
  parsed_bytes_ += end + kLineEnd.size();
  return std::optional(number);
}

Result<bool> Reader::read_word() {
  const std::size_t begin = parsed_bytes_;
  const auto length = read_header('$', "a word");
  if (!length) return length.error();
  if (!*length) return false;
  const std::uint64_t size = **length;
  if (size > limits_.word_bytes_max)
    return error_at(begin,
                    fmt::format("a word claims {} bytes; the limit is {}", size, limits_.word_bytes_max));
  if (parsed_bytes_ + size > limits_.command_bytes_max)
    return error_at(0, fmt::format("a command is longer than {} bytes", limits_.command_bytes_max));
  if (buffer_.size() < parsed_bytes_ + size + kLineEnd.size()) {
    parsed_bytes_ = begin;
    return false;
  }
  if (buffer_.view().substr(parsed_bytes_ + size, kLineEnd.size()) != kLineEnd)
    return error_at(parsed_bytes_ + size, fmt::format("a word does not end after its {} bytes", size));
  word_ranges_.emplace_back(parsed_bytes_, size);
  parsed_bytes_ += size + kLineEnd.size();
  return true;
}

Error Reader::error_at(std::size_t at, std::string_view cause) const {
  return {fmt::format("at byte {}: {}", offset_ + at, cause)};
}

void append_command(ByteBuffer& out, std::span<const std::string_view> words) {
  ReplyWriter writer(out, RespVersion::k2);
  writer.array(words.size());
  for (const std::string_view word : words) writer.bulk(word);
}

}  // namespace ringhold::aof
