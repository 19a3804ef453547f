// ShrunkKnobs: for one run, makes some limits (limits::Knob) so small that little data meets them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "common/base/limits.h"

namespace ringhold::sim {

class ShrunkKnobs {
 public:
  // `has_large_values`: the limits that bound memory are all small, and pieces stay large enough to carry
  // such values within a run.
  ShrunkKnobs(std::uint64_t seed, bool has_large_values);
  ~ShrunkKnobs();
  ShrunkKnobs(const ShrunkKnobs&) = delete;
  ShrunkKnobs& operator=(const ShrunkKnobs&) = delete;

  // Names and values.
  const std::string& text() const { return text_; }

 private:
  std::vector<std::pair<limits::Knob*, std::size_t>> usual_;
  std::string text_;
};

}  // namespace ringhold::sim
