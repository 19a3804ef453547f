#include "dataserver/session/merged_replies.h"

#include <cstdint>

#include "common/base/check.h"
#include "common/resp/flat_reader.h"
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
  FlatReader page(plain.view());
  if (page.array() != 2U) return reply.raw(plain.view());  // The reply is an error.
  const auto cursor = page.bulk();
  const auto keys = page.array();
  INVARIANT(cursor && keys);
  reply.array(2);
  reply.raw(cursor->raw);
  reply.array(*keys * 2);
  for (std::uint64_t i = 0; i < *keys; ++i) {
    const auto key = page.bulk();
    INVARIANT(key);
    const HashedKey hashed = store.hash(key->text, call.database);
    const ScanPosition position = ScanPosition::of(hashed.slot.value, hashed.order);
    reply.raw(key->raw);
    reply.integer(static_cast<std::int64_t>(position.cursor(call.database)));
  }
}

}  // namespace ringhold
