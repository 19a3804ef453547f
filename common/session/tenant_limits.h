// TenantLimits: charges one client and its commands to its tenant, and makes the client wait while the tenant
// exceeds its rate limit. The client's RequestRunner owns it for as long as the client belongs to that
// tenant.
#pragma once

#include <cstdint>
#include <memory>

#include "common/process/tenant_meter.h"
#include "common/session/reply_stream.h"
#include "common/session/session_environment.h"

namespace ringhold {

class TenantLimits {
 public:
  TenantLimits(const SessionEnvironment& environment, const ClientState& client, ReplyStream& replies);
  ~TenantLimits();
  TenantLimits(const TenantLimits&) = delete;
  TenantLimits& operator=(const TenantLimits&) = delete;

  // Returns false while the tenant has too many other clients.
  bool admits_client();
  // If the command may begin now, counts it and returns true. Otherwise returns false, and resumes the
  // session when the command may begin. `bytes` is the command's size in the input.
  bool begin_command(std::size_t bytes);

 private:
  const Clock& clock_;
  const ClientState& client_;
  ReplyStream& replies_;
  // Counts the clients and the command rate of the tenant. All of the tenant's clients share it.
  std::shared_ptr<TenantMeter> meter_;
  std::unique_ptr<Timer> resume_timer_;
  // True if the client counts towards the tenant's limit on clients.
  bool is_admitted_ = false;
  // True if the rate limit has delayed the client's last command.
  bool was_delayed_ = false;
  std::uint64_t reserved_commands_ =
      0;  // The number of commands that may begin from reservation_starts_at_ on.
  // The tenant's rate limit when `reserved_commands_` were reserved. A different limit needs a new
  // reservation.
  std::uint64_t rate_at_reservation_ = 0;
  MonoTime reservation_starts_at_{};
};

}  // namespace ringhold
