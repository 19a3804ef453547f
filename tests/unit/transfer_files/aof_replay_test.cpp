#include "tests/unit/transfer_files/files_fixture.h"

namespace ringhold::transfer {
namespace {

TEST_CASE_FIXTURE(FilesFixture, "replay: nothing expires, so a deadline can be renewed") {
  CHECK(replay("SET a 1 PXAT 5; PERSIST a; SET b 1; PEXPIREAT b 7; INCR b") == "0:a=1 0:b=2@7");
}

TEST_CASE_FIXTURE(FilesFixture, "replay: commands across slots and databases") {
  CHECK(replay("RPUSH a 1 2; RPOPLPUSH a b; RENAME a c; SELECT 1; SET x 1; FLUSHDB; SET y 1") ==
        "0:b=2 0:c=1 1:y=1");
  CHECK(replay("SET a 1; SELECT 40; SET b 1; FLUSHALL; SET c 1") == "40:c=1");
  CHECK(replay("SET a 1; SELECT 40; SET b 2; SWAPDB 0 40; APPEND a x; SELECT 0; APPEND b y") ==
        "0:b=2y 40:a=1x");
  CHECK(replay("RPUSH a 1 2; PEXPIREAT a 9; COPY a b DB 16; MOVE a 3; SET a x; MOVE a 3") ==
        "0:a=x 16:b=1,2@9 3:a=1,2@9");
  CHECK(replay("SET a 1; SET b 2; SET c 3; COPY a b; COPY a c REPLACE; MSETNX a 5 d 5") ==
        "0:a=1 0:b=2 0:c=1");
  CHECK(replay("MSETEX 2 a 1 b 2 NX PXAT 9") == "0:a=1@9 0:b=2@9");
}

TEST_CASE_FIXTURE(FilesFixture, "replay: a transaction without its EXEC is dropped") {
  CHECK(replay("MULTI; SELECT 2; INCR a; EXEC; INCR a; MULTI; INCR a; SET b 1") == "2:a=2");
  CHECK_MENTIONS(seen.warnings, "at byte 94: the file ends in the middle of a transaction");
}

TEST_CASE_FIXTURE(FilesFixture, "replay: a command that is cut off is an error, unless that is allowed") {
  const std::string path = write("appendonly.aof", aof_of("SET a 1; MULTI; SET b 1") + "*1\r\n$4\r\nEX");
  CHECK_MENTIONS(read(path), "appendonly.aof: at byte 27: the file ends in the middle");
  options.allows_cut_end = true;
  CHECK(read(path) == "0:a=1");
  CHECK_MENTIONS(seen.warnings, "its last 52 bytes are left out");
}

TEST_CASE_FIXTURE(FilesFixture, "replay: an error reply is counted, and an unknown command ends it") {
  CHECK(replay("SET a x; INCR a; LPUSH a 1; SET b 1") == "0:a=x 0:b=1");
  CHECK_MENTIONS(seen.warnings, "2 of the commands");
  CHECK_MENTIONS(seen.warnings, "INCR a: ERR value is not an integer");
  CHECK_MENTIONS(replay("SET a 1; FROB a"),
                 "appendonly.aof: at byte 27: Ringhold does not know the command `FROB a`");
}

TEST_CASE_FIXTURE(FilesFixture, "replay: a key that does not fit is followed until it is gone") {
  CHECK(replay("BF.ADD h 1; HSET h g 1; RENAME h i; COPY i j DB 1") == "0:i=<module> 1:j=<module>");
  CHECK(seen.warnings.empty());
  CHECK(replay("TS.MADD a 1 1 b 1 1 c 1 1 d 1 1; SET a 1; DEL b c; XADD d 5-0 f v") == "0:a=1 0:d=<module>");
  CHECK(seen.foreign_type == "time series");
}

TEST_CASE_FIXTURE(FilesFixture, "replay: documents") {
  CHECK(replay("JSON.SET a $ [1]; JSON.ARRAPPEND a $ 2; JSON.SET b . 1; JSON.DEL b $; RENAME a c") ==
        "0:c=[1,2]");
  // Redis has applied the assignments that have a place.
  CHECK(replay("JSON.MSET a $ {} b $ {}; JSON.MSET a $.x.y 1 b $.x 2") == "0:a={} 0:b={\"x\":2}");
}

TEST_CASE_FIXTURE(FilesFixture, "replay: idempotent IDs and released entries") {
  CHECK(replay("XADD s IDMP p i 5-0 f v; XADD s IDMP p i * f v; XGROUP CREATE s g 5; XNACK s g FAIL IDS 1 5 "
               "FORCE") == "0:s=h5,e5,g5,p5,m0,i5");
}

TEST_CASE_FIXTURE(FilesFixture, "replay: functions and scripts") {
  CHECK(replay("FUNCTION LOAD \"#!lua name=a\\nx\"; FUNCTION LOAD \"#!lua name=b\\nx\"; FUNCTION DELETE a; "
               "FLUSHALL") == "#!lua name=b=library");
  CHECK(replay("FUNCTION LOAD \"#!js name=a\\nx\"") == "0:#!js name=a=<function>");
  CHECK(replay("SELECT 3; EVAL \"redis.call('set', KEYS[1], 1) redis.call('set', 'other', 2)\" 1 a") ==
        "3:a=1 3:other=2");
  CHECK(
      replay("SCRIPT LOAD \"redis.call('incr','n')\"; EVALSHA 352583b816c3a97e59f105bf0d829a87276759d3 0") ==
      "0:n=1");
  // In Redis before 7.0, the first random number of each script is 0.1708.
  const std::string draw = "EVAL \"redis.call('set', KEYS[1], math.random(10000))\" 1 ";
  CHECK(replay(draw + "a; " + draw + "b") == "0:a=1709 0:b=1709");
  CHECK_MENTIONS(replay("EVAL \"redis.call('select', 1) redis.call('set', 'a', 1)\" 0"),
                 "a script cannot be replayed");
  CHECK_MENTIONS(replay("SWAPDB 0 1; EVAL \"redis.call('select', 1) redis.call('set', 'a', 1)\" 0"),
                 "may use SELECT");
}

TEST_CASE_FIXTURE(FilesFixture, "replay: RESTORE") {
  const std::string payload = R"( "\x00\x01v\x06\x00\x07\xe5\xa6\x32\xec\x6d\xb6\x5d")";
  CHECK(replay("SET b 1; RESTORE a 9" + payload + " ABSTTL; RESTORE b 0" + payload +
               "; RPUSH c 1; RESTORE-ASKING c 0" + payload + " REPLACE") == "0:a=v@9 0:b=1 0:c=v");
  CHECK_MENTIONS(replay("RESTORE a 0 nonsense"), "the value in RESTORE a cannot be read");
}

TEST_CASE_FIXTURE(FilesFixture, "replay: XCLAIM creates its consumer, though it claims nothing") {
  CHECK(replay("XGROUP CREATE s g 0 MKSTREAM; XCLAIM s g c 0 1 FORCE JUSTID") == "0:s=h0,g0,c0,a0");
}

TEST_CASE_FIXTURE(FilesFixture, "replay: Redis 8's deletions from streams, and its BITOP") {
  // Entries 1 to 3; the group has read two, and acknowledged the second.
  const std::string stream =
      "XADD s 1 f v; XADD s 2 f v; XADD s 3 f v; XGROUP CREATE s g 2; XCLAIM s g c 0 1 FORCE JUSTID;";
  CHECK(replay(stream + "XACKDEL s g IDS 2 1 2") == "0:s=h3,e2,e3,g2,c0,a0");
  CHECK(replay(stream + "XDELEX s ACKED IDS 3 1 2 3") == "0:s=h3,e1,e3,g2,c0,a0,p1");
  CHECK(replay(stream + "XTRIM s MAXLEN = 0 ACKED") == "0:s=h3,e1,e3,g2,c0,a0,p1");
  CHECK(replay(stream + "XADD s DELREF MINID = 3 LIMIT 9 4 f v") == "0:s=h4,e3,e4,g2,c0,a0");
  CHECK(replay("SET a g; SET b #; SET c 0; BITOP DIFF a a b c; BITOP ONE b a c; DEL c") == "0:a=D 0:b=t");
}

}  // namespace
}  // namespace ringhold::transfer
