// This function is separate from stream_options.cpp, because that file is part of the client library, which
// must not depend on xxhash.
#include "common/base/checksum.h"
#include "common/command/stream_options.h"

namespace ringhold {

std::string automatic_name(std::span<const std::string_view> fields) {
  std::string name;
  for (const std::uint64_t seed : {1U, 2U}) {
    std::uint64_t sum = 0;
    for (std::size_t i = 0; i + 1 < fields.size(); i += 2)
      sum += checksum(fields[i + 1], checksum(fields[i], seed));
    for (unsigned shift = 0; shift < 64; shift += 8) name += static_cast<char>(sum >> shift);
  }
  return name;
}

}  // namespace ringhold
