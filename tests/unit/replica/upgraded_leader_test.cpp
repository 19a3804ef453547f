// Replays what the leaders of releases 0.1.0 to 0.4.0 have written while their logs still had an earlier level.
#include <doctest/doctest.h>

#include <string>

#include "common/base/old_levels.h"
#include "dataserver/commands/command_writes.h"
#include "tests/unit/replica/two_replicas.h"

namespace ringhold::testing {

TEST_CASE("an EXEC that an upgraded leader has aborted is aborted in a replay") {
  TwoReplicas shard(kLevelOfBounds - 1);
  const auto watch = [&shard] {
    const std::string reply = shard.apply_one({"WATCH", "k"});
    const std::size_t first = reply.find('\n') + 1;
    return reply.substr(first, reply.size() - first - 2);
  };
  // As through a proxy: writes have stamps, and read-only scripts have none.
  shard.stamps = true;
  watch();
  shard.stamps = false;
  // Those leaders gave a script without writes a PING, to show that they had counted it.
  CommandWrites ping(0);
  ping.add(std::vector<std::string_view>{"ping"});
  shard.apply(std::vector<Words>(2, {"SCRIPT_WRITES", "k", "", std::string(ping.bytes())}));
  shard.stamps = true;
  const std::string state = watch();
  shard.apply_one({"SET", "k", "acknowledged"});
  watch();

  CHECK(shard.apply_one(transaction({{"SET", "k", "aborted"}}, {"k", state})) == "*-1\r\n");
  CHECK(shard.follower->get("k") == "acknowledged");
  CHECK(shard.agree());
}

TEST_CASE("a transaction that an older leader has not understood is not executed by later releases") {
  TwoReplicas shard(kLevelOfLocks);
  shard.apply_one({"SET", "k", "acknowledged"});
  for (const Words& newer : {Words{"INCREX", "k"}, Words{"JSON.GET", "k"}})
    CHECK(shard.apply_one(transaction({{"DEL", "k"}, newer})) == "-ERR malformed transaction\r\n");
  CHECK(shard.follower->get("k") == "acknowledged");
}

}  // namespace ringhold::testing
