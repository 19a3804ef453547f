// HealthPort: the listener of --health-addr. Anybody may connect without a certificate, and gets an HTTP
// session that serves only health checks and metrics. The object lives on the same loop as those sessions.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "common/base/limits.h"
#include "common/base/log.h"
#include "common/http/plan.h"
#include "common/reactor/network.h"

namespace ringhold {

class HealthPort final : private AcceptHandler {
 public:
  // A callback that starts a session which serves these pages.
  using Accept = std::function<void(std::unique_ptr<Stream> stream, const HttpPages& pages)>;
  explicit HealthPort(Accept accept) : accept_(std::move(accept)) {}

  Result<void> listen(Network& network, const Address& address) {
    const ListenOptions options{.connections_max = limits::kHealthConnectionsMax,
                                .connections_per_address_max = limits::kHealthConnectionsPerAddressMax,
                                .asks_for_certificate = false};
    Result<std::unique_ptr<Listener>> listener = network.listen(address, options, *this);
    if (!listener) return Error{"--health-addr: " + listener.error().message};
    listener_ = std::move(*listener);
    log::info("health and metrics are at https://{}", listener_->address().text());
    return {};
  }
  void close() { listener_.reset(); }

 private:
  void on_accept(std::unique_ptr<Stream> stream) override {
    accept_(std::move(stream), {.is_health_only = true});
  }

  Accept accept_;
  std::unique_ptr<Listener> listener_;
};

}  // namespace ringhold
