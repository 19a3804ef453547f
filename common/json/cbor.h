// Converts CBOR (RFC 8949) to JSON text. Redis 8.8 saves its documents so, with arrays of numbers packed as
// in RFC 8746.
#pragma once

#include <string>
#include <string_view>

#include "common/base/result.h"

namespace ringhold::json {

// The text still has to pass Canonical::of.
Result<std::string> text_of_cbor(std::string_view cbor);

}  // namespace ringhold::json
