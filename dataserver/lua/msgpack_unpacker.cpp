#include "dataserver/lua/msgpack_unpacker.h"

#include <bit>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "dataserver/lua/lua_text.h"
#include "dataserver/lua/msgpack_cost.h"

namespace ringhold::lua {
namespace {

// Reads values and pushes them. Every element of an array or a map takes a byte at least, so an announced
// length reserves nothing. Lua's stack limits how deep tables nest, to about 4,000; the C++ stack has no part
// in it.
class MsgpackUnpacker {
 public:
  MsgpackUnpacker(lua_State* lua, std::string_view input, StepBudget* budget)
      : lua_(lua), rest_(input), budget_(budget) {}

  std::string_view rest() const { return rest_; }

  void unpack() {
    do {
      const std::size_t open = open_.size();
      read();
      if (open_.size() == open) store();
    } while (!open_.empty());
  }

 private:
  // A table that waits for values. It is on the stack, with the next key behind it as soon as that is known.
  struct OpenTable {
    bool is_map;
    bool key_is_next;
    std::size_t index;
    std::size_t size;
  };

  // Pushes one value. Of an array or a map with something in it, that is only an open table.
  void read() {
    const std::uint64_t type = take_number(1);
    luaL_checkstack(lua_, 1, "too many return values at once; use unpack_one or unpack_limit instead.");
    spend_on_msgpack(budget_, 0);
    if (type <= 0x7f) return push_integer(type);
    if (type <= 0x8f) return unpack_map(type & 0x0f);
    if (type <= 0x9f) return unpack_array(type & 0x0f);
    if (type <= 0xbf) return unpack_string(type & 0x1f);
    if (type >= 0xe0) return push_integer(static_cast<std::int8_t>(type));
    switch (type) {
      case 0xc0:
        return lua_pushnil(lua_);
      case 0xc2:
      case 0xc3:
        return lua_pushboolean(lua_, type == 0xc3 ? 1 : 0);
      case 0xca:
        return lua_pushnumber(lua_, std::bit_cast<float>(static_cast<std::uint32_t>(take_number(4))));
      case 0xcb:
        return lua_pushnumber(lua_, std::bit_cast<double>(take_number(8)));
      case 0xcc:
        return push_integer(take_number(1));
      case 0xcd:
        return push_integer(take_number(2));
      case 0xce:
        return push_integer(take_number(4));
      case 0xcf:  // Redis takes an unsigned number for a signed one, too.
      case 0xd3:
        return push_integer(take_number(8));
      case 0xd0:
        return push_integer(static_cast<std::int8_t>(take_number(1)));
      case 0xd1:
        return push_integer(static_cast<std::int16_t>(take_number(2)));
      case 0xd2:
        return push_integer(static_cast<std::int32_t>(take_number(4)));
      case 0xd9:
        return unpack_string(take_number(1));
      case 0xda:
        return unpack_string(take_number(2));
      case 0xdb:
        return unpack_string(take_number(4));
      case 0xdc:
        return unpack_array(take_number(2));
      case 0xdd:
        return unpack_array(take_number(4));
      case 0xde:
        return unpack_map(take_number(2));
      case 0xdf:
        return unpack_map(take_number(4));
      default:
        luaL_error(lua_, "Bad data format in input.");
    }
  }

  // Puts the value on top of the stack where it belongs, and with it each table that it completes.
  void store() {
    while (!open_.empty()) {
      OpenTable& table = open_.back();
      if (table.key_is_next) {
        table.key_is_next = false;
        return;
      }
      lua_rawset(lua_, -3);
      if (table.index < table.size) return expect_next(table);
      open_.pop_back();
    }
  }

  void expect_next(OpenTable& table) {
    ++table.index;
    table.key_is_next = table.is_map;
    if (!table.is_map) push_integer(table.index);
  }

  std::string_view take(std::size_t size) {
    if (size > rest_.size()) luaL_error(lua_, "Missing bytes in input.");
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return taken;
  }

  // The highest byte comes first.
  std::uint64_t take_number(std::size_t size) {
    std::uint64_t number = 0;
    for (const char c : take(size)) number = (number << 8) | static_cast<unsigned char>(c);
    return number;
  }

  template <typename Integer>
  void push_integer(Integer number) {
    lua_pushnumber(lua_, static_cast<lua_Number>(static_cast<std::int64_t>(number)));
  }

  void unpack_string(std::size_t length) {
    const std::string_view text = take(length);
    spend_on_msgpack(budget_, length);
    push_text(lua_, text);
  }

  void unpack_array(std::size_t size) {
    lua_newtable(lua_);
    luaL_checkstack(lua_, 1, "in function mp_decode_to_lua_array");
    open(false, size);
  }

  void unpack_map(std::size_t size) {
    lua_newtable(lua_);
    open(true, size);
  }

  void open(bool is_map, std::size_t size) {
    if (size == 0) return;
    open_.push_back({.is_map = is_map, .key_is_next = false, .index = 0, .size = size});
    expect_next(open_.back());
  }

  lua_State* const lua_;
  std::string_view rest_;
  StepBudget* const budget_;
  std::vector<OpenTable> open_;
};

}  // namespace

int unpack_msgpack(lua_State* lua, std::string_view& input, int count_max, StepBudget* budget) {
  MsgpackUnpacker unpacker(lua, input, budget);
  int count = 0;
  for (; !unpacker.rest().empty() && count < count_max; ++count) unpacker.unpack();
  input = unpacker.rest();
  return count;
}

}  // namespace ringhold::lua
