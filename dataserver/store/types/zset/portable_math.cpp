// Each function looks up the nearest angle in a table, and covers the remaining distance with a short Taylor
// series. The leading terms are kept as sums of two doubles (Dekker's technique).
#include "dataserver/store/types/zset/portable_math.h"

#include <algorithm>
#include <array>
#include <cfloat>
#include <cmath>
#include <cstddef>
#include <limits>

namespace ringhold {

namespace {

static_assert(std::numeric_limits<double>::is_iec559 && FLT_EVAL_METHOD == 0,
              "each operation must round to a double");

// A number with about 106 bits of precision. `high` is the double that is nearest to it.
struct DoubleDouble {
  double high = 0;
  double low = 0;

  static constexpr DoubleDouble sum(double a, double b) {
    const double rounded = a + b;
    const double of_b = rounded - a;
    return {rounded, (a - (rounded - of_b)) + (b - of_b)};
  }
  // Splits each factor into halves of 26 bits, which can be multiplied without rounding.
  static constexpr DoubleDouble product(double a, double b) {
    const auto upper_half = [](double x) {
      const double scaled = x * (0x1p27 + 1);
      return scaled - (scaled - x);
    };
    const double a1 = upper_half(a);
    const double b1 = upper_half(b);
    const double rounded = a * b;
    return {rounded, (a1 * b1 - rounded) + a1 * (b - b1) + (a - a1) * b1 + (a - a1) * (b - b1)};
  }

  constexpr DoubleDouble operator-() const { return {-high, -low}; }
  constexpr DoubleDouble operator+(const DoubleDouble& other) const {
    const DoubleDouble highs = sum(high, other.high);
    return sum(highs.high, highs.low + (low + other.low));
  }
  constexpr DoubleDouble operator-(const DoubleDouble& other) const { return *this + -other; }
  constexpr DoubleDouble operator*(const DoubleDouble& other) const {
    const DoubleDouble highs = product(high, other.high);
    return sum(highs.high, highs.low + (high * other.low + low * other.high));
  }
  constexpr DoubleDouble operator/(const DoubleDouble& other) const {
    const double first = high / other.high;
    return sum(first, (*this - other * DoubleDouble{first}).high / other.high);
  }
};

// The three parts add up to pi/2. The first two have only 33 bits, so their multiples up to 2^20 are exact.
constexpr std::array kRightAngleParts = {0x1.921fb54400000p+0, 0x1.0b4611a600000p-34, 0x1.3198a2e037073p-69};
constexpr DoubleDouble kRightAngle =
    DoubleDouble::sum(kRightAngleParts[0], kRightAngleParts[1]) + DoubleDouble{kRightAngleParts[2]};
constexpr double kRadiansMax = 1e6;
constexpr double kAngleStep = 1.0 / 64;

struct KnownAngle {
  double radians = 0;
  DoubleDouble sine;
  DoubleDouble cosine;
};

// The table covers the angles from 0 to a little more than pi/4.
constexpr auto kKnownAngles = [] {
  std::array<KnownAngle, 52> angles{};
  for (std::size_t i = 0; i < angles.size(); ++i) {
    KnownAngle& angle = angles[i];
    angle.radians = static_cast<double>(i) * kAngleStep;
    DoubleDouble term{1};
    for (int power = 0; power < 26; ++power) {
      DoubleDouble& series = power % 2 == 0 ? angle.cosine : angle.sine;
      series = series + (power % 4 < 2 ? term : -term);
      term = term * DoubleDouble{angle.radians} / DoubleDouble{power + 1.0};
    }
  }
  return angles;
}();

// Rounds to the nearest integer. Precondition: 0 <= x < 2^31.
unsigned round_to_unsigned(double x) {
  return (static_cast<unsigned>(2 * x) + 1) / 2;
}

// Returns value * cos(step) + slope * sin(step). Precondition: `step` is at most half of kAngleStep.
double advance_by_step(const DoubleDouble& value, const DoubleDouble& slope, const DoubleDouble& step) {
  const double h = step.high;
  const double square = h * h;
  const double of_cosine = square * (-1.0 / 2 + square * (1.0 / 24 - square * (1.0 / 720)));
  const double of_sine = h * square * (-1.0 / 6 + square * (1.0 / 120 - square * (1.0 / 5040)));
  const DoubleDouble rise = DoubleDouble::product(slope.high, h);
  const DoubleDouble line = DoubleDouble::sum(value.high, rise.high);
  const double lows = line.low + rise.low + value.low + slope.low * h + slope.high * step.low;
  return line.high + (lows + slope.high * of_sine + value.high * of_cosine);
}

// Returns sin(x + right_angles * pi/2). Precondition: x is not negative.
double sine_after(double x, unsigned right_angles) {
  if (std::isnan(x) || x > kRadiansMax) return std::numeric_limits<double>::quiet_NaN();
  const unsigned whole = round_to_unsigned(x * (1 / kRightAngle.high));
  DoubleDouble rest = DoubleDouble::sum(x - whole * kRightAngleParts[0], whole * -kRightAngleParts[1]);
  rest.low -= whole * kRightAngleParts[2];
  const bool is_negative = rest.high < 0;
  if (is_negative) rest = -rest;
  const KnownAngle& near = kKnownAngles[round_to_unsigned(rest.high / kAngleStep)];
  const DoubleDouble step = DoubleDouble::sum(rest.high - near.radians, rest.low);
  const unsigned quadrant = (whole + right_angles) % 4;
  const double sign = quadrant < 2 ? 1 : -1;
  if (quadrant % 2 == 1) return sign * advance_by_step(near.cosine, -near.sine, step);
  return (is_negative ? -sign : sign) * advance_by_step(near.sine, near.cosine, step);
}

// Returns atan(y / x). Precondition: 0 <= y <= x, and x > 0.
DoubleDouble angle_in_first_octant(const DoubleDouble& y, const DoubleDouble& x) {
  // Estimate the angle to within 0.005, and rotate the point back by the nearest angle in the table.
  const double ratio = y.high / x.high;
  const KnownAngle& near = kKnownAngles[round_to_unsigned(ratio / (1 + 0.28 * ratio * ratio) / kAngleStep)];
  const DoubleDouble tangent = (y * near.cosine - x * near.sine) / (x * near.cosine + y * near.sine);
  const double square = tangent.high * tangent.high;
  const double series = -1.0 / 3 + square * (1.0 / 5 + square * (-1.0 / 7 + square * (1.0 / 9)));
  return DoubleDouble::sum(near.radians, tangent.high * square * series) + tangent;
}

// Returns atan2(up, right). Precondition: neither argument is negative, and at least one is positive.
DoubleDouble acute_angle_of(const DoubleDouble& up, const DoubleDouble& right) {
  return up.high <= right.high ? angle_in_first_octant(up, right)
                               : kRightAngle - angle_in_first_octant(right, up);
}

}  // namespace

double PortableMath::sin(double x) {
  return x < 0 ? -sine_after(-x, 0) : sine_after(x, 0);
}

double PortableMath::cos(double x) {
  return sine_after(std::fabs(x), 1);
}

double PortableMath::asin(double x) {
  if (std::isnan(x)) return x;
  if (std::fabs(x) >= 1) return std::copysign(kRightAngle.high, x);
  // This short series covers distances of up to 200 km.
  if (std::fabs(x) < kAngleStep) {
    const double square = x * x;
    return x + x * square * (1.0 / 6 + square * (3.0 / 40 + square * (5.0 / 112 + square * (35.0 / 1152))));
  }
  const DoubleDouble cosine_squared = DoubleDouble{1} - DoubleDouble::product(x, x);
  const double root = std::sqrt(cosine_squared.high);
  const DoubleDouble cosine{root, (cosine_squared - DoubleDouble::product(root, root)).high / (2 * root)};
  return std::copysign(acute_angle_of({std::fabs(x)}, cosine).high, x);
}

double PortableMath::atan2(double y, double x) {
  if (std::max(std::fabs(x), std::fabs(y)) < 1e-150) return 0;
  const DoubleDouble acute = acute_angle_of({std::fabs(y)}, {std::fabs(x)});
  return std::copysign((x < 0 ? kRightAngle + kRightAngle - acute : acute).high, y);
}

}  // namespace ringhold
