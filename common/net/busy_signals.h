// BusySignals: a thread that tells peers that this server is alive while its event loop is busy with a long
// computation. See Stream::set_busy_signal.
//
// A TLS session is not thread-safe, so one mutex guards the sessions and sockets of all streams that have a
// busy signal. The loop holds the mutex only while it encrypts or decrypts, never while it calls a stream's
// handler. The thread accesses a stream only through the stream's Line.
//
// The StreamHub owns this object. The thread starts when the first Line is added.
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
  // The part of a stream that the thread uses. mutex() guards it from add() until remove().
  struct Line {
    TlsSession* session = nullptr;
    int socket = -1;
    // The busy signal, before it is encrypted.
    std::string message;
    // True if a busy signal may be sent now. This requires that the TLS session works, that the kernel has
    // accepted all encrypted output, and that this output ended with a complete message.
    bool is_clear = false;
    // The part of an encrypted signal that the kernel did not accept. The next writer must send it first.
    ByteBuffer rest;
  };

  explicit BusySignals(const Loop& loop) : loop_(loop) {}
  ~BusySignals();
  BusySignals(const BusySignals&) = delete;
  BusySignals& operator=(const BusySignals&) = delete;

  // Call these two functions on the loop's thread, without holding the mutex. After remove(), the thread no
  // longer uses the line.
  void add(Line& line);
  void remove(Line& line);
  std::mutex& mutex() { return mutex_; }

 private:
  void start_thread();
  void run();
  // Sends the signals if they are due. Returns the time to wait before the next check.
  std::chrono::microseconds send_if_due();
  // Returns true if the loop's thread has used no CPU time for a while. The thread is then stuck instead of
  // busy, so no signal is sent.
  bool is_loop_blocked(MonoTime now);
  static void send(Line& line);

  const Loop& loop_;
  bool has_tried_to_start_thread_ = false;
  std::optional<uv_thread_t> thread_;
  clockid_t cpu_clock_{};  // The CPU-time clock of the loop's thread.

  std::mutex mutex_;
  std::condition_variable stop_requested_;
  bool is_stopping_ = false;
  std::unordered_set<Line*> lines_;

  // Only the signalling thread uses this field and the next. It is the CPU time of the loop's thread at the
  // last check.
  std::chrono::nanoseconds cpu_time_{0};
  MonoTime cpu_advanced_at_;  // The time at which cpu_time_ was last seen to grow.
};

}  // namespace ringhold
