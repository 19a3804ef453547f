// Debian's Lua refuses `[[` inside a long string or comment that begins with `[[`, where Redis's takes it as
// text. It has no such objection inside `[=[ … ]=]`.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace ringhold::lua {

// The same program, on the same lines, in which those strings and comments have brackets of a higher level.
// Nullopt if there are none.
std::optional<std::string> with_higher_brackets(std::string_view source);

}  // namespace ringhold::lua
