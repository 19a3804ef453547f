#include "transfer/export/redis_sender.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "transfer/export/redis_libraries.h"

namespace ringhold::transfer {

namespace {

// A queued transaction of small keys takes up to this multiple of its size in the server's memory.
constexpr std::uint64_t kQueuedBytesPerByte = 8;

}  // namespace

RedisSender::RedisSender(RedisTarget& target, Options options)
    : target_(target),
      options_(std::move(options)),
      transaction_bytes_max_(std::min<std::uint64_t>(
          std::clamp<std::uint64_t>(options_.spare_bytes / (8 * kQueuedBytesPerByte),
                                    limits::kExportTransactionBytesMin, limits::kExportTransactionBytes),
          target.abilities().request_bytes_max)),
      watching_connection_(target.connections()) {
  // EXEC ends a WATCH. The GET reveals whether the marker has changed between that EXEC and the next WATCH.
  options_.databases.for_each([this](Database database) {
    target_.add_select(database, watch_commands_);
    watch_commands_.add({"WATCH", kExportMarker});
    watch_commands_.add({"GET", kExportMarker});
  });
}

// The libraries come first, so that a server which refuses one still has its keys.
Result<void> RedisSender::begin(DatabaseSet emptied, const std::vector<std::string>& libraries) {
  auto needed = static_cast<std::int64_t>(limits::kExportTransactionBytes);
  for (const std::string& code : libraries) needed += static_cast<std::int64_t>(code.size());
  const bool is_full = emptied.any() && target_.status_at_open().free_bytes().value_or(needed) < needed;
  Result<void> done = is_full ? empty_full_server(std::exchange(emptied, {})) : Result<void>();
  if (done) done = load_libraries(target_, libraries);
  emptied.for_each([this](Database database) {
    select(database);
    next_transaction_.add({"FLUSHDB", "SYNC"});
  });
  if (done) done = send_transaction();
  return done ? await_transaction() : done;
}

// A server that is full loads no library, and queues no command in a transaction. It still executes an empty
// transaction, which shows whether the markers are untouched.
Result<void> RedisSender::empty_full_server(DatabaseSet emptied) {
  const Result<ReplyValue> begun = target_.call({"MULTI"});
  const Result<ReplyValue> untouched = begun ? target_.call({"EXEC"}) : begun;
  if (!untouched) return untouched.error();
  if (untouched->is_null()) return marker_changed_error();
  CommandList commands;
  emptied.for_each([&](Database database) {
    target_.add_select(database, commands);
    commands.add({"FLUSHDB", "SYNC"});
  });
  has_written_ = true;
  const Result<std::vector<ReplyValue>> flushed = target_.exchange(commands);
  return flushed ? target_.watch_markers(options_.databases) : flushed.error();
}

Result<void> RedisSender::send(Database database, EncodedKey key) {
  if (!next_transaction_.bytes().empty() &&
      next_transaction_.bytes().size() + key.commands.bytes().size() > transaction_bytes_max_) {
    if (Result<void> sent = send_transaction(); !sent) return sent;
  }
  select(database);
  next_transaction_.append(std::move(key.commands));
  next_memory_bytes_ += key.memory_bytes;
  return {};
}

Result<void> RedisSender::drain() {
  Result<void> done = send_transaction();
  // The last transaction may have taken the server beyond its maxmemory, and only a further write reveals
  // that.
  if (done) done = send_transaction();
  return done ? await_transaction() : done;
}

Result<void> RedisSender::end() {
  is_ending_ = true;
  const Result<void> sent = send_transaction();
  return sent ? await_transaction() : sent;
}

std::string RedisSender::marker_after(std::uint64_t transactions) const {
  return is_ending_ && transactions == transactions_ ? ""
                                                     : fmt::format("{} {}", options_.token, transactions);
}

void RedisSender::select(Database database) {
  if (std::exchange(selected_, database) != database) target_.add_select(database, next_transaction_);
}

Result<void> RedisSender::check_not_nearly_full() {
  const std::uint64_t keys_bytes = std::exchange(next_memory_bytes_, 0);
  if (!options_.prevents_eviction || keys_bytes == 0) return {};
  const Result<RedisStatus> status = target_.status();
  if (!status) return status.error();
  // The estimate for the keys errs on the low side, so half as much is added.
  const std::uint64_t bytes = next_transaction_.bytes().size();
  const auto needed =
      static_cast<std::int64_t>(keys_bytes * 3 / 2 + bytes +
                                kQueuedBytesPerByte * std::min<std::uint64_t>(bytes, transaction_bytes_max_));
  if (status->free_bytes().value_or(needed) >= needed) return {};
  return Error{target_.name() + " is full, and would evict the keys of other databases: raise its maxmemory"};
}

Result<void> RedisSender::send_transaction() {
  Result<void> ready = await_transaction();
  if (ready) ready = check_not_nearly_full();
  if (!ready) return ready;
  ++transactions_;
  options_.databases.for_each([this](Database database) {
    select(database);
    is_ending_ ? next_transaction_.add({"DEL", kExportMarker})
               : next_transaction_.add({"SET", kExportMarker, marker_after(transactions_)});
  });
  selected_.reset();
  in_flight_ = std::exchange(next_transaction_, {});
  if (watching_connection_ != target_.connections())
    return resume(Error{fmt::format("the connection to {} was lost", target_.name())}, /*is_executed=*/false);
  transmit();
  return {};
}

void RedisSender::transmit() {
  target_.send("*1\r\n$5\r\nMULTI\r\n");
  target_.send(in_flight_->bytes());
  target_.send("*1\r\n$4\r\nEXEC\r\n");
  target_.send(watch_commands_.bytes());
}

Result<void> RedisSender::await_transaction() {
  for (int resends = 0; in_flight_; ++resends) {
    const Result<void> executed = await_execution();
    Result<void> done = executed ? await_markers() : executed;
    has_written_ = has_written_ || target_.is_disconnected();
    if (!done && target_.is_disconnected() && resends < limits::kExportResendsMax)
      done = resume(done.error(), executed.ok());
    if (!done) return done;
    if (executed) in_flight_.reset();
  }
  return {};
}

Result<void> RedisSender::await_execution() {
  const std::vector<std::string>& labels = in_flight_->labels();
  // MULTI and each queued command are answered at once. The reply to EXEC then holds the commands' real
  // replies.
  for (std::size_t i = 0; i <= labels.size(); ++i) {
    const Result<ReplyValue> queued = target_.receive();
    if (!queued) return queued.error();
    if (queued->is_error()) return target_.refusal(i == 0 ? "MULTI" : labels[i - 1], *queued);
  }
  const Result<ReplyValue> executed = target_.receive();
  if (!executed) return executed.error();
  if (executed->is_error()) return target_.refusal("EXEC", *executed);
  if (executed->is_null() || executed->elements.size() != labels.size()) return marker_changed_error();
  has_written_ = true;
  for (std::size_t i = 0; i < labels.size(); ++i) {
    if (executed->elements[i].is_error()) return target_.refusal(labels[i], executed->elements[i]);
  }
  return {};
}

Result<void> RedisSender::await_markers() {
  for (const std::string& label : watch_commands_.labels()) {
    const Result<ReplyValue> reply = target_.receive();
    if (!reply) return reply.error();
    if (reply->is_error()) return target_.refusal(label, *reply);
    if (label.starts_with("GET") && reply->text != marker_after(transactions_)) return marker_changed_error();
  }
  return {};
}

// Goes on with a new connection if the markers show exactly the transactions whose replies have arrived. The first
// transaction is never repeated, because only the old connection's WATCH has kept it from deleting newer keys.
Result<void> RedisSender::resume(const Error& loss, bool is_executed) {
  const std::uint64_t confirmed = transactions_ - (is_executed ? 0 : 1);
  if (confirmed == 0 || (target_.is_disconnected() && !target_.reconnect()) ||
      !target_.watch_markers(options_.databases))
    return loss;
  watching_connection_ = target_.connections();
  bool is_intact = true;
  options_.databases.for_each([&](Database database) {
    is_intact = is_intact && target_.database(database).marker == marker_after(confirmed);
  });
  if (!is_intact) return loss;
  if (!is_executed) transmit();
  return {};
}

Error RedisSender::marker_changed_error() const {
  return Error{target_.name() +
               " was flushed meanwhile, or another export writes to it: let that one end first"};
}

}  // namespace ringhold::transfer
