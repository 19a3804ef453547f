// Signal handling for a long-running process. The handlers are installed from the first line of main() until
// the exit, so that no signal has its default action while the process starts or ends.
//
// The effect of a signal depends on whether its SignalWatch exists:
//
//                     SIGTERM, SIGINT                                SIGHUP
//   before the watch  end the process, which has served nothing yet  is queued for the watch
//   during the watch  reach the callback, in order                   reaches the callback
//   after the watch   only SIGINT cuts the shutdown short            has no effect
#pragma once

#include <functional>
#include <initializer_list>
#include <string_view>

#include "common/loop/loop.h"

namespace ringhold {

// Says whether a stop signal is the normal way to end (exit code 0), or leaves work unfinished (exit code 1).
enum class StopMeans { kSuccess, kFailure };

// Catches SIGTERM and SIGINT, and ignores SIGPIPE and SIGXFSZ. It may be called again to change `meaning`.
void catch_stop_signals(StopMeans meaning);
// Returns true if the command line has one of the given options. It lets main() choose a StopMeans before the
// options are parsed, because parsing may block on a file.
bool has_any_option(int argc, const char* const* argv, std::initializer_list<std::string_view> names);
// Blocks SIGTERM and SIGINT, so that they stay pending across exec() until the next program catches them.
void block_stop_signals();

// After these calls, the stop signals (SIGTERM and SIGINT) or SIGHUP are queued instead of ending the
// process. Each function returns a descriptor that is readable while a signal is queued.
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
  Handle* handle_;  // The loop owns the handle until its close callback runs.
};

}  // namespace ringhold
