// AdminCommands executes the commands in which a direct client asks about this server, its backups, its shard
// or its cluster (INFO, CONFIG, SAVE, MEMBER, CLUSTER, …). Each server has one instance.
#pragma once

#include "common/process/server_commands.h"
#include "dataserver/session/forwarding_client.h"
#include "dataserver/session/server_info.h"

namespace ringhold {

class AdminCommands {
 public:
  // The server implements this interface for the commands that concern other clients or other servers.
  class Host {
   public:
    virtual ~Host() = default;
    // Returns why this replica has not caught up with its shard yet. Returns an empty string if the replica
    // has caught up, or if the shard is a cache.
    virtual std::string why_not_caught_up() const = 0;
    // Collects the statistics and client lists that `needs` asks for.
    virtual WorkerSnapshot snapshot(const ServerNeeds& needs) = 0;
    // Carries out what a command has requested for other clients or for the server, such as closing clients.
    virtual void apply(const ServerEffects& effects) = 0;
    // Asks another server to join this shard. Precondition: the shard is durable.
    virtual void invite(const Address& invitee, std::function<void(const Result<void>&)> done) = 0;
  };
  struct Request {
    const CommandRow& row;
    Args args;
    ClientState& client;
    ReplyStream& replies;
    // Forwards the client's commands to other servers.
    ForwardingClient& cluster;
    const Guard& guard;  // Expires when the client's session is destroyed.
  };

  // `durable` points to the same object as `shard`, or is null if the shard is a cache.
  AdminCommands(const Clock& clock, const DataServerOptions& options, LocalShard& shard,
                DurableShard* durable, Forwarder& forwarder, ProcessState& process, const ServerInfo& info,
                Host& host)
      : clock_(clock),
        options_(options),
        shard_(shard),
        durable_(durable),
        forwarder_(forwarder),
        process_(process),
        info_(info),
        host_(host) {}

  void execute(const Request& request);

 private:
  // Executes CONFIG SET.
  void configure(const Request& request);
  // Executes INFO, CONFIG GET, METRICS and the other commands about this process.
  void execute_about_process(const Request& request);
  // Returns the reply to METRICS.
  std::string metrics(const ProcessSnapshot& process, const ClientState& client) const;
  void answer_events(const Request& request) const;
  void answer_ready(const Request& request) const;
  void execute_backup(const Request& request);
  // Executes the subcommands of MEMBER, which list and change the shard's replicas.
  void execute_member(const Request& request);
  void execute_cluster(const Request& request);

  const Clock& clock_;
  const DataServerOptions& options_;
  LocalShard& shard_;
  const Placement& placement_ = shard_.placement();
  DurableShard* durable_;
  Forwarder& forwarder_;
  ProcessState& process_;
  const ServerInfo& info_;
  Host& host_;
};

}  // namespace ringhold
