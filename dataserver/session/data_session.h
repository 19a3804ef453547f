// DataSession: a RESP client of a data server.
//
// Commands on keys of this server's slots are executed here if it leads its shard; writes go through the log.
// All others are forwarded to the leader of the shard that owns the keys, which may be this server's own
// shard. Without a topology, the shard's log tells where its replicas are. A client that has shown that it
// knows Redis Cluster gets -MOVED instead.
//
// Commands on the whole keyspace (SCAN, DBSIZE, …) apply to this shard's keys, as at a node of Redis Cluster.
#pragma once

#include "cluster/users/user_keeper.h"
#include "common/session/resp_session.h"
#include "dataserver/dispatch/dispatcher.h"
#include "dataserver/session/admin_commands.h"
#include "dataserver/shard/read_gate.h"

namespace ringhold {

class DataSession;

// What a session needs from its server.
class DataSessionHost : public SessionOwner {
 public:
  virtual void request_shutdown(const ShutdownOptions& options, const ShutdownDone& done) = 0;
  virtual UserKeeper& user_keeper() = 0;
  // From now on the session needs report_held() at intervals: other clients' writes make such a reply grow.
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
  bool is_sharded(Database database) const override { return placement_.is_sharded(database); }
  bool refuses_several_slots() const override { return client().knows_cluster; }
  bool awaits_script() const override { return shard_.work().refuses(client().database); }
  UnixMs key_time() override { return shard_.log_time(); }
  Upstream& upstream() override { return cluster_; }
  bool overloaded() const override { return cluster_.overloaded(); }
  bool has_unsent() const override { return cluster_.has_unsent(); }
  std::size_t bytes_in_flight() const override { return cluster_.bytes_in_flight(); }
  std::size_t request_copies() const override { return 1; }  // into the store, or for the log
  void prepare(std::span<const Args> requests) override;
  void on_gone() override;
  void on_rights_lost() override;
  LargeBytes take(std::string_view bytes) override { return take_argument(bytes); }
  void on_end(std::uint64_t tag, CommandEnd end, std::string_view text, const Stamp& stamp) override;

  void execute_on_keys(const CommandRow& row, Args args);
  void execute_on_keyspace(const CommandRow& row, Args args);
  bool answer_unheard_message(const CommandRow& row, Args args);
  void execute_about_server(const CommandRow& row, Args args);
  Call make_call(const CommandRow& row, Args args, Database database) const {
    return {&row,
            args,
            database,
            client().version,
            &client().stamp,
            client().id,
            {},
            {},
            {},
            client().id | kWithoutNoloop};
  }
  void run_here(Call& call);
  void run_script(const Call& call);
  bool may_answer_as_follower(const CommandRow& row) const;
  bool nothing_to_overtake();
  bool may_be_forwarded(const CommandRow& row);
  bool follows_forwarded(const CommandRow& row) const;
  void forward(const CommandRow& row, Args args);
  // Sends a command through the pipeline, behind those that the replica has not answered yet.
  void forward_in_order(const Call& call);
  void send_moved();
  void redirect(Slot slot);
  void fail(Ticket ticket, CommandEnd end, std::string_view text);

  LocalShard& shard_;
  const Placement& placement_ = shard_.placement();
  Dispatcher& dispatcher_;
  Backpressure& backpressure_;
  Forwarder& forwarder_;
  ChannelRegistry& channels_;
  const ServerInfo& info_;
  AdminCommands& admin_;
  DataSessionHost& host_;
  const bool allows_stale_reads_;  // --reads local
  ForwardingClient cluster_;
  bool own_in_pipeline_ = false;      // a forwarded command in flight may concern this server's slots
  bool has_held_command_ = false;     // the next one has waited for the replica: a message, or several keys
  TopologyVersion pipeline_version_;  // the topology when the first of those in flight was forwarded
  std::size_t submitted_ = 0;         // commands that the replica has not answered yet
  bool has_lost_rights_ = false;      // since one of those was submitted
  // Commands that another leader must execute. They are sent when the replica has answered all others.
  struct Moved {
    Ticket ticket;
    std::string arguments;
    Stamp stamp;
  };
  std::vector<Moved> moved_;
  ReadGate read_gate_;
  Guard guard_;
};

}  // namespace ringhold
