// Converts CBOR (RFC 8949) to JSON text. Redis 8.8 saves its documents so, with arrays of numbers packed as
// in RFC 8746.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/result.h"

namespace ringhold::json {

// What becomes of the packed floats of 16 and 32 bits. kShortened changes their values, and is only for logs
// below kLevelOfJsonFilters.
enum class PackedFloats : std::uint8_t { kExact, kShortened };

// The text still has to pass Canonical::of.
Result<std::string> text_of_cbor(std::string_view cbor, PackedFloats floats = PackedFloats::kExact);

}  // namespace ringhold::json
