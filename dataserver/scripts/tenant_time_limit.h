// TenantTimeLimit decides when a tenant's script has delayed its neighbours for too long. A neighbour is a
// client outside the tenant, or the shard's own work.
//
// A script must end when its tenant's scripts have used up the time limit within one piece of LongWork, and a
// neighbour is waiting. The tenant is then on probation for a period as long as the limit. During probation,
// its scripts get only a fraction of the limit, even if no neighbour is known to wait, because a neighbour's
// command may be queued behind them on the same link. After a few more scripts have been ended, the tenant's
// scripts are refused for the rest of the probation.
//
// LongWork owns the only instance.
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

  // A limit of 0 means that there is no limit.
  std::chrono::milliseconds limit() const { return limit_; }
  void set_limit(std::chrono::milliseconds limit) { limit_ = limit; }

  void begin_work() {
    waiting_databases_ = {};
    time_used_.clear();
  }
  // Records that commands on these databases wait for the current work. If the shard's own work waits, the
  // caller passes all databases.
  void record_waiting(DatabaseSet databases) { waiting_databases_.add(databases); }

  // Returns false if the tenant's scripts are currently refused. `own` is the set of the tenant's databases.
  bool begin_script(TenantId tenant, DatabaseSet own);
  // `was_ended` is true if the script was aborted because of must_end().
  void end_script(bool was_ended);

  // Returns true if a tenant's script is running and there is a limit. Otherwise the three functions below
  // return false.
  bool applies() const { return tenant_ != kNoTenant && limit_.count() != 0; }
  bool is_neighbour(Database database) const { return applies() && !tenant_databases_.has(database); }
  // Returns true if the script has used up its time, whether or not any other client is waiting.
  bool is_overdue() const;
  bool must_end() const;

 private:
  struct Probation {
    MonoTime began{};
    int ended_scripts = 0;
  };

  const Clock& clock_;
  std::chrono::milliseconds limit_ = limits::kTenantScriptTime;
  DatabaseSet waiting_databases_;
  // The time that each tenant's finished scripts have used since begin_work().
  std::map<TenantId, MonoTime::duration> time_used_;
  std::map<TenantId, Probation> probations_;
  // These three fields describe the running script.
  TenantId tenant_ = kNoTenant;
  DatabaseSet tenant_databases_;
  MonoTime script_started_at_{};
};

}  // namespace ringhold
