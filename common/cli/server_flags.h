// The flags that data server and proxy have in common.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/limits.h"
#include "common/base/result.h"
#include "common/cli/command_line.h"
#include "common/reactor/address.h"
#include "common/tls/tls_context.h"

namespace ringhold {

struct ServerFlags {
  Address addr{"127.0.0.1", 9443};
  std::optional<Address> advertise;
  std::optional<Address> health_addr;
  TlsOptions tls{"certs/server.crt", "certs/server.key", "certs/ca.crt", ClientAuth::kRequired};
  std::string acl_file;
  std::string password_file;
  std::uint32_t connections_max = 0;  // 0: not given
  std::uint32_t connections_per_address_max = limits::kConnectionsPerAddressMax;
  std::optional<std::uint64_t> buffer_memory;
  std::chrono::milliseconds deadline{2000};
};

std::uint32_t connections_max_of(const ServerFlags& flags, std::uint64_t buffer_bytes);

void declare(CommandLine& line, ServerFlags& flags);
// The options that declare() adds, for a row of OptionUse.
inline constexpr std::string_view kServerFlagNames =
    "addr advertise health-addr cert key ca client-auth password-file acl-file connections-max "
    "connections-per-address-max buffer-memory deadline";

// Checks combinations of flags. Errors are usage errors.
Result<void> check(const ServerFlags& flags);

}  // namespace ringhold
