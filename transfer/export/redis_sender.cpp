#include "transfer/export/redis_sender.h"

#include <algorithm>
#include <utility>

namespace ringhold::transfer {

Result<void> RedisSender::begin() {
  if (Result<void> selected = target_.select(marker_database_); !selected) return selected;
  if (const Result<ReplyValue> set = target_.call({"SET", kExportMarker, token_, "NX"}); !set)
    return set.error();
  send_watch();
  return await_watch();
}

Result<void> RedisSender::send(std::uint32_t database, CommandList commands) {
  const std::size_t bytes_max =
      std::min(limits::kExportTransactionBytes, target_.abilities().request_bytes_max);
  if (!next_transaction_.bytes().empty() &&
      next_transaction_.bytes().size() + commands.bytes().size() > bytes_max) {
    if (Result<void> sent = send_transaction(); !sent) return sent;
  }
  select(database);
  next_transaction_.append(std::move(commands));
  return {};
}

Result<void> RedisSender::drain() {
  Result<void> done = send_transaction();
  // The last transaction may have taken the server beyond its maxmemory, and only a further write reveals
  // that.
  next_transaction_.add({"SET", kExportMarker, token_});
  if (done) done = send_transaction();
  return done ? await_transaction() : done;
}

Result<void> RedisSender::end() {
  next_transaction_.add({"DEL", kExportMarker});
  token_.clear();  // Once the marker is deleted, the GET in await_watch() must return an empty reply.
  const Result<void> sent = send_transaction();
  return sent ? await_transaction() : sent;
}

void RedisSender::select(std::uint32_t database) {
  if (std::exchange(selected_database_, database) != database)
    next_transaction_.add({"SELECT", std::to_string(database)});
}

Result<void> RedisSender::send_transaction() {
  if (Result<void> done = await_transaction(); !done) return done;
  select(marker_database_);
  target_.send("*1\r\n$5\r\nMULTI\r\n");
  target_.send(next_transaction_.bytes());
  target_.send("*1\r\n$4\r\nEXEC\r\n");
  send_watch();
  labels_in_flight_ = std::exchange(next_transaction_, {}).labels();
  return {};
}

Result<void> RedisSender::await_transaction() {
  if (!labels_in_flight_) return {};
  const std::vector<std::string> labels = *std::exchange(labels_in_flight_, std::nullopt);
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
  for (std::size_t i = 0; i < labels.size(); ++i) {
    if (executed->elements[i].is_error()) return target_.refusal(labels[i], executed->elements[i]);
  }
  return await_watch();
}

// Watches the marker key again, because EXEC ends a WATCH. The GET reveals whether the marker has changed
// between that EXEC and this WATCH.
void RedisSender::send_watch() {
  CommandList commands;
  commands.add({"WATCH", kExportMarker});
  commands.add({"GET", kExportMarker});
  target_.send(commands.bytes());
}

Result<void> RedisSender::await_watch() {
  const Result<ReplyValue> watched = target_.receive();
  const Result<ReplyValue> marker = watched && !watched->is_error() ? target_.receive() : watched;
  if (!marker) return marker.error();
  if (marker->is_error()) return target_.refusal("WATCH", *marker);
  return marker->text == token_ ? Result<void>() : marker_changed_error();
}

Error RedisSender::marker_changed_error() const {
  return Error{target_.name() +
               " was flushed meanwhile, or another export writes to it: let that one end first"};
}

}  // namespace ringhold::transfer
