// Compares canonical JSON values. The order of an object's members is ignored.
#pragma once

#include <compare>
#include <cstdint>
#include <string_view>

#include "common/json/budget.h"

namespace ringhold::json {

// Says whether 1 equals 1.0. Redis compares by value in a filter, and by text in JSON.ARRINDEX.
enum class Numbers : std::uint8_t { kByValue, kByText };

bool are_equal(std::string_view one, std::string_view other, Numbers numbers, Budget& budget);
// Orders two numbers, two strings (bytewise) or two booleans. Any other pair is unordered.
std::partial_ordering order_of(std::string_view one, std::string_view other);

// Returns a hash that is the same for any two values that are equal under Numbers::kByValue.
std::uint64_t digest_of(std::string_view value);

}  // namespace ringhold::json
