#include "common/loop/graceful_stop.h"

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <utility>

#include "common/base/log.h"
#include "common/base/standard_streams.h"
#include "common/loop/service_manager.h"

namespace ringhold {

namespace {

constexpr std::chrono::seconds kLookInterval{5};

// Other threads may still run, so nothing is taken down in order.
[[noreturn]] void end_at_once() {
  flush_standard_streams();
  std::_Exit(1);
}

}  // namespace

GracefulStop::GracefulStop(Loop& loop, std::function<void(Done)> stop, Options options)
    : loop_(loop),
      stop_(std::move(stop)),
      options_(std::move(options)),
      timer_(loop.make_timer([this] { look(); })),
      signals_(loop, SignalWatch::Kind::kStop, [this](int signal) { on_signal(signal); }) {}

void GracefulStop::on_signal(int signal) {
  if (requested_) {
    if (signal != SIGINT) return;
    log::error("interrupted while stopping: exiting with unfinished work");
    end_at_once();
  }
  log::info("stopping after the commands in progress");
  request();
}

void GracefulStop::look() {
  const MonoTime now = loop_.turn_time();
  const std::uint64_t progress = options_.progress ? options_.progress() : 0;
  if (std::exchange(progress_, progress) != progress) progress_at_ = now;
  const auto left = progress_at_ + options_.limit - now;
  if (left.count() <= 0) {
    log::error("stopping has made no progress for {} ms; exiting with unfinished work",
               options_.limit.count());
    end_at_once();
  }
  ask_for_time(3 * kLookInterval);
  timer_->start(std::min<std::chrono::microseconds>(left, kLookInterval));
}

void GracefulStop::request() {
  if (std::exchange(requested_, true)) return;
  progress_at_ = loop_.turn_time();
  tell_service_manager("STOPPING=1");
  look();
  stop_([this] {
    timer_->stop();
    loop_.stop();
  });
}

}  // namespace ringhold
