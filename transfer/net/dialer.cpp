#include "transfer/net/dialer.h"

#include <fmt/core.h>

#include <utility>

namespace ringhold::transfer {

bool is_numeric_host(const std::string& host) {
  in6_addr bytes{};
  return uv_inet_pton(AF_INET, host.c_str(), &bytes) == 0 ||
         uv_inet_pton(AF_INET6, host.c_str(), &bytes) == 0;
}

Dialer::Dialer(Resolver& resolver, Address address, TcpConnect::Done done)
    : resolver_(resolver),
      address_(std::move(address)),
      done_(std::move(done)),
      timer_(resolver.loop().make_timer([this] { try_next(); })) {
  if (is_numeric_host(address_.host)) {
    hosts_.push_back(address_.host);
    try_next();
  } else {
    question_ = resolver_.ask(address_.host, [this](const auto& found) { on_resolved(found); });
  }
}

Dialer::~Dialer() {
  if (attempt_ != nullptr) attempt_->cancel();
}

void Dialer::on_resolved(const Result<Resolver::Addresses>& found) {
  if (!found) {
    return report(Error{fmt::format("cannot connect to {}: {}", address_.text(), found.error().message)});
  }
  for (const sockaddr_storage& one : *found) hosts_.push_back(address_of(one).host);
  try_next();
}

// The last address has all the time that the owner allows.
void Dialer::try_next() {
  if (attempt_ != nullptr) attempt_->cancel();
  attempt_ = TcpConnect::start(resolver_, {hosts_[next_++], address_.port},
                               [this](Result<uv_tcp_t*> connected) { on_attempt(std::move(connected)); });
  next_ < hosts_.size() ? timer_->start(limits::kConnectTimeout) : timer_->stop();
}

void Dialer::on_attempt(Result<uv_tcp_t*> connected) {
  attempt_ = nullptr;
  timer_->stop();
  if (!connected && next_ < hosts_.size()) return try_next();
  if (connected || is_numeric_host(address_.host)) return report(std::move(connected));
  report(Error{fmt::format("{} (an address of {})", connected.error().message, address_.host)});
}

void Dialer::report(Result<uv_tcp_t*> outcome) {
  const TcpConnect::Done done = std::move(done_);
  done(std::move(outcome));
}

}  // namespace ringhold::transfer
