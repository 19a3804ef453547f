// Terminal: controls the mode of the terminal on stdin and stdout, and reports its size. The original mode is
// restored however the program ends.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "client/editor/line_view.h"

namespace ringhold::client {

// Terminal objects may be nested. Destroying the inner object restores the outer object's mode. All objects
// must be used by one thread.
class Terminal {
 public:
  enum class Mode : std::uint8_t {
    kLines,  // The original mode, with line input and echo.
    kKeys,   // Every key is delivered immediately, including Ctrl-C.
    kQuiet,  // No echo and no line buffering, but Ctrl-C raises a signal.
  };

  // In Mode::kLines, Linux silently cuts a line to this length (termios(3)).
  static constexpr std::size_t kKernelLineBytesMax = 4095;
  // Input with shorter pauses than this is treated as one paste.
  static constexpr std::chrono::milliseconds kPastePauseMax{200};

  // Returns false for a terminal that cannot move its cursor.
  static bool can_edit();
  // Returns the size of the terminal at stdout.
  static ScreenSize size();

  Terminal();
  ~Terminal();
  Terminal(const Terminal&) = delete;
  Terminal& operator=(const Terminal&) = delete;

  void set(Mode mode);
  // Sets an escape sequence of at most 40 bytes that is written when this object or the program ends. Use it
  // to undo terminal settings that are not part of the mode, such as bracketed paste.
  void set_reset_sequence(std::string_view bytes);
  // Restores the terminal and stops the program until it is continued (Ctrl-Z).
  void suspend();

  enum class Event { kInput, kTimeout, kInterrupted, kEnd };
  // Waits for input. kInterrupted means that a signal arrived, possibly for a resize. A negative timeout
  // waits forever.
  static Event wait(std::chrono::milliseconds timeout = std::chrono::milliseconds{-1});
  // Appends the available input to `bytes`.
  static Event read(std::string& bytes);
  // Discards unread input, and all input that arrives before the next pause.
  static void drop_pasted_input();

  // Writes all of `bytes`, even to a slow terminal. Returns false if `stop` becomes true or the terminal is
  // gone.
  static bool write(std::string_view bytes, const std::atomic<bool>* stop = nullptr);

 private:
  Mode previous_mode_;
  std::size_t reset_bytes_ = 0;
};

}  // namespace ringhold::client
