#include "common/base/whole_number.h"

#include <doctest/doctest.h>

namespace ringhold {
namespace {

TEST_CASE("parse_whole_number: whatever way it is written") {
  for (const char* hundred : {"100", "100.0", "1e2", "1E+2", "1.00e2", "1000e-1", "0.1e3", "100.000"}) {
    CAPTURE(hundred);
    CHECK(parse_whole_number(hundred) == 100);
  }
  CHECK(parse_whole_number("0") == 0);
  CHECK(parse_whole_number("0.0e9") == 0);
  for (const char* bad : {"", ".", ".5", "1.5", "15e-1", "1e-1", "-1", "-0", "+1", "1e", "1e+-2", "1e2.0"}) {
    CAPTURE(bad);
    CHECK_FALSE(parse_whole_number(bad).has_value());
  }
  for (const char* bad : {"1.0.0", "1 ", " 1", "0x10", "1e99999999999", "1e-99999999999", "inf", "nan"}) {
    CAPTURE(bad);
    CHECK_FALSE(parse_whole_number(bad).has_value());
  }
}

TEST_CASE("parse_whole_number: a number that a double would round is refused") {
  CHECK(parse_whole_number("9007199254740991") == 9007199254740991U);
  for (const char* large : {"9007199254740993", "1e19", "1e20", "18446744073709551616"}) {
    CAPTURE(large);
    CHECK_FALSE(parse_whole_number(large).has_value());
  }
}

}  // namespace
}  // namespace ringhold
