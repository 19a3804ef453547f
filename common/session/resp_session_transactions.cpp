// MULTI and related commands in a RespSession.
#include <utility>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/command/lookup_error.h"
#include "common/command/wait_time.h"
#include "common/resp/reply_parser.h"
#include "common/session/resp_session.h"

namespace ringhold {

Transaction& RespSession::transaction() {
  if (transaction_ == nullptr) transaction_ = std::make_unique<Transaction>();
  return *transaction_;
}

bool RespSession::is_queued(const CommandRow& row) const {
  if (transaction_ == nullptr || !transaction_->is_open()) return false;
  switch (row.id) {
    case CommandId::kMulti:
    case CommandId::kExec:
    case CommandId::kDiscard:
    case CommandId::kWatch:
    case CommandId::kReset:
    case CommandId::kQuit:
      return false;
    default:
      return true;
  }
}

const CommandRow* RespSession::row_executed(const CommandRow& row) const {
  if (is_queued(row)) return nullptr;
  if (is_script(row))
    return &command_row(row.is_read_only() ? CommandId::kCallScriptRo : CommandId::kCallScript);
  if (is_message(row)) return &command_row(CommandId::kSendMessage);
  const bool executes = row.id == CommandId::kExec && transaction_ != nullptr && transaction_->is_open() &&
                        !transaction_->is_spoiled();
  return executes ? &transaction_->row() : &row;
}

void RespSession::queue(const CommandRow& row, Args args) {
  if (const std::string_view busy = why_not_queued(row, args); !busy.empty()) return refuse(&row, busy);
  const Database database = transaction_->selected().value_or(client_.database);
  const std::string why = transaction_->add(row, args, database, is_spread(database));
  if (!why.empty()) return refuse(&row, why);
  if (row.id == CommandId::kSelect) {
    // An error is the command's reply.
    const Result<Database> selected = database_named(args[1], client_.first_database);
    if (selected.ok()) transaction_->select(*selected);
  }
  client_.last_command = &row;
  client_.queued = static_cast<std::int64_t>(transaction_->commands());
  reply().simple("QUEUED");
  settle_reply();
}

void RespSession::end_transaction() {
  if (transaction_ != nullptr) transaction_->end();
  client_.queued = -1;
}

// All but an EXEC that has something to execute.
void RespSession::answer_transaction_command(const CommandRow& row) {
  const bool is_open = transaction_ != nullptr && transaction_->is_open();
  ReplyWriter writer = reply();
  switch (row.id) {
    case CommandId::kMulti:
      if (is_open) return writer.error("ERR MULTI calls can not be nested");
      transaction().open();
      client_.queued = 0;
      return writer.ok();
    case CommandId::kDiscard:
      if (!is_open) return writer.error("ERR DISCARD without MULTI");
      client_.stamp = {};
      end_transaction();
      return writer.ok();
    case CommandId::kExec:
      if (!is_open) return writer.error("ERR EXEC without MULTI");
      client_.stamp = {};
      if (transaction_->is_spoiled()) {
        writer.error(awaits_script() ? kTransactionBusy
                                     : "EXECABORT Transaction discarded because of previous errors.");
      } else {
        writer.array(0);
      }
      return end_transaction();
    case CommandId::kUnwatch:
      if (transaction_ != nullptr) transaction_->unwatch();
      return writer.ok();
    default:
      INVARIANT(false);
  }
}

void RespSession::record_executed(std::span<const CommandId> ids, std::string_view reply) {
  if (!reply.starts_with('*') || is_nothing(reply)) return;
  std::vector<std::string_view> replies;
  // Most have no errors, and need not be looked at one by one.
  if (reply.find("\r\n-") != std::string_view::npos) {
    if (auto elements = split_aggregate(reply); elements.ok()) replies = std::move(*elements);
  }
  for (std::size_t i = 0; i < ids.size(); ++i)
    environment_.stats.record_reply(ids[i], i < replies.size() ? replies[i] : std::string_view());
}

// Nothing is executed until the shard has said how the keys are now: the next command may be EXEC.
void RespSession::watch(const CommandRow& row, Args args) {
  if (transaction_ != nullptr && transaction_->is_open())
    return reply().error("ERR WATCH inside MULTI is not allowed");
  if (transaction_ != nullptr && !transaction_->may_watch(client_.database))
    return reply().error("ERR keys of another database are being watched: UNWATCH them first");
  if (!transaction().has_room_to_watch(args.subspan(1)))
    return reply().error("ERR too many keys are watched: watch fewer for one transaction");
  to_watch_.assign(args.begin() + 1, args.end());
  hold();
  // A stamp is for the transaction: on WATCH, it would make EXEC look like a repetition.
  const Stamp stamp = broken(Bug::kStampUsedByWatch) ? client_.stamp : std::exchange(client_.stamp, {});
  execute(row, args);
  client_.stamp = stamp;
  if (reply_buffer_ == nullptr) return;  // complete() lets go
  --holds_;
  const std::string answer(take_state(reply_buffer_->view().substr(reply_start_)));
  reply_buffer_->truncate(reply_start_);
  reply_buffer_->append(answer);
}

// One state for each key, with blanks between them.
std::string_view RespSession::take_state(std::string_view reply) {
  const std::vector<std::string> keys = std::exchange(to_watch_, {});
  const Result<ReplyValue> decoded = decode_reply(reply);
  if (!decoded || decoded->kind != ReplyValue::Kind::kBulk) return reply;
  std::string_view states = decoded->text;
  for (const std::string& key : keys) {
    const std::size_t end = std::min(states.find(' '), states.size());
    transaction().watch(key, states.substr(0, end), client_.database);
    states.remove_prefix(std::min(end + 1, states.size()));
  }
  return "+OK\r\n";
}

}  // namespace ringhold
