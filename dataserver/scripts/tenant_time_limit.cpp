#include "dataserver/scripts/tenant_time_limit.h"

#include <utility>

namespace ringhold {

bool TenantTimeLimit::begin_script(TenantId tenant, DatabaseSet own) {
  script_started_at_ = clock_.tick();
  std::erase_if(probations_,
                [this](const auto& one) { return script_started_at_ - one.second.began >= limit_; });
  const auto probation = probations_.find(tenant);
  if (probation != probations_.end() && probation->second.ended_scripts > limits::kTenantScriptEndsMax)
    return false;
  tenant_ = tenant;
  tenant_databases_ = own;
  return true;
}

// Aborting more scripts does not extend the period in which the tenant has a reduced time limit (its
// probation). Otherwise a tenant whose ordinary scripts take 200 ms would keep the reduced limit forever.
void TenantTimeLimit::end_script(bool was_ended) {
  const TenantId tenant = std::exchange(tenant_, kNoTenant);
  const MonoTime now = clock_.tick();
  if (now != script_started_at_) time_used_[tenant] += now - script_started_at_;
  if (was_ended) ++probations_.try_emplace(tenant, Probation{now}).first->second.ended_scripts;
}

bool TenantTimeLimit::is_overdue() const {
  if (!applies()) return false;
  const auto before = time_used_.find(tenant_);
  const auto used = clock_.tick() - script_started_at_ +
                    (before != time_used_.end() ? before->second : MonoTime::duration());
  return used >= limit_ / (probations_.contains(tenant_) ? limits::kTenantProbationShare : 1);
}

bool TenantTimeLimit::must_end() const {
  return is_overdue() &&
         ((waiting_databases_ & tenant_databases_) != waiting_databases_ || probations_.contains(tenant_));
}

}  // namespace ringhold
