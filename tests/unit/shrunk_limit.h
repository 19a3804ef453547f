// Gives a limit a smaller value for the life of this object, so that a test meets it with little data.
#pragma once

#include <utility>

#include "common/base/limits.h"

namespace ringhold::testing {

class ShrunkLimit {
 public:
  ShrunkLimit(limits::Knob& knob, std::size_t value) : knob_(knob), usual_(std::exchange(knob, value)) {}
  ~ShrunkLimit() { knob_ = usual_; }
  ShrunkLimit(const ShrunkLimit&) = delete;
  ShrunkLimit& operator=(const ShrunkLimit&) = delete;

 private:
  limits::Knob& knob_;
  std::size_t usual_;
};

}  // namespace ringhold::testing
