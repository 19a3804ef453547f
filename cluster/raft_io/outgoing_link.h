// OutgoingLink: one connection to another replica, for the messages of one channel, kept up for as long as
// the object lives.
//
// Life: connecting → greeting (RaftHello sent) → up (RaftWelcome received) → down (lost, or refused; waiting
// to try again) → connecting … Messages are sent only while it is up, else dropped. It fails if connecting is
// refused or times out, after a Refusal (then it tries again slowly), if pings are not answered, and on
// invalid frames. A reason is logged when it differs from the last one.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/raft/messages.h"
#include "cluster/raft_io/handshake.h"
#include "common/base/limits.h"
#include "common/reactor/world.h"
#include "common/wire/frame.h"

namespace ringhold::raft_io {

class OutgoingLink;

class OutgoingLinkHost {
 public:
  virtual ~OutgoingLinkHost() = default;
  // This replica's present identity.
  virtual RaftIdentity identity() const = 0;
  // See ReplicaNotes.
  virtual std::string own_note() const { return {}; }
  // See TransportHandler.
  virtual std::optional<raft::Message> sign_of_life(raft::ReplicaId peer) const = 0;
  // Messages given to send() may have been lost: the link has gone down, or can send again after dropping
  // some. Never called during a call of one of the link's functions. The host may retire the link during this
  // call.
  virtual void on_messages_lost(OutgoingLink& link) = 0;
  // The other replica's wall clock showed `wall` at about the time `at`, within a few milliseconds.
  virtual void on_clock(OutgoingLink& link, UnixMs wall, MonoTime at) = 0;
  // The other replica has seen a third one at a new IP address.
  virtual void on_moved(const MovedReplica& /*replica*/) {}
};

struct OutgoingLinkOptions {
  raft::ReplicaId to;
  Channel channel = Channel::kSmall;
  std::string own_address;
  std::size_t frame_bytes_max = 0;
};

class OutgoingLink final : private StreamHandler {
 public:
  OutgoingLink(World world, OutgoingLinkOptions options, OutgoingLinkHost& host);
  ~OutgoingLink() override;

  raft::ReplicaId to() const { return options_.to; }
  Channel channel() const { return options_.channel; }
  bool up() const { return state_ == State::kUp; }
  // The release level that the other replica last reported.
  ReleaseLevel level() const { return level_; }
  const std::string& down_reason() const { return down_reason_; }
  std::size_t unsent() const { return stream_ ? stream_->unsent() + waiting_bytes_ : 0; }

  // The addresses to try, one after the other. Without any, the link waits for one.
  void set_addresses(std::vector<Address> addresses) { addresses_ = std::move(addresses); }
  // An IP address for the first of these, to be tried before them or after them. Empty: there is none.
  void set_ip(std::string ip, bool comes_first) {
    ip_ = std::move(ip);
    is_ip_first_ = comes_first;
  }
  // Whether the other replica is a member. If not, it only gets answers.
  void set_wanted(bool wanted);
  // Sends a ping now, with the host's note. Precondition: up().
  void ping();
  // Drops the present connection, if any, and connects to the first address.
  void redial();
  // The replica is known to be alive: a link that waits to reconnect tries now.
  void wake();
  // Sends the message at the end of the loop turn, or after those before it. False if it was dropped.
  bool send(const raft::Message& message);
  // Sets what is sent while this replica is busy: the host's sign of life, or else Busy.
  void renew_busy_signal();
  // Whether the other replica has said within limits::kBusyRemembered that it is busy.
  bool is_peer_busy() const { return up() && world_.clock.turn_time() < peer_busy_until_; }

  // After this, the host is not called any more. Do not destroy the link while busy(): one of its callbacks
  // is running.
  void detach() { host_ = nullptr; }
  bool busy() const { return busy_ > 0; }

 private:
  enum class State { kConnecting, kGreeting, kUp, kDown };

  void connect();
  void on_connected() override;
  void on_input() override;
  void on_drained() override;
  void on_closed(const Error& why) override;
  void on_timer();
  void handle(const Frame& frame);
  void handle_welcome(std::string_view body);
  void write_waiting();
  void report_dropped();
  void handle_pong(const RaftPong& pong);
  // Drops the connection.
  void fail(const std::string& reason);
  void refused(const std::string& reason);
  void go_down(const std::string& reason, std::chrono::milliseconds pause);
  std::chrono::milliseconds next_pause();
  void retire_stream();
  std::chrono::microseconds silence_max() const;

  World world_;
  OutgoingLinkOptions options_;
  OutgoingLinkHost* host_;
  std::unique_ptr<Timer> timer_;
  std::unique_ptr<Stream> stream_;
  std::deque<raft::Message> waiting_;  // until the stream has room
  std::size_t waiting_bytes_ = 0;      // as frames
  // Each new connection begins with it. A leader does not notice that an answer was lost with this
  // connection, and would wait for it until Timing::resend has passed.
  std::optional<raft::Message> last_append_reply_;
  std::vector<Address> addresses_;
  std::string ip_;
  bool is_ip_first_ = false;
  std::size_t attempt_ = 0;  // index of the address that is tried
  State state_ = State::kDown;
  bool wanted_ = false;
  bool said_wanted_ = false;  // on this connection
  ReleaseLevel level_ = kFirstLevel;
  FrameParser parser_{limits::kRaftSmallFrameBytesMax};
  MonoTime heard_at_{};  // Clock::listening_time
  MonoTime peer_busy_until_{};
  MonoTime pinged_at_{};
  int pings_ = 0;                  // that are not answered yet
  std::size_t unsent_before_ = 0;  // at the last ping
  std::string down_reason_ = "not connected yet";
  std::string reported_refusal_;  // since it was up
  std::chrono::milliseconds reconnect_delay_{limits::kReconnectDelayMin};
  bool refused_ = false;  // the last attempt was
  bool dropped_ = false;  // messages, since the host was told
  bool said_too_large_ = false;
  int busy_ = 0;
};

}  // namespace ringhold::raft_io
