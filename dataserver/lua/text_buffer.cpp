#include "dataserver/lua/text_buffer.h"

#include <algorithm>
#include <cstring>

#include "common/base/check.h"

namespace ringhold::lua {

void TextBuffer::append(std::string_view text) {
  if (text.empty()) return;
  if (text.size() > capacity_ - size_) grow(size_ + text.size());
  INVARIANT(data_ != nullptr);
  std::memcpy(data_ + size_, text.data(), text.size());
  size_ += text.size();
}

void TextBuffer::grow(std::size_t size_min) {
  const std::size_t capacity = std::max({size_min, 2 * capacity_, std::size_t{256}});
  void* const data = allocate_(context_, data_, capacity_, capacity);
  if (data == nullptr) {
    // There is no room for this either, so it raises Lua's own error, for which there is no function.
    if (memory_error_ == MemoryError::kPlain) lua_newuserdata(lua_, capacity);
    luaL_error(lua_, "not enough memory");
  }
  data_ = static_cast<char*>(data);
  capacity_ = capacity;
}

}  // namespace ringhold::lua
