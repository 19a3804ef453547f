// DataSession serves a RESP client that is connected directly to a data server.
//
// If this server leads its shard and owns a command's slots, the command is executed here, and a write goes
// through the log. Any other command on keys is forwarded to the leader of the shard that owns the keys,
// which may be this server's own shard. While there is no topology, the shard's log supplies the addresses of
// the replicas. A client that has shown that it knows Redis Cluster gets -MOVED instead of being forwarded.
//
// Commands on the whole keyspace (SCAN, DBSIZE, …) cover the cluster. For a client that knows Redis Cluster,
// they apply to this shard's keys, as at a node of Redis Cluster.
#pragma once

#include "cluster/users/user_keeper.h"
#include "common/session/resp_session.h"
#include "dataserver/dispatch/dispatcher.h"
#include "dataserver/session/admin_commands.h"
#include "dataserver/shard/read_gate.h"

namespace ringhold {

class DataSession;

// The services that a DataSession needs from its server.
class DataSessionHost : public SessionOwner {
 public:
  virtual void request_shutdown(const ShutdownOptions& options, const ShutdownDone& done) = 0;
  virtual UserKeeper& user_keeper() = 0;
  // Called when the session begins to write a large reply in pieces. Writes by other clients can increase the
  // memory that the unfinished reply holds, so the host must call report_held() periodically from now on.
  virtual void on_slow_reply(DataSession& session) = 0;
};

class DataSession final : public RespSession, private BytesOwner, private ReplicaClient {
 public:
  DataSession(std::uint64_t id, const Address& local, std::unique_ptr<Stream> stream,
              const SessionEnvironment& environment, Reads reads, LocalShard& shard, Dispatcher& dispatcher,
              Backpressure& backpressure, Forwarder& forwarder, ChannelRegistry& channels,
              const ServerInfo& info, AdminCommands& admin, DataSessionHost& host);
  ~DataSession() override;

  void on_topology_changed() { cluster_.on_topology_changed(); }

 private:
  void execute(const CommandRow& row, Args args) override;
  bool must_wait(const CommandRow& row) override;
  std::string_view why_not_queued(const CommandRow& row, Args args) override;
  bool is_read_only_script(const CommandRow& row, std::string_view name) override;
  bool is_sharded(Database database) const override {
    return placement_.is_sharded(database) &&
           (client().knows_cluster || !placement_.ownership().has_one_owner());
  }
  bool refuses_several_slots() const override { return client().knows_cluster; }
  bool awaits_script() const override { return shard_.work().refuses(client().database); }
  UnixMs key_time() override { return shard_.log_time(); }
  Upstream& upstream() override { return cluster_; }
  bool overloaded() const override { return cluster_.overloaded(); }
  bool has_unsent() const override { return cluster_.has_unsent(); }
  std::size_t bytes_in_flight() const override { return cluster_.bytes_in_flight(); }
  // A request is copied once, either into the store or into the log.
  std::size_t request_copies() const override { return 1; }
  void prepare(std::span<const Args> requests) override;
  void on_gone() override;
  void on_rights_lost() override;
  LargeBytes take(std::string_view bytes) override { return take_argument(bytes); }
  void on_end(std::uint64_t tag, CommandEnd end, std::string_view text, const Stamp& stamp) override;

  void execute_on_keys(const CommandRow& row, Args args);
  void execute_on_keyspace(const CommandRow& row, Args args);
  // Answers a PUBLISH at once if the message has no subscriber. Returns false if the message has to be
  // forwarded.
  bool answer_if_no_receiver(const CommandRow& row, Args args);
  void execute_about_server(const CommandRow& row, Args args);
  Call make_call(const CommandRow& row, Args args, Database database) const {
    return {&row,
            args,
            database,
            client().version,
            client().no_touch,
            &client().stamp,
            client().id,
            {},
            {},
            {},
            client().id | kWithoutNoloop};
  }
  void execute_locally(Call& call);
  void run_script(const Call& call);
  // Returns true if a follower may answer the command from its own keys, which may be stale.
  bool may_answer_as_follower(const CommandRow& row) const;
  // Returns true if a command can be executed here without overtaking a forwarded command of this client.
  bool nothing_to_overtake();
  // Returns true if the command might have to be forwarded instead of being executed here.
  bool may_be_forwarded(const CommandRow& row);
  bool is_push_after_forwarded(const CommandRow& row) const;
  // Returns true if the client takes this server for a single Redis, although the cluster has several shards.
  bool sees_one_redis() const;
  // Returns true if other shards may have keys of the client's database, which is then database 0.
  bool is_spread() const { return !client().database.is_whole() && !shard_.accepts_all_keys(); }
  // Returns true if the command is for all shards, and this client expects it to reach them all.
  bool covers_cluster(const CommandRow& row) const;
  // Returns true if the client's commands on different slots have to take effect in their order at present.
  bool orders_slots() const { return cluster_.is_short() && sees_one_redis(); }
  void forward(const CommandRow& row, Args args);
  // Forwards a command as soon as the replica has answered all earlier commands of this client.
  void forward_in_order(const Call& call);
  void forward_returned_commands();
  // Replies with -MOVED and the address of the slot's leader.
  void redirect(Slot slot);
  void reply_with_failure(Ticket ticket, CommandEnd end, std::string_view text);

  LocalShard& shard_;
  const Placement& placement_ = shard_.placement();
  Dispatcher& dispatcher_;
  Backpressure& backpressure_;
  Forwarder& forwarder_;
  ChannelRegistry& channels_;
  const ServerInfo& info_;
  AdminCommands& admin_;
  DataSessionHost& host_;
  const bool allows_stale_reads_;  // True if the server runs with --reads local.
  // Forwards this client's commands to the leaders of their shards.
  ForwardingClient cluster_;
  // True if a forwarded command that is still in flight may touch this server's slots.
  bool own_slots_in_pipeline_ = false;
  // True if the next command had to wait for the replica's replies, because the command publishes a message,
  // names several keys or pushes an element.
  bool has_held_command_ = false;
  // True if a command on another shard's keys has been forwarded, which a client that knows Redis Cluster avoids.
  bool has_foreign_keys_ = false;
  // True if the client has sent several commands at once, which must take effect in their order on all shards.
  bool has_short_pipeline_ = false;
  // The topology version at the last time when this client had no forwarded command in flight.
  TopologyVersion pipeline_version_;
  // The number of commands that were submitted to the replica and have not been answered yet.
  std::size_t submitted_count_ = 0;
  // True if the client has lost permissions since one of the unanswered commands was submitted.
  bool has_lost_rights_ = false;
  // A command that another leader must execute. It is forwarded once the replica has answered all other
  // commands of this client.
  struct ReturnedCommand {
    Ticket ticket;
    std::string arguments;
    Stamp stamp;
  };
  std::vector<ReturnedCommand> returned_commands_;
  // Makes reads wait until this server has confirmed that it is still the leader.
  ReadGate read_gate_;
  Guard guard_;
};

}  // namespace ringhold
