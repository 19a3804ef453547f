#include "common/resp/request_parser.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "common/base/text.h"
#include "common/resp/split_arguments.h"

namespace ringhold {

namespace {

// Room for this many arguments is kept between requests; a longer list is freed, and read by itself.
constexpr std::size_t kArgumentsKept = 256;

// The offset of `byte` at or after `from` and before `end`, or npos.
std::size_t find_byte(std::string_view input, char byte, std::size_t from, std::size_t end) {
  if (from >= end) return std::string_view::npos;
  const void* found = std::memchr(input.data() + from, byte, end - from);
  if (found == nullptr) return std::string_view::npos;
  return static_cast<std::size_t>(static_cast<const char*>(found) - input.data());
}

// Nearly every header is complete and has a few digits: then the result points behind it. For anything else
// it is null. `at` points to the type, which is not checked.
inline const char* read_short_header(const char* at, const char* end, std::size_t& number) {
  constexpr std::ptrdiff_t kDigitsMax = 9;
  if (end - at < 4) return nullptr;
  const auto digit_at = [](const char* byte) { return static_cast<unsigned char>(*byte - '0'); };
  number = digit_at(at + 1);
  if (number > 9) return nullptr;
  if (at[2] == '\r') return at + 4;
  if (number == 0) return nullptr;
  const char* const last = at + std::min(end - at - 2, kDigitsMax + 1);
  for (at += 2; *at != '\r'; ++at) {
    if (digit_at(at) > 9 || at == last) return nullptr;
    number = number * 10 + digit_at(at);
  }
  return at + 2;
}

// Fills `args` from the bulk strings at `at`, and returns their end; null if one is incomplete or unusual.
inline const char* read_bulks(const char* at, const char* end, std::size_t bytes_max,
                              std::span<std::string_view> args) {
  for (std::string_view& argument : args) {
    std::size_t length = 0;
    const char* const bytes = read_short_header(at, end, length);
    if (bytes == nullptr || *at != '$') return nullptr;
    if (length > bytes_max || length + 2 > static_cast<std::size_t>(end - bytes)) return nullptr;
    argument = {bytes, length};
    at = bytes + length + 2;
  }
  return at;
}

}  // namespace

RequestParser::Status RequestParser::read(std::string_view input) {
  if (!error_.empty()) return Status::kError;
  forget_batch();
  if (input.empty()) return Status::kNeedMore;
  const bool begun = at_ > 0 || searched_ > 0;
  // Without authentication, AUTH may be the next request, and allows more.
  if (!begun && !limits_.unauthenticated) {
    while (!read_batch(input)) forget_batch();
    if (!batch_.empty()) return take_from_batch();
  }
  return input.front() == '*' ? next_multibulk(input) : next_inline(input);
}

// The batch ends before a request that is unusual, cut off, or not allowed: that is left to next_multibulk.
bool RequestParser::read_batch(std::string_view input) {
  const char* const end = input.data() + input.size();
  const char* start = batch_at_ = input.data();
  std::size_t used = 0;
  while (batch_.size() < kBatchMax) {
    std::size_t count = 0;
    const char* const first = read_short_header(start, end, count);
    if (first == nullptr || *start != '*') break;
    if (count == 0 || count > std::min(limits_.arguments_max, kArgumentsKept - used)) break;
    if (used + count > batch_args_.size()) {
      batch_args_.resize(std::bit_ceil(used + count));
      return false;
    }
    const std::span<std::string_view> args(batch_args_.data() + used, count);
    const char* const next = read_bulks(first, end, limits_.bulk_bytes_max, args);
    if (next == nullptr || static_cast<std::size_t>(next - start) > limits_.request_bytes_max) break;
    batch_.emplace_back(args);
    used += count;
    start = next;
  }
  return true;
}

RequestParser::Status RequestParser::next_inline(std::string_view input) {
  const std::size_t end = std::min(input.size(), limits_.inline_bytes_max + 1);
  const std::size_t newline = find_byte(input, '\n', searched_, end);
  if (newline == std::string_view::npos) {
    if (input.size() > limits_.inline_bytes_max) return fail("too big inline request");
    searched_ = input.size();
    return Status::kNeedMore;
  }
  std::string_view line = input.substr(0, newline);
  if (!line.empty() && line.back() == '\r') line.remove_suffix(1);
  if (!split_arguments(line, unquoted_, own_args_)) return fail("unbalanced quotes in request");
  return complete(newline + 1);
}

RequestParser::Status RequestParser::next_multibulk(std::string_view input) {
  if (missing_ == 0) {
    if (const Status status = read_count(input); status != Status::kRequest) return status;
  }
  while (missing_ > 0) {
    if (!bulk_) {
      if (const Status status = read_bulk_length(input); status != Status::kRequest) return status;
    }
    // Like Redis, it does not look at the two bytes behind the argument: where a length lies, the next header
    // is wrong.
    const std::size_t end = at_ + *bulk_ + 2;
    if (input.size() < end) return Status::kNeedMore;
    parts_.push_back({at_, *bulk_});
    at_ = end;
    bulk_.reset();
    --missing_;
  }
  own_args_.resize(parts_.size());
  for (std::size_t i = 0; i < parts_.size(); ++i) {
    own_args_[i] = {input.data() + parts_[i].offset, parts_[i].length};
  }
  return complete(at_);
}

RequestParser::Status RequestParser::read_count(std::string_view input) {
  std::int64_t count = 0;
  switch (read_header(input, count)) {
    case Header::kNeedMore:
      return Status::kNeedMore;
    case Header::kTooLong:
      return fail("too big mbulk count string");
    case Header::kNotANumber:
      return fail("invalid multibulk length");
    case Header::kRead:
      break;
  }
  if (count > 0 && static_cast<std::size_t>(count) > limits_.arguments_max) {
    const bool may_ever_pass = static_cast<std::size_t>(count) <= limits::arguments_max;
    if (may_ever_pass && limits_.unauthenticated) return fail("unauthenticated multibulk length");
    if (may_ever_pass && limits_.follows_buffer_memory)
      return fail("invalid multibulk length; a larger --buffer-memory allows more arguments");
    return fail("invalid multibulk length");
  }
  missing_ = count > 0 ? static_cast<std::size_t>(count) : 0;
  return Status::kRequest;
}

RequestParser::Status RequestParser::read_bulk_length(std::string_view input) {
  if (at_ < input.size() && input[at_] != '$') {
    return fail(std::string("expected '$', got '") + input[at_] + "'");
  }
  std::int64_t length = 0;
  switch (read_header(input, length)) {
    case Header::kNeedMore:
      return Status::kNeedMore;
    case Header::kTooLong:
      return fail("too big bulk count string");
    case Header::kNotANumber:
      return fail("invalid bulk length");
    case Header::kRead:
      break;
  }
  if (length < 0) return fail("invalid bulk length");
  const auto bytes = static_cast<std::size_t>(length);
  if (bytes > limits_.bulk_bytes_max) {
    const bool for_want_of_auth = limits_.unauthenticated && bytes <= limits::kBulkBytesMax;
    return fail(for_want_of_auth ? "unauthenticated bulk length" : "invalid bulk length");
  }
  if (const std::size_t end = at_ + bytes + 2; end > limits_.request_bytes_max) {
    const bool may_ever_pass = limits_.follows_buffer_memory && end <= limits::kRequestBytesMax;
    return fail(may_ever_pass ? "too big request; a larger --buffer-memory allows more" : "too big request");
  }
  bulk_ = bytes;
  return Status::kRequest;
}

RequestParser::Header RequestParser::read_header(std::string_view input, std::int64_t& number) {
  std::size_t value = 0;
  const char* const next = read_short_header(input.data() + at_, input.data() + input.size(), value);
  if (next == nullptr) return read_header_slowly(input, number);
  number = static_cast<std::int64_t>(value);
  at_ = static_cast<std::size_t>(next - input.data());
  return Header::kRead;
}

RequestParser::Header RequestParser::read_header_slowly(std::string_view input, std::int64_t& number) {
  const std::size_t end = std::min(input.size(), at_ + limits_.inline_bytes_max + 1);
  const std::size_t carriage_return = find_byte(input, '\r', std::max(searched_, at_), end);
  if (carriage_return == std::string_view::npos) {
    if (input.size() - at_ > limits_.inline_bytes_max) return Header::kTooLong;
    searched_ = input.size();
    return Header::kNeedMore;
  }
  searched_ = carriage_return;
  if (input.size() < carriage_return + 2) return Header::kNeedMore;
  const auto value = parse_int64(input.substr(at_ + 1, carriage_return - at_ - 1));
  if (!value) return Header::kNotANumber;
  number = *value;
  at_ = carriage_return + 2;
  return Header::kRead;
}

RequestParser::Status RequestParser::complete(std::size_t consumed) {
  args_ = own_args_;
  consumed_ = consumed;
  at_ = searched_ = 0;
  parts_.clear();
  if (parts_.capacity() > kArgumentsKept) parts_.shrink_to_fit();
  return Status::kRequest;
}

RequestParser::Status RequestParser::fail(std::string_view what) {
  error_ = "ERR Protocol error: ";
  error_ += what;
  args_ = {};
  return Status::kError;
}

void RequestParser::release_memory() {
  forget_batch();
  args_ = {};
  own_args_.clear();
  if (own_args_.capacity() > kArgumentsKept) own_args_.shrink_to_fit();
  unquoted_.clear();
  if (unquoted_.capacity() > kArgumentsKept) unquoted_.shrink_to_fit();
}

}  // namespace ringhold
