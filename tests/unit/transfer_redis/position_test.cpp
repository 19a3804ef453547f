#include "transfer/redis/position.h"

#include <doctest/doctest.h>

namespace ringhold::transfer {

TEST_CASE("a stream is resumed at the lowest position, under the name of the highest") {
  std::vector<ShardPosition> shards = {
      {{7, {"new", 300}, 1}}, {{7, {"old", 100}, 5}}, {{7, {"old", 200}, 2}}};
  for (ShardPosition& shard : shards) shard = decode_position(encode_position(shard), 1);
  const Resumption resumption = find_resumption(shards, 0).value_or(Resumption());
  CHECK(resumption.from.mark.id == "new");
  CHECK(resumption.from.mark.offset == 100);
  CHECK(resumption.from.database == 5);
  CHECK(resumption.needed == 300);

  SUBCASE("not if a shard has no whole copy") {
    shards[1] = decode_position("", 1);
  }
  SUBCASE("not if a shard has an earlier copy") {
    shards[1][0].copy = 5;
  }
  SUBCASE("not if keys were left out") {
    shards[2][0].has_skipped_keys = true;
  }
  CHECK(!find_resumption(shards, 0));
}

TEST_CASE("a promoted replica has its old master's history up to the failover") {
  const RedisInfo info(
      "master_replid:b\r\nmaster_replid2:a\r\nmaster_repl_offset:500\r\nsecond_repl_offset:151\r\n");
  CHECK(info.has_history("a", 150));
  CHECK(!info.has_history("a", 151));
  CHECK(info.has_history("b", 500));
  CHECK(!info.has_history("b", 501));
  CHECK(!info.has_history("c", 1));
}

TEST_CASE("the masters of a Redis Cluster are ordered by their slots, and kept in a note") {
  const Result<ClusterView> view = parse_cluster_nodes(
      "b ::1:7001@17001,b.example master - 0 1 4 connected 101-16383\n"
      "c :0@0 slave,noaddr b 0 1 4 disconnected\n"
      "a :7000@17000 myself,master - 0 0 2 connected 0-99 100 [100->-b]\n",
      {"seed", 1}, /*prefers_names=*/false);
  REQUIRE(view.ok());
  CHECK(view->is_migrating);
  CHECK(view->nodes == std::vector<Address>{{"::1", 7001}, {"seed", 7000}});
  REQUIRE(view->masters.size() == 2);
  CHECK(view->masters[0].slots.count() == 101);
  CHECK(view->masters[1].epoch == 4);

  const std::string note = encode_source_note({true, view->masters, view->nodes});
  const SourceShape shape = decode_source_note(note).value_or(SourceShape());
  CHECK(shape.has_slots_of(view->masters));
  CHECK(shape.nodes == view->nodes);
  for (std::size_t size = 0; size < note.size(); ++size) CHECK(!decode_source_note(note.substr(0, size)));
  CHECK(!parse_cluster_nodes("a :7000 master - 0 0 2 connected 0-16384", {"seed", 1}, false).ok());
}

}  // namespace ringhold::transfer
