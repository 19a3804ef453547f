#include "common/session/tenant_limits.h"

#include <algorithm>

#include "common/acl/limits.h"

namespace ringhold {

TenantLimits::TenantLimits(const SessionEnvironment& environment, const ClientState& client,
                           ReplyStream& replies)
    : clock_(environment.world.clock),
      client_(client),
      replies_(replies),
      meter_(environment.users.meters().of(client.tenant_id)),
      resume_timer_(environment.world.scheduler.make_timer([&replies] { replies.resume(); })) {
  admits_client();
}

TenantLimits::~TenantLimits() {
  if (is_admitted_) meter_->leave();
}

bool TenantLimits::admits_client() {
  if (!is_admitted_) is_admitted_ = meter_->enter(client_.tenant->settings.clients);
  return is_admitted_;
}

bool TenantLimits::begin_command(std::size_t bytes) {
  const MonoTime now = clock_.turn_time();
  const std::uint64_t rate = client_.tenant->settings.rate;
  if (reserved_commands_ == 0 || rate_at_reservation_ != rate) {
    // Reserve the tenant's rate for several commands at once, but not for more commands than have arrived, or
    // than the rate allows in a millisecond.
    const std::uint64_t step = std::min<std::uint64_t>(replies_.stream().input().size() / bytes, rate / 1000);
    reserved_commands_ =
        was_delayed_ ? std::clamp<std::uint64_t>(step, 1, limits::kTenantStepCommandsMax) : 1;
    rate_at_reservation_ = rate;
    reservation_starts_at_ = meter_->book(reserved_commands_, rate, now);
    was_delayed_ = reservation_starts_at_ > now;
  }
  if (reservation_starts_at_ > now) {
    resume_timer_->start(reservation_starts_at_ - now);
    return false;
  }
  --reserved_commands_;
  return true;
}

}  // namespace ringhold
