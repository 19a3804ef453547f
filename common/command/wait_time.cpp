#include "common/command/wait_time.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "common/base/long_double.h"
#include "common/base/text.h"
#include "common/command/stream_options.h"

namespace ringhold {

namespace {

// A timer's microseconds have room for it.
constexpr std::int64_t kMsMax = std::numeric_limits<std::int64_t>::max() / 1000;

}  // namespace

Result<std::chrono::milliseconds> parse_wait_time(std::string_view text) {
  const auto seconds = parse_long_double(text);
  if (!seconds) return Error{"ERR timeout is not a float or out of range"};
  const long double ms = std::ceil(*seconds * 1000);
  if (ms < 0) return Error{"ERR timeout is negative"};
  if (ms > static_cast<long double>(kMsMax)) return Error{"ERR timeout is out of range"};
  return std::chrono::milliseconds(static_cast<std::int64_t>(ms));
}

Result<std::chrono::milliseconds> parse_wait_ms(std::string_view text) {
  const auto ms = parse_int64(text);
  if (!ms) return Error{"ERR timeout is not an integer or out of range"};
  if (*ms < 0) return Error{"ERR timeout is negative"};
  if (*ms > kMsMax) return Error{"ERR timeout is out of range"};
  return std::chrono::milliseconds(*ms);
}

Result<WantedCopies> copies_wanted(const CommandRow& row, std::span<const std::string_view> args) {
  const auto first = parse_int64(args[1]);
  if (!first) return Error{"ERR value is not an integer or out of range"};
  WantedCopies wanted{.followers = static_cast<std::uint64_t>(std::max<std::int64_t>(*first, 0))};
  if (row.id == CommandId::kWaitaof) {
    if (*first != 0 && *first != 1) return Error{"ERR value is out of range, value must between 0 and 1"};
    const std::int64_t followers = parse_int64(args[2]).value_or(-1);
    if (followers < 0) return Error{"ERR value is out of range, must be positive"};
    wanted = {.followers = static_cast<std::uint64_t>(followers), .needs_log = *first == 1};
  }
  if (const auto time = wait_time(row, args); !time) return time.error();
  return wanted;
}

bool asks_to_wait(std::span<const std::string_view> args) {
  const Result<StreamRead> read = parse_stream_read(args, ReadingAs::kAny);
  return read && read->block;
}

Result<std::chrono::milliseconds> wait_time(const CommandRow& row, std::span<const std::string_view> args) {
  if (waits_for_copies(row)) return parse_wait_ms(args.back());
  if (row.keys.streams_from == 0) return parse_wait_time(row.keys.numkeys_at > 0 ? args[1] : args.back());
  const Result<StreamRead> read = parse_stream_read(args, ReadingAs::kAny);
  if (!read) return read.error();
  return read->block.value_or(std::chrono::milliseconds(0));
}

}  // namespace ringhold
