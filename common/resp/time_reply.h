// The reply to TIME, which both a process and a shard's transactions and scripts give.
#pragma once

#include <cstdint>
#include <string>

#include "common/resp/reply_writer.h"

namespace ringhold {

inline void reply_with_time(ReplyWriter& reply, std::int64_t unix_time_us) {
  constexpr std::int64_t kPerSecond = 1'000'000;
  reply.array(2);
  reply.bulk(std::to_string(unix_time_us / kPerSecond));
  reply.bulk(std::to_string(unix_time_us % kPerSecond));
}

}  // namespace ringhold
