// TenantMeter: counts the clients and commands of one tenant in this process, and enforces their limits. All
// event loops share it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>

#include "common/base/ids.h"
#include "common/reactor/clock.h"
#include "common/tenants/tenants.h"

namespace ringhold {

class TenantMeter {
 public:
  // Counts a new client. Returns false if there are already `clients_max` clients. A `clients_max` of 0 means
  // no limit.
  bool enter(std::uint64_t clients_max);
  void leave();

  // Reserves capacity for `count` commands, and returns the time at which they may start. Reservations are
  // served in order, by the generic cell rate algorithm. A `rate` of 0 means no limit.
  MonoTime book(std::uint64_t count, std::uint64_t rate, MonoTime now);

  struct Stats {
    std::uint64_t clients = 0;
    std::uint64_t commands = 0;
    std::uint64_t delayed = 0;  // The number of commands that had to wait.
    double commands_per_second = 0;
  };
  Stats stats(MonoTime now);

 private:
  void sample(MonoTime now);

  std::mutex mutex_;
  Stats stats_;
  std::uint64_t rate_ = 0;
  // The time at which the reservations made so far end, measured from the clock's epoch.
  std::chrono::nanoseconds reserved_until_{};
  MonoTime sampled_at_{};
  std::uint64_t sampled_commands_ = 0;
};

class TenantMeters {
 public:
  // Returns the tenant's meter, and creates it if needed. It is shared because sessions keep the meter of a
  // dropped tenant until they end.
  std::shared_ptr<TenantMeter> of(TenantId tenant);
  void keep_only(const TenantTable& tenants);

 private:
  std::mutex mutex_;
  std::map<TenantId, std::shared_ptr<TenantMeter>> meters_;
};

}  // namespace ringhold
