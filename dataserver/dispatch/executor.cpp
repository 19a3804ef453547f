#include "dataserver/dispatch/executor.h"

#include <fmt/core.h>

#include <algorithm>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/base/slot.h"
#include "common/command/transact_arguments.h"
#include "common/resp/reply_parser.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/functions.h"
#include "dataserver/commands/handler.h"
#include "dataserver/commands/sent_message.h"
#include "dataserver/replica/shared_stamps.h"
#include "dataserver/session/server_info.h"
#include "dataserver/store/scan_position.h"

namespace ringhold {

void Executor::run_scan_with_positions(const Call& call, ReplyWriter& reply) {
  ByteBuffer plain;
  ReplyWriter plain_writer(plain, reply.version());
  node_.dispatcher.execute(call, plain_writer, {});
  const auto halves = split_aggregate(plain.view());
  if (!halves || halves->size() != 2) {  // an error reply
    reply.raw(plain.view());
    return;
  }
  const auto keys = split_aggregate((*halves)[1]);
  INVARIANT(keys.ok());
  reply.array(2);
  reply.raw((*halves)[0]);
  reply.array(keys->size() * 2);
  for (const std::string_view raw : *keys) {
    const auto key = decode_reply(raw);
    INVARIANT(key.ok());
    const HashedKey hashed = node_.store.hash(key->text, call.database);
    const ScanPosition position = ScanPosition::of(hashed.slot.value, hashed.order);
    reply.raw(raw);
    reply.integer(static_cast<std::int64_t>(position.cursor(call.database)));
  }
}

void Executor::run_randomkey_with_size(const Call& call, ReplyWriter& reply) {
  reply.array(2);
  node_.dispatcher.execute(call, reply, {});
  reply.integer(static_cast<std::int64_t>(node_.store.figures(call.database).keys));
}

}  // namespace ringhold
