// Spool: bytes that wait for their reader, in memory while there is room, then in files. It lasts no longer
// than its process. One task appends, and another may read meanwhile.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

#include "transfer/base/tasks.h"

namespace ringhold::transfer {

// What the spools of a command share. It outlives them.
struct SpoolSpace {
  Tasks& tasks;
  std::string directory;
  std::size_t memory_bytes = 0;
  std::uint64_t files = 0;  // ever made
};

class Spool {
 public:
  // `bytes_max`: of what has not been released.
  Spool(SpoolSpace& space, std::uint64_t bytes_max) : space_(space), bytes_max_(bytes_max) {}
  ~Spool();
  Spool(const Spool&) = delete;
  Spool& operator=(const Spool&) = delete;

  // The bytes can be read at once, and `bytes` is not used after the first wait. After an error, all that
  // size() counts can still be read.
  Result<void> append(std::string_view bytes);
  // Of all that was ever appended.
  std::uint64_t size() const { return size_; }
  // Some bytes from `offset` on; none at the end. Precondition: they have not been released.
  Result<std::string> read(std::uint64_t offset);
  // The bytes before `offset` will not be read again.
  void release(std::uint64_t offset);

 private:
  struct Chunk {
    std::uint64_t offset = 0;
    std::size_t size = 0;
    std::string bytes;  // empty: they are in the file
    std::string path;
  };

  Chunk* find(std::uint64_t offset);
  Result<void> write_out(std::uint64_t offset);
  void drop_first();

  SpoolSpace& space_;
  std::uint64_t bytes_max_;
  std::deque<Chunk> chunks_;
  std::uint64_t size_ = 0;
};

}  // namespace ringhold::transfer
