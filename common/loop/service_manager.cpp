#include "common/loop/service_manager.h"

#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <cstddef>
#include <cstdlib>

#include "common/base/standard_streams.h"
#include "common/loop/descriptor.h"

namespace ringhold {

void tell_service_manager(std::string_view state) {
  const char* path = std::getenv("NOTIFY_SOCKET");
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const std::string_view name = path != nullptr ? path : "";
  if (name.empty() || name.size() >= sizeof(address.sun_path)) return;
  name.copy(address.sun_path, name.size());
  if (name.front() == '@') address.sun_path[0] = '\0';  // one without a file
  const Descriptor socket(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
  // If systemd does not listen, there is nothing to be done about it.
  (void)::sendto(socket.get(), state.data(), state.size(), MSG_NOSIGNAL | MSG_DONTWAIT,
                 reinterpret_cast<const sockaddr*>(&address), size);
}

void ask_for_time(std::chrono::microseconds time) {
  tell_service_manager(fmt::format("EXTEND_TIMEOUT_USEC={}", time.count()));
}

void announce_ready(const Address& address) {
  write_stdout(fmt::format("ready addr={}\n", address.text()));
  tell_service_manager("READY=1");
}

}  // namespace ringhold
