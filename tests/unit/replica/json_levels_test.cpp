// Results of JSON commands that a level has corrected.
#include <doctest/doctest.h>

#include <string>
#include <utility>

#include "common/base/old_levels.h"
#include "common/formats/dump_payload.h"
#include "common/formats/rdb_document.h"
#include "tests/unit/replica/two_replicas.h"

namespace ringhold::testing {

TEST_CASE("filters on scalars, early indexes and packed floats replay as they ran") {
  dumps::Writer packed;
  packed.type(rdb::Type::kOther);
  packed.length(rdb::module_type_id({std::string(rdb::kDocumentModuleType), 4}));
  packed.length(rdb::kStringPart);
  packed.text(std::string{'\xD8', 0x54, 0x42, 0, 0x70});
  packed.length(rdb::kEndOfParts);
  const std::string payload = std::move(packed).finish();
  for (const ReleaseLevel level : {kLevelOfJson, kLevelOfJsonFilters}) {
    const bool is_old = level == kLevelOfJson;
    TwoReplicas shard(level);
    shard.apply_one({"JSON.SET", "d", "$", "[3]"});
    CHECK(shard.apply_one({"JSON.NUMINCRBY", "d", "$[0][?(@>0)]", "-1"}) ==
          (is_old ? "$2\r\n[]\r\n" : "$3\r\n[2]\r\n"));
    CHECK(shard.apply_one({"JSON.DEL", "d", "$[-5]"}) == (is_old ? ":0\r\n" : ":1\r\n"));
    shard.apply_one({"JSON.SET", "d", "$", "3"});
    CHECK(shard.apply_one({"JSON.DEL", "d", "$[?(@>0)]"}) == ":0\r\n");
    shard.apply_one({"RESTORE", "p", "0", payload});
    CHECK(shard.apply_one({"JSON.ARRPOP", "p"}) == (is_old ? "$6\r\n8190.0\r\n" : "$6\r\n8192.0\r\n"));
    CHECK(shard.agree());
  }
}

TEST_CASE("a path that is too costly for its document still replays from an older log") {
  for (const ReleaseLevel level : {kLevelOfJson, kLevelOfJsonFilters}) {
    TwoReplicas shard(level);
    shard.apply_one({"JSON.SET", "k", "$", std::string(60, '[') + std::string(60, ']')});
    const std::string reply = shard.apply_one(transaction({{"JSON.DEL", "k", "$..*..*..*"}}));
    CHECK(reply.starts_with(level == kLevelOfJson ? "*1\r\n:1\r\n"
                                                  : "*1\r\n-ERR the path takes too many steps"));
    CHECK(shard.agree());
  }
}

}  // namespace ringhold::testing
