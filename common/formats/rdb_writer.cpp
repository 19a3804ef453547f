#include "common/formats/rdb_writer.h"

#include <bit>
#include <limits>
#include <utility>

#include "common/base/text.h"

namespace ringhold::rdb {

void Writer::length(std::uint64_t length) {
  if (length < 1U << 6U) {
    out_ += static_cast<char>(length);
  } else if (length < 1U << 14U) {
    big(0x4000U | length, 2);
  } else {
    const unsigned bytes = length > std::numeric_limits<std::uint32_t>::max() ? 8 : 4;
    out_ += static_cast<char>(bytes == 8 ? 0x81 : 0x80);
    big(length, bytes);
  }
}

void Writer::text(std::string_view text) {
  constexpr std::size_t kInt32CharsMax = 11;
  const auto integer = text.size() <= kInt32CharsMax ? parse_int64(text) : std::nullopt;
  if (integer && *integer == static_cast<std::int32_t>(*integer)) {
    const unsigned form = *integer == static_cast<std::int8_t>(*integer)    ? 0
                          : *integer == static_cast<std::int16_t>(*integer) ? 1
                                                                            : 2;
    out_ += static_cast<char>(0xC0U | form);
    return little(static_cast<std::uint64_t>(*integer), 1U << form);
  }
  length(text.size());
  out_ += text;
}

void Writer::score(double score) {
  little(std::bit_cast<std::uint64_t>(score), sizeof(score));
}

void Writer::little(std::uint64_t value, unsigned bytes) {
  for (unsigned i = 0; i < bytes; ++i) out_ += static_cast<char>(value >> 8 * i);
}

void Writer::big(std::uint64_t value, unsigned bytes) {
  for (unsigned left = bytes; left > 0; --left) out_ += static_cast<char>(value >> 8 * (left - 1));
}

void Writer::library(std::string_view code) {
  opcode(Opcode::kLibrary);
  text(code);
}

std::string Writer::take() {
  return std::exchange(out_, {});
}

void Writer::timed_hash(std::uint64_t fields, std::int64_t earliest) {
  earliest_expiry_ = earliest;
  little(static_cast<std::uint64_t>(earliest), sizeof(earliest));
  length(fields);
}

void Writer::timed_field(std::string_view name, std::string_view value, std::int64_t deadline) {
  length(deadline < 0 ? 0 : static_cast<std::uint64_t>(deadline - earliest_expiry_ + 1));
  text(name);
  text(value);
}

void Writer::valkey_timed_field(std::string_view name, std::string_view value, std::int64_t deadline) {
  text(name);
  text(value);
  little(static_cast<std::uint64_t>(deadline), sizeof(deadline));
}

}  // namespace ringhold::rdb
