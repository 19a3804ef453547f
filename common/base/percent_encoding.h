// Decodes the percent-encoding of URLs (RFC 3986).
#pragma once

#include <string>
#include <string_view>

#include "common/base/result.h"

namespace ringhold {

// %XX becomes the byte; everything else stays as it is ('+' too). Any byte may come out, NUL included. An
// error quotes the malformed escape.
Result<std::string> percent_decoded(std::string_view text);

}  // namespace ringhold
