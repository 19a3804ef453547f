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
      timer_(environment.world.scheduler.make_timer([&replies] { replies.resume(); })) {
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
  if (booked_ == 0 || booked_rate_ != rate) {
    // Book at most the commands that have arrived, and at most those that the rate allows in a millisecond.
    const std::uint64_t step = std::min<std::uint64_t>(replies_.stream().input().size() / bytes, rate / 1000);
    booked_ = was_delayed_ ? std::clamp<std::uint64_t>(step, 1, limits::kTenantStepCommandsMax) : 1;
    booked_rate_ = rate;
    booked_for_ = meter_->book(booked_, rate, now);
    was_delayed_ = booked_for_ > now;
  }
  if (booked_for_ > now) {
    timer_->start(booked_for_ - now);
    return false;
  }
  --booked_;
  return true;
}

}  // namespace ringhold
