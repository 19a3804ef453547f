#include "common/json/canonical.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <bit>
#include <cmath>
#include <random>
#include <string>

#include "common/json/cbor.h"
#include "common/json/compare.h"
#include "common/json/limits.h"
#include "common/json/number.h"

namespace ringhold::json {

namespace {

std::string canonical_or_error(std::string_view text) {
  const auto value = Canonical::of(text);
  return value ? std::string(value->text()) : value.error().message;
}

std::string of_cbor(std::string_view hex) {
  std::string bytes;
  for (std::size_t at = 0; at < hex.size(); at += 2)
    bytes += static_cast<char>(std::stoi(std::string(hex.substr(at, 2)), nullptr, 16));
  const auto text = text_of_cbor(bytes);
  return text ? *text : text.error().message;
}

}  // namespace

// Backups hold these bytes, and replicas of other releases make them.
TEST_CASE("canonical: the form is frozen") {
  const std::pair<std::string_view, std::string_view> forms[] = {
      {" { \"b\" :\t1 ,\r\n\"a\" : [ ] } ", R"({"b":1,"a":[]})"},
      {R"({"a":1,"b":{"c":1,"\u0063":[2]},"a":{}})", R"({"a":{},"b":{"c":[2]}})"},
      {R"("\u00e9\/\u000A\u001F\u007f\ud83d\ude00\u0022")",
       "\"\xC3\xA9/\\n\\u001f\x7F\xF0\x9F\x98\x80\\\"\""},
      {"[1.0,1.50,100e-2,1E2,-0,-0.0,0e0]", "[1.0,1.5,1.0,100.0,-0.0,-0.0,0.0]"},
      {"[1e15,1e16,12345678901234567.0,0.00001,0.000001,1.5e-7]",
       "[1000000000000000.0,1e16,1.2345678901234568e16,0.00001,1e-6,1.5e-7]"},
      {"[9223372036854775807,-9223372036854775808,18446744073709551615]",
       "[9223372036854775807,-9223372036854775808,18446744073709551615]"},
      {"[18446744073709551616,-9223372036854775809]", "[1.8446744073709552e19,-9.223372036854776e18]"},
      {"[1e-400,-1e-400,5e-324,1.7976931348623157e308,0.1000000000000000055]",
       "[0.0,-0.0,5e-324,1.7976931348623157e308,0.1]"}};
  for (const auto& [given, stored] : forms) CHECK(canonical_or_error(given) == stored);
}

TEST_CASE("canonical: an error says where") {
  const std::pair<std::string_view, std::string_view> errors[] = {
      {"", "unexpected end of text at line 1 column 1"},
      {"{\"a\":1,\n  b:2}", "key must be a string at line 2 column 3"},
      {"[1,]", "expected value at line 1 column 4"},
      {"[1 2]", "expected ',' or ']' at line 1 column 4"},
      {"{\"a\" 1}", "expected ':' at line 1 column 6"},
      {"01", "invalid number at line 1 column 1"},
      {"[1.]", "invalid number at line 1 column 2"},
      {"1e309", "number out of range at line 1 column 1"},
      {"nul", "expected value at line 1 column 1"},
      {"{} x", "trailing characters at line 1 column 4"},
      {"\"a\tb\"", "control character in a string at line 1 column 3"},
      {"\"long enough \xC3(\"", "invalid UTF-8 at line 1 column 14"},
      {R"("\ud800x")", "invalid escape at line 1 column 2"},
      {"\"abc", "unexpected end of text at line 1 column 5"}};
  for (const auto& [given, error] : errors) CHECK(canonical_or_error(given) == error);
}

TEST_CASE("canonical: depth and size are limited") {
  const auto nested = [](std::size_t depth) { return std::string(depth, '[') + std::string(depth, ']'); };
  CHECK(Canonical::of(nested(128))->depth() == 128);
  CHECK(canonical_or_error(nested(129)).starts_with(limits::kBeyondDocumentLimits));
  const auto string_of = [](std::size_t bytes) { return '"' + std::string(bytes - 2, 'x') + '"'; };
  CHECK(Canonical::of(string_of(limits::kDocumentBytesMax) + "  ").ok());
  CHECK_FALSE(Canonical::of(string_of(limits::kDocumentBytesMax + 1)).ok());
}

TEST_CASE("canonical: a repeated name is found among many") {
  for (const int members : {2, 64, 65, 129, 5000}) {
    std::string text = "{";
    for (int i = 0; i < members; ++i) text += fmt::format(R"("member{}":0,)", i);
    CHECK(canonical_or_error(text + R"("member0":1})") ==
          R"({"member0":1)" + text.substr(12, text.size() - 13) + "}");
  }
}

TEST_CASE("canonical: any number is written as its double is, with or without the shortcut") {
  std::mt19937_64 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp): the same cases in each run
  for (int i = 0; i < 100'000; ++i) {
    const auto any = std::bit_cast<double>(random());
    const std::string digits = std::to_string(random() % 1'000'000'000 >> random() % 30);
    const std::string text = i % 4 == 0 && std::isfinite(any)
                                 ? fmt::format("{:.17e}", any)
                                 : fmt::format("{}.{}{}", random() >> (30 + random() % 34),
                                               std::string(random() % 7, '0'), digits);
    std::string expected;
    Number::parse(text)->append_to(expected);
    REQUIRE(canonical_or_error(text) == expected);
    REQUIRE(std::strtod(expected.c_str(), nullptr) == std::strtod(text.c_str(), nullptr));
  }
}

TEST_CASE("numbers: integers stay exact, and nothing wraps around") {
  const auto number = [](std::string_view text) { return Number::parse(text).value(); };
  std::string sum;
  number("9223372036854775807").plus(number("2"))->append_to(sum);
  CHECK(sum == "9223372036854775809");
  CHECK_FALSE(number("18446744073709551615").plus(number("1")));
  CHECK_FALSE(number("-9223372036854775808").plus(number("-1")));
  CHECK_FALSE(number("18446744073709551615").times(number("18446744073709551615")));
  CHECK_FALSE(number("1e308").times(number("10")));
  CHECK(std::is_gt(order_of("9007199254740993", "9007199254740992.0")));
  CHECK(std::is_lt(order_of("9007199254740992.0", "9007199254740993")));
}

TEST_CASE("digests: the order of members does not count, and all else does") {
  CHECK(digest_of(R"({"a":[1,{}],"b":2.0})") == digest_of(R"({"b":2,"a":[1,{}]})"));
  for (const char* other :
       {R"({"a":[{},1],"b":2})", R"({"a":[1,[]],"b":2})", R"({"b":[1,{}],"a":2})", R"({"a":[1,{}],"b":"2"})"})
    CHECK(digest_of(R"({"a":[1,{}],"b":2})") != digest_of(other));
}

TEST_CASE("cbor: the examples of RFC 8949, and packed arrays") {
  const std::pair<std::string_view, std::string_view> values[] = {
      {"1bffffffffffffffff", "18446744073709551615"},
      {"3903e7", "-1000"},
      {"83f93e00fa47c35000fb3ff199999999999a", "[1.5,100000.0,1.1]"},
      {"f90001", "5.960464477539063e-8"},
      {"a26161016162820203", R"({"a":1,"b":[2,3]})"},
      {"bf6346756ef563416d7421ff", R"({"Fun":true,"Amt":-2})"},
      {"8362225cf4f6", R"(["\"\\",false,null])"},
      {"d8404200ff", "[0,255]"},
      {"d8484200ff", "[0,-1]"},
      {"d84d44d4fe2c01", "[-300,300]"},
      {"d84f480000000000000080", "[-9223372036854775808]"},
      {"d85444662e003c", "[0.0999755859375,1.0]"},
      {"d85548cdcccc3d0000c842", "[0.10000000149011612,100.0]"},
      {"d856489a9999999999b93f", "[0.1]"},
      {"da00010000449a3e80bf", "[0.30078125,-1.0]"},
      {"d85540", "[]"},
      {"8201", "the value is cut off at byte 2 of its CBOR"},
      {"a10102", "a name is no text at byte 2 of its CBOR"},
      {"f97c00", "a number is out of range at byte 3 of its CBOR"},
      {"d84d4100", "a packed array is malformed at byte 3 of its CBOR"},
      {"c100", "a tag is unknown at byte 1 of its CBOR"}};
  for (const auto& [hex, text] : values) CHECK(of_cbor(hex) == text);
  CHECK(text_of_cbor(std::string(1000, '\x81')).error().message.starts_with(limits::kBeyondDocumentLimits));
}

TEST_CASE("cbor: every packed value of 16 bits keeps its value") {
  const auto unpacked = [](std::string cbor, std::uint32_t bits) {
    cbor += {'\x42', static_cast<char>(bits), static_cast<char>(bits >> 8U)};
    const auto text = text_of_cbor(cbor);
    return text ? std::stod(text->substr(1)) : HUGE_VAL;
  };
  for (std::uint32_t bits = 0; bits <= 0xFFFF; ++bits) {
    // Each is a float with fewer bits; the half has a smaller bias, too.
    const auto brain = static_cast<double>(std::bit_cast<float>(bits << 16U));
    const double half =
        static_cast<double>(std::bit_cast<float>((bits & 0x8000U) << 16U | (bits & 0x7FFFU) << 13U)) *
        0x1p112;
    REQUIRE(unpacked({'\xDA', 0, 1, 0, 0}, bits) == (std::isfinite(brain) ? brain : HUGE_VAL));
    REQUIRE(unpacked("\xD8\x54", bits) == (std::fabs(half) < 65536 ? half : HUGE_VAL));
    REQUIRE(unpacked("\xD8\x45", bits) == bits);
    REQUIRE(unpacked("\xD8\x4D", bits) == static_cast<std::int16_t>(bits));
  }
}

}  // namespace ringhold::json
