// The terminal on stdin and stdout: its modes, its size, and that it is left as it was found, however the
// program ends.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "client/editor/line_view.h"

namespace ringhold::client {

// One may live within another's life: at its end it goes back to the outer one's mode. Only one thread has
// any.
class Terminal {
 public:
  enum class Mode : std::uint8_t {
    kLines,  // as it was found: lines with echo, for the next program
    kKeys,   // every key at once, Ctrl-C too
    kQuiet,  // nothing is echoed and nothing waits for Enter, but Ctrl-C is a signal
  };

  // In Mode::kLines, Linux silently cuts a line to this length (termios(3)).
  static constexpr std::size_t kCutLineBytes = 4095;
  // Input with shorter pauses than this is taken for one paste.
  static constexpr std::chrono::milliseconds kBurstPause{200};

  // What the terminal can do; false on those that cannot move their cursor.
  static bool can_edit();
  // The size of the terminal at stdout.
  static ScreenSize size();

  Terminal();
  ~Terminal();
  Terminal(const Terminal&) = delete;
  Terminal& operator=(const Terminal&) = delete;

  void set(Mode mode);
  // An escape sequence that is written when this object or the program ends, to undo what restoring the mode
  // does not. At most 40 bytes.
  void set_reset_sequence(std::string_view bytes);
  // Gives the terminal back and stops the program until it is continued (Ctrl-Z).
  void suspend();

  enum class Event { kInput, kTimeout, kInterrupted, kEnd };
  // Waits for keys; kInterrupted: a signal came, perhaps of a changed size. No timeout: for ever.
  static Event wait(std::chrono::milliseconds timeout = std::chrono::milliseconds{-1});
  // Appends what was typed.
  static Event read(std::string& bytes);
  // Forgets what was typed and not read, and what arrives before the next pause.
  static void drop_burst();

  // All of it, also to a terminal that is slow; false if `stop` becomes true or it is gone.
  static bool write(std::string_view bytes, const std::atomic<bool>* stop = nullptr);

 private:
  Mode before_;
  std::size_t reset_bytes_ = 0;
};

}  // namespace ringhold::client
