#include "common/session/monitor.h"

#include <utility>

namespace ringhold {

void Monitor::start() {
  if (client_.is_monitor) return replies_.write().ok();
  client_.is_monitor = true;
  ticket_ = replies_.defer();
  replies_.hold();
  upstream_.open_feed(subscription_id_, ChannelKind::kMonitor, "", *this);
}

void Monitor::stop() {
  if (std::exchange(client_.is_monitor, false))
    upstream_.close_feed(subscription_id_++, ChannelKind::kMonitor);
}

void Monitor::on_subscription_changed(std::uint64_t id, std::string_view error) {
  if (id != subscription_id_) return;
  if (!error.empty()) stop();
  replies_.release(/*resume=*/false);
  replies_.complete(ticket_, error.empty() ? "+OK\r\n" : error);
}

void Monitor::on_subscription_message(std::uint64_t /*id*/, std::string_view /*channel*/,
                                      std::string_view text) {
  if (replies_.queue().has_passed(ticket_ + 1)) replies_.push({&text, 1});
}

}  // namespace ringhold
