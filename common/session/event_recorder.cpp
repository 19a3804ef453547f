#include "common/session/event_recorder.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/process/command_event.h"
#include "common/resp/reply_parser.h"
#include "common/session/outcome.h"

namespace ringhold {

namespace {

// Stands in for the reply to a command whose client left before the reply arrived.
constexpr std::string_view kUncertainReply = "-UNCERTAIN";
// The minimum time between two registrations of the same client in EventCallers.
constexpr std::chrono::seconds kCallerRegistrationInterval{1};

// Commands such as ACL DELUSER reply with the number of changes, so 0 means no effect.
bool shows_no_effect(std::string_view reply) {
  return reply.empty() || reply == ":0\r\n" || classify_reply(reply).outcome == CommandOutcome::kNotExecuted;
}

}  // namespace

EventRecorder::~EventRecorder() {
  for (auto& [ticket, awaited] : awaited_replies_)
    report_if_executed(std::move(awaited.pending_events), kUncertainReply);
}

void EventRecorder::on_command(const CommandRow& row, Args args, Database database, bool is_queued) {
  if (row.id == CommandId::kMulti && client_.queued < 0) transaction_events_.clear();
  if (row.id == CommandId::kExec && client_.queued >= 0)
    current_command_.pending_events = std::exchange(transaction_events_, {});
  if (is_script(row) || row.routing == Routing::kShard) {
    register_caller();
  } else if (std::optional<ClusterEvent> event = command_event(row, args, client_, database)) {
    is_queued ? add_transaction_event(std::move(*event))
              : current_command_.pending_events.push_back({std::move(*event), std::nullopt});
  }
  install_reply_filter();
}

void EventRecorder::register_caller() {
  const MonoTime now = client_.last_active_at;
  if (registered_at_ && now - *registered_at_ < kCallerRegistrationInterval &&
      registered_user_ == client_.user)
    return;
  registered_at_ = now;
  registered_user_ = client_.user;
  sink_.callers().add(client_.id, event_caller(client_));
}

// Duplicate flushes are dropped, because a transaction can flush only one database. Other commands that cause
// events are rare in a transaction.
void EventRecorder::add_transaction_event(ClusterEvent event) {
  event.text += ", in a transaction";
  const auto is_same = [&event](const PendingEvent& pending) { return pending.event.text == event.text; };
  if (event.kind == EventKind::kFlush &&
      std::any_of(transaction_events_.begin(), transaction_events_.end(), is_same))
    return;
  if (transaction_events_.size() < limits::in_flight_commands_max)
    transaction_events_.push_back({std::move(event), static_cast<std::size_t>(client_.queued)});
}

void EventRecorder::install_reply_filter() {
  if (current_command_.pending_events.empty() || replies_.filter() == this) return;
  current_command_.next = replies_.filter();
  replies_.set_filter(this);
}

// Install the reply filter again, because a transaction may have replaced it since on_command().
void EventRecorder::execute(SessionBackend& backend, const CommandRow& row, Args args) {
  install_reply_filter();
  backend.execute(row, args);
  if (!current_command_.pending_events.empty() && replies_.has_written())
    report_if_executed(std::exchange(current_command_.pending_events, {}), replies_.written());
}

void EventRecorder::end_command() {
  if (replies_.filter() == this) replies_.set_filter(nullptr);
  current_command_ = {};
}

void EventRecorder::on_deferred(Ticket ticket) {
  const AwaitedReply& awaited = awaited_replies_[ticket] = std::exchange(current_command_, {});
  if (awaited.next != nullptr) awaited.next->on_deferred(ticket);
}

std::string_view EventRecorder::on_reply(Ticket ticket, std::string_view reply) {
  AwaitedReply awaited = std::move(awaited_replies_.extract(ticket).mapped());
  report_if_executed(std::move(awaited.pending_events), reply);
  return awaited.next != nullptr ? awaited.next->on_reply(ticket, reply) : reply;
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): the events are moved out of it
void EventRecorder::report_if_executed(std::vector<PendingEvent> pending_events, std::string_view reply) {
  std::vector<std::string_view> elements;
  if (reply.starts_with('*')) {
    if (auto split = split_aggregate(reply); split.ok()) elements = std::move(*split);
  }
  for (auto& [event, index_in_transaction] : pending_events) {
    std::string_view own = reply;
    if (index_in_transaction && !reply.starts_with('-'))
      own = *index_in_transaction < elements.size() ? elements[*index_in_transaction] : "";
    if (shows_no_effect(own)) continue;
    event.is_uncertain = classify_reply(own).outcome == CommandOutcome::kUnknown;
    if (event.is_uncertain) event.text += " (its outcome is unknown)";
    sink_.report(std::move(event));
  }
}

}  // namespace ringhold
