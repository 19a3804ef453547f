#include "common/process/tenant_meter.h"

#include <algorithm>
#include <utility>

#include "common/acl/limits.h"

namespace ringhold {

bool TenantMeter::enter(std::uint64_t clients_max) {
  const std::lock_guard lock(mutex_);
  if (clients_max != 0 && stats_.clients >= clients_max) return false;
  ++stats_.clients;
  return true;
}

void TenantMeter::leave() {
  const std::lock_guard lock(mutex_);
  --stats_.clients;
}

MonoTime TenantMeter::book(std::uint64_t count, std::uint64_t rate, MonoTime now) {
  using std::chrono::nanoseconds;
  const std::lock_guard lock(mutex_);
  sample(now);
  stats_.commands += count;
  const nanoseconds present = now - MonoTime();
  if (std::exchange(rate_, rate) != rate || reserved_until_ < present) reserved_until_ = present;
  if (rate == 0) return now;
  const nanoseconds wait = reserved_until_ - present - limits::kTenantBurst;
  reserved_until_ += nanoseconds(count * std::nano::den / rate);
  if (wait.count() <= 0) return now;
  stats_.delayed += count;
  return now + std::chrono::ceil<std::chrono::microseconds>(wait);
}

void TenantMeter::sample(MonoTime now) {
  const std::chrono::duration<double> elapsed = now - sampled_at_;
  if (elapsed.count() < 1) return;
  stats_.commands_per_second = static_cast<double>(stats_.commands - sampled_commands_) / elapsed.count();
  sampled_commands_ = stats_.commands;
  sampled_at_ = now;
}

TenantMeter::Stats TenantMeter::stats(MonoTime now) {
  const std::lock_guard lock(mutex_);
  sample(now);
  return stats_;
}

std::shared_ptr<TenantMeter> TenantMeters::of(TenantId tenant) {
  const std::lock_guard lock(mutex_);
  std::shared_ptr<TenantMeter>& meter = meters_[tenant];
  if (meter == nullptr) meter = std::make_shared<TenantMeter>();
  return meter;
}

// Drops the meters of tenants that are not in `tenants`. A meter that is in use is kept, because another
// event loop may already have a newer table that lists its tenant.
void TenantMeters::keep_only(const TenantTable& tenants) {
  const std::lock_guard lock(mutex_);
  std::erase_if(meters_, [&](const auto& one) {
    return one.second.use_count() == 1 && tenants.find(one.first) == nullptr;
  });
}

}  // namespace ringhold
