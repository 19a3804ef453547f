#include "dataserver/lua/string_patterns.h"

#include <algorithm>
#include <cstring>
#include <memory>
#include <optional>
#include <string_view>

#include "dataserver/lua/lua_text.h"
#include "dataserver/lua/pattern_match.h"
#include "dataserver/lua/spending.h"
#include "dataserver/lua/text_buffer.h"

namespace ringhold::lua {
namespace {

// Looking for a text takes from half a nanosecond to six for each byte.
constexpr std::size_t kSearchedBytesPerStep = 64;

// Of a template that is all escapes.
constexpr std::size_t kTemplateBytesPerStep = 32;

// So many bytes are looked through at once, before others have their turn.
constexpr std::size_t kSearchBytes = 65'536;

void push_paid_text(lua_State* lua, StepBudget& budget, std::string_view text) {
  spend_all(budget, text.size() / kCopiedBytesPerStep);
  push_text(lua, text);
}

// A match: where it is, and what its parentheses have.
class Match {
 public:
  Match(const PatternMatcher& matcher, std::string_view text, const char* start, const char* end)
      : matcher_(matcher), text_(text), whole_(start, static_cast<std::size_t>(end - start)) {}

  std::string_view whole() const { return whole_; }

  void push_capture(lua_State* lua, StepBudget& budget, int index) const {
    budget.spend(1);
    const PatternMatcher::Capture capture = matcher_.capture(index, whole_);
    if (capture.is_position()) {
      lua_pushinteger(lua, capture.start - text_.data() + 1);
    } else {
      push_paid_text(lua, budget, capture.text());
    }
  }

  int push_captures(lua_State* lua, StepBudget& budget, int count) const {
    luaL_checkstack(lua, count, "too many captures");
    for (int i = 0; i < count; ++i) push_capture(lua, budget, i);
    return count;
  }

  // The whole match if the pattern has no captures.
  int push_captures(lua_State* lua, StepBudget& budget) const {
    return push_captures(lua, budget, std::max(matcher_.capture_count(), 1));
  }

 private:
  const PatternMatcher& matcher_;
  std::string_view text_;
  std::string_view whole_;
};

// Offset of `wanted` in the text, in time that is linear in the lengths of both.
std::optional<std::size_t> find_plain(std::string_view text, std::string_view wanted, StepBudget& budget) {
  const std::size_t stride = std::max(kSearchBytes, wanted.size());
  for (std::size_t at = 0; text.size() - at >= wanted.size(); at += stride) {
    const std::string_view part = text.substr(at, stride + wanted.size() - 1);
    spend_all(budget, part.size() / kSearchedBytesPerStep);
    const void* found = ::memmem(part.data(), part.size(), wanted.data(), wanted.size());
    if (found != nullptr) return static_cast<std::size_t>(static_cast<const char*>(found) - text.data());
    if (text.size() - at <= stride) break;
  }
  return std::nullopt;
}

// Where to begin, from the argument that says so: from 1 on, or backwards from -1 on.
std::size_t start_offset(lua_State* lua, int argument, std::size_t size) {
  const auto length = static_cast<lua_Integer>(size);
  const lua_Integer start = luaL_optinteger(lua, argument, 1);
  const lua_Integer offset = start < 0 ? start + length : start - 1;
  return static_cast<std::size_t>(std::clamp<lua_Integer>(offset, 0, length));
}

bool wants_plain_text(lua_State* lua, const char* pattern) {
  return lua_toboolean(lua, 4) != 0 || std::strpbrk(pattern, "^$*+?.([%-") == nullptr;
}

int find_or_match(lua_State* lua, bool is_find) {
  const std::string_view text = check_text(lua, 1);
  const std::string_view pattern = check_text(lua, 2);
  const std::size_t offset = start_offset(lua, 3, text.size());
  StepBudget& budget = budget_of(lua);
  if (is_find && wants_plain_text(lua, pattern.data())) {
    const std::optional<std::size_t> found = find_plain(text.substr(offset), pattern, budget);
    if (!found) {
      lua_pushnil(lua);
      return 1;
    }
    const std::size_t before = offset + *found;
    lua_pushinteger(lua, static_cast<lua_Integer>(before + 1));
    lua_pushinteger(lua, static_cast<lua_Integer>(before + pattern.size()));
    return 2;
  }
  const bool is_anchored = pattern.starts_with('^');
  PatternMatcher matcher(text, pattern.data() + (is_anchored ? 1 : 0), budget);
  const char* last = is_anchored ? text.data() + offset : text.data() + text.size();
  for (const char* at = text.data() + offset; at <= last; ++at) {
    const char* end = matcher.match(at);
    if (end == nullptr) continue;
    const Match match(matcher, text, at, end);
    if (!is_find) return match.push_captures(lua, budget);
    lua_pushinteger(lua, at - text.data() + 1);
    lua_pushinteger(lua, end - text.data());
    return match.push_captures(lua, budget, matcher.capture_count()) + 2;
  }
  lua_pushnil(lua);
  return 1;
}

int find(lua_State* lua) {
  return find_or_match(lua, true);
}

int match(lua_State* lua) {
  return find_or_match(lua, false);
}

// Upvalues: the budget, the text, the pattern, and the offset where to go on.
int next_match(lua_State* lua) {
  const std::string_view text = text_at(lua, lua_upvalueindex(2));
  const char* data = text.data();
  StepBudget& budget = budget_of(lua);
  PatternMatcher matcher(text, lua_tostring(lua, lua_upvalueindex(3)), budget);
  for (const char* at = data + lua_tointeger(lua, lua_upvalueindex(4)); at <= data + text.size(); ++at) {
    const char* end = matcher.match(at);
    if (end == nullptr) continue;
    lua_pushinteger(lua, end - data + (end == at ? 1 : 0));
    lua_replace(lua, lua_upvalueindex(4));
    return Match(matcher, text, at, end).push_captures(lua, budget);
  }
  return 0;
}

// Runs a function, and raises its PatternError as Lua's.
template <lua_CFunction function>
int raising_errors(lua_State* lua) {
  const char* message = nullptr;
  try {
    return function(lua);
  } catch (const PatternError& error) {
    message = error.message;
  }
  return luaL_error(lua, "%s", message);
}

int gmatch(lua_State* lua) {
  luaL_checkstring(lua, 1);
  luaL_checkstring(lua, 2);
  lua_settop(lua, 2);
  lua_pushvalue(lua, lua_upvalueindex(1));
  lua_insert(lua, 1);
  lua_pushinteger(lua, 0);
  lua_pushcclosure(lua, until_ended<raising_errors<next_match>>, 4);
  return 1;
}

// Appends gsub's third argument, a string, in which %1 stands for the first capture and %0 for the match.
void append_template(lua_State* lua, StepBudget& budget, TextBuffer& result, const Match& match) {
  std::size_t size = 0;
  const char* at = lua_tolstring(lua, 3, &size);
  const char* end = at + size;
  spend_all(budget, size / kTemplateBytesPerStep);
  while (at < end) {
    const char* escape = static_cast<const char*>(std::memchr(at, '%', static_cast<std::size_t>(end - at)));
    result.append({at, static_cast<std::size_t>((escape == nullptr ? end : escape) - at)});
    if (escape == nullptr) return;
    // A % at the end stands for the zero byte behind it.
    const char name = escape[1];
    if (name == '0') {
      result.append(match.whole());
    } else if (name >= '1' && name <= '9') {
      match.push_capture(lua, budget, name - '1');
      result.append(check_text(lua, -1));
      lua_pop(lua, 1);
    } else {
      result.append({escape + 1, 1});
    }
    at = escape + 2;
  }
}

// Appends what gsub's third argument, a function or a table, has for the match.
void append_value(lua_State* lua, StepBudget& budget, TextBuffer& result, const Match& match) {
  if (lua_isfunction(lua, 3)) {
    lua_pushvalue(lua, 3);
    lua_call(lua, match.push_captures(lua, budget), 1);
  } else {
    match.push_capture(lua, budget, 0);
    lua_gettable(lua, 3);
  }
  if (lua_toboolean(lua, -1) == 0) {
    result.append(match.whole());
  } else if (lua_isstring(lua, -1) != 0) {
    result.append(check_text(lua, -1));
  } else {
    luaL_error(lua, "invalid replacement value (a %s)", luaL_typename(lua, -1));
  }
  lua_pop(lua, 1);
}

int gsub(lua_State* lua) {
  const std::string_view text = check_text(lua, 1);
  const char* pattern = luaL_checkstring(lua, 2);
  const int type = lua_type(lua, 3);
  const int matches_max = luaL_optint(lua, 4, static_cast<int>(text.size() + 1));
  const bool is_template = type == LUA_TNUMBER || type == LUA_TSTRING;
  luaL_argcheck(lua, is_template || type == LUA_TFUNCTION || type == LUA_TTABLE, 3,
                "string/function/table expected");
  StepBudget& budget = budget_of(lua);
  const bool is_anchored = *pattern == '^';
  // On the heap: the functions that are called for matches may call gsub, 200 deep.
  const auto matcher = std::make_unique<PatternMatcher>(text, pattern + (is_anchored ? 1 : 0), budget);
  TextBuffer result(lua);
  const char* const text_end = text.data() + text.size();
  const char* copied = text.data();
  const char* at = text.data();
  int matches = 0;
  while (matches < matches_max) {
    const char* end = matcher->match(at);
    if (end != nullptr) {
      ++matches;
      const std::size_t size = result.size();
      result.append({copied, static_cast<std::size_t>(at - copied)});
      const Match match(*matcher, text, at, end);
      is_template ? append_template(lua, budget, result, match) : append_value(lua, budget, result, match);
      copied = end;
      spend_all(budget, 1 + (result.size() - size) / kCopiedBytesPerStep);
    }
    if (end != nullptr && end > at) {
      at = end;
    } else if (at < text_end) {
      ++at;
    } else {
      break;
    }
    if (is_anchored) break;
  }
  result.append({copied, static_cast<std::size_t>(text_end - copied)});
  result.push_result();
  lua_pushinteger(lua, matches);
  return 2;
}

}  // namespace

void replace_string_patterns(lua_State* lua, StepBudget& budget) {
  lua_getglobal(lua, "string");
  replace_function<raising_errors<find>>(lua, "find", budget);
  replace_function<raising_errors<match>>(lua, "match", budget);
  replace_function<gmatch>(lua, "gmatch", budget);
  replace_function<raising_errors<gsub>>(lua, "gsub", budget);
  lua_getfield(lua, -1, "gmatch");
  lua_setfield(lua, -2, "gfind");
  lua_pop(lua, 1);
}

}  // namespace ringhold::lua
