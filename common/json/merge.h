// JSON Merge Patch (RFC 7396) on canonical text.
#pragma once

#include <string>
#include <string_view>

#include "common/json/splices.h"

namespace ringhold::json {

// What the patch makes of a value. An empty `value` stands for none.
std::string merged(std::string_view value, std::string_view patch, Budget& budget);

// Merges the patch into each of the values, into inner ones first. It stops early where the document would
// pass its limit, and then leaves splices that do so, too.
void merge_into(std::string_view document, Matches values, std::string_view patch, Splices& splices,
                Budget& budget);

}  // namespace ringhold::json
