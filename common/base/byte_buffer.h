// ByteBuffer: a growable run of bytes that is filled at the end and consumed at the front.
//
// Every stream has one for input and one for output. Views into it are valid until the next call of a
// non-const member. It belongs to one loop. Consumed space is reclaimed when the buffer runs empty or has to
// grow, so appending and consuming are amortised O(1) per byte. A large one (limits::kLargeBytesMin) consists
// of pages: it grows without being copied, and its memory can be handed on.
#pragma once

#include <cstddef>
#include <string_view>

#include "common/base/large_bytes.h"

namespace ringhold {

class ByteBuffer {
 public:
  ByteBuffer() = default;
  ~ByteBuffer();
  ByteBuffer(ByteBuffer&& other) noexcept;
  ByteBuffer& operator=(ByteBuffer&& other) noexcept;
  ByteBuffer(const ByteBuffer&) = delete;
  ByteBuffer& operator=(const ByteBuffer&) = delete;

  std::string_view view() const { return {data_ + begin_, end_ - begin_}; }
  std::size_t size() const { return end_ - begin_; }
  bool empty() const { return begin_ == end_; }
  std::size_t capacity() const { return capacity_; }
  // Changes whenever content leaves at the front. While it stays the same, offsets keep their meaning.
  std::size_t generation() const { return generation_; }

  void append(std::string_view bytes) {
    if (bytes.empty()) return;  // its data may be null, which memcpy must not see
    char* at = prepare(bytes.size());
    __builtin_memcpy(at, bytes.data(), bytes.size());
    end_ += bytes.size();
  }
  void push_back(char byte) {
    *prepare(1) = byte;
    ++end_;
  }

  // At least `n` writable bytes at the end; commit(m) with m <= n makes the first m of them content.
  char* prepare(std::size_t n) {
    if (capacity_ - end_ < n) [[unlikely]]
      grow(n);
    return data_ + end_;
  }
  void commit(std::size_t n) { end_ += n; }
  // Writable bytes at the end without growing.
  std::size_t room() const { return capacity_ - end_; }

  // Drops the first `n` bytes. Their memory is freed only if capacity() falls. Precondition: n <= size().
  void consume(std::size_t n) {
    ++generation_;
    begin_ += n;
    if (begin_ == end_) begin_ = end_ = 0;
    if (begin_ >= limits::kConsumedBytesMax) [[unlikely]]
      give_back_front();
  }
  // Content from byte `offset` on, to be overwritten in place. Precondition: offset <= size().
  char* data_at(std::size_t offset) { return data_ + begin_ + offset; }
  void clear() {
    ++generation_;
    begin_ = end_ = 0;
  }
  // Cuts the content back to its first `n` bytes. Precondition: n <= size().
  void truncate(std::size_t n) { end_ = begin_ + n; }

  // Moves the memory that contains `part`, a view into the content, out of the buffer, so that a large value
  // need not be copied. This happens only if the part is large and most of the content before byte `rest`,
  // which comes after it. The buffer then keeps only the content from `rest` on, at a new place; other
  // content before `rest` remains readable until the result grows or is destroyed. Otherwise the result is
  // empty, and the buffer is unchanged.
  LargeBytes take(std::string_view part, std::size_t rest);

  // Frees the memory if the buffer is empty, so that idle connections need none.
  void release_if_empty();

 private:
  void grow(std::size_t n);
  void grow_pages(std::size_t n);
  void give_back_front();
  bool move_rest(std::size_t at, ByteBuffer& rest);
  void release();

  char* data_ = nullptr;
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
  std::size_t capacity_ = 0;
  std::size_t generation_ = 0;
};

}  // namespace ringhold
