// Spool: a queue of bytes that is kept in memory while there is room, and otherwise in files. It does not
// survive the process. One task may append while another task reads.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

#include "transfer/base/tasks.h"

namespace ringhold::transfer {

// The state that all spools of a command share. It must outlive the spools.
struct SpoolSpace {
  Tasks& tasks;
  std::string directory;
  std::size_t memory_bytes = 0;
  std::uint64_t files = 0;  // The number of files created so far.
};

class Spool {
 public:
  // `bytes_max` limits the number of bytes that have been appended but not released.
  Spool(SpoolSpace& space, std::uint64_t bytes_max) : space_(space), bytes_max_(bytes_max) {}
  ~Spool();
  Spool(const Spool&) = delete;
  Spool& operator=(const Spool&) = delete;

  // Appends `bytes`, which are readable immediately. They are copied before the call first waits. After an
  // error, everything up to size() is still readable.
  Result<void> append(std::string_view bytes);
  // Returns the total number of bytes ever appended, including released bytes.
  std::uint64_t size() const { return size_; }
  // Returns some bytes from `offset` on, or an empty string at the end. Precondition: `offset` has not been
  // released.
  Result<std::string> read(std::uint64_t offset);
  // Declares that the bytes before `offset` will not be read again.
  void release(std::uint64_t offset);

 private:
  struct Chunk {
    std::uint64_t offset = 0;
    std::size_t size = 0;
    std::string bytes;  // Empty if the chunk is in the file `path`.
    std::string path;
  };

  Chunk* find(std::uint64_t offset);
  Result<void> move_chunk_to_file(std::uint64_t offset);
  void drop_first();

  SpoolSpace& space_;
  std::uint64_t bytes_max_;
  std::deque<Chunk> chunks_;
  std::uint64_t size_ = 0;
};

}  // namespace ringhold::transfer
