// How ZUNION and ZINTER combine the scores of a member.
#pragma once

#include <cstdint>

namespace ringhold::zsets {

enum class Aggregate : std::uint8_t { kSum, kMin, kMax, kCount };  // With kCount, every score counts as 1.

}  // namespace ringhold::zsets
