// The four kinds of strings that are whole collections: intsets, listpacks, ziplists and zipmaps.
//
// next() gives the next item, which may be a view of the bytes. It returns false at the end and at a mistake;
// ok() tells which.
#pragma once

#include <cstdint>
#include <string_view>

#include "common/formats/rdb_input.h"

namespace ringhold::rdb {

class CompactForm {
 public:
  bool ok() const { return ok_; }

 protected:
  static constexpr std::uint8_t kEnd = 0xFF;

  explicit CompactForm(std::string_view bytes) : left_(bytes) {}
  void fail() {
    ok_ = false;
    left_ = {};
  }
  std::size_t left() const { return left_.size(); }
  bool is_next(char byte) const { return left_.starts_with(byte); }
  // Past the end, it fails and returns nothing.
  std::string_view take(std::uint64_t bytes);
  std::uint8_t byte() { return static_cast<std::uint8_t>(little(1)); }
  std::uint64_t little(unsigned bytes) { return little_endian(take(bytes)); }
  std::int64_t little_signed(unsigned bytes) { return with_sign(little(bytes), bytes); }

 private:
  std::string_view left_;
  bool ok_ = true;
};

class Intset : public CompactForm {
 public:
  static constexpr std::string_view kMistake = "an intset is damaged";
  explicit Intset(std::string_view bytes);
  bool next(Text& text);

 private:
  unsigned width_;
};

class Listpack : public CompactForm {
 public:
  static constexpr std::string_view kMistake = "a listpack is damaged";
  explicit Listpack(std::string_view bytes, Scope scope = Scope::kAll);
  bool next(Text& text);
  // The bytes that repeat the size of an item behind it, as Redis 7.0 writes them.
  static unsigned back_length_bytes(std::size_t item_bytes);
  // Whether Redis 7.0 begins them with a zero, which Redis 8.8 and Valkey 9 leave out. Neither reads the
  // other's.
  static bool has_two_back_lengths(std::size_t item_bytes) {
    return item_bytes == 16383 || item_bytes == 2097151 || item_bytes == 268435455;
  }

 private:
  void read(std::uint8_t first, Text& text);

  Scope scope_;
};

// Of Redis before 7.0.
class Ziplist : public CompactForm {
 public:
  static constexpr std::string_view kMistake = "a ziplist is damaged";
  explicit Ziplist(std::string_view bytes);
  bool next(Text& text);

 private:
  void read(std::uint8_t first, Text& text);
};

// A hash of Redis before 2.6: fields and values in turn.
class Zipmap : public CompactForm {
 public:
  static constexpr std::string_view kMistake = "a zipmap is damaged";
  explicit Zipmap(std::string_view bytes);
  bool next(Text& text);

 private:
  bool is_at_value_ = false;
};

}  // namespace ringhold::rdb
