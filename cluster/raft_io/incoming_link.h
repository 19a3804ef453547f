// IncomingLink: a connection from another replica, which receives its messages.
//
// Life: greeting (until a valid RaftHello arrives) → open (messages, pings) → closing (a Refusal is being
// sent) → closed. It fails by a missing or invalid RaftHello, by invalid frames (the other side gets a
// Refusal) and by silence. Then the host retires it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "cluster/raft/messages.h"
#include "cluster/raft_io/handshake.h"
#include "common/base/limits.h"
#include "common/reactor/world.h"
#include "common/wire/frame.h"

namespace ringhold::raft_io {

class IncomingLink;

class IncomingLinkHost {
 public:
  virtual ~IncomingLinkHost() = default;
  // This replica's present identity.
  virtual RaftIdentity identity() const = 0;
  // Decides whether the replica that sent this RaftHello is accepted; an error is sent to it as the reason.
  // On success the link is open.
  virtual Result<void> admit(IncomingLink& link, const RaftHello& hello) = 0;
  // A message from the replica that opened the link. The host may retire the link during this call.
  virtual void on_incoming_message(raft::Message message) = 0;
  virtual std::vector<MovedReplica> moved_replicas() const { return {}; }
  // Called for each ping of Channel::kSmall. See ReplicaNotes.
  virtual void on_note(raft::ReplicaId /*from*/, const std::string& /*note*/) {}
  // hello().wanted has changed.
  virtual void on_wanted_changed(IncomingLink& link) = 0;
  // The link was refused and is closing. For the log.
  virtual void on_refused(const std::string& who, const std::string& reason) = 0;
  // The connection has ended: the host must retire the link.
  virtual void on_incoming_closed(IncomingLink& link) = 0;
};

class IncomingLink final : private StreamHandler {
 public:
  IncomingLink(World world, std::uint64_t number, std::unique_ptr<Stream> stream, std::size_t frame_bytes_max,
               IncomingLinkHost& host);
  ~IncomingLink() override;

  std::uint64_t number() const { return number_; }
  bool open() const { return state_ == State::kOpen; }
  // The other replica's RaftHello, with later changes. Precondition: open().
  const RaftHello& hello() const { return hello_; }

  // The IP address from which it has connected.
  const std::string& ip() const { return stream_->peer().address.host; }

  // Handles the bytes that have already been received.
  void start() { process(); }

  // After this, the host is not called any more. Do not destroy the link while busy(): one of its callbacks
  // is running.
  void detach();
  bool busy() const { return busy_ > 0; }

 private:
  enum class State { kGreeting, kOpen, kClosing };

  void on_input() override;
  void on_closed(const Error& why) override;
  void on_timer();
  void process();
  // False if the link was refused.
  bool handle(const Frame& frame);
  bool handle_hello(const Frame& frame);
  bool handle_ping(const Frame& frame);
  bool handle_message(const Frame& frame);
  bool refuse(const std::string& reason);

  World world_;
  std::uint64_t number_;
  std::unique_ptr<Stream> stream_;
  std::size_t frame_bytes_max_;
  IncomingLinkHost* host_;
  std::unique_ptr<Timer> timer_;
  FrameParser parser_{limits::kRaftSmallFrameBytesMax};
  RaftHello hello_;
  State state_ = State::kGreeting;
  MonoTime heard_at_;  // Clock::listening_time
  int busy_ = 0;
};

}  // namespace ringhold::raft_io
