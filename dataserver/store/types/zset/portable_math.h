// Trigonometric functions that return the same bits on every machine, which replicas need in order to agree.
// The results of the C library differ between versions and CPUs. Other libraries also change between
// versions, unless they round correctly, as MPFR does at many times the cost.
//
// These functions use only operations that IEEE 754 defines exactly. Replaying a log depends on every bit of
// the results, so any change needs a new level. Nearly all results are correctly rounded, and the rest are
// off by one unit in the last place.
#pragma once

namespace ringhold {

struct PortableMath {
  // sin() and cos() return NaN for arguments beyond a million radians.
  static double sin(double x);
  static double cos(double x);
  // The argument is clamped to [-1, 1].
  static double asin(double x);
  // Returns 0 if both magnitudes are below 1e-150. Precondition: both magnitudes are below 1e150.
  static double atan2(double y, double x);
};

}  // namespace ringhold
