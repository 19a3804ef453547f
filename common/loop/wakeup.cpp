#include "common/loop/wakeup.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <utility>

#include "common/base/check.h"

namespace ringhold {

Wakeup::~Wakeup() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

bool Wakeup::open(uv_loop_t* loop) {
  descriptor_ = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  if (descriptor_ < 0) return false;
  INVARIANT(uv_poll_init(loop, &poll_, descriptor_) == 0);
  poll_.data = this;
  const auto on_readable = [](uv_poll_t* poll, int /*status*/, int /*events*/) {
    const Wakeup& self = *static_cast<Wakeup*>(poll->data);
    eventfd_t signals = 0;
    if (::eventfd_read(self.descriptor_, &signals) == 0) self.on_signal_();
  };
  INVARIANT(uv_poll_start(&poll_, UV_READABLE, on_readable) == 0);
  return true;
}

void Wakeup::signal() const {
  INVARIANT(::eventfd_write(descriptor_, 1) == 0);
}

void Wakeup::keep_loop_alive(bool keeps) {
  keeps ? uv_ref(handle()) : uv_unref(handle());
}

void Wakeup::close(std::function<void()> on_closed) {
  on_closed_ = std::move(on_closed);
  uv_close(handle(), [](uv_handle_t* closed) {
    Wakeup& self = *static_cast<Wakeup*>(closed->data);
    if (const auto then = std::exchange(self.on_closed_, nullptr)) then();
  });
}

}  // namespace ringhold
