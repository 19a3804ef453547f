#include "transfer/export/library_fit.h"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>
#include <memory>
#include <string>

#include "dataserver/lua/lua_api.h"

namespace ringhold::transfer {

namespace {

// Returns true if the library refers to the global variable `name`, and not merely to a local variable, a field or a text of
// that name. Lua's compiler decides: the library becomes the body of a function below a local variable of that name, which the
// function then captures. The library is never run.
bool refers_to_global(std::string_view code, std::string_view name) {
  if (code.find(name) == std::string_view::npos) return false;
  const std::string_view body = code.substr(std::min(code.find('\n'), code.size()));
  const std::unique_ptr<lua_State, void (*)(lua_State*)> state(luaL_newstate(), lua_close);
  lua_State* const lua = state.get();
  // Only a body that compiles by itself stays within the function.
  if (lua == nullptr || luaL_loadbuffer(lua, body.data(), body.size(), "library") != 0) return true;
  const std::string wrapped = fmt::format("local {} return function(...) {}\nend", name, body);
  if (luaL_loadbuffer(lua, wrapped.data(), wrapped.size(), "library") != 0 || lua_pcall(lua, 0, 1, 0) != 0)
    return true;
  return lua_getupvalue(lua, -1, 1) != nullptr;
}

// Removes the tokens, and the blanks before each, from the beginning of `text`. Returns false if they are not there.
bool take_tokens(std::string_view& text, std::initializer_list<std::string_view> tokens) {
  std::string_view rest = text;
  for (const std::string_view token : tokens) {
    rest.remove_prefix(std::min(rest.find_first_not_of(" \t\r\n"), rest.size()));
    if (!rest.starts_with(token)) return false;
    rest.remove_prefix(token.size());
  }
  text = rest;
  return true;
}

// Like refers_to_global(), but it also finds `_G.name` and `_G['name']`. These are replaced with a variable, so that the
// compiler again tells code from comments and texts. `rawget(_G, 'name')` does not count, because it works on every server.
bool needs_global(std::string_view code, std::string_view name) {
  if (refers_to_global(code, name)) return true;
  constexpr std::string_view kTable = "_G";
  constexpr std::string_view kStandIn = "ringhold_indexed_global";
  std::string rewritten;
  std::string_view rest = code;
  for (std::size_t at = rest.find(kTable); at != std::string_view::npos; at = rest.find(kTable)) {
    rewritten += rest.substr(0, at);
    rest.remove_prefix(at + kTable.size());
    const bool is_dotted = take_tokens(rest, {".", name});
    const bool is_indexed = !is_dotted && (take_tokens(rest, {"[", "'", name, "'", "]"}) ||
                                           take_tokens(rest, {"[", "\"", name, "\"", "]"}));
    rewritten.append(is_dotted || is_indexed ? kStandIn : kTable).append(is_indexed ? " " : "");
  }
  return refers_to_global(rewritten.append(rest), kStandIn) && refers_to_global(code, kTable);
}

}  // namespace

std::optional<Misfit> library_misfit(std::string_view code, const LuaGlobals& globals) {
  if (!globals.has_server && needs_global(code, "server"))
    return Misfit{IncompatibilityKind::kFunction, "it uses the variable `server`, which only Valkey has",
                  "write `redis` in place of `server` and load the library again, use Valkey (for a file, "
                  "say --format valkey)"};
  if (!globals.has_os && needs_global(code, "os"))
    return Misfit{IncompatibilityKind::kFunction, "it uses the variable `os`, which older servers lack",
                  "use Redis 7.4 or Valkey 8 (for a file, say --format redis or --format valkey)"};
  return std::nullopt;
}

}  // namespace ringhold::transfer
