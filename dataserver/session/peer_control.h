// PeerControl: everything on the connections of proxies and other data servers that is not about keys: the
// greeting, pings, topologies, edits, requests to join, and the reports of this server's state.
//
// One per server; it outlives the PeerSessions, which own the connections and pass these messages on.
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

struct PeerConnection {
  bool is_open() const { return !is_closing && !is_gone; }
  // Logs the reason, sends it, and closes.
  void refuse(const std::string& reason);

  std::unique_ptr<Stream> stream;
  ClientState client;  // for the slow log; the name is that of the Hello
  std::uint64_t link = 0;
  std::uint64_t link_generation = 0;
  ReleaseLevel level = kFirstLevel;  // check it before sending anything that older releases do not know
  TopologyVersion known_version;     // the peer's, as far as it has said
  TopologyVersion shown_version;
  std::uint64_t reply_bytes_max = 0;  // see HelloMessage
  LinkLoad load;
  bool has_greeted = false;
  bool is_too_old = false;  // to join the shard; already logged
  bool is_closing = false;
  bool is_gone = false;
  Guard guard;
};

class PeerControl final : public ShardObserver {
 public:
  // `joiner` and `durable` are null at a cache.
  PeerControl(const DataServerOptions& options, LocalShard& shard, DurableShard* durable,
              ProcessState& process, const ServerInfo& info, Authority& authority, Joiner* joiner,
              const SlotMigrator& migrator, SlotImporter& importer);

  void add(PeerConnection& peer) { peers_.emplace(peer.client.id, &peer); }
  void remove(const PeerConnection& peer);
  // False if the frame is malformed or unexpected.
  bool handle(PeerConnection& peer, const Frame& frame);
  // Executes a command that is about this server, not about keys.
  void execute(const Call& call, ReplyWriter& reply);

  // Sends the topology if the peer has an older one.
  void show_topology(PeerConnection& peer);
  // Writes this server's state: its topology version, counters, and what it refuses.
  void write_pong(PeerConnection& peer, std::uint64_t ping = 0);
  // Tells all peers of a new topology. `before`: the previous one, or null.
  void announce_topology(const TopologyPtr& before);
  // Call it every limits::kHousekeepingInterval.
  void tick();
  // The name of a connected proxy or server that does not support that level; empty if all do.
  std::string older_peer(ReleaseLevel level) const;

  void on_leader_changed() override;
  void on_load_changed() override;

 private:
  template <typename Message>
  bool read(PeerConnection& peer, const Frame& frame);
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
  void update_reply_bound();
  SiteFigures site(ReleaseLevel peer_level, bool with_disk) const;
  // Calls `write` for each peer that has greeted and is open, and sends what it wrote.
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
  std::pair<bool, bool> refused_{};  // commands on keys, and those that need memory, as last reported
  bool is_draining_ = false;
};

}  // namespace ringhold
