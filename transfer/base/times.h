// Moments and periods as people write them. Pure.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "common/base/ids.h"
#include "common/base/result.h"

namespace ringhold::transfer {

// "2026-03-01T14:05:00.250Z"
std::string format_time(UnixMs time);
// "40 s", "12 min", "5 h", "3 days"
std::string format_period(std::chrono::milliseconds period);

// "5 minutes ago"; "2026-03-01 14:05[:00[.250]]", also with T, which is UTC unless an offset follows
// (+01:00); "@" and seconds since 1970, with up to three decimals.
Result<UnixMs> parse_time(std::string_view text, UnixMs now);
bool is_relative_time(std::string_view text);

}  // namespace ringhold::transfer
