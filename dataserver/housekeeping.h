// Housekeeping: a data server's periodic work: expiring and evicting keys, freeing dropped values, starting
// backups, taking samples for rates. It is done in bounded slices, and all of it in the same loop turn where
// possible.
#pragma once

#include <cstdint>
#include <memory>

#include "common/reactor/scheduler.h"
#include "dataserver/node.h"

namespace ringhold {

class Housekeeping {
 public:
  explicit Housekeeping(Node& node);
  void start();

 private:
  void tick();
  void note_load();
  void expire();
  bool frees_gently() const;
  void free_memory();
  void back_up();

  Node& node_;
  std::uint64_t work_seen_ = 0;  // by note_load
  std::unique_ptr<Timer> tick_timer_;
  // Runs while there is more than one slice to do.
  std::unique_ptr<Timer> expiry_timer_;
  std::unique_ptr<Timer> free_timer_;
  std::unique_ptr<Timer> backup_timer_;
};

}  // namespace ringhold
