// StepBudget: counts what a script does, so that none keeps its server from everything else.
//
// Lua counts its own instructions. A function in C++ that may take long on a short input, or whose work grows
// with an input that is there already, spends a step for about every hundred nanoseconds of its own.
#pragma once

#include <cstdint>

namespace ringhold::lua {

// Thrown by StepBudget::spend where the script has to end. A function that Lua calls must not let it through:
// see ending().
struct ScriptEnded {};

class StepBudget {
 public:
  virtual ~StepBudget() = default;

  // May not return for long: others have their turn meanwhile. Throws ScriptEnded.
  void spend(std::uint64_t steps) {
    if (steps < left_) {
      left_ -= steps;
    } else {
      left_ = 0;
      run_out();
    }
  }
  // After work whose steps nobody has counted. Otherwise like spend().
  void look_at_clock() {
    if (is_time_up()) run_out();
  }
  // Before something that must happen only once, or that may differ in a second run, such as drawing a random
  // number. Throws ScriptEnded unless ScriptHost::is_final_run() is true.
  virtual void require_final_run() {}

 protected:
  void refill(std::uint64_t steps) { left_ = steps; }

 private:
  // Refills it, or throws.
  virtual void run_out() = 0;
  virtual bool is_time_up() const { return false; }

  std::uint64_t left_ = 0;
};

}  // namespace ringhold::lua
