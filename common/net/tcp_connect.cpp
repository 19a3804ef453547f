#include "common/net/tcp_connect.h"

#include <arpa/inet.h>
#include <fmt/format.h>

#include <array>
#include <utility>

namespace ringhold {

void close_and_free(uv_tcp_t* socket) {
  uv_close(reinterpret_cast<uv_handle_t*>(socket),
           [](uv_handle_t* handle) { delete reinterpret_cast<uv_tcp_t*>(handle); });
}

Address address_of(const sockaddr_storage& socket_address) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (socket_address.ss_family == AF_INET) {
    const auto& v4 = reinterpret_cast<const sockaddr_in&>(socket_address);
    inet_ntop(AF_INET, &v4.sin_addr, text.data(), text.size());
    return {text.data(), ntohs(v4.sin_port)};
  }
  const auto& v6 = reinterpret_cast<const sockaddr_in6&>(socket_address);
  const bool mapped = IN6_IS_ADDR_V4MAPPED(&v6.sin6_addr);
  if (mapped) {
    inet_ntop(AF_INET, &v6.sin6_addr.s6_addr[12], text.data(), text.size());
  } else {
    inet_ntop(AF_INET6, &v6.sin6_addr, text.data(), text.size());
  }
  return {text.data(), ntohs(v6.sin6_port)};
}

struct TcpConnect::Attempt {
  TcpConnect* owner = nullptr;  // null once it is abandoned
  uv_tcp_t* socket = nullptr;
  uv_connect_t request{};
};

TcpConnect::TcpConnect(Loop& loop, Address address, Done done)
    : loop_(loop), address_(std::move(address)), done_(std::move(done)) {}

TcpConnect::~TcpConnect() {
  for (Attempt* attempt : attempts_) {
    attempt->owner = nullptr;
    close_and_free(attempt->socket);  // its callback follows, with UV_ECANCELED
  }
}

TcpConnect* TcpConnect::start(Resolver& resolver, const Address& address, Done done) {
  auto* connect = new TcpConnect(resolver.loop(), address, std::move(done));
  connect->resolve(resolver);
  return connect;
}

void TcpConnect::cancel() {
  done_ = nullptr;
  if (!has_given_up_) delete this;  // else give_up has deferred the end
}

void TcpConnect::resolve(Resolver& resolver) {
  sockaddr_storage literal{};
  if (uv_ip4_addr(address_.host.c_str(), address_.port, reinterpret_cast<sockaddr_in*>(&literal)) == 0 ||
      uv_ip6_addr(address_.host.c_str(), address_.port, reinterpret_cast<sockaddr_in6*>(&literal)) == 0) {
    candidates_.push_back(literal);
    try_next();
    return;
  }
  question_ = resolver.ask(address_.host, [this](const auto& found) { on_resolved(found); });
}

void TcpConnect::on_resolved(const Result<Resolver::Addresses>& found) {
  question_ = nullptr;
  if (!found) return give_up(found.error().message);
  candidates_ = *found;
  for (sockaddr_storage& candidate : candidates_) {
    if (candidate.ss_family == AF_INET) {
      reinterpret_cast<sockaddr_in&>(candidate).sin_port = htons(address_.port);
    } else {
      reinterpret_cast<sockaddr_in6&>(candidate).sin6_port = htons(address_.port);
    }
  }
  if (candidates_.size() > 1) delay_ = loop_.make_timer([this] { try_next(); });
  try_next();
}

void TcpConnect::try_next() {
  const auto connected = [](uv_connect_t* request, int status) {
    const std::unique_ptr<Attempt> attempt(static_cast<Attempt*>(request->data));
    if (attempt->owner == nullptr) return;
    const CallbackScope scope(attempt->owner->loop_);
    attempt->owner->on_connected(*attempt, status);
  };
  while (next_ < candidates_.size()) {
    auto attempt = std::make_unique<Attempt>(Attempt{this, new uv_tcp_t});
    uv_tcp_init(loop_.uv(), attempt->socket);
    attempt->request.data = attempt.get();
    const auto* to = reinterpret_cast<const sockaddr*>(&candidates_[next_++]);
    last_error_ = uv_tcp_connect(&attempt->request, attempt->socket, to, connected);
    if (last_error_ == 0) {
      attempts_.push_back(attempt.release());
      if (next_ < candidates_.size()) delay_->start(limits::kConnectAttemptDelay);
      return;
    }
    close_and_free(attempt->socket);
  }
  if (attempts_.empty()) give_up(uv_strerror(last_error_));
}

void TcpConnect::on_connected(Attempt& attempt, int status) {
  std::erase(attempts_, &attempt);
  if (status == 0) {
    const auto done = std::move(done_);
    delete this;
    done(attempt.socket);
    return;
  }
  close_and_free(attempt.socket);
  last_error_ = status;
  try_next();
}

void TcpConnect::give_up(const std::string& why) {
  has_given_up_ = true;
  if (delay_) delay_->stop();
  // Deferred, because start() may be on the stack; cancel() may still come in between. Shared, because the
  // loop may end instead of running the task.
  const std::shared_ptr<TcpConnect> self(this, [](TcpConnect* connect) { delete connect; });
  loop_.defer([self, why] {
    const auto done = std::move(self->done_);
    if (done) done(Error{fmt::format("cannot connect to {}: {}", self->address_.text(), why)});
  });
}

}  // namespace ringhold
