// Old log entries must replay exactly as they ran, which was with the C library's trigonometry and with the
// compiler's default fusing of floating-point operations. No other code that applies entries may use either.
#include <cmath>

#include "dataserver/store/types/zset/geo_formulas.h"

namespace ringhold::geo {

namespace {

struct LibraryMath {
  static double sin(double x) { return std::sin(x); }
  static double cos(double x) { return std::cos(x); }
  static double asin(double x) { return std::asin(x); }
  static double atan2(double y, double x) { return std::atan2(y, x); }
};

}  // namespace

const Geometry& geometry_of_libm() {
  static const Formulas<LibraryMath> formulas;
  return formulas;
}

}  // namespace ringhold::geo
