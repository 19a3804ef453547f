// EventRecorder: reports one client's commands as cluster events, once their replies show that they took
// effect or may have. The client's RequestRunner creates it for the first command for which concerns() is
// true.
//
//   on_command ─▶ execute ─▶ reply ─▶ report        in a transaction, the reply to EXEC decides
//
// If the client leaves before the reply has come, the event is reported as uncertain.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/process/cluster_event.h"
#include "common/session/reply_stream.h"

namespace ringhold {

class EventRecorder final : private ReplyFilter {
 public:
  EventRecorder(EventSink& sink, const ClientState& client, ReplyStream& replies)
      : sink_(sink), client_(client), replies_(replies) {}
  ~EventRecorder() override;
  EventRecorder(const EventRecorder&) = delete;
  EventRecorder& operator=(const EventRecorder&) = delete;

  // Returns true if the command may cause a cluster event.
  static bool concerns(const CommandRow& row) {
    return row.is_audited() || row.group == CommandGroup::kScripting || row.routing == Routing::kShard;
  }
  // Call on_command() before each command is executed in `database` or queued, and end_command() afterwards.
  void on_command(const CommandRow& row, Args args, Database database, bool is_queued);
  void end_command();
  // Passes a command to the backend. If the command may cause events, also watches its reply.
  void execute(SessionBackend& backend, const CommandRow& row, Args args);

 private:
  // An event that is reported only if the reply shows that its command took effect, or may have.
  struct PendingEvent {
    ClusterEvent event;
    std::optional<std::size_t>
        index_in_transaction;  // The command's index in its transaction, if it is in one.
  };
  struct AwaitedReply {
    std::vector<PendingEvent> pending_events;
    ReplyFilter* next = nullptr;  // The next filter that needs to see the reply.
  };

  // Tells the event log who this client is, so that events which a shard records for the client can name it.
  void register_caller();
  void add_transaction_event(ClusterEvent event);
  void install_reply_filter();
  void report_if_executed(std::vector<PendingEvent> pending_events, std::string_view reply);
  void on_deferred(Ticket ticket) override;
  std::string_view on_reply(Ticket ticket, std::string_view reply) override;

  EventSink& sink_;
  const ClientState& client_;
  ReplyStream& replies_;
  std::vector<PendingEvent> transaction_events_;  // The events of the commands since MULTI.
  AwaitedReply current_command_;                  // The events of the command that is being executed.
  std::map<Ticket, AwaitedReply> awaited_replies_;
  // When register_caller() last registered the client.
  std::optional<MonoTime> registered_at_;
  // The client's user at the last registration.
  std::string registered_user_;
};

}  // namespace ringhold
