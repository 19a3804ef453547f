#include "client/modes/interrupt.h"

#include <signal.h>
#include <unistd.h>

namespace ringhold::client {

namespace {

std::atomic<bool> g_interrupted{false};
static_assert(std::atomic<bool>::is_always_lock_free);

void on_interrupt(int /*signal*/) {
  g_interrupted.store(true);
}

}  // namespace

std::atomic<bool>& interrupted() {
  return g_interrupted;
}

void catch_interrupts() {
  struct sigaction action {};
  action.sa_handler = &on_interrupt;
  // SA_RESTART is not set, so that Ctrl-C also interrupts a write to a slow terminal.
  sigaction(SIGINT, &action, nullptr);
}

void end_line_of_interrupt() {
  if (!interrupted() || isatty(STDOUT_FILENO) != 1) return;
  (void)::write(STDOUT_FILENO, "\n", 1);
}

}  // namespace ringhold::client
