// OutputChain: the output of a stream that must be sent before the stream's output buffer. It is a list of
// texts that are shared with other streams, each preceded by bytes of this stream alone. It is a part of
// StreamCore.
#pragma once

#include <cstddef>
#include <list>
#include <string_view>
#include <utility>

#include "common/base/byte_buffer.h"
#include "common/reactor/buffer_memory.h"

namespace ringhold {

class OutputChain {
 public:
  bool empty() const { return size_ == 0; }
  std::size_t size() const { return size_; }
  // shared_bytes() is the unsent size of the shared texts. own_bytes() is the memory that only this stream
  // uses.
  std::size_t shared_bytes() const { return shared_bytes_; }
  std::size_t own_bytes() const { return own_bytes_; }

  // Appends the content of `output`, which is moved, followed by `text`. `text` must not be empty.
  void append(ByteBuffer& output, SharedText text) {
    Piece& piece = pieces_.emplace_back(Piece{std::move(output), *text, std::move(text)});
    size_ += piece.own.size() + piece.unsent.size();
    shared_bytes_ += piece.unsent.size();
    own_bytes_ += sizeof(Piece) + piece.own.capacity();
  }

  // Returns the first contiguous bytes. front() and consume() require that the chain is not empty.
  std::string_view front() const {
    const Piece& piece = pieces_.front();
    return piece.own.empty() ? piece.unsent : piece.own.view();
  }
  // Drops the first `bytes` bytes, which must be at most front().size().
  void consume(std::size_t bytes) {
    Piece& piece = pieces_.front();
    size_ -= bytes;
    if (!piece.own.empty()) {
      own_bytes_ -= piece.own.capacity();
      piece.own.consume(bytes);
      piece.own.release_if_empty();
      own_bytes_ += piece.own.capacity();
      return;
    }
    piece.unsent.remove_prefix(bytes);
    shared_bytes_ -= bytes;
    if (!piece.unsent.empty()) return;
    own_bytes_ -= sizeof(Piece) + piece.own.capacity();
    pieces_.pop_front();
  }

 private:
  struct Piece {
    // The bytes of this stream alone, which are sent before `text`.
    ByteBuffer own;
    std::string_view unsent;  // The unsent part of `text`.
    SharedText text;
  };

  std::list<Piece> pieces_;
  std::size_t size_ = 0;
  std::size_t shared_bytes_ = 0;
  std::size_t own_bytes_ = 0;
};

}  // namespace ringhold
