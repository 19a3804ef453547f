// The part of StreamCore that accounts for a stream's buffers in the process's BufferMemory.
#include <algorithm>
#include <utility>
#include <vector>

#include "common/base/log.h"
#include "common/net/stream_core.h"
#include "common/net/uv_stream.h"
#include "common/net/write_request.h"

namespace ringhold {

BufferMemory::Use StreamCore::memory_use() const {
  if (!is_link()) return BufferMemory::Use::kClient;
  return stream_ != nullptr && stream_->carries_commands() ? BufferMemory::Use::kCommon
                                                           : BufferMemory::Use::kReplication;
}

// Records the memory of the stream's buffers. For a closed stream, the last recorded amount stays until the
// owner has released the memory.
void StreamCore::count_memory() {
  if (state_ == State::kClosed) return;
  std::size_t own = queued_.capacity() + chain_.own_bytes();
  if (stream_ != nullptr) {
    own += stream_->input().capacity() + stream_->output().capacity() + stream_->held();
  } else if (session_ != nullptr && !has_only_hello_) {
    own += limits::kHandshakeBytes;
  }
  if (write_ != nullptr) own += write_->bytes.capacity();
  account_.count(memory_use(), own, chain_.shared_bytes());
}

bool StreamCore::reserve(std::size_t bytes) {
  if (state_ == State::kClosed) return false;
  schedule_flush();  // The flush recounts the memory, which ends the reservation.
  return account_.reserve(bytes);
}

// Sends output before the end of the event-loop turn. One read from another server can bring messages for
// thousands of clients, whose buffers would otherwise all fill up until the turn ends.
void StreamCore::send_early() {
  ByteBuffer& output = stream_->output();
  if (output.size() < limits::kCountedStepBytes / 4 || !hub_.memory().is_tight()) return;
  note_if_high();
  while (is_clear() && !output.empty()) {
    if (!send_slice(std::min(output.size(), limits::kTightWriteSliceBytes)))
      return finish(session_->failure());
  }
  output.release_if_empty();
  count_memory();
}

bool StreamCore::send_shared(std::span<const std::string_view> pieces) {
  if (!dirty_ && !is_link()) hub_.record_subscriber();
  send_early();
  if (state_ == State::kClosed) return true;
  const auto is_shared = [](std::string_view piece) { return piece.size() >= limits::kCountedStepBytes; };
  std::vector<SharedText> texts;
  std::size_t own = 0;
  for (const std::string_view piece : pieces) {
    if (!is_shared(piece)) {
      own += piece.size();
    } else if (texts.emplace_back(hub_.memory().share(piece, memory_use())) == nullptr) {
      return false;
    }
  }
  if (!reserve(own)) return false;
  auto text = texts.begin();
  for (const std::string_view piece : pieces)
    is_shared(piece) ? chain_.append(stream_->output(), std::move(*text++)) : stream_->output().append(piece);
  schedule_flush();
  return true;
}

// Returns true if this client must pause, because clients that use too much memory are about to be closed,
// possibly by another loop.
bool StreamCore::waits_for_memory() {
  if (!hub_.memory().is_making_room() || is_link()) return false;
  if (!std::exchange(resting_, true)) hub_.schedule_resume(*this);
  return true;
}

bool StreamCore::close_if_chosen() {
  if (!account_.is_chosen()) return false;
  log::warn(
      "{}: closing the connection: it uses {} MiB of buffers, and the process has exceeded its limit of {} "
      "MiB",
      peer_.address.text(), account_.weight() / limits::kMiB, hub_.memory().limit() / limits::kMiB);
  abort(Error{"too much data was buffered for this connection"});
  return true;
}

}  // namespace ringhold
