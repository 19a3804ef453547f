#include "common/formats/compact_forms.h"

namespace ringhold::rdb {

std::string_view CompactForm::take(std::uint64_t bytes) {
  if (bytes > unread_.size()) {
    fail();
    return {};
  }
  const std::string_view taken(unread_.data(), bytes);
  unread_.remove_prefix(bytes);
  return taken;
}

Intset::Intset(std::string_view bytes) : CompactForm(bytes), width_(static_cast<unsigned>(little(4))) {
  const std::uint64_t count = little(4);
  if ((width_ != 2 && width_ != 4 && width_ != 8) || count * width_ != left()) fail();
}

bool Intset::next(Text& text) {
  if (left() == 0) return false;
  text.set(little_signed(width_));
  return true;
}

Listpack::Listpack(std::string_view bytes, Scope scope) : CompactForm(bytes), scope_(scope) {
  constexpr unsigned kCountBytes = 2;
  if (little(4) != bytes.size()) fail();
  take(kCountBytes);
}

unsigned Listpack::back_length_bytes(std::size_t item_bytes) {
  unsigned bytes = 1;
  for (const std::size_t most : {127U, 16382U, 2097150U, 268435454U}) bytes += item_bytes > most ? 1 : 0;
  return bytes;
}

bool Listpack::next(Text& text) {
  const std::size_t before = left();
  const std::uint8_t first = byte();
  if (!ok() || first == kEnd) return false;
  read(first, text);
  const std::size_t item_bytes = before - left();
  unsigned back_bytes = back_length_bytes(item_bytes);
  if (has_two_back_lengths(item_bytes) && scope_ == Scope::kAll && is_next(0x7F)) --back_bytes;
  take(back_bytes);
  return ok();
}

void Listpack::read(std::uint8_t first, Text& text) {
  if (first < 0x80) return text.set(std::int64_t{first});
  if (first < 0xC0) return text.set(take(first & 0x3FU));
  if (first < 0xE0) {
    const std::int64_t number = (first & 0x1F) << 8 | byte();
    return text.set(number >= 1 << 12 ? number - (1 << 13) : number);
  }
  if (first < 0xF0) {
    const std::uint64_t length = (first & 0x0FU) << 8U | byte();
    return text.set(take(length));
  }
  switch (first) {
    case 0xF0:
      return text.set(take(little(4)));
    case 0xF1:
      return text.set(little_signed(2));
    case 0xF2:
      return text.set(little_signed(3));
    case 0xF3:
      return text.set(little_signed(4));
    case 0xF4:
      return text.set(little_signed(8));
    default:
      return fail();
  }
}

Ziplist::Ziplist(std::string_view bytes) : CompactForm(bytes) {
  constexpr unsigned kLastAndCountBytes = 6;
  if (little(4) != bytes.size()) fail();
  take(kLastAndCountBytes);
}

bool Ziplist::next(Text& text) {
  constexpr std::uint8_t kLongLength = 0xFE;
  const std::uint8_t length_before = byte();
  if (!ok() || length_before == kEnd) return false;
  if (length_before == kLongLength) take(4);
  read(byte(), text);
  return ok();
}

void Ziplist::read(std::uint8_t first, Text& text) {
  if (first < 0x40) return text.set(take(first));
  if (first < 0x80) {
    const std::uint64_t length = (first & 0x3FU) << 8U | byte();
    return text.set(take(length));
  }
  switch (first) {
    case 0x80:
      return text.set(take(big_endian(take(4))));
    case 0xC0:
      return text.set(little_signed(2));
    case 0xD0:
      return text.set(little_signed(4));
    case 0xE0:
      return text.set(little_signed(8));
    case 0xF0:
      return text.set(little_signed(3));
    case 0xFE:
      return text.set(little_signed(1));
    default:
      if (first <= 0xF0 || first > 0xFD) return fail();
      return text.set(std::int64_t{first & 0x0F} - 1);
  }
}

Zipmap::Zipmap(std::string_view bytes) : CompactForm(bytes) {
  take(1);  // Skip the count.
}

bool Zipmap::next(Text& text) {
  constexpr std::uint8_t kLongLength = 0xFE;
  const std::uint8_t first = byte();
  if (!ok() || first == kEnd) return false;
  const std::uint64_t length = first == kLongLength ? little(4) : first;
  const std::uint8_t unused = is_at_value_ ? byte() : 0;
  text.set(take(length));
  take(unused);
  is_at_value_ = !is_at_value_;
  return ok();
}

}  // namespace ringhold::rdb
