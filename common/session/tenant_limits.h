// TenantLimits: counts one client and its commands for its tenant, and makes it wait while the tenant is
// above its rate. The client's RequestRunner has one for as long as the client belongs to that tenant.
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

  // False while the tenant has too many other clients.
  bool admits_client();
  // Counts a command that begins now; or returns false, and resumes the session when it may begin. `bytes` is
  // the command's size in the input.
  bool begin_command(std::size_t bytes);

 private:
  const Clock& clock_;
  const ClientState& client_;
  ReplyStream& replies_;
  std::shared_ptr<TenantMeter> meter_;
  std::unique_ptr<Timer> timer_;
  bool is_admitted_ = false;
  bool was_delayed_ = false;
  std::uint64_t booked_ = 0;  // commands that may begin from booked_for_ on
  std::uint64_t booked_rate_ = 0;
  MonoTime booked_for_{};
};

}  // namespace ringhold
