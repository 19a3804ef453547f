#include "dataserver/store/types/zset/geo.h"

#include <cmath>
#include <cstdint>

#include "common/base/old_levels.h"
#include "dataserver/store/types/zset/geo_formulas.h"
#include "dataserver/store/types/zset/portable_math.h"

namespace ringhold::geo {

namespace {

std::uint64_t bits_on_map(const Position& position, const Span& latitudes) {
  return spread(index_in(latitudes, position.latitude, kStepsMax)) |
         spread(index_in(kLongitudes, position.longitude, kStepsMax)) << 1U;
}

}  // namespace

double score_of(const Position& position) {
  return static_cast<double>(bits_on_map(position, kLatitudes));
}

std::string name_of(const Position& position) {
  constexpr std::string_view kLetters = "0123456789bcdefghjkmnpqrstuvwxyz";
  constexpr unsigned kBits = 2 * kStepsMax;
  constexpr unsigned kBitsOfLetter = 5;
  const std::uint64_t bits = bits_on_map(position, kAllLatitudes);
  std::string name;
  for (unsigned taken = kBitsOfLetter; taken <= kBits; taken += kBitsOfLetter)
    name += kLetters[bits >> (kBits - taken) & 0x1FU];
  return name + '0';  // there are not enough bits for an eleventh one
}

const Geometry& geometry_at(ReleaseLevel level) {
  static const Formulas<PortableMath> portable;
  return level >= kLevelOfPortableMath ? portable : geometry_of_libm();
}

}  // namespace ringhold::geo
