// OutputChain: the part of a stream's output that comes before its output buffer: texts that it shares with
// other streams, and its own bytes in front of each. A part of a StreamCore.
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
  // The unsent bytes of the shared texts; and the memory that only this stream needs.
  std::size_t shared_bytes() const { return shared_bytes_; }
  std::size_t own_bytes() const { return own_bytes_; }

  // Takes the content of `output`, and then `text`, which is not empty.
  void append(ByteBuffer& output, SharedText text) {
    Piece& piece = pieces_.emplace_back(Piece{std::move(output), *text, std::move(text)});
    size_ += piece.own.size() + piece.unsent.size();
    shared_bytes_ += piece.unsent.size();
    own_bytes_ += sizeof(Piece) + piece.own.capacity();
  }

  // The first bytes that are contiguous. Precondition of both: !empty()
  std::string_view front() const {
    const Piece& piece = pieces_.front();
    return piece.own.empty() ? piece.unsent : piece.own.view();
  }
  // Drops at most front().size() bytes.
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
    ByteBuffer own;
    std::string_view unsent;  // of `text`
    SharedText text;
  };

  std::list<Piece> pieces_;
  std::size_t size_ = 0;
  std::size_t shared_bytes_ = 0;
  std::size_t own_bytes_ = 0;
};

}  // namespace ringhold
