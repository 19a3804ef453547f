#include "cluster/raft_io/transport.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "common/base/log.h"
#include "common/reactor/drop_stream.h"

namespace ringhold::raft_io {

Transport::Transport(World world, TransportOptions options, TransportHandler& handler)
    : world_(world), options_(std::move(options)), handler_(handler) {
  if (options_.notes == nullptr) return;
  options_.notes->announce = [this] {
    for (const auto& [id, peer] : peers_) {
      if (OutgoingLink& link = *peer.links[static_cast<std::size_t>(Channel::kSmall)]; link.up()) link.ping();
    }
  };
}

Transport::~Transport() {
  if (options_.notes != nullptr) options_.notes->announce = nullptr;
  for (auto& [id, peer] : peers_) {
    for (auto& link : peer.links) retire(std::move(link));
  }
  for (auto& [number, link] : incoming_) retire(std::move(link));
}

// A link whose callback is on the stack is destroyed after the callback has returned.
template <typename Link>
void Transport::retire(std::unique_ptr<Link> link) {
  if (link == nullptr) return;
  link->detach();
  if (!link->busy()) return;
  world_.scheduler.defer([link = std::shared_ptr<Link>(std::move(link))]() mutable { link.reset(); });
}

// --- Peers ---

void Transport::set_peers(const std::vector<PeerAddress>& peers) {
  std::set<raft::ReplicaId> listed;
  for (const PeerAddress& wanted : peers) {
    if (wanted.id == options_.identity.self) continue;
    listed.insert(wanted.id);
    Peer& peer = add(wanted.id);
    const bool moved = wanted.address != (peer.listed ? peer.address : peer.claimed);
    peer.listed = true;
    peer.address = wanted.address;
    for (const auto& link : peer.links) link->set_wanted(true);
    if (!moved) continue;
    peer.claimed.clear();
    set_addresses(wanted.id, peer);
    for (const auto& link : peer.links) link->redial();
  }
  std::vector<raft::ReplicaId> gone;
  for (auto& [id, peer] : peers_) {
    if (!peer.listed || listed.contains(id)) continue;
    peer.listed = false;
    for (const auto& link : peer.links) link->set_wanted(false);
    gone.push_back(id);
  }
  for (const raft::ReplicaId& id : gone) remove_if_forgotten(id);
  update_notes();
}

Transport::Peer& Transport::add(raft::ReplicaId id) {
  Peer& peer = peers_[id];
  for (const Channel channel : {Channel::kSmall, Channel::kBulk}) {
    auto& link = peer.links[static_cast<std::size_t>(channel)];
    if (link != nullptr) continue;
    link = std::make_unique<OutgoingLink>(
        world_, OutgoingLinkOptions{id, channel, options_.address, options_.frame_bytes_max},
        static_cast<OutgoingLinkHost&>(*this));
  }
  return peer;
}

void Transport::remove_if_forgotten(raft::ReplicaId id) {
  const auto it = peers_.find(id);
  if (it == peers_.end() || it->second.listed || is_wanted_by(id)) return;
  for (auto& link : it->second.links) retire(std::move(link));
  peers_.erase(it);
}

bool Transport::is_wanted_by(raft::ReplicaId id) const {
  return std::any_of(incoming_.begin(), incoming_.end(), [&](const auto& entry) {
    const IncomingLink& link = *entry.second;
    return link.open() && link.hello().from == id && link.hello().wanted;
  });
}

std::size_t Transport::non_members() const {
  return static_cast<std::size_t>(
      std::count_if(peers_.begin(), peers_.end(), [](const auto& entry) { return !entry.second.listed; }));
}

void Transport::set_addresses(raft::ReplicaId id, Peer& peer) {
  std::vector<Address> addresses;
  for (const std::string* text : {&peer.claimed, &peer.address}) {
    if (text->empty()) continue;
    Result<Address> address = parse_address(*text);
    if (!address) {
      log::error("replica {}: {}", id.value.hex(), address.error().message);
    } else if (std::find(addresses.begin(), addresses.end(), *address) == addresses.end()) {
      addresses.push_back(std::move(*address));
    }
  }
  for (const auto& link : peer.links) link->set_addresses(addresses);
}

// --- New IP addresses ---

bool Transport::is_connected(raft::ReplicaId id) const {
  return std::any_of(incoming_.begin(), incoming_.end(), [&](const auto& entry) {
    return entry.second->open() && entry.second->hello().from == id;
  });
}

bool Transport::has_moved_lately(const Peer& peer) const {
  return peer.moved_at && world_.clock.turn_time() - *peer.moved_at < limits::kMovedReportTime;
}

// Behind a translation of addresses, a replica cannot be reached where it is seen. But it is always seen at
// the same address there, so only a change puts that address first.
void Transport::note_ip(raft::ReplicaId id, const std::string& ip, bool is_reported) {
  const auto found = peers_.find(id);
  if (found == peers_.end() || Address{ip}.is_named()) return;
  Peer& peer = found->second;
  const Result<Address> address = parse_address(peer.claimed.empty() ? peer.address : peer.claimed);
  if (!address || !address->is_named()) return;
  const bool has_moved = peer.ip != ip && (!peer.ip.empty() || is_reported);
  peer.ip = ip;
  if (has_moved) peer.moved_at = world_.clock.turn_time();
  offer_ip(id, peer);
  if (!has_moved) return;
  log::info("the replica {} has the IP address {} now", address->text(), ip);
  for (const auto& link : peer.links) link->redial();
}

void Transport::offer_ip(raft::ReplicaId id, Peer& peer) {
  const bool is_useful = has_moved_lately(peer) || is_connected(id);
  for (const auto& link : peer.links)
    link->set_ip(is_useful ? peer.ip : std::string(), has_moved_lately(peer));
}

void Transport::on_moved(const MovedReplica& replica) {
  const auto found = peers_.find(replica.id);
  if (found != peers_.end() && !found->second.links[0]->up() && !is_connected(replica.id))
    note_ip(replica.id, replica.ip, /*is_reported=*/true);
}

std::vector<MovedReplica> Transport::moved_replicas() const {
  std::vector<MovedReplica> moved;
  for (const auto& [id, peer] : peers_) {
    if (peer.listed && has_moved_lately(peer) && is_connected(id) && moved.size() < limits::kReplicasMax)
      moved.push_back({id, peer.ip});
  }
  return moved;
}

std::vector<Sighting> Transport::sightings() const {
  std::vector<Sighting> sightings;
  for (const MovedReplica& replica : moved_replicas())
    sightings.push_back({peers_.at(replica.id).address, replica.ip});
  return sightings;
}

// --- Notes ---

void Transport::on_note(raft::ReplicaId from, const std::string& note) {
  const auto found = peers_.find(from);
  if (found == peers_.end() || found->second.note == note) return;
  found->second.note = note;
  update_notes();
}

void Transport::update_notes() {
  if (options_.notes == nullptr) return;
  std::map<raft::ReplicaId, std::string> notes;
  for (const auto& [id, peer] : peers_) {
    if (peer.listed && !peer.note.empty()) notes[id] = peer.note;
  }
  if (notes == options_.notes->of_members) return;
  options_.notes->of_members = std::move(notes);
  if (options_.notes->on_change) options_.notes->on_change();
}

// --- Levels ---

void Transport::set_log_level(ReleaseLevel level) {
  if (std::exchange(options_.identity.log_level, level) >= level) return;
  for (auto& [id, peer] : peers_) {
    for (const auto& link : peer.links) {
      if (link->up() && link->level() < level) link->redial();
    }
  }
  std::vector<std::uint64_t> older;
  for (const auto& [number, link] : incoming_) {
    if (link->open() && link->hello().level < level) older.push_back(number);
  }
  for (const std::uint64_t number : older) retire_incoming(number);
}

ReleaseLevel Transport::level_of(raft::ReplicaId peer) const {
  const auto it = peers_.find(peer);
  if (it == peers_.end()) return kFirstLevel;
  return std::min(it->second.links[0]->level(), it->second.links[1]->level());
}

// --- Out ---

void Transport::send(const raft::Message& message) {
  const auto it = peers_.find(message.to);
  const auto channel = static_cast<std::size_t>(channel_of(message.body));
  if (it != peers_.end() && it->second.links[channel]->send(message)) {
    ++figures_.sent;
  } else {
    ++figures_.dropped;
  }
}

void Transport::renew_busy_signals() {
  for (const auto& [id, peer] : peers_)
    peer.links[static_cast<std::size_t>(Channel::kSmall)]->renew_busy_signal();
}

bool Transport::has_busy_peer() const {
  return std::any_of(peers_.begin(), peers_.end(), [](const auto& entry) {
    return entry.second.links[static_cast<std::size_t>(Channel::kSmall)]->is_peer_busy();
  });
}

void Transport::on_messages_lost(OutgoingLink& link) {
  if (link.channel() == Channel::kBulk) handler_.on_peer_lost(link.to());
}

void Transport::on_clock(OutgoingLink& link, UnixMs wall, MonoTime at) {
  handler_.on_peer_clock(link.to(), wall, at);
}

// --- In ---

void Transport::accept(std::unique_ptr<Stream> stream) {
  if (incoming_.size() >= limits::kRaftIncomingMax) {
    on_refused(stream->peer().address.host, "too many replica links are open");
    drop_stream(world_.scheduler, std::move(stream));
    return;
  }
  const std::uint64_t number = next_incoming_++;
  auto link = std::make_unique<IncomingLink>(world_, number, std::move(stream), options_.frame_bytes_max,
                                             static_cast<IncomingLinkHost&>(*this));
  IncomingLink& made = *link;
  incoming_.emplace(number, std::move(link));
  made.start();
}

Result<void> Transport::admit(IncomingLink& link, const RaftHello& hello) {
  if (Result<void> fits = check_hello(options_.identity, hello); !fits) return fits;
  if (hello.wanted && !peers_.contains(hello.from) && non_members() >= limits::kRaftNonMembersMax)
    return Error{
        fmt::format("replica {} is not a member of this shard as far as this replica knows, and {} other "
                    "non-members are already connected",
                    hello.from.value.hex(), limits::kRaftNonMembersMax)};
  drop_predecessor(link);
  note_claim(hello);
  note_ip(hello.from, link.ip(), /*is_reported=*/false);
  remove_if_forgotten(hello.from);
  return {};
}

// A newer connection of the same replica and channel means that the older one was abandoned.
void Transport::drop_predecessor(const IncomingLink& link) {
  const RaftHello& hello = link.hello();
  const auto same = [&](const auto& entry) {
    const IncomingLink& other = *entry.second;
    return &other != &link && other.open() && other.hello().from == hello.from &&
           other.hello().channel == hello.channel;
  };
  const auto older = std::find_if(incoming_.begin(), incoming_.end(), same);
  if (older != incoming_.end()) retire_incoming(older->first);
}

void Transport::note_claim(const RaftHello& hello) {
  const bool is_new = !peers_.contains(hello.from);
  if (is_new && (!hello.wanted || non_members() >= limits::kRaftNonMembersMax)) return;
  Peer& peer = add(hello.from);
  if (std::exchange(peer.claimed, hello.address) != hello.address || is_new) {
    set_addresses(hello.from, peer);
    // Links that are up already have the right address.
    for (const auto& link : peer.links) {
      if (!link->up()) link->redial();
    }
  }
  for (const auto& link : peer.links) link->wake();
}

void Transport::on_incoming_message(raft::Message message) {
  ++figures_.received;
  handler_.on_message(std::move(message));
}

void Transport::on_wanted_changed(IncomingLink& link) {
  if (link.hello().wanted) {
    note_claim(link.hello());
  } else {
    remove_if_forgotten(link.hello().from);
  }
}

// A refused replica tries again and again; log that only once.
void Transport::on_refused(const std::string& who, const std::string& reason) {
  if (reported_refusals_.size() >= limits::kRaftIncomingMax) reported_refusals_.clear();
  const std::string text = fmt::format("replica link from {} refused: {}", who, reason);
  if (reported_refusals_.insert(text).second) log::warn("{}", text);
}

void Transport::on_incoming_closed(IncomingLink& link) {
  const raft::ReplicaId from = link.hello().from;
  retire_incoming(link.number());
  if (const auto found = peers_.find(from); found != peers_.end()) offer_ip(from, found->second);
  remove_if_forgotten(from);
}

void Transport::retire_incoming(std::uint64_t number) {
  const auto it = incoming_.find(number);
  std::unique_ptr<IncomingLink> link = std::move(it->second);
  incoming_.erase(it);
  retire(std::move(link));
}

std::vector<PeerState> Transport::peers() const {
  std::vector<PeerState> states;
  for (const auto& [id, peer] : peers_) {
    PeerState state{id, peer.listed ? peer.address : peer.claimed, peer.listed, {}, 0, {}};
    for (const auto& link : peer.links) {
      state.up[static_cast<std::size_t>(link->channel())] = link->up();
      state.unsent += link->unsent();
      if (!link->up()) state.reason = link->down_reason();
    }
    states.push_back(std::move(state));
  }
  return states;
}

}  // namespace ringhold::raft_io
