// TenantTimeLimit: decides when a tenant's script has held up its neighbours for too long.
//
// A script must end once its tenant's scripts have run for the limit within one piece of LongWork, and a
// neighbour waits: a client outside the tenant, or the shard's own work. The tenant is then on probation for
// as long again. Its scripts get a small part of the time, whether or not a neighbour is seen to wait, since
// one may be behind them on the same link. After a few more have been ended, the rest are refused.
//
// Owned by the LongWork.
#pragma once

#include <chrono>
#include <map>

#include "common/base/database.h"
#include "common/base/limits.h"
#include "common/reactor/clock.h"

namespace ringhold {

class TenantTimeLimit {
 public:
  explicit TenantTimeLimit(const Clock& clock) : clock_(clock) {}

  // 0: there is none.
  std::chrono::milliseconds limit() const { return limit_; }
  void set_limit(std::chrono::milliseconds limit) { limit_ = limit; }

  void begin_work() {
    waiting_ = {};
    used_.clear();
  }
  // Commands for these databases wait for the present work. The shard's own work counts as all of them.
  void record_waiting(DatabaseSet databases) { waiting_.add(databases); }

  // False if the tenant's scripts are refused for now. `own`: its databases.
  bool begin_script(TenantId tenant, DatabaseSet own);
  // `was_ended`: because of must_end().
  void end_script(bool was_ended);

  // Whether a tenant's script is running, and there is a limit. The others are false otherwise.
  bool applies() const { return tenant_ != kNoTenant && limit_.count() != 0; }
  bool is_neighbour(Database database) const { return applies() && !own_.has(database); }
  // Whether the script's time is used up, whoever waits.
  bool is_overdue() const;
  bool must_end() const;

 private:
  struct Probation {
    MonoTime began{};
    int ended_scripts = 0;
  };

  const Clock& clock_;
  std::chrono::milliseconds limit_ = limits::kTenantScriptTime;
  DatabaseSet waiting_;
  std::map<TenantId, MonoTime::duration> used_;  // by scripts that have ended, in the present work
  std::map<TenantId, Probation> probations_;
  // These describe the script that is running.
  TenantId tenant_ = kNoTenant;
  DatabaseSet own_;
  MonoTime began_{};
};

}  // namespace ringhold
