#include "dataserver/lua/bit_library.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <iterator>
#include <string>
#include <string_view>

#include "dataserver/lua/lua_text.h"

namespace ringhold::lua {
namespace {

// Rounds a number and returns its lowest 32 bits: those of the fraction after adding 1.5 * 2^52.
std::uint32_t bits_at(lua_State* lua, int argument) {
  return static_cast<std::uint32_t>(std::bit_cast<std::uint64_t>(luaL_checknumber(lua, argument) + 0x1.8p52));
}

// All results are signed.
int return_bits(lua_State* lua, std::uint32_t bits) {
  lua_pushnumber(lua, static_cast<std::int32_t>(bits));
  return 1;
}

// If several arguments are not numbers, this order names the same one as Redis.
template <typename Operation>
int combine_bits(lua_State* lua) {
  std::uint32_t bits = bits_at(lua, 1);
  for (int argument = lua_gettop(lua); argument > 1; --argument)
    bits = Operation()(bits, bits_at(lua, argument));
  return return_bits(lua, bits);
}

template <typename Shift>
int shift_bits(lua_State* lua, Shift shift) {
  const std::uint32_t bits = bits_at(lua, 1);
  return return_bits(lua, static_cast<std::uint32_t>(shift(bits, static_cast<int>(bits_at(lua, 2) % 32))));
}

int bit_lshift(lua_State* lua) {
  return shift_bits(lua, [](std::uint32_t bits, int count) { return bits << count; });
}

int bit_rshift(lua_State* lua) {
  return shift_bits(lua, [](std::uint32_t bits, int count) { return bits >> count; });
}

int bit_arshift(lua_State* lua) {
  return shift_bits(lua,
                    [](std::uint32_t bits, int count) { return static_cast<std::int32_t>(bits) >> count; });
}

// The second argument is the number of digits, at most 8. A negative one asks for upper case.
int bit_tohex(lua_State* lua) {
  const std::uint32_t bits = bits_at(lua, 1);
  const int digits = lua_isnone(lua, 2) ? 8 : std::clamp(static_cast<std::int32_t>(bits_at(lua, 2)), -8, 8);
  const std::string all = digits < 0 ? fmt::format("{:08X}", bits) : fmt::format("{:08x}", bits);
  push_text(lua, std::string_view(all).substr(static_cast<std::size_t>(8 - std::abs(digits))));
  return 1;
}

constexpr luaL_Reg kBitFunctions[] = {
    {"tobit", [](lua_State* lua) { return return_bits(lua, bits_at(lua, 1)); }},
    {"bnot", [](lua_State* lua) { return return_bits(lua, ~bits_at(lua, 1)); }},
    {"band", combine_bits<std::bit_and<>>},
    {"bor", combine_bits<std::bit_or<>>},
    {"bxor", combine_bits<std::bit_xor<>>},
    {"lshift", bit_lshift},
    {"rshift", bit_rshift},
    {"arshift", bit_arshift},
    {"rol", [](lua_State* lua) { return shift_bits(lua, std::rotl<std::uint32_t>); }},
    {"ror", [](lua_State* lua) { return shift_bits(lua, std::rotr<std::uint32_t>); }},
    {"bswap", [](lua_State* lua) { return return_bits(lua, __builtin_bswap32(bits_at(lua, 1))); }},
    {"tohex", bit_tohex},
    {nullptr, nullptr}};

}  // namespace

void push_bit_library(lua_State* lua) {
  lua_createtable(lua, 0, std::size(kBitFunctions) - 1);
  luaL_register(lua, nullptr, kBitFunctions);
}

}  // namespace ringhold::lua
