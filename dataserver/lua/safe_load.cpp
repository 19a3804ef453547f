#include "dataserver/lua/safe_load.h"

#include "dataserver/lua/long_brackets.h"
#include "dataserver/lua/lua_text.h"
#include "dataserver/lua/spending.h"
#include "dataserver/lua/text_buffer.h"

namespace ringhold::lua {
namespace {

// Four times the largest command.
constexpr std::size_t kSourceBytesMax = std::size_t{64} << 20;

constexpr std::size_t kPieceBytes = 4096;
constexpr std::size_t kParsedBytesPerStep = 4;

// Hands a text to the parser piece by piece.
struct Source {
  StepBudget& budget;
  std::string_view rest;
  bool has_begun = false;
  bool is_ended = false;  // the script has to end: not from within the parser
};

const char* read_piece(lua_State* /*lua*/, void* data, std::size_t* size) {
  Source& source = *static_cast<Source*>(data);
  if (!source.has_begun) {
    // Lua knows bytecode by the first byte. Behind a space it is a text with a syntax error.
    source.has_begun = true;
    *size = 1;
    return " ";
  }
  const std::string_view piece = source.rest.substr(0, kPieceBytes);
  source.rest.remove_prefix(piece.size());
  try {
    source.budget.spend(piece.size() / kParsedBytesPerStep);
  } catch (const ScriptEnded&) {
    source.is_ended = true;
    return nullptr;
  }
  *size = piece.size();
  return piece.empty() ? nullptr : piece.data();
}

int return_loaded(lua_State* lua, int status) {
  if (status == 0) return 1;
  lua_pushnil(lua);
  lua_insert(lua, -2);
  return 2;
}

// Appends what load's first argument returns until that is nil or empty. False: its error is pushed.
bool read_all(lua_State* lua, TextBuffer& text) {
  while (text.size() <= kSourceBytesMax) {
    lua_pushvalue(lua, 1);
    if (lua_pcall(lua, 0, 1, 0) != 0) return false;
    if (lua_isnil(lua, -1)) return true;
    if (lua_isstring(lua, -1) == 0) {
      luaL_where(lua, 1);
      lua_pushliteral(lua, "reader function must return a string");
      lua_concat(lua, 2);
      return false;
    }
    const std::string_view piece = text_at(lua, -1);
    if (piece.empty()) return true;
    text.append(piece);
    spend_all(budget_of(lua), 1 + piece.size() / kCopiedBytesPerStep);
    lua_pop(lua, 1);
  }
  return true;
}

// Lua's own calls the function while it parses. That takes more than a kilobyte of the C stack for each load
// within a load, and lets a script collect garbage from under the parser.
int load(lua_State* lua) {
  const char* name = luaL_optstring(lua, 2, "=(load)");
  luaL_checktype(lua, 1, LUA_TFUNCTION);
  lua_settop(lua, 2);
  TextBuffer text(lua);
  const bool is_read = read_all(lua, text);
  return return_loaded(lua, is_read ? load_text(lua, text.text(), name, budget_of(lua)) : LUA_ERRRUN);
}

int loadstring(lua_State* lua) {
  const std::string_view text = check_text(lua, 1);
  const char* name = luaL_optstring(lua, 2, text.data());
  return return_loaded(lua, load_text(lua, text, name, budget_of(lua)));
}

}  // namespace

int load_text(lua_State* lua, std::string_view text, const char* name, StepBudget& budget) {
  if (text.size() > kSourceBytesMax) {
    lua_pushliteral(lua, "chunk is too long");
    return LUA_ERRSYNTAX;
  }
  // Strings are unique in Lua: this is the one that the parser uses.
  lua_pushstring(lua, name);
  const std::optional<std::string> rewritten = with_higher_brackets(text);
  Source source{.budget = budget, .rest = rewritten ? std::string_view(*rewritten) : text};
  const int status = lua_load(lua, read_piece, &source, name);
  lua_remove(lua, -2);
  if (source.is_ended) throw ScriptEnded();
  return status;
}

void replace_load_functions(lua_State* lua, StepBudget& budget) {
  replace_function<load>(lua, "load", budget);
  replace_function<loadstring>(lua, "loadstring", budget);
}

}  // namespace ringhold::lua
