#include "dataserver/lua/msgpack_packer.h"

#include <algorithm>
#include <bit>
#include <climits>
#include <cmath>
#include <cstddef>
#include <cstdint>

#include "dataserver/lua/lua_text.h"
#include "dataserver/lua/msgpack_cost.h"
#include "dataserver/lua/text_buffer.h"

namespace ringhold::lua {
namespace {

// A table in as many others becomes nil.
constexpr int kTablesAroundMax = 16;

// The types of the things that have a length: with the length in the type itself, in 1, 2 and 4 bytes.
struct LengthTypes {
  unsigned char fixed;
  std::size_t fixed_max;
  unsigned char one_byte;  // 0: there is none
  unsigned char two_bytes;
  unsigned char four_bytes;
};
constexpr LengthTypes kStringTypes{
    .fixed = 0xa0, .fixed_max = 31, .one_byte = 0xd9, .two_bytes = 0xda, .four_bytes = 0xdb};
constexpr LengthTypes kArrayTypes{
    .fixed = 0x90, .fixed_max = 15, .one_byte = 0, .two_bytes = 0xdc, .four_bytes = 0xdd};
constexpr LengthTypes kMapTypes{
    .fixed = 0x80, .fixed_max = 15, .one_byte = 0, .two_bytes = 0xde, .four_bytes = 0xdf};

class MsgpackPacker {
 public:
  MsgpackPacker(lua_State* lua, StepBudget* budget)
      : lua_(lua), budget_(budget), out_(lua, TextBuffer::MemoryError::kWithLine) {}

  // Packs the value on top of the stack and pops it.
  void pack(int tables_around) {
    switch (lua_type(lua_, -1)) {
      case LUA_TSTRING:
        pack_string();
        break;
      case LUA_TBOOLEAN:
        add(lua_toboolean(lua_, -1) != 0 ? 0xc3 : 0xc2);
        break;
      case LUA_TNUMBER:
        pack_number(lua_tonumber(lua_, -1));
        break;
      case LUA_TTABLE:
        if (tables_around < kTablesAroundMax) {
          pack_table(tables_around + 1);
          break;
        }
        [[fallthrough]];
      default:
        add(0xc0);
    }
    spend_on_msgpack(budget_, 0);
    lua_pop(lua_, 1);
  }

  void push_result() const { out_.push_result(); }

 private:
  // A byte that says what follows, then the lowest `size` bytes of `value`, the highest first.
  void add(unsigned char type, std::uint64_t value = 0, std::size_t size = 0) {
    char bytes[9] = {static_cast<char>(type)};
    for (std::size_t i = 0; i < size; ++i) bytes[size - i] = static_cast<char>((value >> (8 * i)) & 0xff);
    out_.append({bytes, size + 1});
  }

  void pack_length(const LengthTypes& types, std::size_t length) {
    if (length <= types.fixed_max) {
      add(static_cast<unsigned char>(types.fixed | length));
    } else if (length <= UINT8_MAX && types.one_byte != 0) {
      add(types.one_byte, length, 1);
    } else if (length <= UINT16_MAX) {
      add(types.two_bytes, length, 2);
    } else if (length <= UINT32_MAX) {
      add(types.four_bytes, length, 4);
    } else {
      luaL_error(lua_, "too long for MessagePack");
    }
  }

  void pack_string() {
    const std::string_view text = text_at(lua_, -1);
    spend_on_msgpack(budget_, text.size());
    pack_length(kStringTypes, text.size());
    out_.append(text);
  }

  void pack_number(lua_Number number) {
    constexpr lua_Number kTwoTo63 = 9223372036854775808.0;
    if (number >= -kTwoTo63 && number < kTwoTo63 && number == std::trunc(number)) {
      pack_integer(static_cast<std::int64_t>(number));
    } else if (const auto rounded = static_cast<float>(number); rounded == number) {
      add(0xca, std::bit_cast<std::uint32_t>(rounded), 4);
    } else {
      add(0xcb, std::bit_cast<std::uint64_t>(number), 8);
    }
  }

  void pack_integer(std::int64_t number) {
    const auto bits = static_cast<std::uint64_t>(number);
    if (number >= -32 && number <= 127) {
      add(static_cast<unsigned char>(bits & 0xff));
    } else if (number >= 0) {
      if (number <= UINT8_MAX) return add(0xcc, bits, 1);
      if (number <= UINT16_MAX) return add(0xcd, bits, 2);
      if (number <= UINT32_MAX) return add(0xce, bits, 4);
      add(0xcf, bits, 8);
    } else {
      if (number >= INT8_MIN) return add(0xd0, bits, 1);
      if (number >= INT16_MIN) return add(0xd1, bits, 2);
      if (number >= INT32_MIN) return add(0xd2, bits, 4);
      add(0xd3, bits, 8);
    }
  }

  void pack_table(int depth) {
    // For a key, its value and the key once more.
    luaL_checkstack(lua_, 3, "in function mp_encode_lua_table");
    std::size_t size = 0;
    if (is_array(&size)) {
      pack_length(kArrayTypes, size);
      for (std::size_t i = 1; i <= size; ++i) {
        lua_rawgeti(lua_, -1, static_cast<int>(i));
        pack(depth);
      }
    } else {
      pack_length(kMapTypes, size);
      lua_pushnil(lua_);
      while (lua_next(lua_, -2) != 0) {
        lua_pushvalue(lua_, -2);
        pack(depth);
        pack(depth);
      }
    }
  }

  // Whether the keys are 1 to n. Counts them in any case.
  bool is_array(std::size_t* size) {
    lua_Number key_max = 0;
    bool all_indexes = true;
    lua_pushnil(lua_);
    while (lua_next(lua_, -2) != 0) {
      lua_pop(lua_, 1);
      ++*size;
      if (!all_indexes) continue;
      const lua_Number key = lua_type(lua_, -1) == LUA_TNUMBER ? lua_tonumber(lua_, -1) : 0;
      all_indexes = key > 0 && key <= INT_MAX && key == std::trunc(key);
      key_max = std::max(key_max, key);
    }
    return all_indexes && key_max == static_cast<lua_Number>(*size);
  }

  lua_State* const lua_;
  StepBudget* const budget_;
  TextBuffer out_;
};

}  // namespace

void pack_msgpack(lua_State* lua, int count, StepBudget* budget) {
  MsgpackPacker packer(lua, budget);
  for (int i = 1; i <= count; ++i) {
    lua_pushvalue(lua, i);
    packer.pack(0);
  }
  packer.push_result();
}

}  // namespace ringhold::lua
