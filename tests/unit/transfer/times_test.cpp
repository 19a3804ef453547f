#include "transfer/base/times.h"

#include <doctest/doctest.h>

namespace ringhold::transfer {
namespace {

constexpr UnixMs kMarch = 1'772'373'900'000;  // 2026-03-01 14:05:00 UTC, by date(1)

UnixMs time_of(std::string_view text) {
  const Result<UnixMs> time = parse_time(text, kMarch);
  return time ? *time : -1;
}

TEST_CASE("times: the ways to write one moment") {
  for (const char* text : {"2026-03-01 14:05", "2026-03-01T14:05:00Z", "2026-03-01 14:05:00 UTC",
                           "2026-03-01T15:05:00+01:00", "2026-03-01 08:35:00 -0530", "@1772373900"})
    CHECK_MESSAGE(time_of(text) == kMarch, text);
  CHECK(time_of("2026-03-01T14:05:00.25Z") == kMarch + 250);
  CHECK(time_of("@1772373900.123456") == kMarch + 123);
  CHECK(time_of("5 minutes ago") == kMarch - 300'000);
  CHECK(time_of("1.5h ago") == kMarch - 5'400'000);
  CHECK(format_time(kMarch + 7) == "2026-03-01T14:05:00.007Z");
  CHECK(time_of(format_time(kMarch + 7)) == kMarch + 7);
}

TEST_CASE("times: what could mean something else is refused") {
  for (const char* text : {"", "5 ago", "5 months ago", "-5m ago", "14:05", "2026-03-01", "2026-02-30 10:00",
                           "2026-03-01 24:00", "2026-03-01 14:05 CET", "1772373900", "@1772373900000", "@0"})
    CHECK_MESSAGE(time_of(text) == -1, text);
}

}  // namespace
}  // namespace ringhold::transfer
