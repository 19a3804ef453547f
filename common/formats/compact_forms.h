// Readers for the four encodings in which Redis stores a whole collection as one string: intsets, listpacks,
// ziplists and zipmaps.
//
// Each reader's next() yields the next item, which may be a view into the input. It returns false at the end
// of the collection and on an error. ok() distinguishes the two cases.
#pragma once

#include <cstdint>
#include <string_view>

#include "common/formats/rdb_input.h"

namespace ringhold::rdb {

// The base class of the readers. It consumes the bytes of one encoded collection.
class CompactForm {
 public:
  bool ok() const { return ok_; }

 protected:
  static constexpr std::uint8_t kEnd = 0xFF;

  explicit CompactForm(std::string_view bytes) : unread_(bytes) {}
  void fail() {
    ok_ = false;
    unread_ = {};
  }
  std::size_t left() const { return unread_.size(); }
  bool is_next(char byte) const { return unread_.starts_with(byte); }
  // Consumes and returns the next bytes. If too few are left, it fails and returns an empty view.
  std::string_view take(std::uint64_t bytes);
  std::uint8_t byte() { return static_cast<std::uint8_t>(little(1)); }
  std::uint64_t little(unsigned bytes) { return little_endian(take(bytes)); }
  std::int64_t little_signed(unsigned bytes) { return with_sign(little(bytes), bytes); }

 private:
  std::string_view unread_;
  bool ok_ = true;
};

class Intset : public CompactForm {
 public:
  static constexpr std::string_view kDamagedMessage = "an intset is damaged";
  explicit Intset(std::string_view bytes);
  bool next(Text& text);

 private:
  unsigned width_;
};

class Listpack : public CompactForm {
 public:
  static constexpr std::string_view kDamagedMessage = "a listpack is damaged";
  explicit Listpack(std::string_view bytes, Scope scope = Scope::kAll);
  bool next(Text& text);
  // Returns the size of the back-length field, which follows an item and repeats its size, as Redis 7.0
  // writes it.
  static unsigned back_length_bytes(std::size_t item_bytes);
  // Returns true for the item sizes whose back-length has two encodings. Redis 7.0 writes a leading zero byte
  // that Redis 8.8 and Valkey 9 omit, and neither side can read the other's encoding.
  static bool has_two_back_lengths(std::size_t item_bytes) {
    return item_bytes == 16383 || item_bytes == 2097151 || item_bytes == 268435455;
  }

 private:
  void read(std::uint8_t first, Text& text);

  Scope scope_;
};

// The encoding that Redis used before 7.0.
class Ziplist : public CompactForm {
 public:
  static constexpr std::string_view kDamagedMessage = "a ziplist is damaged";
  explicit Ziplist(std::string_view bytes);
  bool next(Text& text);

 private:
  void read(std::uint8_t first, Text& text);
};

// The hash encoding that Redis used before 2.6. Fields and values alternate.
class Zipmap : public CompactForm {
 public:
  static constexpr std::string_view kDamagedMessage = "a zipmap is damaged";
  explicit Zipmap(std::string_view bytes);
  bool next(Text& text);

 private:
  bool is_at_value_ = false;
};

}  // namespace ringhold::rdb
