// KeySample: the latest uses of keys by clients of this loop, one of limits::kKeySampleEvery on average, for
// BUSYKEYS. A key that is used much is in it often.
//
// One per loop, owned by the data server or by a proxy's worker. A proxy merges copies of its workers' uses.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/database.h"
#include "common/base/limits.h"
#include "common/reactor/clock.h"

namespace ringhold {

class KeySample {
 public:
  struct Use {
    std::string key;  // at most limits::kKeySampleKeyBytesMax, and then "..."
    Database database;
    MonoTime at{};
    TenantId tenant = kNoTenant;
  };

  // Called on the hot path, for every command: whether record() is to be called for it.
  bool is_due() { return --commands_left_ == 0; }
  // One of the command's keys, whose positions in `args` are given; the next use is due some commands later.
  void record(std::span<const std::string_view> args, std::span<const std::uint32_t> keys, Database database,
              MonoTime now, TenantId tenant = kNoTenant);
  // The command had no keys: the next one is due.
  void pass() { commands_left_ = 1; }

  // In no particular order.
  const std::vector<Use>& uses() const { return uses_; }

 private:
  std::uint32_t draw(std::uint32_t below);

  std::vector<Use> uses_;
  std::size_t next_ = 0;  // the oldest, once there are limits::kKeySampleUses
  std::uint32_t commands_left_ = limits::kKeySampleEvery;
  // Its own generator: which commands are sampled must not change what the process does.
  std::uint64_t state_ = 0x9e3779b97f4a7c15;
};

struct BusyKey {
  std::string name;
  Database database;
  std::size_t uses = 0;
};
// Most used first; equal ones by name.
std::vector<BusyKey> busiest_keys(std::span<const KeySample::Use> uses);

}  // namespace ringhold
