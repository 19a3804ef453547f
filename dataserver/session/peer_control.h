// PeerControl handles all messages from proxies and other data servers that are not about keys: the
// handshake, pings, topologies, edits and requests to join. It also reports this server's state to the peers.
//
// Each server has one instance. It outlives the PeerSessions, which own the connections and pass these
// messages on.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "cluster/peer/messages.h"
#include "common/base/guard.h"
#include "common/process/client_state.h"
#include "common/reactor/stream.h"
#include "common/wire/frame.h"
#include "dataserver/session/link_load.h"
#include "dataserver/shard/durable_shard.h"

namespace ringhold {

class Authority;
class Joiner;
class ServerInfo;
class SlotImporter;
class SlotMigrator;
struct ProcessState;

// The state of one connection from a proxy or another data server.
struct PeerConnection {
  bool is_open() const { return !is_closing && !is_gone; }
  // Logs the reason, sends it to the peer, and closes the connection.
  void refuse(const std::string& reason);

  std::unique_ptr<Stream> stream;
  // Identifies the peer in the slow log. The name comes from the Hello message.
  ClientState client;
  // Identifies the peer's link to this server. The id stays the same when the peer reconnects.
  std::uint64_t link = 0;
  // Grows each time that the peer reconnects. A new connection aborts the older connections of its link.
  std::uint64_t link_generation = 0;
  // The peer's level. Check it before sending anything that older releases do not understand.
  ReleaseLevel level = kFirstLevel;
  // The topology version that the peer has last reported.
  TopologyVersion known_version;
  // The version of the last topology that was sent to the peer.
  TopologyVersion last_sent_version;
  // The size of the largest reply that the peer accepts, or 0 if the peer has not reported a limit.
  std::uint64_t reply_bytes_max = 0;
  // Detects that commands are queuing on this connection.
  LinkLoad load;
  // True once the peer's Hello message has been accepted.
  bool has_greeted = false;
  // True once it has been logged that the peer's release is too old to join the shard.
  bool is_too_old = false;
  bool is_closing = false;
  // True once the connection has closed.
  bool is_gone = false;
  Guard guard;
};

class PeerControl final : public ShardObserver {
 public:
  // `joiner` and `durable` are null if the shard is a cache.
  PeerControl(const DataServerOptions& options, LocalShard& shard, DurableShard* durable,
              ProcessState& process, const ServerInfo& info, Authority& authority, Joiner* joiner,
              const SlotMigrator& migrator, SlotImporter& importer);

  void add(PeerConnection& peer) { peers_.emplace(peer.client.id, &peer); }
  void remove(const PeerConnection& peer);
  // Handles one frame. Returns false if the frame is malformed or unexpected.
  bool handle(PeerConnection& peer, const Frame& frame);
  // Executes a command that is about this server, not about keys.
  void execute(const Call& call, ReplyWriter& reply);

  // Sends the topology if the peer has an older version.
  void send_newer_topology(PeerConnection& peer);
  // Writes a Pong with this server's state: its topology version, its counters, and the commands it refuses.
  void write_pong(PeerConnection& peer, std::uint64_t ping = 0);
  // Notifies all peers of a new topology. `before` is the previous topology, or null if there was none.
  void announce_topology(const TopologyPtr& before);
  // Must be called every limits::kHousekeepingInterval.
  void tick();
  // Returns the lowest level of the connected proxies and servers.
  ReleaseLevel least_peer_level() const;

  void on_leader_changed() override;
  void on_load_changed() override;

 private:
  template <typename Message>
  bool decode_and_handle(PeerConnection& peer, const Frame& frame);
  void on_message(PeerConnection& peer, const HelloMessage& hello);
  void on_message(PeerConnection& peer, const PingMessage& ping);
  void on_message(PeerConnection& peer, const TopologyMessage& topology);
  void on_message(PeerConnection& peer, const EditMessage& edit);
  void on_message(PeerConnection& peer, const JoinMessage& join);
  void on_message(PeerConnection& peer, const InviteMessage& invite);
  void on_message(PeerConnection& peer, const ScriptMessage& script);
  void on_message(PeerConnection& peer, const TransferMessage& transfer);
  void on_message(PeerConnection& peer, const DrainMessage& drain);
  void on_message(PeerConnection& peer, const LeaderZonesMessage& message);
  // Limits the replies of new writes to the size that the peer with the least memory accepts.
  void update_reply_size_limit();
  // Returns the server's machine, zone, disk space and ability to lead, for a Pong.
  SiteFigures site_stats(bool with_disk) const;
  // Calls `write` for each open peer that has completed the handshake, and flushes the peer's stream.
  template <typename Write>
  void send_to_all(Write write);
  LeaderMessage leadership() const;
  const Replica* replica() const { return durable_ != nullptr ? durable_->replica() : nullptr; }

  const DataServerOptions& options_;
  LocalShard& shard_;
  TopologyHolder& topology_;
  DurableShard* durable_;
  ProcessState& process_;
  const ServerInfo& info_;
  Authority& authority_;
  Joiner* joiner_;
  const SlotMigrator& migrator_;
  SlotImporter& importer_;
  std::map<std::uint64_t, PeerConnection*> peers_;
  // The state that was last reported to the peers. The first value is true if commands on keys are refused
  // (BUSY). The second value is true if commands that need memory are refused (OOM).
  std::pair<bool, bool> reported_refusals_{};
  // True if an operator is draining this server, so that it must not become a leader.
  bool is_draining_ = false;
};

}  // namespace ringhold
