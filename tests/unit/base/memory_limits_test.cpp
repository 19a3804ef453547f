#include "common/base/memory_limits.h"

#include <doctest/doctest.h>

#include <cstring>

namespace ringhold {
namespace {

TEST_CASE("memory limits: the default --buffer-memory lowers none") {
  const MemoryLimits usual = memory_limits_for(limits::kBufferBytesTotal);
  CHECK(std::memcmp(&usual, &kDefaultMemoryLimits, sizeof usual) == 0);
}

TEST_CASE("memory limits: they are shares of --buffer-memory") {
  const MemoryLimits small = memory_limits_for(48 * limits::kMiB);
  CHECK(small.held_replies_bytes_max == 48 * limits::kMiB);
  CHECK(small.reply_bytes_max == 24 * limits::kMiB);
  CHECK(small.script_messages_bytes_max == 12 * limits::kMiB);
}

TEST_CASE("memory limits: the value of an ordinary command always fits") {
  const MemoryLimits least = memory_limits_for(limits::kBufferBytesMin);
  CHECK(least.reply_bytes_max > limits::ordinary_command_bytes_max);
  CHECK(least.script_reply_bytes_max > limits::ordinary_command_bytes_max);
  CHECK(least.script_writes_bytes_max > limits::ordinary_command_bytes_max);
}

}  // namespace
}  // namespace ringhold
