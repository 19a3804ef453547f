// ClusterClient holds everything that one client has in progress at the shards: its pipeline of commands, its
// subscriptions, its WAIT, and its blocking command on keys of several slots. Replies go to the client's
// ReplyStream.
//
// It is owned by the client's session, in a proxy or a data server, and runs on the router's event loop.
#pragma once

#include "cluster/upstream/client_pipeline.h"
#include "cluster/upstream/counted_subscriptions.h"
#include "cluster/upstream/read_only_functions.h"
#include "cluster/upstream/remote_subscriptions.h"
#include "cluster/upstream/spread_wait.h"
#include "cluster/upstream/wait_command.h"
#include "common/base/guard.h"
#include "common/command/offers.h"
#include "common/session/reply_stream.h"

namespace ringhold {

class ScriptTexts;

class ClusterClient : public Upstream, private ReplySink {
 public:
  // The scripts that the client sends are remembered in `scripts`, which is null in a data server.
  ClusterClient(Scheduler& scheduler, Router& router, const ClientState& client, ReplyStream& replies,
                ScriptTexts* scripts = nullptr)
      : scheduler_(scheduler), router_(router), client_(client), replies_(replies), scripts_(scripts) {}

  // Returns the client's pipeline, which is created on first use.
  ClientPipeline& pipeline() {
    if (pipeline_ == nullptr) make_pipeline();
    pipeline_->set_tenant(client_.tenant_id);
    return *pipeline_;
  }
  // Submits a command to pipeline(), with the client's current protocol version, role and database.
  void submit(const CommandRow& row, Args args, const Stamp& stamp, Ticket ticket);
  void submit_to_shard(const CommandRow& row, Args args, const Stamp& stamp, const std::string& shard,
                       Ticket ticket);
  // Submits an administrative command, which has no database. It goes to the owner of `slot` if that is set,
  // and otherwise to all shards.
  void submit_admin(const CommandRow& row, Args args, std::optional<Slot> slot, Ticket ticket);
  // Must be called with the requests that the session is about to execute, so that the first commands of a long
  // pipeline need not wait for each other. `is_idle` is false if the client has unanswered commands outside the
  // pipeline.
  void look_ahead(std::span<const Args> requests, bool is_idle = true) {
    if (requests.size() > 1 && is_long_pipeline(requests)) return pipeline().set_short(false);
    if (pipeline_ != nullptr && is_idle && pipeline_->idle()) pipeline_->set_short(true);
  }
  // Returns true while the client's commands have to take effect in their order on all slots.
  bool is_short() const { return pipeline_ == nullptr || pipeline_->is_short(); }

  // These four functions forward to the functions of the same name in ClientPipeline.
  bool idle() const { return pipeline_ == nullptr || pipeline_->idle(); }
  bool settled() const { return pipeline_ == nullptr || pipeline_->settled(); }
  bool overloaded() const { return pipeline_ != nullptr && pipeline_->overloaded(); }
  bool has_unsent() const { return pipeline_ != nullptr && pipeline_->has_unsent(); }
  // Returns true if the session must not start this command yet. Commands on keys and PUBLISH may queue
  // behind unsent commands. Other commands must wait, because they act on the connection or the process, or
  // could close the connection while earlier commands are unsent.
  // Scripts wait for a transaction that decides which scripts are known.
  bool must_wait(const CommandRow& row) const {
    if (transaction_with_scripts_ && !row.passes_scripts() &&
        (runs_scripts(row) || row.group == CommandGroup::kScripting))
      return true;
    return !may_queue_behind_unsent(row) && has_unsent();
  }
  // See SessionBackend::is_read_only_script. Precondition: this is a client of a proxy.
  bool is_read_only_script(const CommandRow& row, std::string_view name);
  std::size_t bytes_in_flight() const {
    return (pipeline_ == nullptr ? 0 : pipeline_->held_bytes()) +
           (spread_wait_ == nullptr ? 0 : spread_wait_->held_bytes() + spread_wait_sender_->held_bytes());
  }

  // Executes WAIT or WAITAOF. `is_durable_alone` says whether this process has a log, and is used only if
  // there is no topology.
  void wait(const CommandRow& row, Args args, bool is_durable_alone = false);
  void on_topology_changed();
  // Called when the client has lost access rights. Each unanswered command is then checked against the
  // remaining rights before it is sent again.
  void on_rights_lost();
  // Called when the client has disconnected. Cancels everything, and hands any blocked command to
  // AbandonedWaits.
  virtual void close();

  void end_wait(Ticket ticket) override;
  void leave_wait(Ticket ticket) override;
  bool put_back(Args command, std::string_view reply, const std::function<void()>& done) override;
  void report_lost_elements(std::string_view key, std::string_view why) override;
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
  // Returns true if the subscription must also be registered at the shard of the selected database, so that a
  // PUBLISH in a script there can count the subscriber.
  bool is_counted(ChannelKind kind, std::string_view name) const;
  // Returns true if the command may be started while earlier commands of the client have not been sent yet.
  static bool may_queue_behind_unsent(const CommandRow& row) {
    if (row.routing == Routing::kKeys || row.routing == Routing::kSplit) return !row.has(kBlocking);
    return row.group == CommandGroup::kTransactions || row.id == CommandId::kPing ||
           row.id == CommandId::kEcho || row.id == CommandId::kSelect;
  }
  void make_pipeline();
  bool is_long_pipeline(std::span<const Args> requests) const;
  void submit_stream_read(const ClientCommand& command, const PerKeyCommands& streams, Ticket ticket);
  // Handles everything except plain single-key commands.
  void submit_general_command(const ClientCommand& command, Ticket ticket);
  // Starts or refuses a BLPOP, LMPOP, XREAD or similar command whose keys are in several slots. Returns false
  // if the command should go to the pipeline instead. Precondition: chooses_among_keys().
  bool try_spread_wait(const ClientCommand& command, Ticket ticket);
  void begin_spread_wait(const ClientCommand& command, Ticket ticket);
  // Hands the client's blocking command to AbandonedWaits, which puts back any element that is still popped
  // for the disconnected client.
  void abandon_blocked_command();
  // WAIT and MONITOR call this function before they use the router, and so does client tracking with
  // prefixes. A standalone cache has no topology, so a data server overrides the function to add a route to
  // itself.
  virtual void prepare_route() {}
  void remember_scripts(const CommandRow& row, Args args);
  // Returns true if the transaction brings a script that this process does not know, or flushes the scripts.
  bool changes_scripts(const CommandRow& transaction, Args args);
  void end_transaction_with_scripts(const TypedReply& reply, std::string_view arguments);
  void forget_refused_scripts(std::string_view arguments);
  void on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view arguments) override;
  void on_run_replies(const UpstreamRequest& request, std::size_t first,
                      std::span<const std::string_view> replies) override;
  void on_waiting(std::uint64_t tag) override { replies_.on_waiting(tag); }
  void on_slots_spread(const UpstreamRequest& request) override;

  Scheduler& scheduler_;
  Router& router_;
  const ClientState& client_;
  ReplyStream& replies_;
  ScriptTexts* scripts_;  // The texts of the scripts that clients have sent. Null in a data server.
  // The transaction in flight for which changes_scripts() is true, if there is one.
  std::optional<Ticket> transaction_with_scripts_;
  std::map<Ticket, RespVersion>
      stream_reads_;  // The XREADs that were sent as transactions: see stream_read.h.

  std::unique_ptr<ReadOnlyFunctions> read_only_functions_;  // Null until an FCALL meets a pause.
  std::unique_ptr<ClientPipeline> pipeline_;
  // Sends the requests of `spread_wait_`. Created on first use.
  std::unique_ptr<Sender> spread_wait_sender_;
  // The BLPOP, XREAD or similar command on keys of several slots that is in progress, or null.
  std::unique_ptr<SpreadWait> spread_wait_;
  std::unique_ptr<WaitCommand> wait_command_;           // The current WAIT, if any.
  std::unique_ptr<RemoteSubscriptions> subscriptions_;  // Null until the first subscription.
  // Null until is_counted() is true for a subscription.
  std::unique_ptr<CountedSubscriptions> counted_subscriptions_;
  // The client's subscriptions to MONITOR output and to the broadcasts of client tracking.
  std::map<ChannelKind, RemoteSubscriptions> feeds_;
  bool was_last_wait_spread_ = false;  // True if the last blocking command had keys in several slots.
  // True while a shard is being asked what it has taken for the command of `spread_wait_` before its slots spread.
  bool is_inquiring_ = false;
  Guard inquiry_guard_;
};

}  // namespace ringhold
