#include "dataserver/migration/step_size.h"

#include <algorithm>

#include "dataserver/migration/limits.h"

namespace ringhold {

void StepSize::record(std::size_t bytes, std::chrono::microseconds took, bool is_behind) {
  const auto times = limits::kMoveStepTimeMax / std::max(took, std::chrono::microseconds(1));
  if (took <= limits::kFencePatience / 2)
    fast_step_bytes_ =
        std::max(fast_step_bytes_, bytes * std::max<std::size_t>(static_cast<std::size_t>(times), 1));
  fastest_round_trip_ = std::min(fastest_round_trip_, took);
  const auto usual = static_cast<std::size_t>(fastest_round_trip_ / limits::kMovePieceTime);
  if (took - fastest_round_trip_ > limits::kMoveStepTimeMax) {
    pieces_ /= 2;
  } else if (took - fastest_round_trip_ <= limits::kMoveStepTimeMax / 2) {
    pieces_ = is_behind ? 2 * pieces_ : std::max(pieces_, std::min(2 * pieces_, usual));
  }
  pieces_ = std::clamp<std::size_t>(pieces_, 1, limits::kMoveStepPiecesMax);
}

std::size_t StepSize::fast_step_bytes() const {
  return std::max(fast_step_bytes_, limits::move_piece_bytes);
}

}  // namespace ringhold
