#include "dataserver/store/types/zset/portable_math.h"
#include "common/base/old_levels.h"

#include <doctest/doctest.h>

#include <bit>
#include <cmath>
#include <numbers>
#include <random>

#include "dataserver/store/types/zset/geo.h"

namespace ringhold {
namespace {

// From -1 to 1. The standard fixes the engine's numbers, but not those of its distributions.
double draw_fraction(std::mt19937_64& engine) {
  return static_cast<double>(engine() >> 11U) * 0x1p-52 - 1;
}

geo::Position draw_position(std::mt19937_64& engine, double scale) {
  return {draw_fraction(engine) * 180 * scale, draw_fraction(engine) * 85 * scale};
}

TEST_CASE("portable math: results are as near as a double can be") {
  long double worst = 0;  // in units of the last place
  const auto compare = [&worst](double got, long double exact) {
    const double unit = std::nextafter(std::fabs(got), 10.0) - std::fabs(got);
    worst = std::isnan(got) ? 1 : std::max(worst, std::fabs(got - exact) / unit);
  };
  const auto compare_all = [&](double angle, double x, double y) {
    compare(PortableMath::sin(angle), sinl(angle));
    compare(PortableMath::cos(angle), cosl(angle));
    compare(PortableMath::asin(x), asinl(x));
    compare(PortableMath::atan2(y, x), atan2l(y, x));
  };
  std::mt19937_64 engine(1);
  for (int i = 0; i < 100'000; ++i) {
    const double x = std::ldexp(draw_fraction(engine), i % 2 == 0 ? 0 : -(i % 41));
    compare_all(x * (i % 5 == 0 ? 1e6 : 7), i % 7 == 0 ? 1 - std::fabs(x) : x, draw_fraction(engine));
  }
  for (int i = -8; i <= 8; ++i) compare_all(i * std::numbers::pi / 4, i % 2, i % 3);
  CHECK(worst < 0.503L);
  CHECK(PortableMath::asin(1.0000001) == std::numbers::pi / 2);
  CHECK(std::isnan(PortableMath::cos(INFINITY)));
}

TEST_CASE("portable math: every build computes the bits that logs rely on") {
  const geo::Geometry& geometry = geo::geometry_at(kLevelOfPortableMath);
  std::mt19937_64 engine(2);
  std::uint64_t digest = 0;
  for (int i = 0; i < 30'000; ++i) {
    const double scale = i % 2 == 0 ? 1 : 0.01;
    const geo::Position from = geometry.position_of(geo::score_of(draw_position(engine, scale)));
    const geo::Position to = geometry.center_of({draw_position(engine, scale), draw_position(engine, scale)});
    digest = digest * 1'000'003 + std::bit_cast<std::uint64_t>(geometry.distance(from, to));
  }
  CHECK(digest == 15889377865841893018U);
}

TEST_CASE("portable math: entries of earlier levels keep the C library's results") {
  std::mt19937_64 engine(3);
  int changed = 0;
  for (int i = 0; i < 30'000; ++i) {
    // Along the equator, there is nothing to fuse.
    const geo::Position to{draw_fraction(engine) * 180, 0};
    const double sine = std::sin(to.longitude * (std::numbers::pi / 180) / 2);
    const double metres = 2 * 6372797.560856 * std::asin(std::sqrt(sine * sine));
    if (geo::geometry_at(kLevelOfPortableMath - 1).distance({}, to) != metres) ++changed;
  }
  CHECK(changed == 0);
}

}  // namespace
}  // namespace ringhold
