#include "common/formats/rdb_input.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/check.h"
#include "common/formats/crc64.h"
#include "common/formats/lzf.h"

namespace ringhold::rdb {

namespace {

constexpr std::string_view kBadLzf = "a compressed string is damaged";
constexpr std::uint64_t kAnyLength = std::numeric_limits<std::uint64_t>::max();

bool unpack_whole(std::string_view packed, std::uint64_t size, std::string& out) {
  return unpack_lzf(packed, out, {.out_above = static_cast<std::size_t>(size)}) && out.size() == size;
}

}  // namespace

bool StoredText::unpack(Text& text) const {
  if (unpacked_size) return unpack_whole(bytes, *unpacked_size, text.own());
  text.set(bytes);
  return true;
}

void Input::fail(std::string_view cause) {
  if (!error_) error_ = fmt::format("at byte {}: {}", offset(), cause);
  unread_ = {};
}

std::uint64_t Input::checksum() const {
  return crc64(chunk_.substr(0, chunk_.size() - unread_.size()), chunk_checksum_);
}

// Reads the next chunk of the input. Precondition: the current chunk has been consumed.
bool Input::refill() {
  if (!ok()) return false;
  Result<std::string> more = read_more_ ? read_more_() : std::string();
  if (!more || more->empty()) {
    fail(more ? "the data ends too early: it is truncated or damaged" : more.error().message);
    return false;
  }
  chunk_checksum_ = checksum();
  chunk_offset_ = offset();
  buffer_ = std::move(*more);
  unread_ = chunk_ = buffer_;
  return true;
}

std::uint64_t Input::little(unsigned bytes) {
  std::uint64_t value = 0;
  for (unsigned i = 0; i < bytes; ++i) value |= std::uint64_t{byte()} << 8 * i;
  return value;
}

std::uint64_t Input::big(unsigned bytes) {
  std::uint64_t value = 0;
  for (unsigned i = 0; i < bytes; ++i) value = value << 8U | byte();
  return value;
}

void Input::skip(std::uint64_t bytes) {
  while (bytes > 0 && (!unread_.empty() || refill())) {
    const std::size_t count = std::min<std::uint64_t>(bytes, unread_.size());
    unread_.remove_prefix(count);
    bytes -= count;
  }
}

void Input::append(std::uint64_t bytes, std::string& out) {
  while (bytes > 0 && (!unread_.empty() || refill())) {
    const std::size_t count = std::min<std::uint64_t>(bytes, unread_.size());
    out.append(unread_.data(), count);
    unread_.remove_prefix(count);
    bytes -= count;
  }
}

void Input::raw(std::uint64_t bytes, Text& text) {
  if (bytes > unread_.size()) [[unlikely]]
    return append(bytes, text.own());
  text.set(std::string_view(unread_.data(), bytes));
  unread_.remove_prefix(bytes);
}

Input::Length Input::read_length() {
  constexpr std::uint8_t kFourBytes = 0x80;
  constexpr std::uint8_t kEightBytes = 0x81;
  const std::uint8_t first = byte();
  const std::uint64_t low = first & 0x3FU;
  switch (first >> 6U) {
    case 0:
      return {low};
    case 1:
      return {low << 8U | byte()};
    case 3:
      return {low, true};
    default:
      if (first == kFourBytes) return {big(4)};
      if (first == kEightBytes) return {big(8)};
      fail("a length has an unknown encoding");
      return {};
  }
}

std::uint64_t Input::length() {
  const Length read = read_length();
  if (read.is_special) fail("a length has the encoding of a string");
  return ok() ? read.value : 0;
}

Input::Head Input::read_head(std::uint64_t bytes_max) {
  constexpr std::uint64_t kLzf = 3;
  const Length first = read_length();
  Head head{.stored = first.value, .size = first.value};
  if (first.is_special && first.value < kLzf) {
    head = {.kind = Head::Kind::kInteger, .stored = std::uint64_t{1} << first.value};
  } else if (first.is_special) {
    if (first.value > kLzf) fail("a string has an unknown encoding");
    head.kind = Head::Kind::kCompressed;
    head.stored = length();
    head.size = length();
    // In the worst case, LZF takes two bytes for each byte of the original, so a larger compressed size is
    // malformed.
    if (head.stored / 2 > head.size) fail(kBadLzf);
    if (head.size > options_.unpacked_bytes_max - unpacked_bytes_)
      fail("the strings unpack to too many bytes");
    unpacked_bytes_ += head.size;
    if (head.size <= bytes_max) reserve_memory(head.size);
  }
  if (const std::uint64_t size = std::max(first.value, head.size); size > bytes_max)
    fail(fmt::format("a string claims {} bytes, and the limit is {}", size, bytes_max));
  return ok() ? head : Head();
}

void Input::read_body(const Head& head, Text& text) {
  if (head.kind == Head::Kind::kPlain) return raw(head.stored, text);
  if (head.kind == Head::Kind::kInteger) {
    const auto bytes = static_cast<unsigned>(head.stored);
    INVARIANT(bytes > 0);
    return text.set(with_sign(little(bytes), bytes));
  }
  raw(head.stored, compressed_text_);
  if (!ok() || !unpack_whole(compressed_text_.view(), head.size, text.own())) fail(kBadLzf);
}

void Input::text(Text& text) {
  read_body(read_head(options_.text_bytes_max), text);
}

StoredText Input::stored_text(std::uint64_t bytes_max) {
  const Head head = read_head(bytes_max);
  StoredText stored;
  if (head.kind == Head::Kind::kInteger) {
    read_body(head, piece_);
    stored.bytes = piece_.view();
  } else {
    append(head.stored, stored.bytes);
  }
  if (head.kind == Head::Kind::kCompressed) stored.unpacked_size = head.size;
  return stored;
}

void Input::skip_text() {
  skip(read_head(kAnyLength).stored);
}

void Input::pieces(const TakePiece& take) {
  const std::size_t piece_bytes = options_.piece_bytes;
  const Head head = read_head(piece_bytes == 0 ? options_.text_bytes_max : kAnyLength);
  if (piece_bytes == 0 || head.size <= piece_bytes) {
    read_body(head, piece_);
    if (ok()) take(piece_.view(), true);
    return;
  }
  if (head.kind == Head::Kind::kCompressed) return unpack_pieces(head, take);
  for (std::uint64_t left = head.size; left > 0 && ok();) {
    const std::uint64_t count = std::min<std::uint64_t>(left, piece_bytes);
    raw(count, piece_);
    left -= count;
    if (ok()) take(piece_.view(), left == 0);
  }
}

void Input::unpack_pieces(const Head& head, const TakePiece& take) {
  constexpr std::size_t kPackedBytes = 16 * limits::kKiB;  // The amount of input read at a time.
  std::string packed;
  std::string out;  // Holds the LZF window, followed by the next piece.
  std::size_t window = 0;
  std::uint64_t unread = head.stored;
  std::uint64_t given = 0;
  while (ok()) {
    const std::uint64_t count = std::min<std::uint64_t>(unread, kPackedBytes - packed.size());
    append(count, packed);
    unread -= count;
    std::string_view left = packed;
    const LzfStop stop{.packed_left = unread > 0 ? kLzfStepBytesMax : 0,
                       .out_above = window + options_.piece_bytes};
    if (!ok() || !unpack_lzf(left, out, stop)) return fail(kBadLzf);
    packed.erase(0, packed.size() - left.size());
    const bool is_last = unread == 0 && packed.empty();
    if (!is_last && out.size() <= stop.out_above) continue;
    given += out.size() - window;
    if (given > head.size || is_last != (given == head.size)) return fail(kBadLzf);
    take(std::string_view(out).substr(window), is_last);
    if (is_last) return;
    window = std::min(out.size(), kLzfWindowBytes);
    out.erase(0, out.size() - window);
  }
}

}  // namespace ringhold::rdb
