#include "dataserver/store/types/string/hyperloglog.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <cmath>
#include <memory>
#include <string>

namespace ringhold {
namespace {

std::uint64_t count_of(const std::string& bytes) {
  const auto registers = std::make_unique<hyperloglog::Registers>();
  REQUIRE(hyperloglog::merge(bytes, *registers));
  return hyperloglog::count(*registers);
}

void add(std::string& bytes, int first, int end) {
  for (int i = first; i < end; ++i) hyperloglog::raise(bytes, hyperloglog::mark_of(std::to_string(i)));
}

TEST_CASE("HyperLogLog: few elements are counted exactly, many within 2%") {
  std::string bytes = hyperloglog::make_empty();
  CHECK(count_of(bytes) == 0);
  add(bytes, 0, 100);
  add(bytes, 0, 100);
  CHECK(count_of(bytes) == 100);
  CHECK_FALSE(hyperloglog::is_dense(bytes));
  add(bytes, 100, 200000);
  CHECK(hyperloglog::is_dense(bytes));
  CHECK(std::abs(static_cast<double>(count_of(bytes)) - 200000) < 4000);
}

TEST_CASE("HyperLogLog: a sparse one and the same one made dense count alike") {
  std::string sparse = hyperloglog::make_empty();
  add(sparse, 0, 500);
  std::string dense = sparse;
  REQUIRE(hyperloglog::make_dense(dense));
  CHECK(hyperloglog::is_dense(dense));
  CHECK(count_of(dense) == count_of(sparse));
}

TEST_CASE("HyperLogLog: bytes that are none are found") {
  CHECK_FALSE(hyperloglog::is_one(""));
  CHECK_FALSE(hyperloglog::is_one("HYLL"));
  CHECK_FALSE(hyperloglog::is_one(std::string(100, 'x')));
  std::string bytes = hyperloglog::make_empty();
  CHECK(hyperloglog::is_one(bytes));
  bytes.pop_back();  // its registers end too early
  const auto registers = std::make_unique<hyperloglog::Registers>();
  CHECK_FALSE(hyperloglog::merge(bytes, *registers));
  CHECK(hyperloglog::raise(bytes, {16383, 3}) == hyperloglog::Outcome::kCorrupt);
}

TEST_CASE("HyperLogLog: raising all registers at once stores the bytes of raising one after the other") {
  for (const int own : {0, 300, 5000}) {
    for (const int others : {0, 300, 5000}) {
      std::string target = hyperloglog::make_empty();
      std::string source = target;
      add(target, 0, own);
      add(source, 200, 200 + others);
      hyperloglog::Registers registers{};
      REQUIRE((hyperloglog::merge(target, registers) && hyperloglog::merge(source, registers)));
      if (own == others) std::fill(registers.end() - 8, registers.end(), 63);
      std::string expected = target;
      for (std::size_t i = 0; i < registers.size(); ++i) {
        if (registers[i] > 0) hyperloglog::raise(expected, {i, registers[i]});
      }
      hyperloglog::raise_all(target, registers);
      CHECK((target == expected));
    }
  }
}

TEST_CASE("HyperLogLog: the cache of counts notices every change of a key") {
  hyperloglog::CountCache cache;
  std::string bytes = hyperloglog::make_empty();
  hyperloglog::forget_count(bytes.data());
  const std::string corrupt = bytes + 'x';
  for (int first = 0; first < 4000; first += 500) {
    add(bytes, first, first + 500);
    for (int again = 0; again < 2; ++again) {
      CHECK(cache.count("key", bytes) == count_of(bytes));
      CHECK_FALSE(cache.count("key", corrupt));
    }
  }
}

}  // namespace
}  // namespace ringhold
