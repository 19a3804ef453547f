// CommandReader decodes the commands at the front of a peer's input, from Command and Run frames alike.
//
// A Run is a Command frame with the arguments of further commands appended. Each further command has the same
// header as the previous command, with the request number and the sequence incremented. So a run is
// equivalent to one frame per command, and the receiver may pause between any two commands.
//
// The reader decodes a window of several commands at a time, so that their keys can be prefetched together.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

#include "cluster/peer/messages.h"
#include "common/base/limits.h"

namespace ringhold {

struct PeerCommand {
  CommandMessage message;
  std::span<const std::string_view> args;  // Empty if the arguments are malformed, or if there are too many.
  // True if the command shares its frame with others. It then has a stamp even if it only reads.
  bool is_in_run = false;
  std::size_t bytes = 0;           // The size of the command in the input.
  std::size_t run_bytes_left = 0;  // The number of bytes that follow this command in its frame.
};

class CommandReader {
 public:
  static constexpr std::size_t kWindowMax = 16;

  // A command with more than `count` arguments is decoded with empty `args`.
  void limit_arguments(std::size_t count) { arguments_max_ = std::min(arguments_max_, count); }

  // Returns the decoded commands that have not been popped yet. They point into the input.
  std::span<const PeerCommand> window() const {
    return {window_.data() + next_index_, window_size_ - next_index_};
  }
  // Decodes a new window. `input` must start after the last popped command, or after a frame of another type.
  // The window ends before the next frame of another type, and before any incomplete or malformed data.
  void read(std::string_view input);
  // Removes the window's first command. The caller has to remove the command's bytes from the input.
  void pop() { ++next_index_; }
  // Empties the window. Call this whenever the input buffer may move.
  void forget();
  // After read(), returns true if the input starts in the middle of a frame with several commands. If
  // window() is then empty, the frame is malformed.
  bool is_in_run() const { return last_popped_.run_bytes_left > 0; }

 private:
  bool read_first(std::string_view input, PeerCommand& command);
  bool read_next(std::string_view input, const PeerCommand& before, PeerCommand& command);
  // Adds the arguments at the front of `bytes` to `args_`. Returns their encoded size, or 0 if they are
  // malformed.
  std::size_t add_arguments(std::string_view bytes);

  std::array<PeerCommand, kWindowMax> window_;
  std::size_t arguments_max_ = limits::inner_arguments_max();
  std::size_t next_index_ = 0;
  std::size_t window_size_ = 0;
  PeerCommand last_popped_;  // The last popped command of earlier windows. Its views are no longer valid.
  std::vector<std::string_view> args_;  // The arguments of all commands in the window.
};

}  // namespace ringhold
