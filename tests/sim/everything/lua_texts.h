// The scripts and functions of the scenario `everything`. All do the same: they execute the commands in their
// arguments, and return a version and each command's reply.
//
//   arguments   bytes of garbage to make first | for each command: the number of its words, the words
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <string>
#include <string_view>

namespace ringhold::sim {

inline constexpr std::uint64_t kLitterBytesMax = std::uint64_t{4} << 20U;

inline constexpr std::string_view kLuaRun = R"(
local function run(version, args)
  local litter
  for i = 1, tonumber(args[1]) / 80 do litter = {litter} end
  local replies, at = {version}, 2
  while at <= #args do
    local words = tonumber(args[at])
    replies[#replies + 1] = redis.pcall(unpack(args, at + 1, at + words))
    at = at + words + 1
  end
  return replies
end
)";

// Returns its arguments, after they have passed through Lua's libraries and back.
inline constexpr std::string_view kLuaDetour = R"(
local function detour(args)
  local order, back = {}, {}
  for i, word in ipairs(cjson.decode(cjson.encode((cmsgpack.unpack(cmsgpack.pack(args)))))) do
    local escaped = word:gsub('[%c%%]', function(c) return ('%%%02x'):format(c:byte()) end)
    table.insert(order, struct.pack('>I4I4c0', i, #escaped, escaped))
  end
  table.sort(order, function(a, b) return struct.unpack('>I4', a) > struct.unpack('>I4', b) end)
  while #order > 0 do
    local i, escaped = struct.unpack('>I4I4c0', table.remove(order))
    back[i] = escaped:gsub('%%(%x%x)', function(hex) return string.char(tonumber(hex, 16)) end)
  end
  return back
end
)";

// Its version is 0. Each `variant` has another SHA-1.
inline std::string script_text(std::uint64_t variant, bool uses_libraries = false) {
  if (uses_libraries)
    return fmt::format("-- {}{}{}return run(0, detour(ARGV))", variant, kLuaRun, kLuaDetour);
  return fmt::format("-- {}{}return run(0, ARGV)", variant, kLuaRun);
}

inline std::string function_name(std::string_view library, bool is_read_only) {
  return fmt::format("{}_{}", library, is_read_only ? "read" : "write");
}

inline std::string library_code(std::string_view library, std::int64_t version) {
  return fmt::format(
      "#!lua name={}{}local function call(keys, args) return run({}, args) end\n"
      "redis.register_function('{}', call)\n"
      "redis.register_function{{function_name='{}', callback=call, flags={{'no-writes'}}}}",
      library, kLuaRun, version, function_name(library, false), function_name(library, true));
}

}  // namespace ringhold::sim
