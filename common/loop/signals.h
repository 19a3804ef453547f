// The signals of a long-running process. Their handlers stay from the first line of main to the exit, so that
// no signal falls back to its default action while the process starts or ends.
//
//                     SIGTERM, SIGINT                            SIGHUP
//   before the watch  end the process: nothing was served yet    waits for the watch
//   during it         reach its callback, in order               reaches its callback
//   after it          as in any stop: only SIGINT cuts it short  has no effect
#pragma once

#include <functional>
#include <initializer_list>
#include <string_view>

#include "common/loop/loop.h"

namespace ringhold {

// Whether being stopped is the usual end (exit code 0), or leaves a job undone (1).
enum class StopMeans { kSuccess, kFailure };

// Catches SIGTERM and SIGINT, and ignores SIGPIPE and SIGXFSZ. A second call changes the meaning.
void catch_stop_signals(StopMeans meaning);
// For choosing the meaning before the options are parsed, which may wait for a file.
bool has_any_option(int argc, const char* const* argv, std::initializer_list<std::string_view> names);
// Keeps them pending across exec(), until the next program catches them.
void block_stop_signals();

// These return a descriptor that is readable while a signal waits.
// From now on, SIGTERM and SIGINT wait instead of ending the process.
int queue_stop_signals();
int queue_reload_signal();

// SignalWatch: calls a function on the loop for each signal. A process has at most one of each kind.
class SignalWatch {
 public:
  enum class Kind { kStop, kReload };

  SignalWatch(Loop& loop, Kind kind, std::function<void(int signal)> callback);
  ~SignalWatch();
  SignalWatch(const SignalWatch&) = delete;
  SignalWatch& operator=(const SignalWatch&) = delete;

 private:
  struct Handle;

  Kind kind_;
  Handle* handle_;  // owned by the loop until its close callback
};

}  // namespace ringhold
