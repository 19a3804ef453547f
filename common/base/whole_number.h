// Parses whole numbers as spreadsheets and converters write them.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace ringhold {

// Parses "3", and also "3.0" and "1e2", with the precision of a double. Returns nullopt for a fraction, a
// negative number, and a number from 2^53 on.
std::optional<std::uint64_t> parse_whole_number(std::string_view text);

}  // namespace ringhold
