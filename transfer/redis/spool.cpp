#include "transfer/redis/spool.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/text.h"
#include "transfer/base/report.h"
#include "transfer/redis/limits.h"

namespace ringhold::transfer {

namespace {

Result<void> write_spool_file(Tasks& tasks, const std::string& path, std::string bytes) {
  using Created = Result<std::unique_ptr<WritableFile>>;
  Created file = tasks.await<Created>([&](auto done) { tasks.world().disk.create_file(path, done); });
  if (!file) return file.error();
  Result<void> written =
      tasks.await<Result<void>>([&](auto done) { (*file)->append(std::move(bytes), done); });
  return written ? tasks.await<Result<void>>([&](auto done) { (*file)->sync(done); }) : written;
}

void remove_spool_file(Tasks& tasks, const std::string& path) {
  // Errors are ignored, because leftover files are removed with the work directory.
  tasks.world().disk.remove_file(path, [](const Result<void>& /*removed*/) {});
}

}  // namespace

Spool::~Spool() {
  while (!chunks_.empty()) drop_first();
}

Result<void> Spool::append(std::string_view bytes) {
  if (size_ - (chunks_.empty() ? size_ : chunks_.front().offset) + bytes.size() > bytes_max_)
    return Error{fmt::format("more than {} of the source wait for the cluster, which is too slow or down",
                             format_bytes(bytes_max_))};
  if (bytes.empty()) return {};
  if (chunks_.empty() || chunks_.back().size >= limits::spool_file_bytes)
    chunks_.push_back({.offset = size_});
  Chunk& last = chunks_.back();
  last.bytes += bytes;
  last.size += bytes.size();
  size_ += bytes.size();
  space_.memory_bytes += bytes.size();
  const bool is_due =
      last.size >= limits::spool_file_bytes && space_.memory_bytes > limits::spool_memory_bytes;
  if (last.size >= limits::spool_file_bytes && !is_due) last.bytes.shrink_to_fit();
  return is_due ? move_chunk_to_file(last.offset) : Result<void>();
}

// Moves the chunk at `offset` from memory to a file. The reader may read the chunk from memory and release it
// while the file is being written.
Result<void> Spool::move_chunk_to_file(std::uint64_t offset) {
  const std::string path = fmt::format("{}/spool-{}", space_.directory, ++space_.files);
  const Result<void> written = write_spool_file(space_.tasks, path, find(offset)->bytes);
  Chunk* chunk = find(offset);
  if (!written || chunk == nullptr) remove_spool_file(space_.tasks, path);
  if (!written)
    return Error{
        fmt::format("what the source sends cannot be kept: {}; make room, or give another --work-dir",
                    written.error().message)};
  if (chunk == nullptr) return {};
  chunk->path = path;
  space_.memory_bytes -= chunk->size;
  std::string().swap(chunk->bytes);
  return {};
}

Spool::Chunk* Spool::find(std::uint64_t offset) {
  const auto behind = std::partition_point(chunks_.begin(), chunks_.end(),
                                           [offset](const Chunk& chunk) { return chunk.offset <= offset; });
  return behind == chunks_.begin() || offset >= size_ ? nullptr : &*std::prev(behind);
}

Result<std::string> Spool::read(std::uint64_t offset) {
  if (offset >= size_) return std::string();
  const Chunk* chunk = find(offset);
  INVARIANT(chunk != nullptr);
  const std::size_t within = offset - chunk->offset;
  const std::size_t wanted = std::min(chunk->size - within, limits::kSpoolReadBytes);
  if (chunk->path.empty()) return chunk->bytes.substr(within, wanted);
  const std::string path = chunk->path;
  Result<std::string> bytes = space_.tasks.await<Result<std::string>>(
      [&](auto done) { space_.tasks.world().disk.read_range(path, within, wanted, done); });
  if (bytes && bytes->size() != wanted)
    return Error{fmt::format("{} has been cut short by another program: repeat the command", path)};
  return bytes;
}

void Spool::release(std::uint64_t offset) {
  while (!chunks_.empty() && chunks_.front().offset + chunks_.front().size <= offset) drop_first();
}

void Spool::drop_first() {
  const Chunk& first = chunks_.front();
  space_.memory_bytes -= first.bytes.size();
  if (!first.path.empty()) remove_spool_file(space_.tasks, first.path);
  chunks_.pop_front();
}

}  // namespace ringhold::transfer
