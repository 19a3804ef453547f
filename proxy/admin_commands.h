// ProxyAdminCommands: executes one client's commands about the proxy and the cluster, such as INFO, CONFIG,
// CLUSTER and MEMBER. Most of them need data from the control loop or the other workers, and are answered
// when those have replied. The client's session owns the object.
#pragma once

#include "cluster/admin/cluster_commands.h"
#include "cluster/upstream/cluster_client.h"
#include "common/base/guard.h"
#include "common/base/setting_values.h"
#include "common/process/server_commands.h"
#include "proxy/cluster_change.h"

namespace ringhold {

class Worker;
struct WorkerReport;

class ProxyAdminCommands {
 public:
  ProxyAdminCommands(Worker& worker, ClientState& client, ReplyStream& replies, ClusterClient& cluster)
      : worker_(worker), client_(client), replies_(replies), cluster_(cluster) {}

  void execute(const CommandRow& row, Args args);

 private:
  // A command whose reply is deferred until other event loops have supplied information.
  struct DeferredCommand {
    const CommandRow& row;
    std::vector<std::string> args;
    Ticket ticket;
    std::shared_ptr<const ClusterStatus> status;  // The control loop's answer, which all workers share.
    // The values of a CONFIG SET that the cluster cannot store yet, and that go to the leaders instead.
    SettingValues for_leaders = {};
  };
  DeferredCommand defer_command(const CommandRow& row, Args args) {
    return {row, {args.begin(), args.end()}, replies_.defer(), nullptr};
  }
  void answer(const DeferredCommand& deferred, std::string_view reply);

  ClusterCommandContext cluster_context(const CommandRow& row, Args args, ReplyWriter& writer) const;
  const Shard* find_target_shard(Args args);
  void ask_shard_leader(const CommandRow& row, Args args);
  void change(const DeferredCommand& deferred, const ClusterChange& change);
  void answer_events(const CommandRow& row, Args args);
  // Answers READY. For the scope of the whole cluster, it first gets the status from the control loop.
  void answer_ready(const CommandRow& row, Args args);
  void ask_for_status(const DeferredCommand& deferred);
  void answer_status(const DeferredCommand& deferred);
  ClusterStatus with_failovers(ClusterStatus status) const;
  // Collects the statistics of all worker threads, and then answers the command.
  void gather_and_answer(const DeferredCommand& deferred);
  void answer_from_worker_reports(const DeferredCommand& deferred, const WorkerReport& workers);
  void configure(const CommandRow& row, Args args);
  bool configure_leader_zones(const DeferredCommand& deferred, const std::vector<ConfigPair>& changes);
  bool configure_leaders(const DeferredCommand& deferred);

  Worker& worker_;
  ClientState& client_;
  ReplyStream& replies_;
  ClusterClient& cluster_;
  Guard guard_;
};

}  // namespace ringhold
