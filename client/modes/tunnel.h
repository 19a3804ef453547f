// Tunnel: accepts plaintext connections on this machine, and relays each to the server on its own thread.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "client/connection/connection.h"
#include "client/gates/gate.h"
#include "client/modes/options.h"
#include "client/modes/tunnel_listener.h"
#include "common/tls/certificate_files.h"

namespace ringhold::client {

class Tunnel {
 public:
  struct Policy {
    Protocol protocol = Protocol::kRedis;
    std::optional<Credentials> credentials;
    // The time within which a local program must pass the Gate's checks, for example by logging in. 0 means
    // no limit.
    std::chrono::milliseconds admission_timeout{0};
    std::chrono::milliseconds drain_timeout{0};  // How long connections may continue after the tunnel ends.
    std::function<std::unique_ptr<Gate>()> make_gate;
  };

  // Precondition: options.tunnel is set.
  Tunnel(const ClientOptions& options, Policy policy);

  // Loads the certificate files. After an error, the previous certificate stays in use.
  Result<void> load_certificate() { return tls_.load(); }
  // Checks that the server is reachable, and accepts the certificate, the credentials and the database.
  Result<void> check_server() const;
  Result<void> listen();
  const std::string& name() const { return listener_.name(); }
  // Serves until the descriptor `end` becomes readable. Only this function starts threads.
  void serve_until(int end);

 private:
  Result<void> check_role(const TlsContext& context) const;
  // Accepts one connection and starts its thread. Returns false if no connection was waiting.
  bool accept();
  void drain();
  // The following functions may run on any thread.
  ConnectionOptions connection_options() const;
  Result<std::unique_ptr<TlsConnection>> connect(const TlsContextPtr& tls) const;
  void serve(Descriptor program, const TlsContextPtr& tls);
  void report_throttled(const Error& why);

  const ClientOptions& options_;
  const Policy policy_;
  // An eventfd that is signalled when the tunnel ends. It is never read, so it stays readable for all
  // threads.
  Descriptor stop_event_{-1};
  TunnelListener listener_;
  CertificateFiles tls_;
  std::atomic<bool> is_stopping_ = false;
  std::mutex report_mutex_;
  std::string last_error_;
  std::chrono::steady_clock::time_point last_error_reported_at_;
  // One thread for each connection. This is the last member, because destroying it waits for the threads.
  std::list<std::future<void>> relays_;
};

}  // namespace ringhold::client
