// Trigonometry that gives the same bits on every machine. The C library's differs by version and processor,
// and replicas must agree. So does any other library's from one version to the next, unless it rounds
// correctly, as MPFR does at many times the cost.
//
// It uses only operations that IEEE 754 defines exactly. Logs depend on each bit of the results: a change
// needs a new level. Nearly all of them are correctly rounded, and the others are the next double.
#pragma once

namespace ringhold {

struct PortableMath {
  // These two return NaN beyond a million radians.
  static double sin(double x);
  static double cos(double x);
  // An argument beyond -1 or 1 counts as that.
  static double asin(double x);
  // Precondition: both are below 1e150. 0 if both are below 1e-150.
  static double atan2(double y, double x);
};

}  // namespace ringhold
