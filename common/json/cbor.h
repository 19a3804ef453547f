// Converts CBOR (RFC 8949) to JSON text. Redis 8.8 saves documents as CBOR, and packs arrays of numbers as in
// RFC 8746.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/result.h"

namespace ringhold::json {

// Says how packed 16-bit and 32-bit floats are converted. kShortened prints fewer digits, which changes their
// values. It is used only for logs below kLevelOfJsonFilters.
enum class PackedFloats : std::uint8_t { kExact, kShortened };

// Converts CBOR to JSON text. The result is not validated yet, so pass it to Canonical::of().
Result<std::string> text_of_cbor(std::string_view cbor, PackedFloats floats = PackedFloats::kExact);

}  // namespace ringhold::json
