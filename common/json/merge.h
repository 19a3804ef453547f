// JSON Merge Patch (RFC 7396) on canonical text.
#pragma once

#include <string>
#include <string_view>

#include "common/json/splices.h"

namespace ringhold::json {

// Returns the result of applying `patch` to `value`. An empty `value` stands for a missing value.
std::string merged(std::string_view value, std::string_view patch, Budget& budget);

// Merges the patch into each of the values, innermost first, and adds the resulting text replacements to
// `splices`. If the document would exceed its size limit, the function stops early. The replacements that it
// has added then exceed the limit too, so the caller notices.
void merge_into(std::string_view document, Matches values, std::string_view patch, Splices& splices,
                Budget& budget);

}  // namespace ringhold::json
