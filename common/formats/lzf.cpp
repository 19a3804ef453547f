#include "common/formats/lzf.h"

#include <algorithm>
#include <cstring>

namespace ringhold::rdb {

bool unpack_lzf(std::string_view& packed, std::string& out, LzfStop stop) {
  constexpr std::size_t kRunsEnd = 32;
  constexpr std::size_t kLongReference = 7;
  constexpr std::size_t kReferenceBytesMax = 264;  // The most output that a three-byte reference yields.
  std::size_t size = out.size();
  out.resize(std::max(size, std::min(stop.out_above, size + packed.size() * (kReferenceBytesMax / 3))) +
             kReferenceBytesMax);
  char* const to = out.data();
  const auto at = [&packed](std::size_t i) -> std::size_t { return static_cast<unsigned char>(packed[i]); };
  while (packed.size() > stop.packed_left && size <= stop.out_above) {
    const std::size_t control = at(0);
    const bool is_long = control >> 5U == kLongReference;
    const std::size_t step = control < kRunsEnd ? control + 2 : (is_long ? 3 : 2);
    if (step > packed.size()) return false;
    if (control < kRunsEnd) {
      std::memcpy(to + size, packed.data() + 1, step - 1);
      size += step - 1;
    } else {
      const std::size_t back = ((control & 0x1FU) << 8U | at(step - 1)) + 1;
      if (back > size) return false;
      // Copy byte by byte, because a reference may overlap its own output.
      for (std::size_t left = (control >> 5U) + (is_long ? at(1) : 0) + 2; left > 0; --left, ++size)
        to[size] = to[size - back];
    }
    packed.remove_prefix(step);
  }
  out.resize(size);
  return true;
}

}  // namespace ringhold::rdb
