// Pure functions that format and parse points in time and durations.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "common/base/ids.h"
#include "common/base/result.h"

namespace ringhold::transfer {

// Formats a time like "2026-03-01T14:05:00.250Z".
std::string format_time(UnixMs time);
// Formats a duration like "40 s", "12 min", "5 h" or "3 days".
std::string format_period(std::chrono::milliseconds period);

// Parses a time in one of these forms:
// - "5 minutes ago".
// - "2026-03-01 14:05[:00[.250]]", with a space or a T. It is in UTC unless an offset such as +01:00 follows.
// - "@" followed by the seconds since 1970, with up to three decimals.
Result<UnixMs> parse_time(std::string_view text, UnixMs now);
bool is_relative_time(std::string_view text);

}  // namespace ringhold::transfer
