#include "common/fiber/fiber.h"

#include <doctest/doctest.h>

#include <cstddef>
#include <stdexcept>
#include <string>

namespace ringhold {
namespace {

constexpr std::size_t kFiberStackBytes = std::size_t{256} * 1024;

void pause_deep(Fiber& fiber, int depth, std::string& story) {
  if (depth > 0) return pause_deep(fiber, depth - 1, story);
  story += "a";
  fiber.pause();
  story += "b";
  throw std::runtime_error("c");
}

TEST_CASE("fiber: goes on where it has paused, with its exceptions") {
  Fiber fiber(kFiberStackBytes);
  std::string story;
  const auto work = [&] {
    try {
      pause_deep(fiber, 50, story);
    } catch (const std::runtime_error& error) {
      story += error.what();
    }
  };
  for (int i = 0; i < 3; ++i) {
    story.clear();
    CHECK_FALSE(fiber.run(work));
    CHECK(fiber.has_paused());
    CHECK(story == "a");
    CHECK(fiber.resume());
    CHECK(story == "abc");
  }
  CHECK(fiber.run([&] { story = "at once"; }));
  CHECK(story == "at once");
}

TEST_CASE("fiber: pauses back to its latest caller, which may be another fiber") {
  Fiber outer(kFiberStackBytes);
  Fiber inner(kFiberStackBytes);
  std::string story;
  CHECK_FALSE(inner.run([&] {
    for (const char* letter : {"a", "b"}) {
      story += letter;
      inner.pause();
    }
    story += "d";
  }));
  CHECK(outer.run([&] {
    CHECK_FALSE(inner.resume());
    story += "c";
  }));
  CHECK(inner.resume());
  CHECK(story == "abcd");
}

// On arm64, these sums are in callee-saved registers.
TEST_CASE("fiber: both sides keep their floating-point variables") {
  Fiber fiber(kFiberStackBytes);
  double outside = 0;
  bool has_ended = fiber.run([&] {
    double inside = 0;
    for (int i = 0; i < 100; ++i) {
      inside += 0.5;
      fiber.pause();
    }
    CHECK((inside == 50));
  });
  for (; !has_ended; has_ended = fiber.resume()) outside += 0.25;
  CHECK((outside == 25));
}

TEST_CASE("fiber: an abandoned function does not go on, even if it catches everything") {
  bool went_on = false;
  {
    Fiber fiber(kFiberStackBytes);
    fiber.run([&] {
      try {
        fiber.pause();
      } catch (...) {
        went_on = true;
      }
    });
    CHECK(fiber.has_paused());
  }
  CHECK_FALSE(went_on);
}

}  // namespace
}  // namespace ringhold
