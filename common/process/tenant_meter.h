// TenantMeter: the clients and commands of one tenant at this process, and their limits. All loops share it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>

#include "common/base/ids.h"
#include "common/base/tenants.h"
#include "common/reactor/clock.h"

namespace ringhold {

class TenantMeter {
 public:
  // False if there are `clients_max` already; 0 is no limit.
  bool enter(std::uint64_t clients_max);
  void leave();

  // Books `count` commands, and returns when they may begin. Those who book first begin first. This is the
  // generic cell rate algorithm; a `rate` of 0 is no limit.
  MonoTime book(std::uint64_t count, std::uint64_t rate, MonoTime now);

  struct Stats {
    std::uint64_t clients = 0;
    std::uint64_t commands = 0;
    std::uint64_t delayed = 0;  // of the commands
    double commands_per_second = 0;
  };
  Stats stats(MonoTime now);

 private:
  void sample(MonoTime now);

  std::mutex mutex_;
  Stats stats_;
  std::uint64_t rate_ = 0;
  std::chrono::nanoseconds booked_until_{};  // since the clock's epoch
  MonoTime sampled_at_{};
  std::uint64_t sampled_commands_ = 0;
};

class TenantMeters {
 public:
  // Sessions keep the meter of a tenant that is dropped until they end.
  std::shared_ptr<TenantMeter> of(TenantId tenant);
  void keep_only(const TenantTable& tenants);

 private:
  std::mutex mutex_;
  std::map<TenantId, std::shared_ptr<TenantMeter>> meters_;
};

}  // namespace ringhold
