#include "dataserver/lua/struct_library.h"

#include <algorithm>
#include <array>
#include <bit>
#include <climits>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

#include "dataserver/lua/character_class.h"
#include "dataserver/lua/lua_text.h"

namespace ringhold::lua {
namespace {

constexpr int kIntegerBytesMax = 32;
constexpr int kAlignmentDefault = 8;

bool is_format_letter(char c) {
  return ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z');
}

// Reads a format, its first argument, option by option.
class StructFormat {
 public:
  explicit StructFormat(lua_State* lua) : lua_(lua), rest_(luaL_checkstring(lua, 1)) {}

  // Goes to the next option, which is to stand at `position`; false at the end.
  bool next(std::size_t position) {
    if (*rest_ == '\0') return false;
    option_ = *rest_++;
    size_ = option_size();
    padding_ = padding(position);
    return true;
  }

  char option() const { return option_; }
  // Of the value; 0 if the option alone does not tell.
  std::size_t size() const { return size_; }
  // Bytes to skip before the value.
  std::size_t padding() const { return padding_; }
  bool is_integer() const { return std::string_view("bBhHlLTiI").find(option_) != std::string_view::npos; }
  bool big_endian() const { return big_endian_; }

  // Applies an option that has no value.
  void apply() {
    switch (option_) {
      case ' ':
        return;
      case '<':
        big_endian_ = false;
        return;
      case '>':
        big_endian_ = true;
        return;
      case '!': {
        const int alignment = number_or(kAlignmentDefault);
        if (alignment <= 0 || !std::has_single_bit(static_cast<unsigned>(alignment))) {
          luaL_error(lua_, "alignment %d is not a power of 2", alignment);
        }
        alignment_ = static_cast<std::size_t>(alignment);
        return;
      }
      default:
        luaL_argerror(lua_, 1, lua_pushfstring(lua_, "invalid format option '%c'", option_));
    }
  }

 private:
  int number_or(int otherwise) {
    if (!is_digit(*rest_)) return otherwise;
    int number = 0;
    for (; is_digit(*rest_); ++rest_) {
      const int digit = *rest_ - '0';
      if (number > (INT_MAX - digit) / 10) luaL_error(lua_, "integral size overflow");
      number = number * 10 + digit;
    }
    return number;
  }

  std::size_t option_size() {
    switch (option_) {
      case 'b':
      case 'B':
      case 'x':
        return 1;
      case 'h':
      case 'H':
        return 2;
      case 'f':
        return 4;
      case 'l':
      case 'L':
      case 'T':
      case 'd':
        return 8;
      case 'c':
        return static_cast<std::size_t>(number_or(1));
      case 'i':
      case 'I': {
        const int size = number_or(4);
        if (size > kIntegerBytesMax) {
          luaL_error(lua_, "integral size %d is larger than limit of %d", size, kIntegerBytesMax);
        }
        return static_cast<std::size_t>(size);
      }
      default:
        return 0;
    }
  }

  std::size_t padding(std::size_t position) const {
    if (size_ == 0 || option_ == 'c') return 0;
    // For a size that is no power of 2 this is not an alignment, but it is what Redis does.
    const std::size_t mask = std::min(size_, alignment_) - 1;
    return (mask + 1 - (position & mask)) & mask;
  }

  lua_State* const lua_;
  const char* rest_;
  char option_ = '\0';
  std::size_t size_ = 0;
  std::size_t padding_ = 0;
  std::size_t alignment_ = 1;
  bool big_endian_ = std::endian::native == std::endian::big;
};

// What a conversion in C gives on x86-64 and is undefined elsewhere: numbers too large for 64 bits give 0,
// too small ones and NaN the smallest integer.
std::uint64_t integer_bits(lua_Number number) {
  constexpr lua_Number kTwoTo63 = 9223372036854775808.0;
  if (number >= 2 * kTwoTo63) return 0;
  if (number >= kTwoTo63) return static_cast<std::uint64_t>(number);
  if (number >= -kTwoTo63) return static_cast<std::uint64_t>(static_cast<std::int64_t>(number));
  return std::uint64_t{1} << 63;
}

void add_struct_integer(luaL_Buffer* out, lua_Number number, const StructFormat& format) {
  std::array<char, kIntegerBytesMax> bytes{};
  std::uint64_t bits = integer_bits(number);
  for (std::size_t i = 0; i < format.size(); ++i) {
    bytes[format.big_endian() ? format.size() - 1 - i : i] = static_cast<char>(bits & 0xff);
    bits >>= 8;
  }
  luaL_addlstring(out, bytes.data(), format.size());
}

lua_Number struct_integer_at(const char* data, const StructFormat& format) {
  const std::size_t size = format.size();
  std::uint64_t bits = 0;
  for (std::size_t i = 0; i < size; ++i) {
    bits = (bits << 8) | static_cast<unsigned char>(data[format.big_endian() ? i : size - 1 - i]);
  }
  if (format.option() < 'a') return static_cast<lua_Number>(bits);
  // Beyond 8 bytes the place of the sign wraps around, as it does in Redis.
  const std::uint64_t sign_and_above = ~std::uint64_t{0} << ((size * 8 - 1) % 64);
  if ((bits & sign_and_above) != 0) bits |= sign_and_above;
  return static_cast<lua_Number>(static_cast<std::int64_t>(bits));
}

template <typename Float>
void add_struct_float(luaL_Buffer* out, lua_Number number, const StructFormat& format) {
  const auto value = static_cast<Float>(number);
  std::array<char, sizeof(Float)> bytes;
  std::memcpy(bytes.data(), &value, sizeof(value));
  if (format.big_endian() != (std::endian::native == std::endian::big)) std::ranges::reverse(bytes);
  luaL_addlstring(out, bytes.data(), bytes.size());
}

template <typename Float>
lua_Number struct_float_at(const char* data, const StructFormat& format) {
  std::array<char, sizeof(Float)> bytes;
  std::memcpy(bytes.data(), data, bytes.size());
  if (format.big_endian() != (std::endian::native == std::endian::big)) std::ranges::reverse(bytes);
  Float value;
  std::memcpy(&value, bytes.data(), sizeof(value));
  return value;
}

// Returns how many bytes it added.
std::size_t add_struct_string(lua_State* lua, luaL_Buffer* out, int argument, const StructFormat& format) {
  const std::string_view text = check_text(lua, argument);
  const std::size_t size = format.size() == 0 ? text.size() : format.size();
  // Redis names the argument behind the one that it means.
  luaL_argcheck(lua, text.size() >= size, argument + 1, "string too short");
  luaL_addlstring(out, text.data(), size);
  if (format.option() != 's') return size;
  luaL_addlstring(out, "", 1);
  return size + 1;
}

int struct_pack(lua_State* lua) {
  StructFormat format(lua);
  // Ends the arguments: the buffer keeps parts of the result on the stack behind it.
  lua_pushnil(lua);
  luaL_Buffer out;
  luaL_buffinit(lua, &out);
  int argument = 2;
  std::size_t position = 0;
  while (format.next(position)) {
    constexpr std::array<char, kIntegerBytesMax> kZeros{};
    luaL_addlstring(&out, kZeros.data(), format.padding());
    position += format.padding() + format.size();
    switch (format.option()) {
      case 'x':
        luaL_addlstring(&out, kZeros.data(), 1);
        break;
      case 'f':
        add_struct_float<float>(&out, luaL_checknumber(lua, argument++), format);
        break;
      case 'd':
        add_struct_float<double>(&out, luaL_checknumber(lua, argument++), format);
        break;
      case 'c':
      case 's':
        position += add_struct_string(lua, &out, argument++, format) - format.size();
        break;
      default:
        format.is_integer() ? add_struct_integer(&out, luaL_checknumber(lua, argument++), format)
                            : format.apply();
    }
  }
  luaL_pushresult(&out);
  return 1;
}

// The bytes that struct_unpack() reads.
struct StructInput {
  lua_State* lua;
  std::string_view bytes;
  std::size_t position;

  void need(std::size_t size) const {
    luaL_argcheck(lua, size <= bytes.size() && position <= bytes.size() - size, 2, "data string too short");
  }

  // Pushes it without its zero byte. Returns how many bytes it took.
  std::size_t push_terminated() const {
    const std::size_t end = bytes.find('\0', position);
    if (end == std::string_view::npos) luaL_error(lua, "unfinished string in data");
    lua_pushlstring(lua, bytes.data() + position, end - position);
    return end + 1 - position;
  }

  // Puts as many bytes as the last result says in its place. Returns how many.
  std::size_t push_counted(int results) const {
    if (results == 0 || lua_isnumber(lua, -1) == 0) luaL_error(lua, "format 'c0' needs a previous size");
    const std::uint64_t size = integer_bits(lua_tonumber(lua, -1));
    lua_pop(lua, 1);
    need(size);
    lua_pushlstring(lua, bytes.data() + position, size);
    return size;
  }
};

int struct_unpack(lua_State* lua) {
  StructFormat format(lua);
  const std::string_view data = check_text(lua, 2);
  const auto start = static_cast<std::size_t>(luaL_optinteger(lua, 3, 1));
  luaL_argcheck(lua, start > 0, 3, "offset must be 1 or greater");
  StructInput in{.lua = lua, .bytes = data, .position = start - 1};
  const int arguments = lua_gettop(lua);
  while (format.next(in.position)) {
    in.position += format.padding();
    in.need(format.size());
    // For the value and the position behind the last one.
    luaL_checkstack(lua, 2, "too many results");
    const char* const at = data.data() + in.position;
    std::size_t size = format.size();
    switch (format.option()) {
      case 'x':
        break;
      case 'f':
        lua_pushnumber(lua, struct_float_at<float>(at, format));
        break;
      case 'd':
        lua_pushnumber(lua, struct_float_at<double>(at, format));
        break;
      case 'c':
        if (size == 0) {
          size = in.push_counted(lua_gettop(lua) - arguments);
        } else {
          lua_pushlstring(lua, at, size);
        }
        break;
      case 's':
        size = in.push_terminated();
        break;
      default:
        format.is_integer() ? lua_pushnumber(lua, struct_integer_at(at, format)) : format.apply();
    }
    in.position += size;
  }
  lua_pushinteger(lua, static_cast<lua_Integer>(in.position + 1));
  return lua_gettop(lua) - arguments;
}

int struct_size(lua_State* lua) {
  StructFormat format(lua);
  std::size_t position = 0;
  while (format.next(position)) {
    if (format.option() == 's') luaL_argerror(lua, 1, "option 's' has no fixed size");
    if (format.option() == 'c' && format.size() == 0) luaL_argerror(lua, 1, "option 'c0' has no fixed size");
    // Redis lets unknown letters and digits pass here.
    if (!is_format_letter(format.option()) && !is_digit(format.option())) format.apply();
    position += format.padding() + format.size();
  }
  lua_pushinteger(lua, static_cast<lua_Integer>(position));
  return 1;
}

}  // namespace

void push_struct_library(lua_State* lua) {
  constexpr luaL_Reg kFunctions[] = {
      {"pack", struct_pack}, {"unpack", struct_unpack}, {"size", struct_size}, {nullptr, nullptr}};
  lua_createtable(lua, 0, 3);
  luaL_register(lua, nullptr, kFunctions);
}

}  // namespace ringhold::lua
