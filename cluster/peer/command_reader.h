// CommandReader: decodes the commands at the front of a peer's input, from Command and Run frames alike.
//
// A Run is a Command frame with the arguments of further commands at its end. Each of these has the head of
// the one before, with the next number and the next sequence. So a run means the same as a frame for each
// command, and the receiver may pause between any two.
//
// It decodes a window of several commands at a time, so that their keys can be read ahead together.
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
  std::span<const std::string_view> args;  // empty: they are malformed, or too many
  bool is_in_run = false;                  // then it has a stamp even if it only reads
  std::size_t bytes = 0;                   // that it takes in the input
  std::size_t run_bytes_left = 0;          // behind it
};

class CommandReader {
 public:
  static constexpr std::size_t kWindowMax = 16;

  // A command with more arguments has none.
  void limit_arguments(std::size_t count) { arguments_max_ = std::min(arguments_max_, count); }

  // The commands that are decoded and not popped yet. They point into the input.
  std::span<const PeerCommand> window() const { return {window_.data() + next_, count_ - next_}; }
  // Decodes a new window. `input` begins behind the last command that was popped, or behind a frame of
  // another type. The window ends before such a frame, and before what is incomplete or malformed.
  void read(std::string_view input);
  // Drops the window's first command. The caller drops its bytes from the input.
  void pop() { ++next_; }
  // Empties the window. Call it when the input may move.
  void forget();
  // After read(): whether the input begins inside a run. If the window is empty then, the run is malformed.
  bool is_in_run() const { return popped_.run_bytes_left > 0; }

 private:
  bool read_first(std::string_view input, PeerCommand& command);
  bool read_next(std::string_view input, const PeerCommand& before, PeerCommand& command);
  // The size of the arguments at the front of `bytes`, which are added to args_; 0 if they are malformed.
  std::size_t add_arguments(std::string_view bytes);

  std::array<PeerCommand, kWindowMax> window_;
  std::size_t arguments_max_ = limits::inner_arguments_max();
  std::size_t next_ = 0;
  std::size_t count_ = 0;
  PeerCommand popped_;                  // the last command of earlier windows, whose views are outdated
  std::vector<std::string_view> args_;  // of the whole window
};

}  // namespace ringhold
