#include "common/resp/reply_writer.h"

#include <charconv>

#include "common/base/check.h"
#include "common/base/copy_bytes.h"

namespace ringhold {

namespace {

// Room for a type byte, the longest 64-bit number with its sign, and CR LF.
constexpr std::size_t kHeaderBytesMax = 1 + 20 + 2;

char* put(char* at, std::string_view bytes) {
  copy_bytes(at, bytes);
  return at + bytes.size();
}

char* put_crlf(char* at) {
  *at++ = '\r';
  *at++ = '\n';
  return at;
}

// "<type><number>\r\n". Precondition: kHeaderBytesMax bytes of room.
template <typename Number>
char* put_header(char* at, char type, Number number) {
  *at++ = type;
  // Most lengths and counts have one digit.
  if (number >= 0 && number < 10) {
    *at++ = static_cast<char>('0' + number);
  } else {
    at = std::to_chars(at, at + kHeaderBytesMax, number).ptr;
  }
  return put_crlf(at);
}

}  // namespace

inline bool ReplyWriter::takes(std::size_t bytes) {
  return out_->room() >= kHeaderBytesMax + bytes || may_grow(bytes);
}

bool ReplyWriter::may_grow(std::size_t bytes) {
  is_cut_ = is_cut_ || out_->size() + bytes > end_max_;
  return !is_cut_;
}

void ReplyWriter::simple(std::string_view text) {
  if (!takes(text.size())) return;
  char* const begin = out_->prepare(text.size() + 3);
  *begin = '+';
  out_->commit(static_cast<std::size_t>(put_crlf(put(begin + 1, text)) - begin));
}

void ReplyWriter::error(std::string_view text) {
  char* const begin = out_->prepare(text.size() + 3);
  char* at = begin;
  *at++ = '-';
  for (const char c : text) *at++ = c == '\r' || c == '\n' ? ' ' : c;
  out_->commit(static_cast<std::size_t>(put_crlf(at) - begin));
}

void ReplyWriter::integer(std::int64_t value) {
  if (!takes(0)) return;
  char* const begin = out_->prepare(kHeaderBytesMax);
  out_->commit(static_cast<std::size_t>(put_header(begin, ':', value) - begin));
}

void ReplyWriter::bulk(std::string_view bytes) {
  if (!takes(bytes.size() + 2)) return;
  char* const begin = out_->prepare(kHeaderBytesMax + bytes.size() + 2);
  char* const at = put(put_header(begin, '$', bytes.size()), bytes);
  out_->commit(static_cast<std::size_t>(put_crlf(at) - begin));
}

void ReplyWriter::header(char type, std::size_t count) {
  if (!takes(0)) return;
  char* const begin = out_->prepare(kHeaderBytesMax);
  out_->commit(static_cast<std::size_t>(put_header(begin, type, count) - begin));
}

void ReplyWriter::number(std::string_view text) {
  if (!is_resp3()) {
    bulk(text);
    return;
  }
  if (!takes(text.size())) return;
  char* const begin = out_->prepare(text.size() + 3);
  *begin = ',';
  out_->commit(static_cast<std::size_t>(put_crlf(put(begin + 1, text)) - begin));
}

void ReplyWriter::big_number(std::string_view digits) {
  if (!is_resp3()) {
    bulk(digits);
    return;
  }
  if (!takes(digits.size())) return;
  char* const begin = out_->prepare(digits.size() + 3);
  *begin = '(';
  out_->commit(static_cast<std::size_t>(put_crlf(put(begin + 1, digits)) - begin));
}

void ReplyWriter::verbatim(std::string_view text, std::string_view format) {
  INVARIANT(format.size() == 3);
  if (!is_resp3()) {
    bulk(text);
    return;
  }
  if (!takes(text.size() + 6)) return;
  char* const begin = out_->prepare(kHeaderBytesMax + text.size() + 6);
  char* at = put(put_header(begin, '=', text.size() + 4), format);
  *at++ = ':';
  at = put_crlf(put(at, text));
  out_->commit(static_cast<std::size_t>(at - begin));
}

}  // namespace ringhold
