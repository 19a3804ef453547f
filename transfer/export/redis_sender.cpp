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
  const std::size_t bytes_max = std::min(limits::kExportRoundBytes, target_.abilities().request_bytes_max);
  if (!round_.bytes().empty() && round_.bytes().size() + commands.bytes().size() > bytes_max) {
    if (Result<void> sent = send_round(); !sent) return sent;
  }
  select(database);
  round_.append(std::move(commands));
  return {};
}

Result<void> RedisSender::drain() {
  Result<void> done = send_round();
  // The last transaction may have taken the server beyond its maxmemory, and only a further write reveals
  // that.
  round_.add({"SET", kExportMarker, token_});
  if (done) done = send_round();
  return done ? await_round() : done;
}

Result<void> RedisSender::end() {
  round_.add({"DEL", kExportMarker});
  token_.clear();  // Once the marker is deleted, the GET in await_watch() must return an empty reply.
  const Result<void> sent = send_round();
  return sent ? await_round() : sent;
}

void RedisSender::select(std::uint32_t database) {
  if (std::exchange(selected_, database) != database) round_.add({"SELECT", std::to_string(database)});
}

Result<void> RedisSender::send_round() {
  if (Result<void> done = await_round(); !done) return done;
  select(marker_database_);
  target_.send("*1\r\n$5\r\nMULTI\r\n");
  target_.send(round_.bytes());
  target_.send("*1\r\n$4\r\nEXEC\r\n");
  send_watch();
  sent_ = std::exchange(round_, {}).labels();
  return {};
}

Result<void> RedisSender::await_round() {
  if (!sent_) return {};
  const std::vector<std::string> labels = *std::exchange(sent_, std::nullopt);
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
  if (executed->is_null() || executed->elements.size() != labels.size()) return displaced();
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
  return marker->text == token_ ? Result<void>() : displaced();
}

Error RedisSender::displaced() const {
  return Error{target_.name() +
               " was flushed meanwhile, or another export writes to it: let that one end first"};
}

}  // namespace ringhold::transfer
