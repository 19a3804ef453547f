// ReadGate decides whether a leader can serve the reads of one connection now.
//
// While the leader's lease is valid, reads are served immediately. Without a valid lease, the connection
// waits while the leader confirms its leadership with a majority. One confirmation covers all input received
// so far. Later reads need a new confirmation, because there may be another leader by then. Each session owns
// one gate.
#pragma once

#include <cstdint>
#include <functional>
#include <utility>

#include "common/base/guard.h"
#include "common/reactor/scheduler.h"
#include "dataserver/shard/local_shard.h"

namespace ringhold {

class ReadGate {
 public:
  // `reopened` is called, in a later callback, when open() should be called again.
  ReadGate(Scheduler& scheduler, std::function<void()> reopened)
      : scheduler_(scheduler), reopened_(std::move(reopened)) {}

  // Returns true if the read at byte `position` of this connection's input can be served. `received` is the
  // number of input bytes that have arrived so far. Precondition: `fresh_now` was read from the clock after
  // those bytes arrived.
  bool open(LocalShard& shard, MonoTime fresh_now, std::uint64_t position, std::uint64_t received) {
    if (position < granted_ || shard.may_read(fresh_now)) return true;
    if (std::exchange(asking_, true)) return false;
    // The callback may run immediately, so it defers `reopened_` until the caller has finished.
    shard.confirm_reads([this, received, life = guard_.watch()](bool may) {
      if (life.expired()) return;
      if (may) granted_ = received;
      scheduler_.defer([this, life] {
        if (life.expired()) return;
        asking_ = false;
        reopened_();
      });
    });
    return false;
  }

 private:
  Scheduler& scheduler_;
  std::function<void()> reopened_;
  std::uint64_t granted_ = 0;  // Reads before this input position are allowed.
  bool asking_ = false;
  Guard guard_;
};

}  // namespace ringhold
