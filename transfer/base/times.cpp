#include "transfer/base/times.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "common/base/text.h"

namespace ringhold::transfer {

namespace {

using std::chrono::milliseconds;

constexpr std::int64_t kSecondMs = 1000;
constexpr std::int64_t kMinuteMs = 60 * kSecondMs;
constexpr std::int64_t kHourMs = 60 * kMinuteMs;
constexpr std::int64_t kDayMs = 24 * kHourMs;

// A parser that consumes a text from left to right. The first syntax error clears `ok`.
struct TimeText {
  bool take(std::string_view front) {
    if (!equals_ignore_case(rest.substr(0, front.size()), front)) return false;
    rest.remove_prefix(front.size());
    return true;
  }
  void need(std::string_view front) { ok = take(front) && ok; }
  void skip_blanks() {
    while (take(" ")) {
    }
  }
  std::size_t digits() const { return std::min(rest.find_first_not_of("0123456789"), rest.size()); }
  std::int64_t number(std::size_t least, std::size_t most) {
    const std::size_t count = std::min(digits(), most);
    ok = ok && count >= least;
    std::int64_t value = 0;
    for (const char digit : rest.substr(0, count)) value = value * 10 + (digit - '0');
    rest.remove_prefix(count);
    return value;
  }
  std::int64_t at_most(std::int64_t most) {
    const std::int64_t value = number(2, 2);
    ok = ok && value <= most;
    return value;
  }
  // Reads an optional decimal fraction and returns it in thousandths. Further decimals are dropped.
  std::int64_t fraction() {
    if (!take(".")) return 0;
    const std::size_t count = std::min<std::size_t>(digits(), 3);
    const std::int64_t value = number(1, 3) * (count == 1 ? 100 : count == 2 ? 10 : 1);
    rest.remove_prefix(digits());
    return value;
  }
  bool done() const { return ok && rest.empty(); }

  std::string_view rest;
  bool ok = true;
};

std::int64_t offset_from_utc(TimeText& text) {
  text.skip_blanks();
  if (text.take("z") || text.take("utc") || text.rest.empty()) return 0;
  const bool is_west = text.take("-");
  if (!is_west) text.need("+");
  std::int64_t offset = text.at_most(14) * kHourMs;
  if (text.take(":") || !text.rest.empty()) offset += text.at_most(59) * kMinuteMs;
  return is_west ? -offset : offset;
}

std::optional<UnixMs> parse_date(TimeText text) {
  const std::chrono::year year(static_cast<int>(text.number(4, 4)));
  text.need("-");
  const std::chrono::month month(static_cast<unsigned>(text.at_most(12)));
  text.need("-");
  const std::chrono::year_month_day date(year, month,
                                         std::chrono::day(static_cast<unsigned>(text.at_most(31))));
  if (!text.take("t")) text.need(" ");
  UnixMs time = text.at_most(23) * kHourMs;
  text.need(":");
  time += text.at_most(59) * kMinuteMs;
  if (text.take(":")) {
    time += text.at_most(59) * kSecondMs;
    time += text.fraction();
  }
  time -= offset_from_utc(text);
  if (!text.done() || !date.ok()) return std::nullopt;
  return std::chrono::sys_days(date).time_since_epoch().count() * kDayMs + time;
}

}  // namespace

std::string format_time(UnixMs time) {
  const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(time / kDayMs))};
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", static_cast<int>(date.year()),
                     static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                     time % kDayMs / kHourMs, time % kHourMs / kMinuteMs, time % kMinuteMs / kSecondMs,
                     time % kSecondMs);
}

std::string format_period(milliseconds period) {
  const std::int64_t ms = period.count();
  if (ms < 2 * kMinuteMs) return fmt::format("{} s", (ms + kSecondMs / 2) / kSecondMs);
  if (ms < 2 * kHourMs) return fmt::format("{} min", ms / kMinuteMs);
  return ms < 2 * kDayMs ? fmt::format("{} h", ms / kHourMs) : fmt::format("{} days", ms / kDayMs);
}

bool is_relative_time(std::string_view text) {
  return to_lower(text).ends_with(" ago");
}

Result<UnixMs> parse_time(std::string_view text, UnixMs now) {
  if (is_relative_time(text)) {
    const Result<milliseconds> period = parse_duration_with_unit(text.substr(0, text.rfind(' ')));
    if (!period) return period.error();
    return std::max<UnixMs>(now - period->count(), 1);
  }
  if (TimeText in{text}; in.take("@")) {
    const UnixMs whole = in.number(1, 11) * kSecondMs;
    const UnixMs time = whole + in.fraction();
    if (in.done() && time > 0) return time;
  }
  if (const std::optional<UnixMs> time = parse_date({text}); time && *time > 0) return *time;
  return Error{
      fmt::format("'{}' is not a time such as '5 minutes ago', '2026-03-01 14:05:00' (UTC), "
                  "'2026-03-01T15:05:00+01:00' or '@1772373900'",
                  printable(text))};
}

}  // namespace ringhold::transfer
