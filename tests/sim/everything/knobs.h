// ShrunkKnobs: for one run, makes some limits (limits::Knob) so small that little data meets them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/limits.h"
#include "tests/sim/world/random.h"

namespace ringhold::sim {

enum class Bounds : std::uint8_t {
  kCount,
  kPiece,   // the size of the pieces in which a large value is handled
  kMemory,  // what a server needs beside its keys
};

struct KnobRow {
  std::string_view name;
  limits::Knob& knob;
  std::size_t least;  // it is drawn from this to four times as much
  Bounds bounds = Bounds::kCount;
};

class ShrunkKnobs {
 public:
  // `has_large_values`: the limits that bound memory are all small, and pieces stay large enough to carry
  // such values within a run.
  ShrunkKnobs(std::uint64_t seed, bool has_large_values);
  // Most of these, or `all`, in place of those of the scenario `everything`.
  ShrunkKnobs(std::uint64_t seed, std::span<const KnobRow> rows, bool all = false);
  ~ShrunkKnobs();
  ShrunkKnobs(const ShrunkKnobs&) = delete;
  ShrunkKnobs& operator=(const ShrunkKnobs&) = delete;

  // Names and values.
  const std::string& text() const { return text_; }

 private:
  void shrink(const KnobRow& row, SimRng& rng);

  std::vector<std::pair<limits::Knob*, std::size_t>> usual_;
  std::string text_;
};

}  // namespace ringhold::sim
