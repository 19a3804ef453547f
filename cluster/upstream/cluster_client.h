// ClusterClient: everything that one client has at the shards: its pipeline of commands, its subscriptions,
// its WAIT, and its wait for keys of several slots. Replies go to the client's ReplyStream.
//
// Owned by the client's session, at a proxy or at a data server. Lives on the router's loop.
#pragma once

#include "cluster/upstream/client_pipeline.h"
#include "cluster/upstream/counted_subscriptions.h"
#include "cluster/upstream/remote_subscriptions.h"
#include "cluster/upstream/spread_wait.h"
#include "cluster/upstream/wait_command.h"
#include "common/session/reply_stream.h"

namespace ringhold {

class ScriptTexts;

class ClusterClient : public Upstream, private ReplySink {
 public:
  // `scripts` gets the scripts that the client sends; null at a data server.
  ClusterClient(Scheduler& scheduler, Router& router, const ClientState& client, ReplyStream& replies,
                ScriptTexts* scripts = nullptr)
      : scheduler_(scheduler), router_(router), client_(client), replies_(replies), scripts_(scripts) {}

  // Created on first use.
  ClientPipeline& pipeline() {
    if (pipeline_ == nullptr) make_pipeline();
    pipeline_->set_tenant(client_.tenant_id);
    return *pipeline_;
  }
  // See ClientPipeline. The command has the client's present protocol, role and database.
  void submit(const CommandRow& row, Args args, const Stamp& stamp, Ticket ticket);
  void submit_to_shard(const CommandRow& row, Args args, const Stamp& stamp, const std::string& shard,
                       Ticket ticket);
  // A command about data servers, which has no database: for the owner of `slot`, or else for all shards.
  void submit_admin(const CommandRow& row, Args args, std::optional<Slot> slot, Ticket ticket);
  bool idle() const { return pipeline_ == nullptr || pipeline_->idle(); }
  bool settled() const { return pipeline_ == nullptr || pipeline_->settled(); }
  bool overloaded() const { return pipeline_ != nullptr && pipeline_->overloaded(); }
  bool has_unsent() const { return pipeline_ != nullptr && pipeline_->has_unsent(); }
  // Whether the session must not begin this command yet. Commands on keys and messages may queue behind
  // unsent ones; others act on the connection or the process, or let the connection close under them.
  bool must_wait(const CommandRow& row) const { return !may_follow_unsent(row) && has_unsent(); }
  std::size_t bytes_in_flight() const {
    return (pipeline_ == nullptr ? 0 : pipeline_->held_bytes()) +
           (spread_ == nullptr ? 0 : spread_->held_bytes() + offers_->held_bytes());
  }

  // Executes WAIT or WAITAOF. `is_durable_alone`: this process has a log, which counts without a topology.
  void wait(const CommandRow& row, Args args, bool is_durable_alone = false);
  void on_topology_changed();
  // The commands that are under way are checked by the client's present rights before they are sent again.
  void on_rights_lost();
  // The client has gone: cancels everything, and hands its blocked command to AbandonedWaits.
  virtual void close();

  void end_wait(Ticket ticket) override;
  void leave_wait(Ticket ticket) override;
  bool put_back(Args command, std::string_view reply, const std::function<void()>& done) override;
  void subscribe(std::uint64_t id, ChannelKind kind, std::string_view name,
                 SubscriptionHandler& handler) override;
  void unsubscribe(std::uint64_t id, SubscriptionHandler& handler) override;
  void open_feed(std::uint64_t id, ChannelKind kind, std::string_view name,
                 SubscriptionHandler& handler) override;
  void close_feed(std::uint64_t id, ChannelKind kind) override;
  TrackedKeys& tracked_keys() override;
  std::size_t bytes_to_subscribe(ChannelKind kind, Args names) const override;
  std::size_t subscribed_bytes() const override;

 protected:
  const ClientState& client() const { return client_; }
  ReplyStream& replies() const { return replies_; }

 private:
  // Whether the shard of the selected database has to know the subscription, too.
  bool is_counted(ChannelKind kind, std::string_view name) const;
  static bool may_follow_unsent(const CommandRow& row) {
    if (row.routing == Routing::kKeys || row.routing == Routing::kSplit) return !row.has(kBlocking);
    return row.group == CommandGroup::kTransactions || row.id == CommandId::kPing ||
           row.id == CommandId::kEcho || row.id == CommandId::kSelect;
  }
  void make_pipeline();
  // For all but plain commands on one key.
  void submit_other(const ClientCommand& command, Ticket ticket);
  // False if the command is for the pipeline. Precondition: chooses_among_keys().
  bool spread(const ClientCommand& command, Ticket ticket);
  void begin_spread(const ClientCommand& command, Ticket ticket);
  // Hands the blocked command to AbandonedWaits.
  void abandon();
  // Called before WAIT or a feed uses the router.
  virtual void prepare_route() {}
  void remember_scripts(const CommandRow& row, Args args);
  void forget_unused_scripts(const TypedReply& reply, std::string_view arguments);
  void on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view arguments) override;
  void on_run_replies(const UpstreamRequest& request, std::size_t first,
                      std::span<const std::string_view> replies) override;
  void on_waiting(std::uint64_t tag) override { replies_.on_waiting(tag); }

  Scheduler& scheduler_;
  Router& router_;
  const ClientState& client_;
  ReplyStream& replies_;
  ScriptTexts* scripts_;
  std::unique_ptr<ClientPipeline> pipeline_;
  std::unique_ptr<Sender> offers_;                      // of all its SpreadWaits; null until the first
  std::unique_ptr<SpreadWait> spread_;                  // the current one
  std::unique_ptr<WaitCommand> wait_;                   // the current WAIT
  std::unique_ptr<RemoteSubscriptions> subscriptions_;  // null until the first subscription
  std::unique_ptr<CountedSubscriptions> counted_;       // null until one is_counted()
  std::map<ChannelKind, RemoteSubscriptions> feeds_;
  bool was_spread_ = false;  // the last blocking command
};

}  // namespace ringhold
