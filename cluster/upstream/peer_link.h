// PeerLink: one connection to a data server over ringhold-peer/1, kept up for as long as the object lives.
//
// Life: connecting → greeting (Hello sent) → up (Welcome received) → down (lost, waiting to try again) →
// connecting … While up it pings, estimates the server's log time, and keeps both sides' topologies equal: a
// side that sees an older topology sends its own. It fails if connecting is refused or times out, after a
// Refusal, after limits::kPeerSilenceMax of silence, on invalid frames, and if another server answers than
// the one that advertises the address. It then keeps the reason as a text, and tries again after a growing
// pause. If other servers have seen this one at a new IP address, it tries that address and the name by
// turns.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "cluster/peer/frame_gate.h"
#include "cluster/peer/messages.h"
#include "cluster/peer/reply_frames.h"
#include "cluster/peer/topology_holder.h"
#include "cluster/upstream/link_lag.h"
#include "common/reactor/pause_watch.h"
#include "common/reactor/world.h"
#include "common/wire/frame.h"

namespace ringhold {

class PeerLink;

// What happens on a link. Callbacks come on the link's loop; the link must not be destroyed inside one.
class PeerLinkHandler {
 public:
  virtual ~PeerLinkHandler() = default;
  virtual void on_link_up(PeerLink& /*link*/) {}
  // The link has gone down: requests without an answer will not get one.
  virtual void on_link_down(PeerLink& /*link*/) {}
  // The link could not be opened, for another reason than last time: see down_reason().
  virtual void on_link_failed(PeerLink& /*link*/) {}
  virtual void on_link_reply(PeerLink& /*link*/, const ReplyMessage& /*message*/) {}
  // Only on a connection that has carried a run.
  virtual void on_link_replies(PeerLink& /*link*/, const RepliesMessage& /*message*/) {}
  virtual void on_link_event(PeerLink& /*link*/, const EventMessage& /*event*/) {}
  virtual void on_link_cluster_events(PeerLink& /*link*/, const EventsMessage& /*message*/) {}
  // There was no memory for the reply to that request, or for the channel and text of an event.
  virtual void on_link_reply_skipped(PeerLink& /*link*/, std::uint64_t /*request*/) {}
  virtual void on_link_event_skipped(PeerLink& /*link*/, std::span<const std::uint64_t> /*requests*/) {}
  virtual void on_link_pong(PeerLink& /*link*/, const PongMessage& /*message*/) {}
  // remembered() is known.
  virtual void on_link_remembered(PeerLink& /*link*/) {}
  virtual void on_link_edit_result(PeerLink& /*link*/, const EditResultMessage& /*message*/) {}
  // leadership() has changed since the link came up.
  virtual void on_link_leader(PeerLink& /*link*/) {}
  // Called after the callbacks for a batch of received messages, and when unsent() may have shrunk.
  virtual void on_link_drained(PeerLink& /*link*/) {}
  // Whether other links to the server are full, so that a silent link may only be starved.
  virtual bool is_network_full() const { return false; }
};

struct PeerLinkOptions {
  Address address;
  std::string name;            // this process's name in the server's log
  std::optional<Address> via;  // another replica of its shard, which relays the connection
  // The first attempt to connect is made at a random moment within this time: a TLS handshake takes as much
  // CPU time as a hundred commands, and many at once would hold up clients.
  std::chrono::milliseconds spread{0};
  // For an address that a person has typed: whether a server that advertises another one will do.
  // `is_alias`: the typed address seems to be another name of that server.
  std::function<bool(const WelcomeMessage&, bool is_alias)> accepts_other = nullptr;
};

class PeerLink final : private StreamHandler {
 public:
  PeerLink(World world, PeerLinkOptions options, TopologyHolder& topology, PeerLinkHandler& handler);

  // Takes the id of a link that is being retired, so that the server drops that link's connection when this
  // one says Hello. Call it in the callback that has constructed this link.
  void succeed(const PeerLink& earlier);
  std::uint64_t id() const { return link_; }

  const Address& address() const { return options_.address; }
  bool up() const { return state_ == State::kUp; }
  // Why the link is not up; "connecting" until the first attempt has ended.
  const std::string& down_reason() const { return down_reason_; }
  // If the last attempt has reached the wrong server: the address which that one advertises.
  const std::optional<Address>& answered_by() const { return answered_by_; }
  // Whether the first attempt to connect has not begun: see PeerLinkOptions::spread.
  bool is_delayed() const { return state_ == State::kDelayed; }
  // Precondition: is_delayed()
  void connect_now();
  // Whether at least one attempt to connect has ended, with or without success. A link that is being
  // renewed counts as a new one.
  bool has_failed() const { return down_reason_ != kConnecting; }
  // Since when it has not been up (from construction on).
  MonoTime down_since() const { return down_since_; }
  // When the server last sent something; while the link is down, down_since().
  MonoTime heard_at() const { return up() ? heard_at_ : down_since_; }
  // When it last answered a ping.
  MonoTime answered_at() const { return log_time_at_; }
  // Whether the server says that a script takes long there.
  bool is_busy() const { return is_busy_; }
  // Whether it has sent Busy within limits::kBusyRemembered.
  bool was_busy_lately() const { return up() && world_.clock.turn_time() < busy_until_; }
  // Whether this process has stood still a moment ago, so that silence and lateness say nothing about the server.
  bool was_paused_lately() const { return pauses_.has_resumed_within(limits::kTransferPatience); }
  // What it refuses: see PongMessage.
  bool refuses_keys() const { return refuses_keys_; }
  bool refuses_data() const { return refuses_data_; }
  // Whether the server stopped in an orderly way, so that requests without an answer were not executed. For
  // on_link_down.
  bool said_goodbye() const { return said_goodbye_; }
  TopologyVersion peer_version() const { return peer_version_; }
  // The release level that the server last reported. Check it before sending anything that older releases do
  // not know.
  ReleaseLevel peer_level() const { return welcome_.level; }
  // While up: the server uses no topology yet, but has restored one, which it has shown or is about to show.
  bool peer_remembers() const { return peer_version_.is_none() && !welcome_.cluster.is_none(); }
  // The restored topology that it has shown on this connection, or null.
  const TopologyPtr& remembered() const { return remembered_; }

  // The leader of the server's shard, as reported on this connection; term 0: a cache, or nothing reported
  // yet.
  const LeaderMessage& leadership() const { return leadership_; }
  // While up: whether the server leads its shard, or is a cache.
  bool leads() const { return leadership_.term == 0 || leadership_.leader == options_.address.text(); }
  // Closes the connection for good. No callback follows, not even for messages that have already arrived.
  void retire();

  // While up: append messages to output(), then flush().
  ByteBuffer& output() { return stream_->output(); }
  void flush() { stream_->flush(); }
  void send(std::string_view bytes) { stream_->send(bytes); }
  [[nodiscard]] bool reserve(std::size_t bytes) { return stream_->reserve(bytes); }
  std::size_t unsent() const { return stream_ ? stream_->unsent() : 0; }
  // Whether a large message is being received, and has made progress a moment ago.
  bool receiving() const;
  const LinkLag& lag() const { return lag_; }
  // An estimate of the server's log time now: never ahead of it by more than the clocks drift between two
  // pongs, or than the link lags.
  UnixMs log_time() const;
  // Asks the server for its figures now, and not only at the next interval: see on_link_pong.
  void ask_figures(std::uint64_t ping_number = 0) {
    if (up()) ping(ping_number);
  }
  // Sends the holder's new topology to the server, before anything that is sent later.
  void show_topology();

 private:
  static constexpr std::string_view kConnecting = "connecting";
  enum class State { kDelayed, kConnecting, kGreeting, kUp, kDown, kRetired };

  void connect();
  // The IP address at which others have seen the server; empty if there is none, or this link is relayed.
  std::string sighted_ip() const;
  // Whether the present connection, or attempt, goes to where the server no longer is.
  bool has_server_moved(MonoTime now) const;
  void on_connected() override;
  void on_input() override;
  void take_frames();
  void on_drained() override;
  bool on_outdated() override;
  void on_closed(const Error& why) override;
  void on_timer();
  // An error is the reason to drop the connection.
  Result<void> handle(const Frame& frame);
  void skip_frame();
  // These get the beginning of a frame's body. False: more of it is needed.
  bool skip_replies(std::string_view body, std::size_t missing);
  bool skip_event(std::string_view body);
  Result<void> handle_welcome(std::string_view body);
  bool is_alias_of(const WelcomeMessage& server) const;
  Result<void> check_identity(const WelcomeMessage& server);
  Result<void> handle_topology(std::string_view body);
  Result<void> handle_remembered(std::string_view body);
  void note_log_time(UnixMs log_time);
  void ping(std::uint64_t number = 0);
  // Drops the connection.
  void fail(const std::string& reason);
  void go_down(const std::string& reason);

  World world_;
  PeerLinkOptions options_;
  TopologyHolder& topology_;
  PeerLinkHandler& handler_;
  std::unique_ptr<Timer> timer_;
  std::unique_ptr<Stream> stream_;
  std::unique_ptr<Stream> retired_;  // closed inside its own callback; freed with the next attempt
  State state_ = State::kDelayed;
  FrameParser parser_;
  FrameGate gate_{world_, [this] { take_frames(); }};
  RepliesMessage replies_;  // scratch
  std::uint64_t link_;
  std::uint64_t generation_ = 0;
  std::string ip_;         // the sighted address that the last attempt went to; empty: it looked the name up
  std::string failed_ip_;  // one at which the server was not found
  WelcomeMessage welcome_;
  std::optional<Address> answered_by_;
  // A probe is an attempt that goes to answered_by_, to tell an alias from a name that is out of date.
  bool probes_next_ = false;
  bool is_probing_ = false;
  std::optional<Address> found_by_probe_;
  std::optional<Error> fails_after_topology_;
  TopologyVersion peer_version_;
  TopologyPtr remembered_;
  LeaderMessage leadership_;
  TopologyVersion shown_version_;   // the newest that was sent on this connection
  TopologyVersion pinged_version_;  // the one that the last ping bore
  UnixMs log_time_ = 0;
  MonoTime log_time_at_{};
  bool is_busy_ = false;
  MonoTime busy_until_{};
  bool refuses_keys_ = false;
  bool refuses_data_ = false;
  LinkLag lag_;
  PauseWatch pauses_{world_.clock};
  MonoTime heard_at_{};
  MonoTime looked_at_{};           // when silence was last checked
  std::size_t unsent_before_ = 0;  // at the last ping
  MonoTime down_since_{};
  std::string down_reason_{kConnecting};
  std::chrono::milliseconds reconnect_delay_;
  bool said_goodbye_ = false;
};

}  // namespace ringhold
