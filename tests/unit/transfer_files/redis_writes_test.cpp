#include "transfer/files/redis_writes.h"

#include <doctest/doctest.h>

#include "common/base/limits.h"
#include "common/resp/split_arguments.h"

namespace ringhold::transfer {
namespace {

std::string rewritten(std::string_view line) {
  std::string storage;
  std::vector<std::string_view> words;
  REQUIRE(split_arguments(line, storage, words));
  std::vector<std::string> out = {"stale"};
  const WriteKind kind = rewrite_redis_write(words, 1000, out);
  if (kind == WriteKind::kIgnored) return "ignored";
  if (kind == WriteKind::kUnknown) return "unknown";
  std::string text;
  for (const std::string& word : out) text += (text.empty() ? "" : " ") + word;
  return out.empty() ? "same" : text;
}

TEST_CASE("Redis's writes: relative deadlines become absolute") {
  CHECK(rewritten("set k ex NX EX 5") == "set k ex NX PXAT 6000");
  CHECK(rewritten("SETEX k 5 v") == "SET k v PXAT 6000");
  CHECK(rewritten("PSETEX k 5 v") == "SET k v PXAT 1005");
  CHECK(rewritten("EXPIRE k 5 GT") == "PEXPIREAT k 6000 GT");
  CHECK(rewritten("GETEX k PX 5") == "GETEX k PXAT 1005");
  CHECK(rewritten("MSETEX 2 nx 1 ex 2 NX EX 5") == "MSETEX 2 nx 1 ex 2 PXAT 6000");
  CHECK(rewritten("EXPIRE k 9223372036854775807") == "unknown");
}

TEST_CASE("Redis's writes: newer forms become those of Ringhold") {
  CHECK(rewritten("SET k v IFNE ex KEEPTTL") == "SET k v KEEPTTL");
  CHECK(rewritten("MSETNX a 1 b 2") == "MSET a 1 b 2");
  CHECK(rewritten("DELEX k") == "DEL k");
  CHECK(rewritten("HSETEX h KEEPTTL FIELDS 1 ex 2.5") == "HSETEX h KEEPTTL FIELDS 1 ex 2.5");
  CHECK(rewritten("HSETEX h FNX FIELDS 1 ex 2.5") == "HSET h ex 2.5");
  CHECK(rewritten("HSETEX h FXX FIELDS 1 f v EX 5") == "HSETEX h PXAT 6000 FIELDS 1 f v");
  CHECK(rewritten("HSETEX h FNX FNX EX 1 EX 5 FIELDS 1 f v") == "HSETEX h PXAT 6000 FIELDS 1 f v");
  CHECK(rewritten("HSETEX h PXAT 9000000000000000 FIELDS 1 f v") ==
        "HSETEX h PXAT " + std::to_string(limits::kFieldDeadlineMax) + " FIELDS 1 f v");
  CHECK(rewritten("HEXPIRE h 5 GT FIELDS 1 f") == "HPEXPIREAT h 6000 GT FIELDS 1 f");
  CHECK(rewritten("HPEXPIREAT h 99999999999999 FIELDS 1 f") == "HPEXPIREAT h 70368744177663 FIELDS 1 f");
  CHECK(rewritten("HGETDEL h FIELDS 2 a b") == "HDEL h a b");
  CHECK(rewritten("RESTORE-ASKING k 0 payload REPLACE") == "RESTORE k 0 payload REPLACE");
  CHECK(rewritten("XADD s KEEPREF MAXLEN = 2 LIMIT 5 IDMP p i 1-0 acked 1") ==
        "XADD s MAXLEN = 2 1-0 acked 1");
  CHECK(rewritten("XADD s NOMKSTREAM DELREF MINID = 2 LIMIT 5 3-0 f v") ==
        "XADD s MINID = 2 DELREF NOMKSTREAM 3-0 f v");
  CHECK(rewritten("XADD s ACKED MAXLEN ~ 2 LIMIT 5 IDMPAUTO p 3-0 f v") ==
        "XADD s MAXLEN ~ 2 LIMIT 5 ACKED 3-0 f v");
  CHECK(rewritten("XTRIM s MINID 5 KEEPREF") == "XTRIM s MINID 5");
  CHECK(rewritten("XDELEX s KEEPREF IDS 2 1-0 2-0") == "XDEL s 1-0 2-0");
}

TEST_CASE("Redis's writes: a duplicate that XADD has turned down is not added") {
  CHECK(rewritten("XADD s IDMP p i * f v") == "ignored");
  CHECK(rewritten("XADD s ACKED MAXLEN ~ 5 IDMPAUTO p * f v") == "ignored");
  CHECK(rewritten("XADD s IDMP * * 1-0 * *") == "XADD s 1-0 * *");
  CHECK(rewritten("XADD s * f v") == "same");
}

TEST_CASE("Redis's writes: the others stay, are ignored, or are named as not fitting") {
  for (const char* line :
       {"SET k v PXAT 5", "LPUSH l a", "XADD s MAXLEN ~ 5 LIMIT 1 1-0 a 1", "SELECT 99", "MULTI", "EXEC",
        "SWAPDB 0 1", "MOVE k 1", "FLUSHALL ASYNC", "EVAL x 0", "FUNCTION FLUSH", "XACKDEL s g IDS 1 1-0",
        "XTRIM s MAXLEN 1 ACKED", "BITOP DIFF d a b", "XDELEX s DELREF IDS 1 1-0", "HPERSIST h FIELDS 1 f",
        "JSON.SET k $ 1", "ZUNIONSTORE d 1 a AGGREGATE COUNT", "XNACK s g FAIL IDS 1 1-0"})
    CHECK_MESSAGE(rewritten(line) == "same", line);
  for (const char* line :
       {"PING", "REPLCONF GETACK *", "PUBLISH a b", "SPUBLISH a b", "SCRIPT LOAD x", "GET k"})
    CHECK_MESSAGE(rewritten(line) == "ignored", line);
  for (const char* line : {"BF.ADD k 1", "BITOP NAND d a b", "ZUNIONSTORE d 1 a AGGREGATE MEAN", "SHUTDOWN",
                           "LPUSH l", "HSETEX h FIELDS 9 f v", "MSETEX 9 a 1", "XTRIM s MAXLEN ="})
    CHECK_MESSAGE(rewritten(line) == "unknown", line);
}

TEST_CASE("Redis's writes: Ringhold's short forms are no commands of Redis") {
  for (const char* line : {"SET k v 60", "LREM l a", "TTL k 60", "REMOVE k"})
    CHECK_MESSAGE(rewritten(line) == "unknown", line);
}

}  // namespace
}  // namespace ringhold::transfer
