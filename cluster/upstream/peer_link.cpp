#include "cluster/upstream/peer_link.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cluster/peer/server_identity.h"
#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/base/log.h"
#include "common/reactor/beat.h"

namespace ringhold {

namespace {

constexpr std::chrono::milliseconds kSightingLookInterval{200};
// TCP doubles its pause with each lost packet, so on a full network a connection may be silent for this long.
constexpr std::chrono::seconds kStarvedSilenceMax{30};

// Whether the input begins with a frame of replies or messages, which may be incomplete.
bool begins_with_data(std::string_view input) {
  if (input.size() < kFrameHeaderBytes) return false;
  const auto type = static_cast<PeerMessage>(input[kFrameHeaderBytes - 1]);
  return type == PeerMessage::kReply || type == PeerMessage::kReplies || type == PeerMessage::kEvent;
}

}  // namespace

PeerLink::PeerLink(World world, PeerLinkOptions options, TopologyHolder& topology, PeerLinkHandler& handler)
    : world_(world),
      options_(std::move(options)),
      topology_(topology),
      handler_(handler),
      timer_(world.scheduler.make_timer([this] { on_timer(); })),
      link_(world.rng.next()),
      down_since_(world.clock.turn_time()),
      reconnect_delay_(limits::kReconnectDelayMin) {
  const auto spread = static_cast<std::uint64_t>(options_.spread.count());
  spread > 0 ? timer_->start(std::chrono::milliseconds(world_.rng.next() % spread)) : connect();
}

void PeerLink::succeed(const PeerLink& earlier) {
  link_ = earlier.link_;
  generation_ += earlier.generation_;
}

void PeerLink::connect_now() {
  INVARIANT(is_delayed());
  timer_->stop();
  connect();
}

void PeerLink::connect() {
  retired_.reset();
  remembered_.reset();
  is_probing_ = std::exchange(probes_next_, false);
  if (!is_probing_) answered_by_.reset();
  fails_after_topology_.reset();
  leadership_ = {};
  state_ = State::kConnecting;
  ++generation_;
  said_goodbye_ = false;
  unsent_before_ = 0;
  const Address target = answered_by_.value_or(options_.via.value_or(options_.address));
  std::string sighted = is_probing_ ? std::string() : sighted_ip();
  ip_ = sighted == failed_ip_ && !ip_.empty() ? std::string() : std::move(sighted);
  stream_ = ip_.empty() ? world_.network.connect(target, Protocol::kPeer, *this)
                        : world_.network.connect_at(options_.address, ip_, Protocol::kPeer, *this);
  stream_->set_carries_commands();
  // Nothing answers at an address that is no longer in use.
  if (options_.address.is_named()) timer_->start(kSightingLookInterval);
}

std::string PeerLink::sighted_ip() const {
  return options_.via ? std::string()
                      : topology_.sightings().ip_of(options_.address, world_.clock.turn_time());
}

bool PeerLink::has_server_moved(MonoTime now) const {
  const std::string sighted = sighted_ip();
  if (sighted.empty() || sighted == ip_ || sighted == failed_ip_) return false;
  return !up() || now - heard_at_ > limits::kPingInterval * 3 / 2;
}

void PeerLink::on_connected() {
  state_ = State::kGreeting;
  heard_at_ = looked_at_ = world_.clock.turn_time();
  if (options_.via) write_message(output(), ViaMessage{options_.address.text()});
  write_message(output(), HelloMessage{link_, generation_, options_.name, topology_.cluster(),
                                       topology_.version(), kOwnLevel, gate_.write_reply_bytes_max()});
  flush();
  timer_->start(until_beat(world_.clock.turn_time(), limits::kPingInterval));
}

void PeerLink::on_timer() {
  const MonoTime now = world_.clock.turn_time();
  pauses_.check();
  // This process or its machine was paused: messages from the server may be waiting to be read.
  if (now - std::exchange(looked_at_, now) > limits::kPeerSilenceMax / 2) heard_at_ = now;
  if (state_ == State::kDown || is_delayed()) {
    connect();
    return;
  }
  if (has_server_moved(now)) {
    reconnect_delay_ = limits::kReconnectDelayMin;
    return fail("it has a new IP address");
  }
  if (state_ == State::kConnecting) return timer_->start(kSightingLookInterval);
  // While a large value leaves, the answer to a ping waits behind it; that it leaves is a sign of life.
  const std::size_t unsent_now = unsent();
  if (unsent_now < std::exchange(unsent_before_, unsent_now)) heard_at_ = now;
  const auto silence = now - heard_at_;
  // A server that has died at this very moment says nothing more, and nothing is sent that would show it.
  if (silence > (state_ == State::kUp ? limits::kPeerSilenceMax : limits::kConnectTimeout) &&
      (!up() || silence > kStarvedSilenceMax || !handler_.is_network_full())) {
    fail(fmt::format("no answer for {} ms",
                     std::chrono::duration_cast<std::chrono::milliseconds>(silence).count()));
    return;
  }
  if (state_ == State::kUp) ping();
  timer_->start(until_beat(now, limits::kPingInterval));
}

void PeerLink::ping(std::uint64_t number) {
  pinged_version_ = topology_.version();
  write_message(output(), PingMessage{pinged_version_, number});
  lag_.record_ping();
  flush();
}

void PeerLink::on_input() {
  heard_at_ = world_.clock.turn_time();
  if (begins_with_data(stream_->input().view())) lag_.record_data(heard_at_);
  take_frames();
  if (stream_ == nullptr) return;
  begins_with_data(stream_->input().view()) ? lag_.record_data(heard_at_) : lag_.record_pause();
}

void PeerLink::take_frames() {
  if (stream_ != nullptr) gate_.drop_skipped(*stream_);
  while (stream_ != nullptr) {
    switch (parser_.next(stream_->input().view())) {
      case FrameParser::Status::kNeedMore:
        gate_.settle(*stream_);
        if (!gate_.admits(*stream_, parser_.missing())) skip_frame();
        if (stream_ != nullptr) handler_.on_link_drained(*this);
        return;
      case FrameParser::Status::kError:
        fail(parser_.error());
        return;
      case FrameParser::Status::kFrame:
        break;
    }
    const std::size_t consumed = parser_.consumed();
    if (const Result<void> handled = handle(parser_.frame()); !handled) return fail(handled.error().message);
    // NOLINTNEXTLINE(clang-analyzer-cplusplus.Move): it does not see that the comparison looks for just that
    if (stream_ != nullptr) stream_->input().consume(consumed);
  }
}

// Tells those who wait for the frame, as soon as its beginning says who they are.
void PeerLink::skip_frame() {
  const std::string_view input = stream_->input().view();
  if (input.size() < kFrameHeaderBytes + kVarintBytesMax) return;
  const std::string_view body = input.substr(kFrameHeaderBytes);
  const std::size_t missing = parser_.missing();
  const auto type = static_cast<PeerMessage>(input[kFrameHeaderBytes - 1]);
  if (!up() || (type != PeerMessage::kReply && type != PeerMessage::kReplies && type != PeerMessage::kEvent))
    return fail(fmt::format("unexpected message of type {}", static_cast<int>(type)));
  if (type == PeerMessage::kReply) {
    handler_.on_link_reply_skipped(*this, WireReader(body).varint());
  } else if (!(type == PeerMessage::kEvent ? skip_event(body) : skip_replies(body, missing))) {
    return;
  }
  if (stream_ == nullptr) return;
  gate_.skip(*stream_, missing);
  gate_.drop_skipped(*stream_);
}

// Only the last reply of a frame can be large.
bool PeerLink::skip_replies(std::string_view body, std::size_t missing) {
  WireReader in(body);
  RepliesMessage before{in.varint(), {}};
  std::size_t length = in.u32();
  for (; in.ok() && length <= in.left(); length = in.u32()) before.replies.push_back(in.raw(length));
  if (!in.ok() || length != in.left() + missing) {
    if (body.size() > limits::kSmallFrameBytesMax) fail("a frame of replies is malformed");
    return false;
  }
  handler_.on_link_replies(*this, before);
  if (stream_ != nullptr) handler_.on_link_reply_skipped(*this, before.first + before.replies.size());
  return true;
}

bool PeerLink::skip_event(std::string_view body) {
  WireReader in(body);
  std::vector<std::uint64_t> requests;
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) requests.push_back(in.varint());
  if (in.ok()) handler_.on_link_event_skipped(*this, requests);
  return in.ok();
}

void PeerLink::on_drained() {
  handler_.on_link_drained(*this);
}

// The server answers what it has received before it says Goodbye, so no outcome is left unknown.
bool PeerLink::on_outdated() {
  if (up()) {
    write_message(output(), GoodbyeMessage{.is_renewal = true});
    flush();
  }
  return up();
}

Result<void> PeerLink::handle(const Frame& frame) {
  const auto type = static_cast<PeerMessage>(frame.type);
  if (type == PeerMessage::kRefusal) {
    RefusalMessage refusal;
    if (!read_message(frame.body, refusal)) return Error{"bad refusal"};
    return Error{fmt::format("refused by the server: {}", refusal.reason)};
  }
  if (type == PeerMessage::kTopology) return handle_topology(frame.body);
  if (state_ == State::kGreeting) {
    if (type != PeerMessage::kWelcome) return Error{"its first message was not a Welcome"};
    return handle_welcome(frame.body);
  }
  if (type == PeerMessage::kRemembered) return handle_remembered(frame.body);
  if (type == PeerMessage::kGoodbye) {
    said_goodbye_ = true;
    GoodbyeMessage goodbye;
    const bool is_renewal = read_message(frame.body, goodbye) && goodbye.is_renewal;
    return Error{is_renewal ? std::string(kConnecting) : "it is stopping"};
  }
  bool understood = false;
  if (type == PeerMessage::kReply) {
    ReplyMessage reply;
    if ((understood = read_message(frame.body, reply))) handler_.on_link_reply(*this, reply);
  } else if (type == PeerMessage::kReplies) {
    if ((understood = read_message(frame.body, replies_))) handler_.on_link_replies(*this, replies_);
  } else if (type == PeerMessage::kEvent) {
    EventMessage event;
    if ((understood = read_message(frame.body, event))) handler_.on_link_event(*this, event);
  } else if (type == PeerMessage::kPong) {
    PongMessage pong;
    if ((understood = read_message(frame.body, pong))) {
      peer_version_ = pong.version;
      is_busy_ = pong.is_busy;
      refuses_keys_ = pong.refuses_keys;
      refuses_data_ = pong.refuses_data;
      // A pong that has queued shows an old time, by which new commands would be too late from the start.
      const MonoTime now = world_.clock.turn_time();
      const UnixMs delay_max = lag_.is_lagging(now) ? lag_.pong_delay_max().count() : 0;
      const UnixMs delay = std::max<UnixMs>(log_time() - pong.log_time, 0);
      note_log_time(pong.log_time + (was_paused_lately() ? delay : std::min(delay, delay_max)));
      lag_.record_pong(now);
      topology_.sightings().record(pong.site.sightings, now);
      // One that has come since the last ping may be on its way there by another link.
      if (pong.version < pinged_version_) show_topology();
      handler_.on_link_pong(*this, pong);
    }
  } else if (type == PeerMessage::kBusySignal) {
    understood = true;
    busy_until_ = world_.clock.turn_time() + limits::kBusyRemembered;
    if (unsent() > 0) lag_.record_slow_upload(world_.clock.turn_time());
  } else if (type == PeerMessage::kLeader) {
    LeaderMessage leader;
    if ((understood = read_message(frame.body, leader)) && leader != leadership_) {
      leadership_ = std::move(leader);
      if (leads()) ping();  // what it knows of the others now
      handler_.on_link_leader(*this);
    }
  } else if (type == PeerMessage::kEvents) {
    EventsMessage events;
    if ((understood = read_message(frame.body, events))) handler_.on_link_cluster_events(*this, events);
  } else if (type == PeerMessage::kEditResult) {
    EditResultMessage result;
    if ((understood = read_message(frame.body, result))) handler_.on_link_edit_result(*this, result);
  }
  if (!understood) return Error{fmt::format("unexpected message of type {}", frame.type)};
  return {};
}

Result<void> PeerLink::handle_welcome(std::string_view body) {
  WelcomeMessage welcome;
  if (!read_message(body, welcome)) return Error{"bad welcome"};
  if (welcome.level < kOldestPeerLevel) return Error{fmt::format("it {}", kPeerIsTooOld)};
  if (!topology_.compatible(welcome.cluster)) {
    return Error{fmt::format("it belongs to cluster {}, this process to cluster {}", welcome.cluster.hex(),
                             topology_.cluster().hex())};
  }
  if (is_probing_) {
    if (advertised_address(welcome) == answered_by_) found_by_probe_ = answered_by_;
    return Error{down_reason_};
  }
  if (!ip_.empty() && welcome.address != options_.address.text())
    return Error{fmt::format("another server answers at {}", ip_)};
  if (Result<void> same = check_identity(welcome); !same) {
    // A proxy whose file spells the addresses differently learns the right ones from the topology.
    const bool needs_topology = topology_.current() == nullptr && !welcome.version.is_none();
    const bool takes_alias = options_.accepts_other && options_.accepts_other(welcome, /*is_alias=*/true);
    probes_next_ = (needs_topology || takes_alias) && !is_alias_of(welcome) && !options_.via;
    if (!needs_topology || !is_alias_of(welcome)) return same;
    fails_after_topology_ = same.error();
    return {};
  }
  welcome_ = std::move(welcome);
  if (!ip_.empty()) failed_ip_.clear();
  state_ = State::kUp;
  reconnect_delay_ = limits::kReconnectDelayMin;
  peer_version_ = welcome_.version;
  shown_version_ = {};
  note_log_time(welcome_.log_time);
  leadership_ = welcome_.leadership;
  show_topology();
  ping();  // the first pong brings the server's figures
  handler_.on_link_up(*this);
  return {};
}

// If the server had taken over another one's IP address, its own name would as a rule be out of date, too.
bool PeerLink::is_alias_of(const WelcomeMessage& server) const {
  return may_be_alias(address(), server) || advertised_address(server) == found_by_probe_;
}

Result<void> PeerLink::check_identity(const WelcomeMessage& server) {
  Result<void> same = check_server(address(), server);
  if (same.ok() || (options_.accepts_other && options_.accepts_other(server, is_alias_of(server)))) return {};
  answered_by_ = advertised_address(server);
  if (same.error().message != down_reason_)
    log::warn("closing the link to {}: {}", address().text(), same.error().message);
  return same;
}

Result<void> PeerLink::handle_topology(std::string_view body) {
  TopologyMessage message;
  if (!read_message(body, message)) return Error{"bad topology message"};
  peer_version_ = std::max(peer_version_, message.version);
  Result<void> offered = topology_.offer(message);
  if (offered.ok() && fails_after_topology_) return *fails_after_topology_;
  return offered;
}

// A restored topology was once decided by the authority, so it is adopted if it is newer than the present
// one. If this process has none, other servers may have newer ones, so the handler decides.
Result<void> PeerLink::handle_remembered(std::string_view body) {
  RememberedMessage message;
  if (!read_message(body, message)) return Error{"bad topology message"};
  if (topology_.current() != nullptr) return topology_.offer(message.topology);
  Result<Topology> decoded = decode_topology(message.topology.payload);
  if (!decoded) return decoded.error();
  remembered_ = std::make_shared<const Topology>(std::move(*decoded));
  handler_.on_link_remembered(*this);
  return {};
}

void PeerLink::show_topology() {
  if (state_ != State::kUp || topology_.current() == nullptr) return;
  const TopologyVersion version = topology_.version();
  if (version <= peer_version_ || version == shown_version_) return;
  // A durable server that only the file lists may have keys and clients of its own, and the file may be
  // refused.
  const Topology& topology = *topology_.current();
  if (peer_version_.is_none() && leadership_.term != 0 && topology.find_shard_at(address()) == nullptr &&
      topology.find_shard(leadership_.shard) == nullptr)
    return;
  shown_version_ = version;
  write_message(output(), topology_.message());
  flush();
}

void PeerLink::note_log_time(UnixMs log_time) {
  log_time_ = log_time;
  log_time_at_ = world_.clock.turn_time();
}

UnixMs PeerLink::log_time() const {
  const auto elapsed = world_.clock.turn_time() - log_time_at_;
  return log_time_ + std::chrono::duration_cast<std::chrono::milliseconds>(elapsed).count();
}

void PeerLink::fail(const std::string& reason) {
  if (stream_ == nullptr) return;
  stream_->abort();
  go_down(reason);
}

void PeerLink::retire() {
  timer_->stop();
  state_ = State::kRetired;
  gate_.reset();
  if (stream_ == nullptr) return;
  stream_->abort();
  retired_ = std::move(stream_);
}

void PeerLink::on_closed(const Error& why) {
  go_down(why.message);
}

void PeerLink::go_down(const std::string& reason) {
  if (state_ == State::kDown || state_ == State::kRetired) return;
  const bool was_up = state_ == State::kUp;
  if (!was_up && !ip_.empty()) failed_ip_ = ip_;
  state_ = State::kDown;
  gate_.reset();
  lag_ = {};
  refuses_keys_ = refuses_data_ = false;
  retired_ = std::move(stream_);
  if (was_up) down_since_ = world_.clock.turn_time();
  const bool news = was_up || (reason != down_reason_ && !is_probing_);
  if (news) log::debug("link to {}: {}", options_.address.text(), reason);
  if (news) down_reason_ = reason;
  timer_->start(reason == kConnecting ? std::chrono::milliseconds(0) : reconnect_delay_);
  reconnect_delay_ = std::min<std::chrono::milliseconds>(reconnect_delay_ * 2, limits::kReconnectDelayMax);
  if (was_up) {
    handler_.on_link_down(*this);
  } else if (news) {
    handler_.on_link_failed(*this);
  }
}

bool PeerLink::receiving() const {
  constexpr std::size_t kLargeBytes = limits::kMiB;
  return stream_ != nullptr && (stream_->input().size() > kLargeBytes || gate_.is_blocking_link()) &&
         world_.clock.turn_time() - heard_at_ < limits::kTransferPatience;
}

}  // namespace ringhold
