#include "dataserver/scripts/tenant_time_limit.h"

#include <utility>

namespace ringhold {

bool TenantTimeLimit::begin_script(TenantId tenant, DatabaseSet own) {
  began_ = clock_.tick();
  std::erase_if(probations_, [this](const auto& one) { return began_ - one.second.began >= limit_; });
  const auto probation = probations_.find(tenant);
  if (probation != probations_.end() && probation->second.ended_scripts > limits::kTenantScriptEndsMax)
    return false;
  tenant_ = tenant;
  own_ = own;
  return true;
}

// Aborting more scripts does not extend a probation. Otherwise a tenant whose ordinary scripts take 200 ms
// would never leave it.
void TenantTimeLimit::end_script(bool was_ended) {
  const TenantId tenant = std::exchange(tenant_, kNoTenant);
  const MonoTime now = clock_.tick();
  if (now != began_) used_[tenant] += now - began_;
  if (was_ended) ++probations_.try_emplace(tenant, Probation{now}).first->second.ended_scripts;
}

bool TenantTimeLimit::is_overdue() const {
  if (!applies()) return false;
  const auto before = used_.find(tenant_);
  const auto used = clock_.tick() - began_ + (before != used_.end() ? before->second : MonoTime::duration());
  return used >= limit_ / (probations_.contains(tenant_) ? limits::kTenantProbationShare : 1);
}

bool TenantTimeLimit::must_end() const {
  return is_overdue() && ((waiting_ & own_) != waiting_ || probations_.contains(tenant_));
}

}  // namespace ringhold
