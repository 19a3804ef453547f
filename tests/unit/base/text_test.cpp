#include "common/base/text.h"
#include "common/base/shell_word.h"

#include <doctest/doctest.h>

#include <limits>

namespace ringhold {
namespace {

TEST_CASE("parse_int64: exactly what Redis takes") {
  CHECK(parse_int64("0") == 0);
  CHECK(parse_int64("-1") == -1);
  CHECK(parse_int64("9223372036854775807") == std::numeric_limits<std::int64_t>::max());
  CHECK(parse_int64("-9223372036854775808") == std::numeric_limits<std::int64_t>::min());
  for (const char* bad :
       {"", "-", "+1", " 1", "1 ", "01", "-0", "00", "1a", "9223372036854775808", "0x1", "1.0"}) {
    CAPTURE(bad);
    CHECK_FALSE(parse_int64(bad).has_value());
  }
}

TEST_CASE("parse_size: units of 1024 with b, of 1000 without") {
  CHECK(parse_size("64mb").value() == 64ULL << 20U);
  CHECK(parse_size("1GB").value() == 1ULL << 30U);
  CHECK(parse_size("2k").value() == 2000);
  CHECK(parse_size("7").value() == 7);
  for (const char* bad : {"", "mb", "-1", "1 mb", "1tb", "99999999999999gb", "1.5gb"}) {
    CAPTURE(bad);
    CHECK_FALSE(parse_size(bad).ok());
  }
}

TEST_CASE("parse_duration: a bare number is seconds") {
  CHECK(parse_duration("250ms").value().count() == 250);
  CHECK(parse_duration("2").value().count() == 2000);
  CHECK(parse_duration("5m").value().count() == 300000);
  CHECK(parse_duration(".5").value().count() == 500);
  CHECK_FALSE(parse_duration_with_unit("7").ok());
  for (const char* bad :
       {"", "s", ".", "1..5s", "-1s", "1 month", "1s s", "1h30m", "99999999999999999h", "52143w"}) {
    CAPTURE(bad);
    CHECK_FALSE(parse_duration(bad).ok());
  }
}

TEST_CASE("parse_duration: long units, words and decimals") {
  constexpr std::int64_t kDayMs = 86'400'000;
  for (const char* day : {"1d", "1 Day", " 24 hours", "1440min", "086400s", "86400000ms", "1.0009d"}) {
    CAPTURE(day);
    CHECK(parse_duration(day).value().count() == kDayMs);
    CHECK(parse_duration_with_unit(day).value().count() == kDayMs);
  }
  CHECK(parse_duration("1.5w").value().count() == 21 * kDayMs / 2);
}

TEST_CASE("format_bytes: whole bytes, and one decimal of larger units") {
  CHECK(format_bytes(1023) == "1023 B");
  CHECK(format_bytes(1024) == "1.0 KB");
  CHECK(format_bytes(std::uint64_t{3} << 29U) == "1.5 GB");
  CHECK(format_bytes(UINT64_MAX) == "16384.0 PB");
}

TEST_CASE("printable: no control character gets through") {
  CHECK(printable("a\nb\\") == "a\\x0ab\\");
  CHECK(printable("abcdef", 3) == "abc...");
}

TEST_CASE("printable: a name is escaped once, and text stays text") {
  CHECK(printable("CORP\\jürgen") == "CORP\\jürgen");
  CHECK(printable(printable("\xff\n\xc2\xa0")) == "\\xff\\x0a\\xc2\\xa0");
  CHECK(printable("aü", 2) == "a...");
}

TEST_CASE("shell_word: a shell reads the word back") {
  CHECK(shell_word("/var/größe-1.rh") == "/var/größe-1.rh");
  CHECK(shell_word("my files/$x") == "'my files/$x'");
  CHECK(shell_word("it's") == R"('it'\''s')");
  CHECK(shell_word("") == "''");
}

TEST_CASE("escape_controls: text stays, and nothing else") {
  CHECK(escape_controls("Zoë \\ 東京 ~") == "Zoë \\ 東京 ~");
  CHECK(escape_controls(std::string_view("a\r\n\0\x1b\x7f", 6)) == "a\\x0d\\x0a\\x00\\x1b\\x7f");
  CHECK(escape_controls("\xc2\x85 \xe2\x80\xa8") == "\\xc2\\x85 \\xe2\\x80\\xa8");
  CHECK(escape_controls("\xff \xe6\x9d") == "\\xff \\xe6\\x9d");
}

}  // namespace
}  // namespace ringhold
