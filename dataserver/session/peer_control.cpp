#include "dataserver/session/peer_control.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/log.h"
#include "common/process/shard_parameters.h"
#include "dataserver/membership/authority.h"
#include "dataserver/membership/joiner.h"
#include "dataserver/membership/member_commands.h"
#include "dataserver/migration/slot_importer.h"
#include "dataserver/migration/slot_migrator.h"
#include "dataserver/session/parameters.h"
#include "dataserver/session/process_state.h"
#include "dataserver/session/server_info.h"
#include "dataserver/session/server_settings.h"
#include "dataserver/shard/cache_identity.h"
#include "dataserver/shard/cache_journal.h"

namespace ringhold {

namespace {

// The owners of the slots take 32 KB of a topology, so users of this size add little to its cost.
constexpr std::size_t kFewUsersBytesMax = 8 * limits::kKiB;

std::vector<SlotSize> largest_slots(const Store& store) {
  std::vector<SlotSize> largest;  // Sorted by descending size.
  std::uint64_t least = kLargeSlotBytesMin;
  for (std::uint16_t slot = 0; slot < kSlotCount; ++slot) {
    const std::uint64_t bytes = store.slot_bytes(Slot{slot});
    if (bytes < least) continue;
    if (largest.size() == kLargeSlotsMax) largest.pop_back();
    const auto is_smaller = [bytes](const SlotSize& other) { return other.bytes < bytes; };
    largest.insert(std::ranges::find_if(largest, is_smaller),
                   SlotSize{slot, store.slot_size(Slot{slot}), bytes});
    if (largest.size() == kLargeSlotsMax) least = largest.back().bytes + 1;
  }
  return largest;
}

}  // namespace

void PeerConnection::refuse(const std::string& reason) {
  log::warn("refused peer {} ({}): {}", client.address.text(), client.name, reason);
  is_closing = true;
  write_message(stream->output(), RefusalMessage{reason});
  stream->close();
}

PeerControl::PeerControl(const DataServerOptions& options, LocalShard& shard, DurableShard* durable,
                         ProcessState& process, const ServerInfo& info, Authority& authority, Joiner* joiner,
                         const SlotMigrator& migrator, SlotImporter& importer)
    : options_(options),
      shard_(shard),
      topology_(shard.placement().topology()),
      durable_(durable),
      process_(process),
      info_(info),
      authority_(authority),
      joiner_(joiner),
      migrator_(migrator),
      importer_(importer) {}

void PeerControl::remove(const PeerConnection& peer) {
  peers_.erase(peer.client.id);
  if (process_.events != nullptr) process_.events->remove(peer);
  if (peer.reply_bytes_max < options_.memory_limits.reply_bytes_max) update_reply_size_limit();
}

// Limits replies to the size that the peer with the least memory accepts. A popped element exists only in its
// reply, so the reply must be deliverable. When a blocking command or a transaction across shards is
// executed, it is not known which peer will deliver the reply.
void PeerControl::update_reply_size_limit() {
  std::uint64_t least = 0;
  for (const auto& [id, peer] : peers_) {
    const std::uint64_t own = peer->reply_bytes_max;
    if (own != 0 && own < (least != 0 ? least : options_.memory_limits.reply_bytes_max)) least = own;
  }
  shard_.state().set_peer_reply_bytes_max(least);
}

// --- from peers ---

template <typename Message>
bool PeerControl::decode_and_handle(PeerConnection& peer, const Frame& frame) {
  Message message;
  if (!read_message(frame.body, message)) return false;
  on_message(peer, message);
  return true;
}

bool PeerControl::handle(PeerConnection& peer, const Frame& frame) {
  const auto type = static_cast<PeerMessage>(frame.type);
  if (!peer.has_greeted) return type == PeerMessage::kHello && decode_and_handle<HelloMessage>(peer, frame);
  switch (type) {
    case PeerMessage::kPing:
      return decode_and_handle<PingMessage>(peer, frame);
    case PeerMessage::kTopology:
      return decode_and_handle<TopologyMessage>(peer, frame);
    case PeerMessage::kEdit:
      return decode_and_handle<EditMessage>(peer, frame);
    case PeerMessage::kJoin:
      return decode_and_handle<JoinMessage>(peer, frame);
    case PeerMessage::kInvite:
      return decode_and_handle<InviteMessage>(peer, frame);
    case PeerMessage::kScript:
      return decode_and_handle<ScriptMessage>(peer, frame);
    case PeerMessage::kTransfer:
      return decode_and_handle<TransferMessage>(peer, frame);
    case PeerMessage::kDrain:
      return decode_and_handle<DrainMessage>(peer, frame);
    case PeerMessage::kLeaderZones:
      return decode_and_handle<LeaderZonesMessage>(peer, frame);
    case PeerMessage::kEvents: {
      EventsMessage events;
      return read_message(frame.body, events) &&
             (process_.events == nullptr || process_.events->on_message(peer, events));
    }
    default:
      return false;
  }
}

void PeerControl::on_message(PeerConnection& peer, const HelloMessage& hello) {
  if (hello.level < kOldestPeerLevel) return peer.refuse(fmt::format("the caller {}", kPeerIsTooOld));
  const bool is_remembered = topology_.remembered() != nullptr;
  if (!topology_.compatible(hello.cluster)) {
    return peer.refuse(fmt::format("this server belongs to cluster {}{}, the caller to cluster {}",
                                   topology_.cluster().hex(),
                                   is_remembered ? " (according to its backup)" : "", hello.cluster.hex()));
  }
  if (topology_.newest() != nullptr && hello.level < kLevelOfClusterSettings &&
      needs_newest_format(*topology_.newest()))
    return peer.refuse(
        "this cluster has values of CONFIG SET or places database 0, which the caller's release cannot read: "
        "upgrade it");
  peer.has_greeted = true;
  peer.link = hello.link;
  peer.link_generation = hello.link_generation;
  peer.known_version = hello.version;
  peer.level = hello.level;
  peer.client.name = hello.name;
  peer.reply_bytes_max = hello.reply_bytes_max;
  if (peer.reply_bytes_max < options_.memory_limits.reply_bytes_max) update_reply_size_limit();
  // Abort older connections of the same link, so that they do not execute commands that they have buffered.
  for (const auto& [id, other] : peers_) {
    if (other->link != peer.link || other->link_generation >= peer.link_generation || !other->is_open())
      continue;
    other->is_closing = true;
    other->stream->abort();
  }
  const Address& self = shard_.placement().self();
  write_message(peer.stream->output(),
                WelcomeMessage{shard_.placement().shard_name(), topology_.cluster(), topology_.version(),
                               shard_.log_time(), leadership(), options_.level, self.text()});
  peer.stream->set_busy_signal(busy_frame());
  send_newer_topology(peer);
  if (is_remembered) write_message(peer.stream->output(), topology_.remembered_message());
}

void PeerControl::on_message(PeerConnection& peer, const PingMessage& ping) {
  peer.known_version = ping.version;
  send_newer_topology(peer);
  if (ping.number != 0 && process_.events != nullptr) {
    process_.events->tick();
    process_.events->send_now(peer);
  }
  write_pong(peer, ping.number);
}

void PeerControl::on_message(PeerConnection& peer, const TopologyMessage& topology) {
  peer.known_version = std::max(peer.known_version, topology.version);
  if (const Result<void> offered = topology_.offer(topology); !offered) peer.refuse(offered.error().message);
}

void PeerControl::on_message(PeerConnection& peer, const EditMessage& edit) {
  const auto reply = peer.guard.wrap([this, &peer](const EditResultMessage& result) {
    if (!peer.is_open()) return;
    // The sender gets the new topology before the answer.
    send_newer_topology(peer);
    write_message(peer.stream->output(), result);
    peer.stream->flush();
  });
  edit.ask == EditAsk::kArrival ? importer_.handle(edit, reply) : authority_.handle(edit, reply);
}

void PeerControl::on_message(PeerConnection& peer, const JoinMessage& join) {
  if (replica() != nullptr && replica()->leads() && join.level < replica()->level_to_join()) {
    // The joining server asks repeatedly, so log the warning only once.
    if (!std::exchange(peer.is_too_old, true))
      log::warn("{} cannot join this shard: its release does not support the shard's log; upgrade it",
                join.address);
  } else if (joiner_ != nullptr) {
    joiner_->members().on_join(join);
  }
}

void PeerControl::on_message(PeerConnection& /*peer*/, const InviteMessage& invite) {
  if (joiner_ != nullptr) joiner_->on_invite(invite.address);
}

void PeerControl::on_message(PeerConnection& /*peer*/, const ScriptMessage& script) {
  shard_.scripts().of(script.tenant).learn(script.text, script.is_loaded);
}

void PeerControl::on_message(PeerConnection& /*peer*/, const LeaderZonesMessage& message) {
  if (std::exchange(process_.leader_zones, message.zones) != message.zones)
    log::info("leader-zones is '{}' until this server restarts", message.zones.text());
}

void PeerControl::on_message(PeerConnection& /*peer*/, const TransferMessage& transfer) {
  if (joiner_ != nullptr) joiner_->members().on_transfer(transfer);
}

void PeerControl::on_message(PeerConnection& /*peer*/, const DrainMessage& drain) {
  if (std::exchange(is_draining_, drain.is_draining) == drain.is_draining) return;
  log::info("this server {}",
            is_draining_ ? "is being drained: it will not lead until it restarts" : "may lead again");
  send_to_all([this](PeerConnection& peer) { write_pong(peer); });
}

void PeerControl::execute(const Call& call, ReplyWriter& reply) {
  const CommandRow& row = *call.row;
  if (row.id == CommandId::kClusterCountkeysinslot || row.id == CommandId::kClusterGetkeysinslot) {
    ClusterCommandContext context = info_.cluster_context(row, call.args, reply);
    execute_cluster_command(context);
  } else if (row.id == CommandId::kMemberTransfer) {
    execute_member_command(durable_, row, call.args, reply);
  } else if (row.id == CommandId::kSetParameters) {
    const SettingValues values = shard_settings_in(process_.config, call.args.subspan(1));
    const Result<void> outcome = values.empty() ? process_.config.set(call.args.subspan(1))
                                                : process_.settings->take_from_proxy(values);
    outcome ? reply.ok() : reply.error(outcome.error().message);
  } else {
    reply.error(fmt::format("ERR '{}' cannot be sent by another process", row.name));
  }
}

// --- to peers ---

template <typename Write>
void PeerControl::send_to_all(Write write) {
  for (const auto& [id, peer] : peers_) {
    if (!peer->has_greeted || !peer->is_open()) continue;
    write(*peer);
    peer->stream->flush();
  }
}

void PeerControl::send_newer_topology(PeerConnection& peer) {
  if (!peer.has_greeted || !peer.is_open() || topology_.current() == nullptr) return;
  const TopologyVersion version = topology_.version();
  if (version <= peer.known_version || version == peer.last_sent_version) return;
  peer.last_sent_version = version;
  write_message(peer.stream->output(), topology_.message());
  peer.stream->flush();
}

// Only the server that made the topology sends it, because a proxy would otherwise receive a copy from every
// server. The other servers report only their version, so a peer that has missed the topology finds out.
// If it has many users, a proxy's workers get it from their control loop, and not on each of their links.
void PeerControl::announce_topology(const TopologyPtr& before) {
  const bool has_made = authority_.has_made_topology(before);
  const bool has_few_users = topology_.current()->users.size() <= kFewUsersBytesMax;
  send_to_all([&](PeerConnection& peer) {
    if (has_made && (has_few_users || peer.client.name != kWorkerCaller)) {
      send_newer_topology(peer);
    } else {
      write_pong(peer);
    }
  });
}

// A cache has no term, and reports itself as the leader. The address lets a proxy detect a cache that is
// listed twice.
LeaderMessage PeerControl::leadership() const {
  LeaderMessage message = shard_.leadership();
  if (message.term == 0) message.leader = shard_.placement().self().text();
  return message;
}

void PeerControl::on_leader_changed() {
  send_to_all([this](PeerConnection& peer) {
    write_message(peer.stream->output(), leadership());
    // A new leader may know by now how many keys its shard has.
    if (durable_ != nullptr && durable_->leads()) write_pong(peer);
  });
}

// Reports BUSY and OOM to proxies, which refuse some commands themselves.
void PeerControl::on_load_changed() {
  const std::pair<bool, bool> refused{shard_.work().is_long(), shard_.memory().is_full()};
  if (refused != std::exchange(reported_refusals_, refused))
    send_to_all([this](PeerConnection& peer) { write_pong(peer); });
}

void PeerControl::tick() {
  // While a transaction copies or writes large values in locked slots, send pongs. A busy signal would make
  // proxies hold back the commands on other slots, too.
  if (shard_.locks().has_long_work()) send_to_all([this](PeerConnection& peer) { write_pong(peer); });
  on_load_changed();
  // Streams send the busy signal by themselves only while the loop is stalled. Commands can also be delayed
  // while the loop runs, so send the signal here in those cases.
  const bool is_saturated = process_.turns.take_waited_time() >= limits::kBusyAfter;
  const bool is_log_busy =
      replica() != nullptr && (replica()->awaits_busy_replica() || replica()->has_backlog());
  const bool is_busy = is_saturated || is_log_busy || shard_.work().is_busy();
  if (is_busy) shard_.locks().record_overload();
  for (const auto& [id, peer] : peers_) {
    if (!peer->has_greeted || !peer->is_open()) continue;
    Stream& stream = *peer->stream;
    peer->load.record_tick(
        {.has_input = !stream.input().empty(), .awaits_memory = process_.links.has_paused_links()});
    if (!is_busy && !peer->load.is_saturated()) continue;
    write_message(stream.output(), BusyMessage{});
    stream.flush();
  }
}

ReleaseLevel PeerControl::least_peer_level() const {
  ReleaseLevel least = options_.level;
  for (const auto& [id, peer] : peers_) {
    if (peer->has_greeted) least = std::min(least, peer->level);
  }
  return least;
}

SiteFigures PeerControl::site_stats(bool with_disk) const {
  SiteFigures site{options_.machine, options_.zone, is_draining_, shard_.has_lost_directory()};
  if (const std::optional<DiskSpace> disk = with_disk ? options_.probe->disk() : std::nullopt) {
    site.disk_free_bytes = disk->free_bytes;
    site.disk_size_bytes = disk->size_bytes;
  }
  site.leader_zones = process_.leader_zones;
  if (replica() == nullptr) return site;
  if (const raft::Core* core = replica()->core(); core != nullptr && !site.leader_zones.empty())
    site.cannot_lead = !core->may_lead() || !core->leader() || replica()->is_disk_tight();
  site.unlisted_members = joiner_->members().unlisted_members();
  site.sightings = replica()->sightings();
  return site;
}

void PeerControl::write_pong(PeerConnection& peer, std::uint64_t ping) {
  const Store& store = shard_.store();
  const StoreStats& stats = store.stats();
  const std::int64_t average_ttl_ms = store.average_ttl_ms(shard_.log_time());
  const control::Self self = shard_.identity();
  // A new leader may not have applied its whole log yet, so its number of keys may be wrong. It then sends 0
  // as its applied index, which makes proxies ignore the number of keys.
  const bool knows_keys = replica() != nullptr && (!replica()->leads() || replica()->leads_with_all());
  PongMessage pong{topology_.version(),
                   shard_.log_time(),
                   store.size(),
                   store.used_bytes(),
                   process_.stats.traffic().client_commands(),
                   {stats.hits, stats.misses, stats.expired, stats.evicted, stats.expired_fields},
                   self.replica,
                   self.shard,
                   knows_keys ? durable_->applied() : 0,
                   info_.follower_lags(),
                   store.deadlines(),
                   static_cast<std::uint64_t>(average_ttl_ms),
                   shard_.log_level(),
                   migrator_.why_waiting(),
                   store.whole_figures()};
  pong.max_memory = shard_.memory().configured_bytes();
  pong.eviction = name_of(shard_.memory().eviction());
  pong.is_busy = shard_.work().is_busy() || shard_.locks().has_long_work();
  pong.refuses_keys = shard_.work().is_long();
  pong.refuses_data = shard_.memory().is_full();
  pong.has_undeclared_keys =
      std::chrono::milliseconds(shard_.log_time() - process_.undeclared_key_used_at) < std::chrono::days(1);
  if (replica() != nullptr) {
    pong.differs = replica()->consistency().differs;
    pong.differences = replica()->consistency().differences;
    pong.flushes = replica()->flush_figures();
  }
  pong.transfers = info_.transfers();
  pong.site = site_stats(/*with_disk=*/ping != 0);
  pong.long_waits = process_.waits.waits();
  pong.usage = process_.usage.usage();
  pong.timed_hashes = store.expiring_hashes();
  pong.libraries = shard_.state().functions().all().size();
  if (shard_.leads()) pong.functions = shard_.scripts().count_functions(shard_.state().functions());
  pong.freeing_bytes = store.freeing_bytes();
  if (pong.usage) pong.members = info_.members();
  if (ping != 0 && shard_.leads()) pong.large_slots = largest_slots(store);
  if (const CacheIdentity* cache = shard_.cache_identity(); cache != nullptr) {
    pong.cache = {.has_backup_file = shard_.journal() != nullptr, .shard = cache->shard()};
    pong.cache->has_loaded_file = shard_.journal() != nullptr && shard_.journal()->had_files_at_start();
    pong.cache->serves_alone = topology_.current() == nullptr && shard_.placement().ownership().count() > 0;
    if (const TopologyPtr& applied = cache->topology(); applied != nullptr) {
      pong.cache->cluster = applied->cluster;
      pong.cache->version = applied->version;
    }
  }
  // The wire format can carry the large slots and the cache's identity only together with the usage.
  if ((!pong.large_slots.empty() || pong.cache) && !pong.usage) pong.usage.emplace();
  pong.ping = ping;
  if (ping != 0) pong.resident_bytes = options_.probe->usage().resident_bytes;
  write_message(peer.stream->output(), pong);
}

}  // namespace ringhold
