#include "common/cli/server_flags.h"

#include <fmt/format.h>

#include "common/reactor/limits.h"

namespace ringhold {

namespace {

constexpr std::uint32_t kConnectionsLimitMax =
    1000000;  // more descriptors than Linux gives a process by default

}  // namespace

std::uint32_t connections_max_of(const ServerFlags& flags, std::uint64_t buffer_bytes) {
  return flags.connections_max != 0 ? flags.connections_max : limits::default_connections_max(buffer_bytes);
}

void declare(CommandLine& line, ServerFlags& flags) {
  line.address("addr", flags.addr, "HOST:PORT to listen on; port 0 picks a free one");
  line.address("advertise", flags.advertise,
               "HOST:PORT under which others reach this process (default: --addr)");
  line.address("health-addr", flags.health_addr,
               "HOST:PORT for HTTPS without a client certificate, with only /healthz, /readyz and /metrics");
  line.text("cert", flags.tls.cert_file, "Certificate of this server, PEM");
  line.text("key", flags.tls.key_file, "Its private key, PEM");
  line.text("ca", flags.tls.ca_file,
            "Certificates of the CA that peers and clients are verified against, PEM");
  line.choice("client-auth", flags.tls.client_auth,
              {{"required", ClientAuth::kRequired}, {"optional", ClientAuth::kOptional}},
              "Whether clients must show a certificate; without one they have to AUTH");
  line.text("password-file", flags.password_file,
            "A file with one user:role:password per line, for AUTH; it needs mode 0600 or 0640, and is "
            "reloaded when it changes",
            IfEmpty::kWarn);
  line.text("acl-file", flags.acl_file,
            "A file with the users of the whole cluster, in the format of Redis's aclfile; it is reloaded "
            "when it changes");
  line.number("connections-max", flags.connections_max, {1, kConnectionsLimitMax},
              "The maximum number of connections (default: 20000, or fewer if --buffer-memory is small)");
  line.number("connections-per-address-max", flags.connections_per_address_max, {1, kConnectionsLimitMax},
              "The maximum number of connections from one IP address");
  line.size("buffer-memory", flags.buffer_memory,
            "The memory limit for all clients' buffers together (default: 2gb, or less if the cgroup has a "
            "memory limit)");
  line.duration("deadline", flags.deadline, "How long a command may wait for another server");
}

Result<void> check(const ServerFlags& flags) {
  if (flags.addr.is_wildcard() && !flags.advertise) {
    return Error{fmt::format(
        "--addr {} is a wildcard address, to which others cannot connect: add --advertise HOST:PORT",
        flags.addr.text())};
  }
  if (flags.advertise && (flags.advertise->is_wildcard() || flags.advertise->port == 0)) {
    return Error{
        fmt::format("--advertise {} is not an address that others can connect to", flags.advertise->text())};
  }
  if (flags.buffer_memory && *flags.buffer_memory < limits::kBufferBytesMin)
    return Error{"--buffer-memory must be at least 1mb"};
  return {};
}

}  // namespace ringhold
