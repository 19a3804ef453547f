// Control: the part of the proxy that follows servers.json and the cluster's topology.
//
// It keeps one link to every data server in the file or the topology, adopts the newest topology that it
// receives, and passes it to the workers. The Reconciler (cluster/control/reconciler.h) decides what to do
// about the file; Control gives it the events, and carries out its outputs.
//
// Lives on the control loop.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/admin/cluster_status.h"
#include "cluster/control/leaders.h"
#include "cluster/control/reconciler.h"
#include "cluster/peer/topology_holder.h"
#include "cluster/upstream/peer_link.h"
#include "cluster/users/settings_publisher.h"
#include "cluster/users/user_keeper.h"
#include "common/base/guard.h"
#include "common/process/server_commands.h"
#include "common/reactor/wait_report.h"
#include "common/reactor/world.h"
#include "proxy/balancer.h"
#include "proxy/cluster_change.h"
#include "proxy/file_edits.h"
#include "proxy/hidden_file.h"
#include "proxy/key_use.h"
#include "proxy/proxy_events.h"
#include "proxy/servers_file_keeper.h"
#include "proxy/traffic_history.h"

namespace ringhold {

struct ControlOptions {
  std::string servers_file;
  std::string caller;  // this process's name in the servers' logs
  std::string acl_file = {};
  bool keeps_events = false;
  std::shared_ptr<const Authenticator> passwords = std::make_shared<Authenticator>();
};

class Control final : private PeerLinkHandler {
 public:
  Control(World world, ControlOptions options);

  // Reads the file and starts connecting. Errors: the file is missing or invalid.
  Result<void> start();
  // The proxy has stopped, and a data server of the same process stops next. That is not worth a warning.
  void stop_warning() { is_warning_ = false; }
  // A worker has received a topology.
  void offer(TopologyPtr topology) { topology_.offer(std::move(topology)); }
  ClusterStatus status() const;
  void report_waits(WaitReport& waits) const;
  // Asks the data servers for their figures now. `done` is called, perhaps at once, when status() and
  // on_figures have them, or after limits::kFreshFiguresWait.
  void refresh_figures(std::function<void()> done);
  // Carries out a client's request: saves an edit of servers.json, as if a person had made it, or sends a
  // request to the authority. `done` may be called later.
  using ChangeDone = FileEdits::Done;
  void change(const ClusterChange& change, ChangeDone done);
  UserKeeper& users() { return users_; }
  SettingsPublisher& settings() { return settings_; }
  // Null if the proxy keeps none. From any thread.
  ProxyEvents* events() const { return events_.get(); }
  // Call it every limits::kPingInterval.
  void review_servers();
  // What the leaders have last reported; without latencies.
  TrafficHistory::Shards shard_counters() const;
  const TopologyPtr& topology() const { return topology_.current(); }

  // Called when a data server has reported its figures, with the totals of all shards.
  std::function<void(const StoreFigures&)> on_figures;
  // See UserKeeper. Called after on_topology.
  std::function<void(const acl::UserSetPtr& users, bool are_first)> on_users;
  // Called for each new topology.
  std::function<void(const TopologyPtr&)> on_topology;

 private:
  struct Server {
    std::unique_ptr<PeerLink> link;
    std::optional<PongMessage> pong;
    std::optional<SiteFigures> site;  // the last one, also while the server is down
    double ops = 0;                   // per second
    // The pong from which the next rate is counted.
    std::uint64_t counted_ops = 0;
    MonoTime counted_at{};
    std::uint64_t resident_bytes = 0;   // 0: not known
    std::uint64_t awaited_ping = 0;     // the number of the last one that it has not answered; 0: none
    std::vector<SlotSize> large_slots;  // from its last answer to a numbered ping
    std::uint64_t unloaded_keys = 0;    // see ReplicaStatus
    MonoTime unloaded_at{};
    bool holds_up_refresh = false;
    bool is_failure_logged = false;  // since it was up
    bool is_only_member = false;     // the reconciler does not know it: see leaving_members()
  };

  // The newest report of a durable shard's members. It is kept while the shard is down.
  struct KnownMembers {
    std::uint64_t applied = 0;  // by the replica that has reported them
    std::vector<MemberFigures> members;
    bool is_reported = false;  // false: they are from members_file_, which has no replica ids
  };

  // A shard that has no leader in the best of its leader zones.
  struct AwayLeader {
    MonoTime since;
    bool is_occupied = false;
  };

  void on_file(const Result<ServersFile>& file, control::Origin origin);
  void on_file_status();
  // Call it with the first pong of a connection, before the reconciler hears of it.
  void record_missing_backup(const Address& address, Server& server, const PongMessage& pong);
  void update_file();
  void on_topology_changed();
  void on_link_up(PeerLink& link) override;
  void on_link_down(PeerLink& link) override;
  void on_link_failed(PeerLink& link) override;
  void on_link_pong(PeerLink& link, const PongMessage& pong) override;
  void on_link_remembered(PeerLink& link) override { tell(link); }
  void on_link_leader(PeerLink& link) override { tell(link); }
  void on_link_edit_result(PeerLink& link, const EditResultMessage& result) override;
  void on_link_cluster_events(PeerLink& link, const EventsMessage& message) override;
  void take_first_users();
  // Null for a retired link that is about to be destroyed.
  Server* server_of(const PeerLink& link);

  // Gives the event to the reconciler, and carries out its output.
  void take(const control::Event& event);
  // Gives the reconciler the present state of the link's server.
  void tell(const PeerLink& link);
  // Connects to all servers of the reconciler and to leaving members, and retires other links.
  void sync_links();
  void send(const control::EditRequest& request);

  // Parts of change().
  void ask(const control::ChangeAsked& change, ChangeDone done);
  void answer_asked(const Result<std::string>& outcome);
  void forget(const ClusterChange& change, ChangeDone done);
  Result<std::string> plan(const std::string& text);
  void note_left_shards(const Topology& before, const Topology& now);
  // Remembers what `shard` owned in `before`, the last topology that listed it.
  void record_lost_shard(const Topology& before, const Shard& shard);
  // The lines of lost_file_ that are about this cluster.
  std::vector<std::string> lost_shards() const;
  // How many keys the shard had when one of its servers was last heard of.
  std::optional<std::uint64_t> last_keys(const Shard& shard) const;
  bool has_leader(const Shard& shard) const { return is_led(reconciler_.servers(), shard); }

  // control_members.cpp
  void record_members(const PeerLink& link, const PongMessage& pong);
  // Fits members_ to a new topology.
  void update_members();
  // Saves the members of shards that have leaving ones. After a restart of the proxy, nobody else may know
  // their addresses.
  void store_members();
  // The members of the shard that the topology no longer lists for it.
  std::vector<Address> leaving_members(const Shard& shard) const;
  // Like leader_or_first(), but a leaving member may be the leader.
  Address reporting_leader(const Shard& shard) const;
  // Nullopt if the proxy has no link to that address.
  std::optional<control::ServerFacts> facts_at(const Address& address) const;
  void add_membership(ReplicaStatus& replica, const Address& address, const Shard& shard) const;

  // control_leaders.cpp
  void spread_leaders();
  control::ShardCandidates candidates_of(const Shard& shard) const;
  void drain(const ClusterChange& change, ChangeDone done);
  void set_leader_zones(const std::string& text, ChangeDone done);
  // `shards` are those of the current topology.
  void record_away_leaders(const std::vector<control::ShardCandidates>& shards);

  void count_use(const PeerLink& link, const KeyFigures& figures);
  void report_figures();
  void begin_refresh();
  void end_refresh_if_answered();
  void end_refresh();
  StoreFigures figures() const;
  ReplicaStatus replica_status(const Address& address) const;
  // These servers of the shard, with what they and their leader have reported.
  std::vector<ReplicaStatus> replica_statuses(const Shard& shard,
                                              const std::vector<Address>& addresses) const;
  // Shows a replica as down as soon as its leader would, long before its link is closed.
  void mark_silent_replicas(ShardStatus& shard) const;
  void add_removed_without_leader(ClusterStatus& status) const;
  void add_figures(ShardStatus& status, const Shard& shard) const;
  ShardMemory memory_of(const Shard& shard, const Server& leader) const;

  World world_;
  ControlOptions options_;
  ServersFileKeeper file_;
  TopologyHolder topology_;
  const std::unique_ptr<ProxyEvents> events_;
  UserKeeper users_;
  SettingsPublisher settings_{world_, topology_};
  control::Reconciler reconciler_;
  FileEdits edits_;
  Balancer balancer_{world_.scheduler, reconciler_, topology_};
  std::map<Address, Server> servers_;
  std::map<Id128, KnownMembers> members_;  // by shard; only for shards of the topology
  HiddenFile members_file_{world_, options_.servers_file, "members"};
  HiddenFile lost_file_{world_, options_.servers_file, "lost"};  // one LostShard a line, newest first
  control::LeaderPlan leader_plan_;
  std::map<std::string, AwayLeader> away_leaders_;  // by shard
  KeyUse use_;
  std::unique_ptr<Timer> spread_timer_;
  std::unique_ptr<Timer> update_timer_;  // of the file
  std::string logged_behind_;
  std::unique_ptr<Timer> tick_timer_;
  std::unique_ptr<Timer> figures_timer_;
  std::unique_ptr<Timer> report_timer_;  // of on_figures
  std::unique_ptr<Timer> retire_timer_;
  std::unique_ptr<Timer> refresh_timer_;
  std::unique_ptr<Timer> users_timer_;
  bool is_warning_ = true;  // about servers that are down
  bool has_users_ = false;  // see take_first_users
  // Callers of refresh_figures: those that the pings under way are for, and those that came later.
  std::vector<std::function<void()>> refreshing_;
  std::vector<std::function<void()>> next_refresh_;
  std::uint64_t pings_ = 0;                               // numbered ones
  std::uint64_t peak_bytes_ = 0;                          // of all keys, as far as reports have shown it
  std::vector<std::unique_ptr<PeerLink>> retired_links_;  // for limits::kDepartedLinkTime
  std::vector<LeftShard> left_;                           // since the proxy's start, newest first
  std::vector<GivenUpShard> given_up_;                    // likewise
  std::uint64_t asked_ = 0;                               // the request that a client waits for; 0: none
  ChangeDone asked_done_;
  Guard guard_;
};

}  // namespace ringhold
