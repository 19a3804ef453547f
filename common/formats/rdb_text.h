// Text: a string from RDB data, where it may be stored literally, as an integer, or compressed.
#pragma once

#include <array>
#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>

namespace ringhold::rdb {

// A Text is a view into the input where possible. Otherwise it owns its bytes, and reuses that memory for the
// next string.
class Text {
 public:
  std::string_view view() const {
    if (storage_ == Storage::kInput) return view_;
    return storage_ == Storage::kOwn ? std::string_view(owned_)
                                     : std::string_view(digits_.data(), digit_count_);
  }
  void set(std::string_view view) {
    view_ = view;
    storage_ = Storage::kInput;
  }
  void set(std::int64_t number) {
    const char* const end = std::to_chars(digits_.data(), digits_.data() + digits_.size(), number).ptr;
    digit_count_ = static_cast<std::uint8_t>(end - digits_.data());
    storage_ = Storage::kDigits;
  }
  // Returns the owned buffer, emptied, for the caller to fill.
  std::string& own() {
    storage_ = Storage::kOwn;
    owned_.clear();
    return owned_;
  }
  // Copies the bytes if they are a view, so that they stay valid after the next read.
  void keep() {
    if (storage_ == Storage::kInput) own().append(view_);
  }

 private:
  enum class Storage : std::uint8_t { kInput, kOwn, kDigits };

  std::string owned_;
  std::string_view view_;
  std::array<char, 20> digits_{};
  std::uint8_t digit_count_ = 0;
  Storage storage_ = Storage::kInput;
};

inline std::uint64_t little_endian(std::string_view bytes) {
  std::uint64_t value = 0;
  for (std::size_t i = 0; i < bytes.size(); ++i)
    value |= std::uint64_t{static_cast<unsigned char>(bytes[i])} << 8 * i;
  return value;
}

inline std::uint64_t big_endian(std::string_view bytes) {
  std::uint64_t value = 0;
  for (const char byte : bytes) value = value << 8U | static_cast<unsigned char>(byte);
  return value;
}

// Sign-extends a value of `bytes` bytes. Precondition: `bytes` is 1 to 8.
inline std::int64_t with_sign(std::uint64_t value, unsigned bytes) {
  const unsigned unused = 64 - 8 * bytes;
  return static_cast<std::int64_t>(value << unused) >> unused;
}

}  // namespace ringhold::rdb
