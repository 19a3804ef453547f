#include "tests/sim/traffic/stamper.h"

namespace ringhold::sim {

void Stamper::act() {
  if (!has_value_) {
    return run_errand({{"SET", name(), value_}}, {.bytes = value_.size()}, [this](const Replies& replies) {
      has_value_ = !replies.front().is_error();
      rest();
    });
  }
  const std::uint64_t sequence = writes_++ % options_.writes_per_session + 1;
  if (sequence == 1) session_ = rng().next() | 1U;
  const Command stamp = {"CLIENT",
                         "STAMP",
                         std::to_string(session_),
                         std::to_string(sequence),
                         "1",
                         std::to_string(loop().wall_ms() + options_.stamp_time_ms)};
  run_errand({stamp, {"GETEX", name(), "PERSIST"}}, {.bytes = value_.size(), .is_judged = false},
             [this](const Replies& replies) {
               if (!replies.back().is_error() && replies.back().text != value_)
                 stage().referee.complain(name() + " got another value than it has written");
               rest(1, options_.think_us_max);
             });
}

}  // namespace ringhold::sim
