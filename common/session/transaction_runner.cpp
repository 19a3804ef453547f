#include "common/session/transaction_runner.h"

#include <algorithm>
#include <utility>

#include "common/base/bug.h"
#include "common/base/text.h"
#include "common/command/lookup_error.h"
#include "common/command/wait_time.h"
#include "common/resp/reply_parser.h"
#include "common/session/connection_commands.h"

namespace ringhold {

bool TransactionRunner::queues(const CommandRow& row) const {
  return is_open() && row.id != CommandId::kMulti && row.id != CommandId::kExec &&
         row.id != CommandId::kDiscard && row.id != CommandId::kWatch && row.id != CommandId::kReset &&
         row.id != CommandId::kQuit;
}

std::string TransactionRunner::queue(const CommandRow& row, Args args, std::size_t bytes_max) {
  if (const std::string_view why = backend_.why_not_queued(row, args); !why.empty()) return std::string(why);
  const Database database = next_database();
  if (std::string why = transaction_.add(row, args, database, backend_.is_sharded(database), bytes_max);
      !why.empty())
    return why;
  if (row.id == CommandId::kSelect) {
    // An invalid number is reported when SELECT is executed.
    const Result<Database> selected = database_named(args[1], client_);
    if (selected.ok()) transaction_.select(*selected);
  }
  client_.last_command = &row;
  client_.queued = static_cast<std::int64_t>(transaction_.commands());
  replies_.write().simple("QUEUED");
  replies_.settle();
  return {};
}

std::string TransactionRunner::first_refusal(
    const std::function<std::string(const CommandRow&, Args, Database)>& check) {
  if (!client_.sees(transaction_.database().value_or(client_.database)))
    return "ERR DB index is out of range";
  Database database = client_.database;
  for (std::size_t i = 0; i < transaction_.commands(); ++i) {
    const Args args = transaction_.command(i);
    const CommandRow& row = *find_command_row(args);
    if (std::string why = check(row, args, database); !why.empty()) return why;
    if (row.id != CommandId::kSelect) continue;
    if (const Result<Database> selected = database_named(args[1], client_)) database = *selected;
  }
  return {};
}

bool TransactionRunner::has_queued(const std::function<bool(const CommandRow&, Args)>& test) {
  for (std::size_t i = 0; i < transaction_.commands(); ++i) {
    const Args args = transaction_.command(i);
    if (test(*find_command_row(args), args)) return true;
  }
  return false;
}

std::size_t TransactionRunner::held_bytes() const {
  return transaction_.held_bytes() + (stepwise_exec_ != nullptr ? stepwise_exec_->transaction.held_bytes() +
                                                                      stepwise_exec_->shard_reply.capacity()
                                                                : 0);
}

void TransactionRunner::end() {
  transaction_.end();
  client_.queued = -1;
  client_.watched = 0;
}

void TransactionRunner::answer(const CommandRow& row) {
  ReplyWriter writer = replies_.write();
  switch (row.id) {
    case CommandId::kMulti:
      if (is_open()) return writer.error("ERR MULTI calls can not be nested");
      transaction_.open(backend_.refuses_several_slots());
      client_.queued = 0;
      return writer.ok();
    case CommandId::kDiscard:
      if (!is_open()) return writer.error("ERR DISCARD without MULTI");
      client_.stamp = {};
      end();
      return writer.ok();
    case CommandId::kExec:
      if (!is_open()) return writer.error("ERR EXEC without MULTI");
      client_.stamp = {};
      if (transaction_.is_partly_watched()) {
        writer.null_array();
      } else if (transaction_.is_aborted()) {
        writer.error(backend_.awaits_script()
                         ? kTransactionBusy
                         : "EXECABORT Transaction discarded because of previous errors.");
      } else {
        writer.array(0);
      }
      return end();
    case CommandId::kUnwatch:
      transaction_.unwatch();
      client_.watched = 0;
      return writer.ok();
    default:
      INVARIANT(false);
  }
}

// Later commands wait until the shard has reported the state of the keys, because the next command may be
// EXEC.
void TransactionRunner::watch(const CommandRow& row, Args args) {
  if (is_open()) return replies_.error("ERR WATCH inside MULTI is not allowed");
  const auto refuse = [this](std::string_view error) {
    fail_watch();
    replies_.error(error);
  };
  if (!transaction_.may_watch(client_.database))
    return refuse("ERR keys of another database are being watched: UNWATCH them first");
  if (!transaction_.has_room_to_watch(args.subspan(1)))
    return refuse("ERR too many keys are watched: watch fewer for one transaction");
  keys_to_watch_.assign(args.begin() + 1, args.end());
  replies_.hold();
  // The stamp belongs to the transaction. If WATCH used it, EXEC would look like a retry.
  const Stamp stamp = broken("stamp-used-by-watch") ? client_.stamp : std::exchange(client_.stamp, {});
  replies_.set_filter(this);
  backend_.execute(row, args);
  replies_.set_filter(nullptr);
  client_.stamp = stamp;
  if (!replies_.has_written()) return;
  const std::string reply(end_watch(replies_.written()));
  replies_.erase_written().append(reply);
}

// Handles the shard's reply to WATCH, which has one state for each key, separated by spaces.
std::string_view TransactionRunner::end_watch(std::string_view reply) {
  replies_.release(/*resume=*/false);
  const std::vector<std::string> keys = std::exchange(keys_to_watch_, {});
  const Result<ReplyValue> decoded = decode_reply(reply);
  if (!decoded || decoded->kind != ReplyValue::Kind::kBulk) {
    fail_watch();
    return reply;
  }
  std::string_view states = decoded->text;
  for (const std::string& key : keys) {
    transaction_.watch(key, take_up_to(states, ' '), client_.database);
  }
  client_.watched = transaction_.watched_keys();
  return "+OK\r\n";
}

const CommandRow* TransactionRunner::exec_row() const {
  return is_open() && !transaction_.is_aborted() ? &transaction_.row() : nullptr;
}

bool TransactionRunner::exec(const CommandRow& row) {
  if (exec_row() == nullptr || (transaction_.commands() == 0 && !transaction_.watches())) return false;
  if (transaction_.needs_session(client_.database)) {
    begin_steps(row);
    return true;
  }
  commands_to_record_ = transaction_.ids_for_shard();
  replies_.set_filter(this);
  dispatch_(transaction_.row(), transaction_.arguments(client_.database, client_.caller_text()), row);
  replies_.set_filter(nullptr);
  if (replies_.has_written()) record_executed(std::exchange(commands_to_record_, {}), replies_.written());
  end();
  return true;
}

void TransactionRunner::on_deferred(Ticket ticket) {
  if (keys_to_watch_.empty()) execs_in_flight_.emplace(ticket, std::exchange(commands_to_record_, {}));
}

std::string_view TransactionRunner::on_reply(Ticket ticket, std::string_view reply) {
  if (ticket == ReplyStream::kPartTicket) {
    complete_step(reply);
  } else if (const auto executed = execs_in_flight_.extract(ticket)) {
    record_executed(executed.mapped(), reply);
  } else {
    return end_watch(reply);
  }
  return reply;
}

void TransactionRunner::record_executed(std::span<const CommandId> ids, std::string_view reply) {
  if (!reply.starts_with('*') || is_nothing(reply)) return;
  std::vector<std::string_view> elements;
  // Most replies contain no error, and need not be split.
  if (reply.find("\r\n-") != std::string_view::npos) {
    if (auto split = split_aggregate(reply); split.ok()) elements = std::move(*split);
  }
  for (std::size_t i = 0; i < ids.size(); ++i)
    stats_.record_reply(ids[i], i < elements.size() ? elements[i] : std::string_view());
}

void TransactionRunner::begin_steps(const CommandRow& exec) {
  client_.last_command = &exec;
  stepwise_exec_ =
      std::make_unique<StepwiseExec>(std::move(transaction_), replies_.begin_compound(), client_.database);
  end();
  StepwiseExec& steps = *stepwise_exec_;
  if (steps.is_shard_due) steps.stamp = std::exchange(client_.stamp, {});
  ReplyWriter(steps.reply, client_.version).array(steps.transaction.commands());
  continue_steps();
}

void TransactionRunner::begin_shard_step() {
  constexpr std::chrono::milliseconds kPollInterval{1};
  if (replies_.is_closed()) return;
  StepwiseExec& steps = *stepwise_exec_;
  Transaction& transaction = steps.transaction;
  // The backend was ready when EXEC began, but the early commands may have taken some time.
  if (transaction.early_commands() > 0 && backend_.must_wait(transaction.row())) {
    if (shard_step_timer_ == nullptr)
      shard_step_timer_ = scheduler_.make_timer([this] { begin_shard_step(); });
    return shard_step_timer_->start(kPollInterval);
  }
  steps.is_shard_due = false;
  steps.row = nullptr;
  steps.shard_reply_start = steps.reply.size();
  client_.last_command = &command_row(CommandId::kExec);
  client_.stamp = steps.stamp;
  client_.database = transaction.database().value_or(client_.database);
  if (execute_step(transaction.row(), transaction.arguments(client_.database, client_.caller_text())))
    end_shard_step();
}

bool TransactionRunner::execute_step(const CommandRow& row, Args args) {
  StepwiseExec& steps = *stepwise_exec_;
  replies_.begin_part(steps.row != nullptr ? row : command_row(CommandId::kExec), *this);
  steps.is_answered = false;
  steps.is_in_execute_step = true;
  if (waits_for_copies(row)) {
    count_copies(row, args);
  } else if (steps.row != nullptr) {
    dispatch_(row, args, row);
  } else {
    execute_(row, args);
    client_.stamp = {};
  }
  steps.is_in_execute_step = false;
  return replies_.has_written() || steps.is_answered;
}

void TransactionRunner::count_copies(const CommandRow& row, Args args) {
  std::vector<std::string_view> for_no_follower(args.begin(), args.end());
  if (copies_wanted(row, args)) for_no_follower[args.size() - 2] = "0";
  execute_(row, for_no_follower);
}

bool TransactionRunner::reserve_reply(std::size_t bytes) {
  const std::size_t before =
      std::exchange(stepwise_exec_->reserved_bytes, std::max(stepwise_exec_->reserved_bytes, bytes));
  if (bytes <= before || replies_.reserve_held(bytes - before)) return true;
  replies_.close_for_memory();
  return false;
}

void TransactionRunner::complete_step(std::string_view reply) {
  StepwiseExec& steps = *stepwise_exec_;
  // Reserve twice the size of the shard's reply, because the reply is stored and its elements are then
  // copied.
  if (!reserve_reply(steps.reply.size() + (steps.row == nullptr ? 2 : 1) * reply.size())) return;
  steps.reply.append(reply);
  if (steps.row != nullptr) stats_.record_reply(steps.row->id, reply);
  steps.is_answered = true;
  if (!steps.is_in_execute_step) steps.row == nullptr ? end_shard_step() : continue_steps();
}

void TransactionRunner::end_shard_step() {
  StepwiseExec& steps = *stepwise_exec_;
  client_.database = steps.database;
  steps.shard_reply = steps.reply.view().substr(steps.shard_reply_start);
  auto elements = split_aggregate(steps.shard_reply);
  if (!elements || elements->size() != steps.transaction.commands_for_shard() ||
      is_nothing(steps.shard_reply)) {
    // The shard has executed nothing.
    steps.reply.clear();
    steps.reply.append(steps.shard_reply);
    return end_steps();
  }
  record_executed(steps.transaction.ids_for_shard(), steps.shard_reply);
  steps.reply.truncate(steps.shard_reply_start);
  steps.shard_replies = std::move(*elements);
  continue_steps();
}

// Executes commands until one defers its reply.
void TransactionRunner::continue_steps() {
  timer_.begin();
  StepwiseExec& steps = *stepwise_exec_;
  while (steps.is_shard_due || steps.next_command < steps.transaction.commands()) {
    if (steps.is_shard_due && steps.next_command == steps.transaction.early_commands())
      return begin_shard_step();
    const std::size_t index = steps.next_command++;
    if (!steps.transaction.is_for_session(index)) {
      steps.reply.append(steps.shard_replies[steps.next_shard_reply++]);
      continue;
    }
    const Args args = steps.transaction.command(index);
    steps.row = find_command(args).row;
    const std::size_t start = steps.reply.size();
    // Reserve after each command, so that at most one reply is written before its memory is reserved.
    if (!execute_step(*steps.row, args) || !reserve_reply(steps.reply.size())) return;
    if (steps.row->id == CommandId::kTime) keep_time_still(start);
  }
  end_steps();
}

void TransactionRunner::keep_time_still(std::size_t reply_start) {
  StepwiseExec& steps = *stepwise_exec_;
  if (steps.time_reply.empty()) steps.time_reply = steps.reply.view().substr(reply_start);
  steps.reply.truncate(reply_start);
  steps.reply.append(steps.time_reply);
}

void TransactionRunner::end_steps() {
  const std::unique_ptr<StepwiseExec> ended = std::exchange(stepwise_exec_, nullptr);
  client_.last_command = &command_row(CommandId::kExec);
  replies_.end_compound();
}

}  // namespace ringhold
