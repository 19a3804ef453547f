#include "common/session/request_runner.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/bug.h"
#include "common/base/slot.h"
#include "common/command/command_traits.h"
#include "common/command/effects.h"
#include "common/command/lookup_error.h"
#include "common/command/script_names.h"
#include "common/command/wait_time.h"
#include "common/process/client_names.h"
#include "common/process/own_reply.h"
#include "common/resp/error_kinds.h"
#include "common/resp/memory_errors.h"

namespace ringhold {

namespace {

const CommandRow& script_call_row(const CommandRow& row) {
  return command_row(row.is_read_only() ? CommandId::kCallScriptRo : CommandId::kCallScript);
}

bool is_allowed_while_listening(const CommandRow& row) {
  return changes_subscriptions(row) || row.id == CommandId::kPing || row.id == CommandId::kQuit ||
         row.id == CommandId::kReset;
}

bool may_log_in(const CommandRow& row) {
  return row.id == CommandId::kAuth || row.id == CommandId::kHello || row.id == CommandId::kReset;
}

// Returns true if the arguments select a variant of the command that has its own row in the command table, as
// for XREAD with BLOCK or SORT without STORE.
bool runs_as_variant(const CommandRow& row, Args args) {
  return row.has(kMayBlock) ? asks_to_wait(args) : stores_nothing(row, args);
}

// Returns true if the process may keep a separate copy of each argument until the command is answered.
bool is_kept_as_strings(const CommandRow& row) {
  if (row.has(kBlocking) || row.has(kMayBlock) || row.id == CommandId::kWatch) return true;
  return !row.is_for_shards() && !is_script(row) && !is_message(row) && row.id != CommandId::kEcho &&
         row.id != CommandId::kPing && row.id != CommandId::kExec;
}

constexpr std::size_t kRewrittenWordsKept = 256;

}  // namespace

// Returns true if the command is executed exactly as it was sent: no transaction is open, and the command
// needs no special handling.
inline bool RequestRunner::runs_as_sent(const CommandRow& row) const {
  return !is_in_transaction() && (row.flags & (kNoScript | kPubSub | kBlocking | kMayBlock | kMayStore)) == 0;
}

inline void RequestRunner::begin_request() {
  client_.last_active_at = environment_.world.clock.turn_time();
  ++client_.commands;
  replies_.begin_command();
}

// CLIENT REPLY SKIP silences itself and the one command after it.
inline void RequestRunner::end_request() {
  if (client_.reply_mode == ReplyMode::kSkipNext) {
    client_.reply_mode = ReplyMode::kSkipThis;
  } else if (client_.reply_mode == ReplyMode::kSkipThis) {
    client_.reply_mode = ReplyMode::kOn;
  }
}

inline void RequestRunner::begin_command(const CommandRow& shown, CommandId id) {
  client_.last_command = &shown;
  const bool monitors = is_monitoring(id);
  if (monitors) environment_.stats.record_monitoring_request(parser_.consumed());
  if (monitors != is_monitoring_client_) set_monitoring(monitors);
}

// Records the command's duration and reply, unless the reply is deferred.
[[gnu::always_inline]] inline void RequestRunner::end_command(const CommandRow& row, Args args,
                                                              const CommandRow& shown) {
  const bool is_deferred = !replies_.has_written();
  const std::int64_t usec = timer_.end(is_deferred ? CommandId::kCount : shown.id);
  if (is_deferred) return;
  const std::string_view written = replies_.written();
  environment_.stats.record_reply(shown.id, written);
  if (is_monitoring_client_) environment_.stats.record_monitoring_reply(written.size());
  if (environment_.slowlog.is_slow(usec)) {
    const Args shown_args = &row == &shown || row.id == shown.twin ? args
                            : is_script(shown)                     ? only_command_in(row, args)
                                                                   : Args(&shown.name, 1);
    environment_.slowlog.record(shown, shown_args, usec, environment_.world.clock.wall_ms(), client_);
  }
  replies_.settle();
}

// This is the fast path for nearly all requests: a plain command on keys from an authorised client.
// Everything else goes to run_slow_path().
bool RequestRunner::run(Args args) {
  const CommandRow* row = find_command_row(args);
  if (row == nullptr || !runs_as_sent(*row) ||
      (row->routing != Routing::kKeys && row->routing != Routing::kSplit) || row->has(kInternal) ||
      row->is_short_form() || row->is_audited() || !access_.is_allowed_by_fast_path(*row, args) ||
      is_in_subscriber_mode() || environment_.pause.may_be_active() ||
      parser_.consumed() >= limits::kCountedStepBytes)
    return run_slow_path(args);
  if (backend_.must_wait(*row)) return false;
  begin_request();
  begin_command(*row, row->id);
  if (environment_.keys.is_due()) [[unlikely]]
    sample_keys(*row, args);
  backend_.execute(*row, args);
  if (tracker_ != nullptr) {
    tracker_->on_executed(*row, args);
    tracker_->end_command();
  }
  client_.stamp = {};
  end_command(*row, args, *row);
  end_request();
  return true;
}

bool RequestRunner::run_slow_path(Args args) {
  CommandLookup found = find_full_command(args, rewritten_args_);
  if (found.row != nullptr && found.row->has(kInternal)) found = {nullptr, unknown_command_error(args)};
  const CommandRow* row = found.row;
  if (row != nullptr && must_wait(*row, args)) return false;
  const bool is_one_too_many = tenant_limits_ != nullptr && !tenant_limits_->admits_client();
  if (tenant_limits_ != nullptr && !is_one_too_many && !is_finishing_ &&
      !tenant_limits_->begin_command(parser_.consumed()))
    return false;
  begin_request();
  client_.last_command = row != nullptr ? row : found.rejected;
  if (is_one_too_many) {
    refuse(row, "ERR max number of clients reached");
    client_.close_after_reply = true;
  } else if (row == nullptr) {
    refuse(found.rejected, found.error);
  } else if (is_in_subscriber_mode() && !is_allowed_while_listening(*row)) {
    refuse(row, fmt::format("ERR Can't execute '{}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / "
                            "QUIT / RESET are allowed in this context",
                            row->name));
  } else if (const std::string why = why_refused(*row, args); !why.empty()) {
    refuse(row, why);
  } else if (!reserve_memory(*row, args)) {
    refuse(row, text_of_error(kNoBufferMemory));
  } else {
    std::string types;
    args = with_hidden_types(*row, args, types);
    events_ != nullptr || EventRecorder::concerns(*row) ? execute_or_queue_with_events(*row, args)
                                                        : execute_or_queue(*row, args);
  }
  if (replies_.queue().mark() < command_mark_) command_mark_ = 0;  // The command was answered immediately.
  const bool is_about_client = row != nullptr && row->name.starts_with("client|");
  if (tracker_ != nullptr && !is_about_client && !is_in_transaction()) tracker_->end_command();
  end_request();
  if (rewritten_args_.capacity() > kRewrittenWordsKept) rewritten_args_ = std::vector<std::string_view>();
  return true;
}

bool RequestRunner::reserve_memory(const CommandRow& row, Args args) {
  may_hold_memory_ =
      may_hold_memory_ || !runs_as_sent(row) || !row.is_for_shards() || is_kept_as_strings(row);
  const bool is_queued = is_in_transaction() && transactions_->queues(row);
  const bool is_kept = !is_queued && is_kept_as_strings(row);
  const std::size_t copies = is_kept ? limits::kKeptCommandCopies : is_queued ? 1 : backend_.request_copies();
  std::size_t bytes = copies * parser_.consumed() +
                      (is_kept ? limits::kKeptBytesPerArgument : limits::kBytesPerArgument) * args.size();
  if (row.id == CommandId::kExec && is_in_transaction()) bytes += transactions_->exec_memory_bytes();
  if (bytes < limits::kCountedStepBytes) return true;
  if (!replies_.stream().reserve(bytes)) return false;
  if (!is_kept) return true;
  // Remembering one command's memory is enough, because the client's next command waits unless this one is
  // answered immediately.
  command_bytes_ = bytes;
  command_mark_ = replies_.queue().mark() + 1;
  return true;
}

std::size_t RequestRunner::count_held_bytes() const {
  // Allow for several copies of the client's key and channel names, because CLIENT LIST and INFO copy them.
  constexpr std::size_t kNameCopies = 4;
  const bool keeps_command = !replies_.queue().has_passed(command_mark_);
  return (keeps_command ? command_bytes_ : 0) + backend_.upstream().subscribed_bytes() +
         kNameCopies * (client_.name.size() + client_.lib_name.size() + client_.lib_version.size()) +
         (transactions_ != nullptr ? transactions_->held_bytes() : 0) +
         (subscriber_ != nullptr ? subscriber_->held_bytes() : 0) +
         (tracker_ != nullptr ? tracker_->held_bytes() : 0);
}

std::string RequestRunner::why_refused(const CommandRow& row, Args args) {
  std::string why = access_.why_refused(row, args, next_database(), is_in_transaction());
  if (!is_in_transaction()) has_new_rules_ = false;
  if (!why.empty() || row.id != CommandId::kExec || !has_new_rules_ || broken("exec-by-old-rules"))
    return why;
  return transactions_->first_refusal([this](const CommandRow& queued, Args words, Database database) {
    const bool hides = client_.rules != nullptr &&
                       !client_.rules->hidden_types({queued, words, client_.number_of(database)}).empty();
    return hides ? "NOPERM the rules have changed"
                 : access_.why_refused(queued, words, database, /*is_in_transaction=*/true);
  });
}

// The option that lists the hidden types goes before the client's options, so that no argument from the
// client can turn it into the value of another option.
Args RequestRunner::with_hidden_types(const CommandRow& row, Args args, std::string& types) {
  if (client_.rules != nullptr)
    types = client_.rules->hidden_types({row, args, client_.number_of(next_database())});
  if (types.empty()) return args;
  rewritten_args_.assign(args.begin(), args.end());
  rewritten_args_.insert(rewritten_args_.begin() + 3, {"hide", types});
  return rewritten_args_;
}

bool RequestRunner::update_tenant() {
  if (std::exchange(tenant_, client_.tenant_id) == client_.tenant_id) return true;
  tenant_limits_ =
      tenant_ == kNoTenant ? nullptr : std::make_unique<TenantLimits>(environment_, client_, replies_);
  client_.stamp = {};
  return client_.subscriptions() == 0 && client_.tracking == 0 && !client_.is_monitor &&
         blocked() == nullptr && (transactions_ == nullptr || transactions_->is_empty());
}

bool RequestRunner::on_users_changed() {
  if (!update_tenant()) return false;
  access_.on_users_changed();
  has_new_rules_ = true;
  set_bulk_bytes_max(bulk_bytes_max_);
  const CommandRow& monitor = command_row(CommandId::kMonitor);
  if (client_.is_monitor && !access_.is_allowed(monitor, {&monitor.name, 1})) return false;
  if (client_.role == Role::kNone)
    return client_.subscriptions() + client_.tracking_prefixes == 0 && blocked() == nullptr;
  if (client_.rules == nullptr) return true;
  return (subscriber_ == nullptr || subscriber_->is_allowed_by(*client_.rules)) &&
         (blocked() == nullptr || blocked_->is_allowed_by(*client_.rules));
}

// Returns true if the command cannot start yet. The backend is asked about the command that it will actually
// execute, which may be a rewritten form of `row`.
bool RequestRunner::must_wait(const CommandRow& row, Args args) {
  if (access_.must_wait(row, args)) return true;
  if (is_in_transaction() && transactions_->queues(row)) return false;
  // A command that may change the user or its rights waits, because commands in progress still need both.
  if (!replies_.queue().empty() &&
      (may_log_in(row) ? !environment_.users.users().empty() : changes_users(row)))
    return true;
  // Settings travel apart from commands, and must not apply to the earlier ones.
  if (row.id == CommandId::kConfigSet && !replies_.queue().empty()) return true;
  const CommandRow* exec =
      row.id == CommandId::kExec && is_in_transaction() ? transactions_->exec_row() : nullptr;
  if (environment_.pause.may_be_active()) {
    const auto writes = [this](const CommandRow& one, Args words) {
      return is_paused_as_write(one, words, backend_);
    };
    const bool is_write = exec != nullptr ? transactions_->has_queued(writes) : writes(row, args);
    if (pause().holds(row, is_write)) return true;
  }
  if (exec != nullptr) return backend_.must_wait(*exec) || transactions_->must_exec_wait();
  if (is_script(row)) return backend_.must_wait(script_call_row(row));
  if (is_message(row)) return backend_.must_wait(command_row(CommandId::kSendMessage));
  if (runs_as_variant(row, args)) return backend_.must_wait(command_row(row.twin));
  if (backend_.must_wait(row)) return true;
  // SUBSCRIBE and similar commands wait for earlier replies, because their confirmations go between replies.
  // WAIT also waits for them, because it must cover all earlier writes, and TIME must show a later time.
  return !replies_.queue().empty() &&
         (changes_subscriptions(row) || waits_for_copies(row) || row.id == CommandId::kTime ||
          (row.id == CommandId::kReset && subscriber_ != nullptr));
}

void RequestRunner::execute_or_queue_with_events(const CommandRow& row, Args args) {
  if (environment_.events == nullptr) return execute_or_queue(row, args);
  if (events_ == nullptr) events_ = std::make_unique<EventRecorder>(*environment_.events, client_, replies_);
  events_->on_command(row, args, next_database(), is_in_transaction() && transactions_->queues(row));
  execute_or_queue(row, args);
  events_->end_command();
}

void RequestRunner::execute_or_queue(const CommandRow& row, Args args) {
  const bool is_queued = is_in_transaction() && transactions_->queues(row);
  if (row.is_audited()) environment_.audit.record(row, args, client_, replies_.stream().peer(), is_queued);
  if (runs_as_sent(row)) return dispatch(row, args, row);
  if (is_queued) {
    if (row.id == CommandId::kClientCaching && tracker_ != nullptr) tracker_->on_caching_queued(args);
    const std::size_t bytes_max = environment_.world.network.memory().message_bytes_max();
    if (const std::string why = transactions_->queue(row, args, bytes_max); !why.empty()) refuse(&row, why);
    return;
  }
  const CommandRow& executed = runs_as_variant(row, args) ? command_row(row.twin) : row;
  if (executed.has(kBlocking) && client_.stamp.session != 0)
    return refuse(&row, "ERR a blocking command cannot be used after CLIENT STAMP");
  if (&executed != &row) return run_as_twin_command(row, args);
  if (is_script(row)) return call_script(row, args);
  if (is_message(row)) return publish(row, args);
  if (row.id != CommandId::kExec || !transactions().exec(row)) dispatch(row, args, row);
}

void RequestRunner::run_as_twin_command(const CommandRow& row, Args args) {
  const CommandRow& executed = command_row(row.twin);
  rewritten_args_.assign(args.begin(), args.end());
  rewritten_args_.front() = executed.name;
  dispatch(executed, rewritten_args_, row);
}

// A script is routed by its first key.
void RequestRunner::call_script(const CommandRow& row, Args args) {
  if (names_no_script(row, args)) return reply_with_execution_error(row, args, kUnknownScript);
  std::vector<std::uint32_t> positions;
  if (const Result<void> found = key_positions(row, args, positions); !found)
    return reply_with_execution_error(row, args, found.error().message);
  const std::string_view key = positions.empty() ? std::string_view() : args[positions.front()];
  const bool is_one_slot = std::all_of(positions.begin(), positions.end(),
                                       [&](std::uint32_t at) { return slot_of(args[at]) == slot_of(key); });
  if (!is_one_slot && backend_.is_sharded(client_.database) && backend_.refuses_several_slots())
    return refuse(&row, kCrossSlot);
  const CommandRow& executed = script_call_row(row);
  rewritten_args_.assign({executed.name, key});
  const std::string_view caller = client_.caller_text();
  if (!caller.empty()) rewritten_args_.insert(rewritten_args_.end(), {kAsUser, caller});
  rewritten_args_.insert(rewritten_args_.end(), args.begin(), args.end());
  // The rewritten command contains its key twice, and must still fit into a frame.
  if (key.size() + caller.size() + parser_.consumed() > limits::kRequestBytesMax)
    return refuse(&row, "ERR the script's arguments are too large");
  dispatch(executed, rewritten_args_, row);
}

void RequestRunner::reply_with_execution_error(const CommandRow& row, Args args, std::string_view error) {
  begin_command(row, row.id);
  client_.stamp = {};
  replies_.error(error);
  end_command(row, args, row);
}

void RequestRunner::publish(const CommandRow& row, Args args) {
  const char kind[] = {static_cast<char>(channel_kind(row)), '\0'};
  const CommandRow& sent = command_row(CommandId::kSendMessage);
  rewritten_args_.assign({sent.name, args[1], kind, args[2]});
  if (subscriber_ != nullptr) subscriber_->on_publish(args[1], args[2]);
  dispatch(sent, rewritten_args_, row);
  if (subscriber_ != nullptr) subscriber_->on_replies();  // The command may have been answered immediately.
}

void RequestRunner::dispatch(const CommandRow& row, Args args, const CommandRow& shown) {
  begin_command(shown, row.id);
  if (row.is_for_process()) timer_.settle();  // The reply may include the statistics of earlier commands.
  const bool is_busy_ping = row.id == CommandId::kPing && !is_in_subscriber_mode() &&
                            replies_.queue().empty() && backend_.awaits_script();
  if (row.routing == Routing::kConnection && !is_busy_ping) {
    if (!delegate_to_helper(row, args)) answer_about_connection(row, args);
  } else if (row.id == CommandId::kWatch) {
    transactions().watch(row, args);
  } else {
    if (environment_.keys.is_due()) sample_keys(row, args);
    if (row.has(kBlocking) && blocked_ == nullptr)
      blocked_ = std::make_unique<BlockedCommand>(environment_.world.scheduler, client_, replies_, backend_);
    row.has(kBlocking) ? blocked_->execute(row, args, is_finishing_) : execute(row, args);
    client_.stamp = {};
  }
  end_command(row, args, shown);
}

void RequestRunner::sample_keys(const CommandRow& row, Args args) {
  std::vector<std::uint32_t> positions;
  if (!key_positions(row, args, positions) || positions.empty()) return environment_.keys.pass();
  environment_.keys.record(args, positions, client_.database, client_.last_active_at, client_.tenant_id);
}

void RequestRunner::execute(const CommandRow& row, Args args) {
  events_ != nullptr ? events_->execute(backend_, row, args) : backend_.execute(row, args);
  if (tracker_ != nullptr) tracker_->on_executed(row, args);
}

bool RequestRunner::delegate_to_helper(const CommandRow& row, Args args) {
  if (row.group == CommandGroup::kTransactions) {
    transactions().answer(row);
  } else if (changes_subscriptions(row)) {
    if (subscriber_ == nullptr)
      subscriber_ = std::make_unique<Subscriber>(environment_.world.clock, environment_.stats, client_,
                                                 replies_, backend_.upstream());
    subscriber_->execute(row, args);
  } else if (is_about_tracking(row)) {
    if (tracker_ == nullptr)
      tracker_ = std::make_unique<ClientTracker>(environment_, client_, replies_, backend_.upstream());
    tracker_->execute(row, args);
  } else if (row.id == CommandId::kMonitor) {
    if (monitor_ == nullptr) monitor_ = std::make_unique<Monitor>(client_, replies_, backend_.upstream());
    monitor_->start();
  } else if (row.id == CommandId::kClientPause || row.id == CommandId::kClientUnpause) {
    pause().execute(row, args);
  } else {
    return false;
  }
  return true;
}

ClientPause& RequestRunner::pause() {
  if (pause_ == nullptr) pause_ = std::make_unique<ClientPause>(environment_, client_, replies_);
  return *pause_;
}

void RequestRunner::answer_about_connection(const CommandRow& row, Args args) {
  if (row.id == CommandId::kClientInfo) measure_buffers();
  ReplyWriter writer = replies_.write();
  if (row.id == CommandId::kPing && is_in_subscriber_mode()) {
    if (args.size() > 2) return writer.error(arity_error(row));
    writer.array(2);
    writer.bulk("pong");
    return writer.bulk(args.size() > 1 ? args[1] : std::string_view());
  }
  const Role role_before = client_.role;
  const MonoTime now = client_.last_active_at;
  ConnectionContext context{row,
                            args,
                            writer,
                            client_,
                            environment_.users,
                            environment_.identity,
                            now,
                            backend_.key_time(),
                            environment_.world};
  write_own_reply(writer, args, [&context] { execute_connection_command(context); });
  if (client_.role != role_before) set_bulk_bytes_max(bulk_bytes_max_);
  if (row.id == CommandId::kReset) reset();
  if (!update_tenant()) {
    client_.role = Role::kNone;
    client_.close_after_reply = has_new_rules_ = true;
  }
}

void RequestRunner::reset() {
  if (tracker_ != nullptr) tracker_->turn_off();
  if (monitor_ != nullptr) monitor_->stop();
  if (transactions_ != nullptr) transactions_->end();
  if (subscriber_ == nullptr || !subscriber_->has_subscriptions()) return;
  // The reply to RESET waits for the shards, like the reply to UNSUBSCRIBE.
  replies_.erase_written();
  replies_.begin_command();
  subscriber_->reset();
}

TransactionRunner& RequestRunner::transactions() {
  const auto run_accepted = [this](const CommandRow& row, Args args, const CommandRow& shown) {
    // Check the rights again, because an EXEC may run its commands one by one, and the client may lose rights
    // meanwhile.
    if (has_new_rules_ && !row.has(kInternal) && !broken("exec-by-old-rules")) {
      const std::string why = access_.why_refused(row, args, client_.database, /*is_in_transaction=*/true);
      if (!why.empty()) return replies_.error(why);
    }
    is_message(row) ? publish(row, args) : dispatch(row, args, shown);
  };
  if (transactions_ == nullptr)
    transactions_ = std::make_unique<TransactionRunner>(
        environment_.world.scheduler, environment_.stats, timer_, client_, replies_, backend_, run_accepted,
        [this](const CommandRow& row, Args args) { execute(row, args); });
  return *transactions_;
}

void RequestRunner::refuse(const CommandRow* row, std::string_view error) {
  timer_.settle();
  // The stamp was meant for this command. If it stayed, the next command could be mistaken for a retry.
  client_.stamp = {};
  std::string aborted;
  if (row != nullptr && row->id == CommandId::kExec && code_of_error(error) != "NOAUTH") {
    if (code_of_error(error) == "ERR") error = without_code(error);
    if (transactions_ != nullptr) transactions_->end();
    aborted = fmt::format("EXECABORT Transaction discarded because of: {}", error);
    error = aborted;
  } else if (is_in_transaction()) {
    transactions_->abort();
  } else if (row != nullptr && row->id == CommandId::kWatch) {
    transactions().fail_watch();
  }
  environment_.stats.record_rejected(row, error);
  replies_.error(error);
  replies_.settle();
}

void RequestRunner::finish() {
  is_finishing_ = true;
  if (blocked() != nullptr) blocked_->finish();
}

// Before it has authenticated, a client may send just enough for AUTH and HELLO.
void RequestRunner::set_bulk_bytes_max(std::size_t bytes_max) {
  bulk_bytes_max_ = bytes_max;
  if (client_.role == Role::kNone) return parser_.set_limits(RequestLimits::before_auth());
  const BufferMemory& memory = environment_.world.network.memory();
  parser_.set_limits(
      {.bulk_bytes_max = bytes_max,
       .arguments_max = std::min(limits::arguments_max, limits::message_arguments_max(memory.limit())),
       .request_bytes_max = std::min(limits::kRequestBytesMax, memory.message_bytes_max()),
       .follows_buffer_memory = true});
}

void RequestRunner::set_monitoring(bool monitors) {
  if (monitors != std::exchange(is_monitoring_client_, monitors))
    environment_.stats.record_monitoring_client(monitors);
}

std::shared_ptr<const ClientNames> RequestRunner::names() const {
  if (transactions_ == nullptr && blocked() == nullptr && subscriber_ == nullptr) return nullptr;
  auto names = std::make_shared<ClientNames>();
  if (transactions_ != nullptr) transactions_->add_names(*names);
  if (blocked() != nullptr && client_.is_waiting) blocked_->add_names(*names);
  if (subscriber_ != nullptr) subscriber_->add_names(*names);
  return names;
}

void RequestRunner::measure_buffers() {
  client_.input_bytes = replies_.stream().input().size();
  client_.output_bytes = replies_.stream().unsent() + replies_.queue().bytes();
}

}  // namespace ringhold
