// A write with a shared stamp that is sent again when memory is full.
#include <doctest/doctest.h>

#include <string>
#include <string_view>

#include "tests/unit/replica/two_replicas.h"

namespace ringhold::testing {

TEST_CASE("an MSET that has filled the memory is answered again when it is repeated") {
  TwoReplicas shard;
  const std::string value(50'000, 'x');
  shard.leader->memory.bytes_max = shard.leader->store.live_bytes() + value.size() / 2;
  const auto send = [&](std::uint64_t origin) {
    ByteBuffer arguments;
    const std::string_view words[] = {"MSET", "a", value, "b", value};
    encode_arguments(arguments, words);
    BatchWriter batch;
    batch.begin({.wall_ms = shard.now, .origin = origin, .value_bytes_max = TwoReplicas::kValueBytesMax});
    batch.add({.stamp = {1, 1, 0, shard.now + 1000, StampSharing::kSame}, .arguments = arguments.view()});
    return shard.commit(shard.leader->state.run_ahead(batch.take(), shard.term));
  };
  CHECK(send(1) == Replies{"+OK\r\n"});
  CHECK(send(2) == Replies{"+OK\r\n"});
  CHECK(shard.agree());
}

}  // namespace ringhold::testing
