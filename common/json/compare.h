// Compares canonical values. The order of an object's members never counts.
#pragma once

#include <compare>
#include <cstdint>
#include <string_view>

#include "common/json/budget.h"

namespace ringhold::json {

// Whether 1 equals 1.0. In Redis it does in a filter, and not for JSON.ARRINDEX.
enum class Numbers : std::uint8_t { kByValue, kByText };

bool are_equal(std::string_view one, std::string_view other, Numbers numbers, Budget& budget);
// Two numbers, two strings (by their bytes) or two booleans have an order. Anything else is unordered.
std::partial_ordering order_of(std::string_view one, std::string_view other);

// The same for values that are equal by Numbers::kByValue.
std::uint64_t digest_of(std::string_view value);

}  // namespace ringhold::json
