// The ID of a stream entry: a time in milliseconds, and a sequence number within that millisecond.
#pragma once

#include <compare>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>

namespace ringhold {

struct StreamId {
  std::uint64_t ms = 0;
  std::uint64_t number = 0;

  bool is_zero() const { return ms == 0 && number == 0; }
  auto operator<=>(const StreamId&) const = default;

  std::string text() const { return std::to_string(ms) + '-' + std::to_string(number); }
  // These functions return the adjacent ID, or nullopt at the end of the range.
  std::optional<StreamId> next() const {
    if (number < kMax) return StreamId{ms, number + 1};
    return ms < kMax ? std::optional(StreamId{ms + 1, 0}) : std::nullopt;
  }
  std::optional<StreamId> previous() const {
    if (number > 0) return StreamId{ms, number - 1};
    return ms > 0 ? std::optional(StreamId{ms - 1, kMax}) : std::nullopt;
  }

  static constexpr std::uint64_t kMax = std::numeric_limits<std::uint64_t>::max();
};

inline constexpr StreamId kLastStreamId{StreamId::kMax, StreamId::kMax};

}  // namespace ringhold
