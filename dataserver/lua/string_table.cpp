#include "dataserver/lua/string_table.h"
#include "dataserver/lua/lua_text.h"

#include <xxhash.h>

#include <cstddef>
#include <cstdint>
#include <limits>
#include <new>
#include <string_view>

static_assert(std::string_view(LUA_RELEASE) == "Lua 5.1.5");

// These are functions of the Lua library that its public headers do not declare.
// NOLINTBEGIN(readability-identifier-naming)
void* luaM_realloc_(lua_State* lua, void* block, std::size_t old_bytes, std::size_t bytes);
void luaS_resize(lua_State* lua, int buckets);
// NOLINTEND(readability-identifier-naming)

namespace ringhold::lua {

namespace {

// The header that precedes the bytes of a string (TString in Lua).
struct alignas(double) InternedString {
  InternedString* next;  // The next string in the same bucket.
  std::uint8_t type;
  std::uint8_t colour;
  std::uint8_t keyword;
  std::uint32_t hash;
  std::size_t size;

  char* bytes() { return reinterpret_cast<char*>(this + 1); }
};

// The first fields of the state that all coroutines share (global_State in Lua).
struct SharedState {
  InternedString** buckets;
  std::uint32_t strings;
  int bucket_count;  // Always a power of two.
  lua_Alloc allocate;
  void* allocator;
  std::uint8_t white;
};

// The first fields of a lua_State.
struct CoroutineState {
  void* next;
  std::uint8_t type;
  std::uint8_t colour;
  std::uint8_t status;
  void* top;
  void* base;
  SharedState* shared;
};

// The garbage collector alternates between two white colours. The current white marks new objects, and the
// other white marks objects that are about to be freed.
constexpr std::uint8_t kBothWhites = 3;
// Strings up to this size get the same hash as in Redis 7.0, so `pairs` and `cjson.encode` visit such keys in
// the same order as in Redis. That hash takes a nanosecond per byte, so longer strings use a faster hash.
constexpr std::size_t kRedisHashBytesMax = 128;

SharedState& shared_state(lua_State* lua) {
  return *reinterpret_cast<CoroutineState*>(lua)->shared;
}

std::uint32_t hash_of_string(std::string_view text) {
  if (text.size() > kRedisHashBytesMax)
    return static_cast<std::uint32_t>(XXH3_64bits(text.data(), text.size()));
  auto hash = static_cast<std::uint32_t>(text.size());
  for (auto letter = text.rbegin(); letter != text.rend(); ++letter)
    hash ^= hash * 32 + hash / 4 + static_cast<unsigned char>(*letter);
  return hash;
}

InternedString*& bucket_of(SharedState& state, std::uint32_t hash) {
  return state.buckets[hash & static_cast<std::uint32_t>(state.bucket_count - 1)];
}

}  // namespace

// Replaces luaS_newlstr. Raises a Lua error if there is no memory.
void* intern_string(lua_State* lua, const char* bytes,
                    std::size_t size) asm("__wrap_" RINGHOLD_LUA_NEW_STRING);

void* intern_string(lua_State* lua, const char* bytes, std::size_t size) {
  SharedState& state = shared_state(lua);
  const std::string_view text(bytes, size);
  const std::uint32_t hash = hash_of_string(text);
  const auto white = static_cast<std::uint8_t>(state.white & kBothWhites);
  InternedString*& bucket = bucket_of(state, hash);
  for (InternedString* known = bucket; known != nullptr; known = known->next) {
    if (known->hash != hash || std::string_view(known->bytes(), known->size) != text) continue;
    const bool is_about_to_be_freed = (known->colour & (white ^ kBothWhites)) != 0;
    if (is_about_to_be_freed) known->colour ^= kBothWhites;
    return known;
  }
  auto* const added = new (luaM_realloc_(lua, nullptr, 0, sizeof(InternedString) + size + 1)) InternedString{
      .next = bucket, .type = LUA_TSTRING, .colour = white, .keyword = 0, .hash = hash, .size = size};
  added->bytes()[text.copy(added->bytes(), size)] = '\0';
  bucket = added;
  const bool is_crowded = ++state.strings > static_cast<std::uint32_t>(state.bucket_count);
  if (is_crowded && state.bucket_count < std::numeric_limits<int>::max() / 2)
    luaS_resize(lua, state.bucket_count * 2);
  return added;
}

bool has_expected_layout(lua_State* lua) {
  void* allocator = nullptr;
  const lua_Alloc allocate = lua_getallocf(lua, &allocator);
  if (shared_state(lua).allocate != allocate || shared_state(lua).allocator != allocator) return false;
  constexpr std::string_view kSample = "sample";
  push_text(lua, kSample);
  const bool is_same = text_at(lua, -1) == kSample;
  lua_pop(lua, 1);
  return is_same;
}

}  // namespace ringhold::lua
