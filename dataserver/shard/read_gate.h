// ReadGate: decides whether reads from one connection can be served now by a leader.
//
// The leader's lease allows it at no cost. Without a valid lease, a majority is asked once for everything
// that has been received so far, and the connection waits; later reads need another confirmation, because
// there may be another leader by then. Owned by the connection's session.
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

  // Whether a read can be served that is at byte `position` of this connection's input, of which `received`
  // bytes have arrived. Precondition: `fresh_now` was read from the clock after that.
  bool open(LocalShard& shard, MonoTime fresh_now, std::uint64_t position, std::uint64_t received) {
    if (position < granted_ || shard.may_read(fresh_now)) return true;
    if (std::exchange(asking_, true)) return false;
    // Not during this call: the caller is not finished.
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
  std::uint64_t granted_ = 0;  // reads before this byte are allowed
  bool asking_ = false;
  Guard guard_;
};

}  // namespace ringhold
