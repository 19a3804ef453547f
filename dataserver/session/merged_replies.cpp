#include "dataserver/session/merged_replies.h"

#include "common/base/check.h"
#include "common/resp/reply_parser.h"
#include "dataserver/store/keyspace/scan_position.h"

namespace ringhold {

void execute_for_merge(Dispatcher& dispatcher, const Store& store, const Call& call, ReplyWriter& reply) {
  const Call unstamped{call.row, call.args, call.database};
  if (call.row->gather == Gather::kRandom) {
    reply.array(2);
    dispatcher.execute(unstamped, reply, {});
    return reply.integer(static_cast<std::int64_t>(store.figures(call.database).keys));
  }
  ByteBuffer plain;
  ReplyWriter plain_writer(plain, reply.version());
  dispatcher.execute(unstamped, plain_writer, {});
  const auto halves = split_aggregate(plain.view());
  if (!halves || halves->size() != 2) return reply.raw(plain.view());  // The reply is an error.
  const auto keys = split_aggregate((*halves)[1]);
  INVARIANT(keys.ok());
  reply.array(2);
  reply.raw((*halves)[0]);
  reply.array(keys->size() * 2);
  for (const std::string_view raw : *keys) {
    const auto key = decode_reply(raw);
    INVARIANT(key.ok());
    const HashedKey hashed = store.hash(key->text, call.database);
    const ScanPosition position = ScanPosition::of(hashed.slot.value, hashed.order);
    reply.raw(raw);
    reply.integer(static_cast<std::int64_t>(position.cursor(call.database)));
  }
}

}  // namespace ringhold
