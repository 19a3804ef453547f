// DataSession: a RESP client of a data server.
//
// Commands on keys of this server's slots are executed here if it leads its shard; writes go through the log.
// All others are forwarded to the leader of the shard that owns the keys, which may be this server's own
// shard. Without a topology, the shard's log tells where its replicas are. A client that has shown that it
// knows Redis Cluster gets -MOVED instead.
//
// Commands on the whole keyspace (SCAN, DBSIZE, …) apply to this shard's keys, as at a node of Redis Cluster.
#pragma once

#include <map>

#include "cluster/upstream/client_pipeline.h"
#include "cluster/upstream/remote_subscriptions.h"
#include "cluster/upstream/wait_command.h"
#include "common/base/guard.h"
#include "common/session/resp_session.h"
#include "dataserver/dispatch/executor.h"
#include "dataserver/node.h"
#include "dataserver/shard/read_gate.h"

namespace ringhold {

class DataSession;

// What a session needs from its server.
class DataSessionHost : public SessionOwner {
 public:
  virtual WorkerSnapshot snapshot(const ServerNeeds& needs) = 0;
  virtual void apply(const ServerEffects& effects) = 0;
  // From now on the session needs note_held() at intervals: other clients' writes make such a reply grow.
  virtual void on_slow_reply(DataSession& session) = 0;
};

class DataSession final : public RespSession,
                          private ReplySink,
                          private BytesOwner,
                          private ReplicaClient,
                          private SubscriptionHandler {
 public:
  DataSession(std::uint64_t id, const Address& local, std::unique_ptr<Stream> stream,
              const SessionEnvironment& environment, Node& node, DataSessionHost& host);
  ~DataSession() override;

  // The session can go on after Node::must_wait.
  void on_room() { proceed(); }
  void on_topology_changed() {
    if (listening_ != nullptr) listening_->on_topology_changed();
  }

 private:
  void execute(const CommandRow& row, Args args) override;
  void on_gone() override;
  bool overloaded() const override { return channel_ != nullptr && channel_->overloaded(); }
  std::size_t bytes_under_way() const override {
    return channel_ == nullptr ? 0 : channel_->argument_bytes();
  }
  bool must_wait(const CommandRow& row) override;
  std::string_view why_not_queued(const CommandRow& row, Args args) override;
  void end_wait(Ticket ticket) override { copies_ != nullptr ? copies_->end() : channel_->end_wait(ticket); }
  void leave_wait(const std::function<void()>& done) override;
  void wait_for_copies(Args args);
  void listen(std::uint64_t id, ChannelKind kind, std::string_view name) override;
  void stop_listening(std::uint64_t id) override;
  void drop_subscriptions();
  void on_subscription_changed(std::uint64_t id, std::string_view error) override { on_listening(id, error); }
  void on_subscription_message(std::uint64_t id, std::string_view channel, std::string_view text) override {
    on_message(id, channel, text);
  }
  bool is_spread(Database database) const override {
    return node_.topology.current() != nullptr && !database.is_whole();
  }
  bool awaits_script() const override { return node_.work.is_long(); }
  void prepare(std::span<const Args> requests) override;
  UnixMs key_time() override { return node_.log_time(); }
  LargeBytes take(std::string_view bytes) override { return take_argument(bytes); }
  void on_reply(std::uint64_t tag, std::string_view reply, std::string_view arguments) override;
  void on_waiting(std::uint64_t tag) override { note_waiting(tag); }
  void on_end(std::uint64_t tag, CommandEnd end, std::string_view text, const Stamp& stamp) override;

  void execute_on_keys(const CommandRow& row, Args args);
  void execute_on_keyspace(const CommandRow& row, Args args);
  void run_here(Call& call);
  Call make_call(const CommandRow& row, Args args, Database database) const {
    return {&row, args, database, client().version, &client().stamp, client().id};
  }
  void run_script(const Call& call);
  ClientCommand command(const CommandRow& row, Args args, const Stamp& stamp) const;
  // Whether a follower may answer the command.
  bool may_answer_as_follower(const CommandRow& row) const;
  ClientPipeline& channel();
  bool nothing_to_overtake();
  bool may_leave_by_channel(const CommandRow& row);
  void forward(const CommandRow& row, Args args);
  void send_moved();
  // Whether it is, or was, part of a cluster whose topology it has not been told yet.
  bool awaits_topology() const;
  void answer_no_leader() { error(why_no_leader()); }
  std::string why_no_leader() const;
  void answer_no_topology();
  void redirect(Slot slot);
  bool is_being_handed_over(Slot slot) const;
  // Calls `answer` to write the reply once the leaders of all shards are known.
  void answer_with_leaders(const std::function<void(ReplyWriter&)>& answer);
  void ask_leader(const CommandRow& row, Args args);
  void execute_about_server(const CommandRow& row, Args args);
  void complete_with_error(Ticket ticket, std::string_view text);
  // Replies OK or the error.
  void complete_with(Ticket ticket, const Result<void>& outcome);
  void invite(Args args);
  void execute_cluster(const CommandRow& row, Args args);
  void answer_metrics(const ProcessSnapshot& process);
  void answer_ready();
  void execute_backup(const CommandRow& row, Args args);
  void error(std::string_view text) { reply().error(text); }

  Node& node_;
  DataSessionHost& host_;
  Executor executor_;
  std::unique_ptr<ClientPipeline> channel_;          // created when the first command is forwarded
  std::unique_ptr<WaitCommand> copies_;              // the current WAIT
  std::unique_ptr<RemoteSubscriptions> listening_;   // null until the first subscription
  std::map<std::uint64_t, ChannelName> subscribed_;  // as ChannelRegistry::add_own was told
  bool own_in_channel_ = false;  // a command in the channel may concern this server's slots
  // The topology when the first of the commands in the channel was sent.
  TopologyVersion channel_version_;
  std::size_t submitted_ = 0;  // commands that the replica has not answered yet
  // Commands that another leader must execute. They are sent when the replica has answered all others.
  struct Moved {
    Ticket ticket;
    std::string arguments;
    Stamp stamp;
  };
  std::vector<Moved> moved_;
  ReadGate reads_;
  Guard guard_;
};

}  // namespace ringhold
