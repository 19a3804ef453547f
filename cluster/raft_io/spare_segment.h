// SpareSegment: creates and preallocates the next segment's file in advance, as spare.wal. So the log can
// still be written for a while when the disk is full, and switching to a new segment costs only a rename.
//
// Creating it is tried until it succeeds, with a pause after each failure.
// While a write waits for it on a full disk, smaller sizes are tried, too.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "common/base/guard.h"
#include "common/reactor/world.h"

namespace ringhold::raft_io {

class SpareSegment {
 public:
  struct Options {
    std::uint64_t bytes = 0;
    std::chrono::microseconds retry_pause{0};
    std::uint64_t bytes_min = 0;
  };
  // `on_change` is called after every success and every failure.
  SpareSegment(const World& world, std::string path, Options options, std::function<void()> on_change);

  // Starts creating a file. Precondition: the last one was taken and renamed.
  void make(Zeros zeros);
  // The file that was taken has failed: creates another one after a pause.
  void failed(std::string why);
  // Tries half the size, if the last attempt has lacked room. Returns whether on_change will follow without a
  // pause.
  bool try_smaller();
  // Gives lendable_bytes() back to the file system: half of a whole spare file. `done` is called only
  // if that has freed room.
  void halve(std::function<void()> done);
  // Ends the pause after a failure.
  void retry_now();
  std::uint64_t lendable_bytes() const {
    return ready() && bytes_ == options_.bytes && can_halve() ? bytes_ / 2 : 0;
  }
  // Whether the disk was too full at the last attempt to make a whole one.
  bool lacks_room() const { return lacks_room_; }
  // The size of the file, also while it is being halved.
  std::uint64_t allocated_bytes() const { return ready() || is_halving_ ? bytes_ : 0; }

  bool ready() const { return file_ != nullptr && !making_; }
  // Why there is no spare file; empty if there is one, or during the first attempt.
  const std::string& why_not() const { return why_not_; }
  std::uint64_t bytes() const { return bytes_; }
  // Precondition: ready().
  std::unique_ptr<WritableFile> take() { return std::move(file_); }

 private:
  bool can_halve() const { return bytes_ / 2 >= options_.bytes_min; }
  void create(std::uint64_t bytes);
  void made(const Result<void>& outcome);

  World world_;
  std::string path_;
  Options options_;
  std::function<void()> on_change_;
  std::unique_ptr<WritableFile> file_;
  std::unique_ptr<Timer> retry_;
  Zeros zeros_ = Zeros::kWritten;
  std::uint64_t bytes_ = options_.bytes;
  bool making_ = false;
  bool is_halving_ = false;
  bool lacks_room_ = false;
  std::string why_not_;
  Guard guard_;
};

}  // namespace ringhold::raft_io
