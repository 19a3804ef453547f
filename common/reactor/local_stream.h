// LocalStream: one end of a link whose other end is on the same loop. LocalNetwork creates them.
//
// At the end of a loop turn, the output of one end is copied into the input of the other end, whose handler
// is called immediately. So a command and its reply need no extra turn. Otherwise the stream behaves like a
// socket: input arrives in pieces of limits::kReadChunkBytes, a paused reader blocks the writer, and both
// buffers count towards --buffer-memory.
//
// The stream fails only if one end is closed, aborted or destroyed, or if the listener is destroyed before it
// has accepted the link.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/guard.h"
#include "common/reactor/buffer_memory.h"
#include "common/reactor/world.h"

namespace ringhold {

class LocalStream;

// Decides when the local streams of one loop deliver their output.
class LocalStreamHub : public std::enable_shared_from_this<LocalStreamHub> {
 public:
  // A delivery causes replies, which cause further commands. After this many rounds, or after
  // limits::kTurnBytesMax bytes, further deliveries wait until the loop has polled its sockets and timers.
  static constexpr std::size_t kRoundsPerTurnMax = 16;

  explicit LocalStreamHub(const World& world);

 private:
  friend class LocalStream;

  void schedule_delivery(LocalStream& stream);
  void add_busy_signal_stream(LocalStream& stream);
  void remove(LocalStream& stream);
  void schedule_delivery_round();
  void run_delivery_round();
  void send_busy_signals();

  Clock& clock_;
  Scheduler& scheduler_;
  std::shared_ptr<BufferMemory> memory_;

  std::vector<LocalStream*>
      streams_to_deliver_;  // The streams whose output will be delivered in the next round.
  // The streams whose output is being delivered now. A destroyed stream's entry is null.
  std::vector<LocalStream*> streams_in_round_;
  bool is_round_scheduled_ = false;
  MonoTime turn_began_{};  // The start time of the event-loop turn to which the next two counters refer.
  std::size_t rounds_in_turn_ = 0;
  std::size_t bytes_in_turn_ = 0;

  std::vector<LocalStream*> busy_signal_streams_;
};

class LocalStream final : public Stream {
 public:
  // The listener to which a new stream connects.
  struct Target {
    AcceptHandler* handler;
    Guard::Watch listener;  // Expires when the listener stops accepting.
  };

  LocalStream(std::shared_ptr<LocalStreamHub> hub, Address peer, StreamHandler* handler);
  ~LocalStream() override;

  // Creates the other end asynchronously, and passes it to the target's handler.
  void connect(const Target& target);

  void set_handler(StreamHandler* handler) override { handler_ = handler; }
  const PeerInfo& peer() const override { return peer_; }
  bool reserve(std::size_t bytes) override;
  void count_memory() override;
  void flush() override;
  bool send_shared(std::span<const std::string_view> pieces) override;
  void set_busy_signal(std::string_view message) override;
  std::size_t unsent() const override { return output_.size(); }
  void pause_reading() override;
  void resume_reading() override;
  bool has_peer_left() const override { return other_end_ == nullptr || other_end_->state_ != State::kOpen; }
  void close() override;
  void abort() override;

 private:
  friend class LocalStreamHub;
  enum class State { kConnecting, kOpen, kClosing, kClosed };

  // Copies this end's output into the other end's input, and calls the other end's handler.
  void deliver();
  bool accepts_input() const;
  void on_received(std::size_t bytes);
  void flush_other_end();
  void trim_buffers(std::size_t sent_bytes);
  // Records whether the output is above limits::kOutputHighBytes, so that the handler is told when it has
  // drained.
  void record_high_output();
  void on_other_end_gone();
  void finish_at_timeout(const char* why);
  // Closes this end now. The handler is told `why` in a later callback.
  void finish(const char* why);
  // Removes the stream from its hub, and disconnects it from the other end.
  void detach();

  std::shared_ptr<LocalStreamHub> hub_;
  PeerInfo peer_;
  StreamHandler* handler_;
  LocalStream* other_end_ = nullptr;  // Null before the link is accepted, and after either end has finished.
  State state_ = State::kConnecting;
  BufferMemory::Account account_;
  std::unique_ptr<Timer> close_timer_;
  // The message that tells the peer that this server is alive but busy. See Stream::set_busy_signal.
  std::string busy_signal_;
  std::size_t received_bytes_ = 0;  // The number of bytes received since the buffers were last trimmed.
  bool is_delivery_scheduled_ = false;
  // True while the stream's owner has paused reading.
  bool is_paused_ = false;
  // True if the output has exceeded limits::kOutputHighBytes, and the handler still needs its on_drained()
  // call.
  bool was_output_high_ = false;
  Guard guard_;
};

}  // namespace ringhold
