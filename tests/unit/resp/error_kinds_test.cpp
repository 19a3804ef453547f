#include "common/resp/error_kinds.h"

#include <doctest/doctest.h>

namespace ringhold {
namespace {

TEST_CASE("error kinds: a code is the whole first word of an error") {
  CHECK(has_code(*decode_reply("-BUSY a script runs\r\n"), "BUSY"));
  CHECK_FALSE(has_code(*decode_reply("-BUSYKEY it exists\r\n"), "BUSY"));
  CHECK_FALSE(has_code(*decode_reply("+BUSY\r\n"), "BUSY"));
}

TEST_CASE("error kinds: the sentences of released servers keep their meaning") {
  CHECK(kind_of_error("10.0.0.1:7000: the memory of b is full (--max-memory)") == ErrorKind::kTargetFull);
  CHECK(kind_of_error("ERR key 'k': a large value was removed while its parts were arriving") ==
        ErrorKind::kValueLost);
  CHECK(kind_of_error("ERR unknown subcommand 'unknown command'") == ErrorKind::kOther);
  CHECK(kind_of_error("ERR no such key 'DB index'") == ErrorKind::kOther);
  CHECK(kind_of_error("ERR") == ErrorKind::kOther);
}

TEST_CASE("error kinds: a whole sentence counts before its first words") {
  CHECK(kind_of_error(text_of_error(kNoBufferMemory)) == ErrorKind::kBuffersFull);
  CHECK(kind_of_error("OOM command not allowed") == ErrorKind::kMemoryFull);
  CHECK(kind_of_error(text_of_error(kRequestBeyondBufferMemory)) == ErrorKind::kRequestTooLarge);
  CHECK(kind_of_error("ERR a command to a shard has too many arguments") == ErrorKind::kTooLarge);
}

}  // namespace
}  // namespace ringhold
