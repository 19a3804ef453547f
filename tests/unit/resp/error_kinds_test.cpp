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
  CHECK(classify_uncoded("10.0.0.1:7000: the memory of b is full (--max-memory)") ==
        UncodedError::kTargetFull);
  CHECK(classify_uncoded("ERR key 'k': a large value was removed while its parts were arriving") ==
        UncodedError::kValueLost);
  CHECK(classify_uncoded("ERR unknown subcommand 'unknown command'") == UncodedError::kUnknownSubcommand);
  CHECK(classify_uncoded("ERR no such key 'DB index'") == UncodedError::kOther);
  CHECK(classify_uncoded("ERR") == UncodedError::kOther);
}

}  // namespace
}  // namespace ringhold
