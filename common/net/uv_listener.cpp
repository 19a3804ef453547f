#include "common/net/uv_listener.h"

#include <fmt/format.h>
#include <sys/socket.h>

#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/base/log.h"
#include "common/loop/process.h"
#include "common/net/listening_socket.h"
#include "common/net/uv_network.h"
#include "common/net/uv_stream.h"

namespace ringhold {

namespace {

// One admitted connection, as long as it is open.
class Admission {
 public:
  Admission(std::shared_ptr<ConnectionCounter> counter, std::shared_ptr<std::uint32_t> open, std::string host)
      : counter_(std::move(counter)), open_(std::move(open)), host_(std::move(host)) {
    ++*open_;
  }
  ~Admission() {
    --*open_;
    counter_->release(host_);
  }
  Admission(const Admission&) = delete;
  Admission& operator=(const Admission&) = delete;

 private:
  std::shared_ptr<ConnectionCounter> counter_;
  std::shared_ptr<std::uint32_t> open_;
  std::string host_;
};

Address local_address(const uv_tcp_t* socket) {
  sockaddr_storage name{};
  int size = sizeof(name);
  INVARIANT(uv_tcp_getsockname(socket, reinterpret_cast<sockaddr*>(&name), &size) == 0);
  return address_of(name);
}

}  // namespace

UvListener::UvListener(UvNetwork& network, const ListenOptions& options, AcceptHandler& handler)
    : network_(network), options_(options), handler_(handler) {}

Result<std::unique_ptr<Listener>> UvListener::open(UvNetwork& network, const Address& address,
                                                   const ListenOptions& options, AcceptHandler& handler) {
  if (network.context()->server() == nullptr) {
    return Error{
        fmt::format("cannot listen on {} without a certificate; give --cert and --key", address.text())};
  }
  ProcessResources& resources = network.hub().resources();
  std::shared_ptr<SharedPort> shared;
  if (options.share_port) shared = resources.shared_port(address);
  const auto fd = open_port(address, shared ? PortUse::kJoin : PortUse::kExclusive);
  if (!fd) return fd.error();

  auto* socket = new uv_tcp_t;
  uv_tcp_init(network.hub().loop().uv(), socket);
  INVARIANT(uv_tcp_open(socket, *fd) == 0);
  std::unique_ptr<UvListener> listener(new UvListener(network, options, handler));
  socket->data = listener.get();
  const auto connected = [](uv_stream_t* server, int status) {
    auto* self = static_cast<UvListener*>(server->data);
    if (self == nullptr) return;
    const CallbackScope scope(self->network_.hub().loop());
    self->on_connection(status);
  };
  const int code = uv_listen(reinterpret_cast<uv_stream_t*>(socket), limits::kListenBacklog, connected);
  if (code != 0) {
    close_and_free(socket);
    return describe_port_error(address, -code);
  }
  const Address real{address.host, local_address(socket).port};
  if (options.share_port && !shared) {
    allow_joining(*fd);
    shared = resources.share_port(real);
  }
  listener->start(socket, real, std::move(shared));
  return std::unique_ptr<Listener>(std::move(listener));
}

void UvListener::start(uv_tcp_t* socket, const Address& address, std::shared_ptr<SharedPort> shared) {
  socket_ = socket;
  address_ = address;
  shared_ = std::move(shared);
  counter_ = shared_ ? shared_->counter : std::make_shared<ConnectionCounter>();
}

UvListener::~UvListener() {
  if (socket_ == nullptr) return;  // it was never started
  socket_->data = nullptr;
  close_and_free(socket_);
  for (auto& [core, owner] : handshaking_) {
    core->orphan();
    network_.hub().loop().destroy_after_tasks(std::move(owner));
  }
}

uv_tcp_t* UvListener::new_socket() {
  auto* socket = new uv_tcp_t;
  uv_tcp_init(network_.hub().loop().uv(), socket);
  socket->data = nullptr;
  return socket;
}

void UvListener::on_connection(int status) {
  if (status != 0) return log_refusal(address_, uv_strerror(status));
  uv_tcp_t* socket = new_socket();
  if (uv_accept(reinterpret_cast<uv_stream_t*>(socket_), reinterpret_cast<uv_stream_t*>(socket)) != 0)
    return close_and_free(socket);
  take(socket);
  // From 1.45 on, libuv accepts one connection in a turn. In the kernel's queue, links cannot pass clients.
  uv_os_fd_t port = -1;
  uv_fileno(reinterpret_cast<uv_handle_t*>(socket_), &port);
  for (int taken = 1; taken < limits::kTurnAcceptsMax; ++taken) {
    const int fd = ::accept4(port, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd < 0) return;
    socket = new_socket();
    INVARIANT(uv_tcp_open(socket, fd) == 0);
    take(socket);
  }
}

void UvListener::take(uv_tcp_t* socket) {
  sockaddr_storage name{};
  int size = sizeof(name);
  if (uv_tcp_getpeername(socket, reinterpret_cast<sockaddr*>(&name), &size) != 0)
    return close_and_free(socket);  // it has gone already
  StreamCore::Accepted accepted{socket, address_of(name), nullptr, this, options_.asks_for_certificate, {}};
  admit(accepted);
  if (!accepted.admission) {
    reject(accepted.peer, accepted.refusal);
    return close_and_free(socket);
  }
  auto core = StreamCore::accept(network_.hub(), network_.context(), std::move(accepted));
  handshaking_.emplace(core.get(), std::move(core));
}

void UvListener::admit(StreamCore::Accepted& accepted) {
  uv_os_fd_t fd = -1;
  uv_fileno(reinterpret_cast<uv_handle_t*>(accepted.socket), &fd);
  // The kernel gives the smallest number that is free, so a high one says how many are in use.
  const int most = descriptor_limit();
  if (fd >= most - std::min(limits::kReservedDescriptors, most / 4)) {
    accepted.refusal = fmt::format("this process is at its limit of {} open files (ulimit -n)", most);
    return;
  }
  const std::string& host = accepted.peer.host;
  switch (counter_->admit(host, {options_.connections_max, options_.connections_per_address_max})) {
    case ConnectionCounter::Verdict::kAdmitted:
      accepted.admission = std::make_shared<Admission>(counter_, open_, host);
      return;
    case ConnectionCounter::Verdict::kTooMany:
      accepted.refusal = fmt::format("{} connections are open (--connections-max)", options_.connections_max);
      break;
    case ConnectionCounter::Verdict::kTooManyFromAddress:
      accepted.refusal =
          fmt::format("{} connections are open from its address (--connections-per-address-max)",
                      options_.connections_per_address_max);
      break;
  }
  if (extra_links_->admit(host, {options_.extra_links, options_.extra_links}) ==
      ConnectionCounter::Verdict::kAdmitted)
    accepted.admission = std::make_shared<Admission>(extra_links_, open_, host);
}

void UvListener::reject(const Address& peer, const std::string& why) {
  ++network_.hub().figures().connections_rejected;
  log_refusal(peer, why);
}

void UvListener::log_refusal(const Address& peer, const std::string& why) {
  if (const auto more = refusals_.admit(network_.hub().loop().turn_time())) {
    log::warn("connection from {} refused: {}{}", peer.text(), why, *more);
  }
}

void UvListener::on_established(StreamCore& core) {
  NetworkFigures& figures = network_.hub().figures();
  ++(core.resumed() ? figures.handshakes_resumed : figures.handshakes_full);
  const auto entry = handshaking_.extract(&core);
  INVARIANT(!entry.empty());
  handler_.on_accept(std::make_unique<UvStream>(network_.hub(), entry.mapped()));
  // Nothing after this: the user may have destroyed the listener.
}

void UvListener::on_refused(StreamCore& core, const Error& why) {
  ++network_.hub().figures().handshakes_failed;
  log_refusal(core.peer().address, why.message);
}

void UvListener::on_left(StreamCore& core, const Error& why) {
  ++network_.hub().figures().handshakes_failed;
  log::debug("{}: {}", core.peer().address.text(), why.message);
}

void UvListener::on_over_limit(StreamCore& core, const Error& why) {
  reject(core.peer().address, why.message);
}

void UvListener::on_gone(StreamCore& core) {
  const auto entry = handshaking_.extract(&core);
  INVARIANT(!entry.empty());
  network_.hub().loop().destroy_after_tasks(entry.mapped());
}

}  // namespace ringhold
