// ProxySession: a client of the proxy. Commands on keys go to their shards through the client's channel;
// commands about the process are answered here, from the figures of all workers.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "cluster/admin/cluster_status.h"
#include "cluster/upstream/client_pipeline.h"
#include "cluster/upstream/remote_subscriptions.h"
#include "cluster/upstream/wait_command.h"
#include "common/process/server_commands.h"
#include "common/session/resp_session.h"
#include "proxy/cluster_change.h"

namespace ringhold {

class Worker;
struct UpstreamReport;
struct WorkerReport;

class ProxySession final : public RespSession, private ReplySink, private SubscriptionHandler {
 public:
  ProxySession(std::uint64_t id, const Address& local, std::unique_ptr<Stream> stream,
               const SessionEnvironment& environment, Worker& worker);

  void on_topology_changed() {
    if (listening_ != nullptr) listening_->on_topology_changed();
  }

 private:
  void execute(const CommandRow& row, Args args) override;
  void end_wait(Ticket ticket) override { copies_ != nullptr ? copies_->end() : channel_->end_wait(ticket); }
  void leave_wait(const std::function<void()>& done) override;
  void wait_for_copies(Args args);
  void listen(std::uint64_t id, ChannelKind kind, std::string_view name) override;
  void stop_listening(std::uint64_t id) override { listening_->end(id); }
  void on_subscription_changed(std::uint64_t id, std::string_view error) override { on_listening(id, error); }
  void on_subscription_message(std::uint64_t id, std::string_view channel, std::string_view text) override {
    on_message(id, channel, text);
  }
  bool is_spread(Database database) const override { return !database.is_whole(); }
  bool awaits_script() const override;
  // INFO has to show what this client has written before.
  bool must_wait(const CommandRow& row) override {
    return row.id == CommandId::kInfo && channel_ != nullptr && !channel_->idle();
  }
  std::string_view why_not_queued(const CommandRow& row, Args args) override;
  void note_scripts(const CommandRow& row, Args args);
  void forget_unused_scripts(std::string_view reply, std::string_view arguments);
  void on_gone() override;
  bool overloaded() const override { return channel_ != nullptr && channel_->overloaded(); }
  std::size_t bytes_under_way() const override {
    return channel_ == nullptr ? 0 : channel_->argument_bytes();
  }
  void on_reply(std::uint64_t tag, std::string_view reply, std::string_view arguments) override;
  void on_waiting(std::uint64_t tag) override { note_waiting(tag); }

  void execute_about_proxy(const CommandRow& row, Args args);
  void execute_cluster(const CommandRow& row, Args args);
  void ask_slot_owner(const CommandRow& row, Args args);
  void ask_shard(const CommandRow& row, Args args);
  // A command that needs information from other loops.
  struct Question {
    const CommandRow& row;
    std::vector<std::string> args;
    Ticket ticket;
    std::shared_ptr<const ClusterStatus> status;  // the control loop's answer, if needed
  };
  Question question(const CommandRow& row, Args args);
  const Shard* shard_meant(Args args);
  void change(const Question& asked, const ClusterChange& change);
  // Gets the cluster's status from the control loop, then answers.
  void ask_for_status(const Question& question);
  void answer_status(const Question& question);
  ClusterStatus with_failovers(ClusterStatus status) const;
  // Collects the workers' reports, then answers.
  void gather_and_answer(const Question& question);
  void answer_about_process(const Question& question, const WorkerReport& workers);
  bool tell_shards(const Question& question, const std::vector<ConfigPair>& changes);
  void write_metrics(ReplyWriter& writer, const ProcessSnapshot& process, const Question& question,
                     const UpstreamReport& upstream) const;
  void answer(const Question& question, std::string_view reply);
  void error(std::string_view text) { reply().error(text); }

  Worker& worker_;
  std::unique_ptr<ClientPipeline> channel_;
  std::unique_ptr<WaitCommand> copies_;             // the current WAIT
  std::unique_ptr<RemoteSubscriptions> listening_;  // null until the first subscription
};

}  // namespace ringhold
