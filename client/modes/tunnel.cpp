#include "client/modes/tunnel.h"

#include <fmt/format.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <system_error>
#include <thread>
#include <vector>

#include "client/modes/session.h"
#include "client/modes/tunnel_relay.h"
#include "common/base/limits.h"
#include "common/resp/error_kinds.h"

namespace ringhold::client {

Tunnel::Tunnel(const ClientOptions& options, Policy policy)
    : options_(options),
      policy_(std::move(policy)),
      tls_({.files = {.cert_file = options.cert_file,
                      .key_file = options.key_file,
                      .ca_file = options.ca_file},
            .check = [this](const TlsContext& context) { return check_role(context); },
            .warn = [](const std::string& text) { report(Error{"warning: " + text}); }}) {}

Result<void> Tunnel::check_role(const TlsContext& context) const {
  if (policy_.protocol != Protocol::kRedis || context.role() <= Role::kClient) return {};
  return Error{
      fmt::format("{} has the role {}; a tunnel lends its certificate to other programs, so give it one "
                  "with the role client",
                  options_.cert_file, role_name(context.role()))};
}

// This sends a command, because in TLS 1.3 only a reply shows that the server has accepted the certificate.
Result<void> Tunnel::check_server() const {
  ConnectionOptions options = connection_options();
  options.database = options_.database;
  const auto connection = Connection::open(tls_.context(), options);
  if (!connection) return connection.error();
  const auto reply = (*connection)->call(std::vector<std::string>{"PING"});
  if (!reply) return reply.error();
  if (!has_code(*reply, "NOAUTH")) return {};
  return Error{options_.address.text() + ": the server wants a password: give --user, or --password-file"};
}

Result<void> Tunnel::listen() {
  stop_event_ = Descriptor(::eventfd(0, EFD_CLOEXEC));
  if (stop_event_.get() < 0) return Error{fmt::format("cannot open a descriptor: {}", std::strerror(errno))};
  const TunnelOptions& local = *options_.tunnel;
  return local.port ? listener_.listen_on_loopback(*local.port) : listener_.listen_at_path(local.socket);
}

void Tunnel::serve_until(int end) {
  std::array<pollfd, 2> polled{{{listener_.socket(), POLLIN, 0}, {end, POLLIN, 0}}};
  while (::poll(polled.data(), polled.size(), -1) <= 0 || polled[1].revents == 0) accept();
  drain();
  is_stopping_ = true;
  ::eventfd_write(stop_event_.get(), 1);
}

// Lets the open connections finish. Waiting connections are accepted first, because a program may have
// connected, written and exited before its connection was accepted.
void Tunnel::drain() {
  const auto deadline = std::chrono::steady_clock::now() + policy_.drain_timeout;
  while (std::chrono::steady_clock::now() < deadline && accept()) continue;
  for (const std::future<void>& relay : relays_) relay.wait_until(deadline);
}

bool Tunnel::accept() {
  Result<Descriptor> program = listener_.accept();
  if (!program) {
    report_throttled(program.error());
    // Pause before the next attempt, because file descriptors may become free in the meantime.
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    return true;
  }
  if (program->get() < 0) return false;
  relays_.remove_if([](const std::future<void>& relay) {
    return relay.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
  });
  if (relays_.size() >= limits::kTunnelConnectionsMax) {
    const Error full{fmt::format("max number of clients reached ({}); start another tunnel", relays_.size())};
    const std::string reply = policy_.make_gate()->unavailable(full);
    (void)::send(program->get(), reply.data(), reply.size(), MSG_NOSIGNAL);
    report_throttled(full);
    return true;
  }
  if (const Result<void> loaded = load_certificate(); !loaded)
    report_throttled(Error{loaded.error().message + "; the previous certificates stay in use"});
  try {
    relays_.push_back(
        std::async(std::launch::async, &Tunnel::serve, this, std::move(*program), tls_.context()));
  } catch (const std::system_error& error) {
    report_throttled(Error{fmt::format("cannot start a thread for a connection: {}", error.what())});
  }
  return true;
}

ConnectionOptions Tunnel::connection_options() const {
  return {.address = options_.address,
          .timeout = options_.timeout,
          .credentials = policy_.credentials,
          .interrupt = &is_stopping_,
          .server_name = options_.server_name};
}

Result<std::unique_ptr<TlsConnection>> Tunnel::connect(const TlsContextPtr& tls) const {
  if (policy_.protocol == Protocol::kHttp) {
    return TlsConnection::connect(tls, {.address = options_.address,
                                        .timeout = options_.timeout,
                                        .interrupt = &is_stopping_,
                                        .server_name = options_.server_name,
                                        .protocol = Protocol::kHttp});
  }
  // This waits for the login to succeed. Otherwise, after a failed login, pipelined commands would run as the
  // certificate's user.
  const auto connection = Connection::open(tls, connection_options());
  if (!connection) return connection.error();
  return (*connection)->release_transport();
}

void Tunnel::serve(Descriptor program, const TlsContextPtr& tls) {
  const RelayEnds ends{.program = program.get(),
                       .stop = stop_event_.get(),
                       .admit_by = deadline_after(policy_.admission_timeout),
                       .connect = [&] { return connect(tls); },
                       .make_gate = policy_.make_gate};
  if (const Result<void> outcome = relay_connection(ends); !outcome) report_throttled(outcome.error());
}

// Reports the same error at most once a minute, because a program may reconnect constantly.
void Tunnel::report_throttled(const Error& why) {
  const std::scoped_lock lock(report_mutex_);
  const auto now = std::chrono::steady_clock::now();
  if (why.message == last_error_ && now - last_error_reported_at_ < std::chrono::minutes(1)) return;
  last_error_ = why.message;
  last_error_reported_at_ = now;
  report(why);
}

}  // namespace ringhold::client
