// Administrator: now and then tells one server or proxy to do something that must change no reply: take a
// snapshot, hand over its leadership, keep values in other encodings, send key events.
#pragma once

#include <string>
#include <vector>

#include "tests/sim/load/talker.h"

namespace ringhold::sim {

class Administrator final : public Talker {
 public:
  // `successors`: the replicas to which it may hand the leadership; empty at a proxy or a cache.
  Administrator(SimLoop& loop, const Address& front, std::vector<Address> successors, bool may_disturb);

  // From now on it only lifts --max-memory, so that all slots find room.
  void lift_memory_limit() { lifts_limit_ = true; }

 private:
  void go_on() override;
  Command draw_command();

  std::vector<Address> successors_;
  bool may_disturb_;
  std::int64_t pause_us_max_;  // where it is short, commands that disturb clients are as much rarer
  bool lifts_limit_ = false;
};

}  // namespace ringhold::sim
