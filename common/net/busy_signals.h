// BusySignals: the thread that speaks for a loop while that computes. See Stream::set_busy_signal.
//
// A TLS session is not thread-safe, so one mutex guards the sessions and sockets of all streams that have a
// signal. The loop holds it only while it encrypts or decrypts, never while a stream's user runs. The thread
// touches nothing else of a stream: what it needs stands in a Line.
//
// Owned by the StreamHub. The thread starts with the first line, so a process without any has none.
#pragma once

#include <uv.h>

#include <condition_variable>
#include <ctime>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_set>

#include "common/base/byte_buffer.h"
#include "common/loop/loop.h"
#include "common/tls/tls_session.h"

namespace ringhold {

class BusySignals {
 public:
  // One stream, as the thread sees it. Guarded by mutex() from add() until remove().
  struct Line {
    TlsSession* session = nullptr;
    int socket = -1;
    std::string message;
    // The session works, and the kernel has all that was encrypted, which ends with a whole message.
    bool is_clear = false;
    // Ciphertext of a signal that the kernel did not take. Whoever writes next sends it first.
    ByteBuffer rest;
  };

  explicit BusySignals(const Loop& loop) : loop_(loop) {}
  ~BusySignals();
  BusySignals(const BusySignals&) = delete;
  BusySignals& operator=(const BusySignals&) = delete;

  // Loop thread only, without the mutex. After remove() the thread no longer uses the line.
  void add(Line& line);
  void remove(Line& line);
  std::mutex& mutex() { return mutex_; }

 private:
  void start();
  void run();
  // Sends the signals if they are due; returns when to look again.
  std::chrono::microseconds look();
  bool is_blocked(MonoTime now);
  static void send(Line& line);

  const Loop& loop_;
  bool has_tried_to_start_ = false;
  std::optional<uv_thread_t> thread_;
  clockid_t cpu_clock_{};  // of the loop's thread

  std::mutex mutex_;
  std::condition_variable ended_;
  bool is_ending_ = false;
  std::unordered_set<Line*> lines_;

  // The thread's own.
  std::chrono::nanoseconds cpu_time_{0};
  MonoTime computed_at_;  // when cpu_time_ was last seen to have grown
};

}  // namespace ringhold
