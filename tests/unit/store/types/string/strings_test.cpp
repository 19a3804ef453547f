// Where strings change their shape; what commands answer is in tests/golden.
#include "dataserver/store/types/string/strings.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <random>
#include <string>
#include <vector>

#include "common/base/long_double.h"
#include "dataserver/store/types/string/lcs.h"
#include "tests/unit/store/values.h"

namespace ringhold {
namespace {

const Entry& entry_of(Store& store, const std::string& key) {
  const Place place = store.find(store.hash(key), kNow, Use::kLook);
  REQUIRE(place);
  return *place.entry;
}

std::string value_of(Store& store, const std::string& key) {
  IntText scratch;
  return std::string(entry_of(store, key).text(scratch));
}

TEST_CASE("strings: integers, short and long values each have their payload") {
  Store store({});
  strings::set(store, "key", "-42", {}, kNow);
  CHECK(entry_of(store, "key").payload() == Payload::kInt);
  strings::set(store, "key", std::string(limits::kInlineValueBytesMax, 'x'), {}, kNow);
  CHECK(entry_of(store, "key").payload() == Payload::kInline);
  strings::set(store, "key", std::string(limits::kInlineValueBytesMax + 1, 'x'), {}, kNow);
  CHECK(entry_of(store, "key").payload() == Payload::kHeap);
  CHECK(value_of(store, "key") == std::string(limits::kInlineValueBytesMax + 1, 'x'));
  strings::set(store, "key", "7", {}, kNow);
  CHECK(entry_of(store, "key").payload() == Payload::kInt);
  CHECK(store.recount_bytes() == store.used_bytes());
}

void check_shapes(const std::string& name, const std::string& value, std::size_t more) {
  const std::string grown = value + std::string(more, '+');
  const std::string renamed = name + "a good deal longer";
  Store store({});
  strings::set(store, name, value, {.deadline = kNow + 5}, kNow);
  strings::append(store, name, std::string(more, '+'), kNow);
  CHECK(value_of(store, name) == grown);
  CHECK(entry_of(store, name).deadline() == kNow + 5);
  const HashedKey key = store.hash(name);
  Place place = store.find(key, kNow, Use::kWrite);
  store.set_deadline(key, place, kNoDeadline);
  CHECK(value_of(store, name) == grown);
  place = store.find(key, kNow, Use::kWrite);
  store.set_deadline(key, place, kNow + 9);
  store.rename(key, store.hash(renamed), kNow);
  CHECK(value_of(store, renamed) == grown);
  CHECK(entry_of(store, renamed).deadline() == kNow + 9);
  store.copy(store.hash(renamed), key, kNow);
  CHECK(value_of(store, name) == grown);
  CHECK(entry_of(store, name).key() == name);
  CHECK(store.recount_bytes() == store.used_bytes());
}

// Keys of up to 254 bytes have their size in the entry's header.
TEST_CASE("strings: every change of shape keeps key, value and deadline") {
  const std::string values[] = {
      "", "12", "abc", std::string(900, 'i'), std::string(1024, 'j'), std::string(5000, 'h')};
  for (const std::size_t key_size : {3U, 240U, 254U, 255U, 70000U}) {
    CAPTURE(key_size);
    for (const std::string& value : values) {
      CAPTURE(value.size());
      for (const std::size_t more : {0U, 1U, 20U, 200U, 3000U}) {
        CAPTURE(more);
        check_shapes(std::string(key_size, 'k'), value, more);
      }
    }
  }
}

TEST_CASE("strings: limits are met before anything is changed or allocated") {
  Store store({.value_bytes_max = 100});
  const std::string fits(100, 'x');
  CHECK(strings::set(store, "key", fits + "x", {}, kNow) == strings::Status::kTooLong);
  CHECK(strings::append(store, "key", fits + "x", kNow).status == strings::Status::kTooLong);
  CHECK(strings::set_range(store, "key", 100, "x", kNow).status == strings::Status::kTooLong);
  CHECK(strings::set_range(store, "key", std::numeric_limits<std::int64_t>::max(), "x", kNow).status ==
        strings::Status::kTooLong);
  CHECK(store.used_bytes() == 0);
  CHECK(strings::set_range(store, "key", 99, "x", kNow).length == 100);
  CHECK(strings::append(store, "key", "x", kNow).status == strings::Status::kTooLong);
  CHECK(value_of(store, "key") == std::string(99, '\0').append(1, 'x'));
}

TEST_CASE("strings: hits and misses are counted by reads alone") {
  Store store({});
  strings::set(store, "key", "v", {}, kNow);
  IntText scratch;
  strings::get(store, "key", kNow, scratch);
  strings::get(store, "missing", kNow, scratch);
  strings::append(store, "key", "w", kNow);
  strings::increment(store, "n", 1, kNow);
  CHECK(store.stats().hits == 1);
  CHECK(store.stats().misses == 1);
}

TEST_CASE("long doubles: coordinates and other doubles get the digits of printf, also at a tie") {
  std::mt19937_64 random(1);
  char buffer[5 * 1024];
  for (int i = 0; i < 5000; ++i) {
    const auto odd = static_cast<long double>(random() >> 11U | 1U);
    // An odd number divided by 2^18 has 18 decimals, and the last is 5.
    const long double value = std::ldexp(i % 3 == 0 ? -odd : odd, i % 2 == 0 ? -18 : 10 - i % 101);
    const int length = std::snprintf(buffer, sizeof buffer, "%.17Lf", value);
    std::string expected(buffer, static_cast<std::size_t>(length));
    expected.erase(expected.find_last_not_of('0') + 1);
    if (expected.back() == '.') expected.pop_back();
    REQUIRE(format_long_double(value, buffer) == expected);
  }
}

TEST_CASE("long doubles: as Redis writes them") {
  char buffer[5 * 1024];
  CHECK(format_long_double(3.0L, buffer) == "3");
  CHECK(format_long_double(-0.0L, buffer) == "0");
  CHECK(format_long_double(0.1L, buffer) == "0.1");
  CHECK(format_long_double(1e18L, buffer) == "1000000000000000000");
  CHECK(format_long_double(1e4932L, buffer).size() == 4933);
  CHECK(parse_long_double("1e2") == 100.0L);
  for (const char* bad : {"", " 1", "1 ", "nan", "1e9999", "abc", "1x"}) CHECK_FALSE(parse_long_double(bad));
}

TEST_CASE("longest common subsequence") {
  const Lcs lcs = longest_common_subsequence("ohmytext", "mynewtext");
  CHECK(lcs.text == "mytext");
  CHECK(lcs.length == 6);
  REQUIRE(lcs.matches.size() == 2);
  CHECK(lcs.matches[0].a.first == 4);
  CHECK(lcs.matches[0].b.last == 8);
  CHECK(lcs.matches[1].length() == 2);
  CHECK(longest_common_subsequence("", "abc").text.empty());
  CHECK(lcs_table_bytes(limits::kStringBytesMax, limits::kStringBytesMax) > limits::kLcsTableBytesMax);
}

// By the table of all lengths, and back from its end as Redis goes.
std::string subsequence_by_lengths(std::string_view a, std::string_view b) {
  std::vector<std::vector<int>> length(a.size() + 1, std::vector<int>(b.size() + 1));
  for (std::size_t i = 1; i <= a.size(); ++i) {
    for (std::size_t j = 1; j <= b.size(); ++j)
      length[i][j] =
          a[i - 1] == b[j - 1] ? length[i - 1][j - 1] + 1 : std::max(length[i - 1][j], length[i][j - 1]);
  }
  std::string text;
  for (std::size_t i = a.size(), j = b.size(); i > 0 && j > 0;) {
    if (a[i - 1] == b[j - 1]) {
      text.insert(text.begin(), a[i - 1]);
      --i;
      --j;
    } else {
      length[i - 1][j] > length[i][j - 1] ? --i : --j;
    }
  }
  return text;
}

TEST_CASE("the longest common subsequence is the one that Redis finds, whatever the sizes") {
  std::mt19937 random(7);
  for (int round = 0; round < 400; ++round) {
    const auto text = [&random, letters = 1 + random() % 5] {
      std::string made(random() % 200, 0);
      for (char& byte : made) byte = static_cast<char>('a' + 'a' + random() % letters);
      return made;
    };
    const std::string a = text();
    const std::string b = text();
    const Lcs lcs = longest_common_subsequence(a, b);
    REQUIRE(lcs.text == subsequence_by_lengths(a, b));
    REQUIRE(lcs.length == lcs.text.size());
    std::string matched;
    for (const LcsMatch& match : lcs.matches) {
      REQUIRE(a.substr(match.a.first, match.length()) == b.substr(match.b.first, match.length()));
      matched.insert(0, a, match.a.first, match.length());
    }
    REQUIRE(matched == lcs.text);
  }
}

}  // namespace
}  // namespace ringhold
