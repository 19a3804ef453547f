// Debian's Lua rejects `[[` inside a long string or comment that begins with `[[`, whereas the Lua in Redis
// treats it as text. Both accept `[[` inside `[=[ … ]=]`.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace ringhold::lua {

// Returns an equivalent program in which the affected strings and comments use brackets of a higher level.
// Line numbers do not change. Returns nullopt if nothing has to be rewritten.
std::optional<std::string> with_higher_brackets(std::string_view source);

}  // namespace ringhold::lua
