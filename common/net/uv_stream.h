// UvStream: the part of a stream that its user owns; see stream_core.h for the other part.
#pragma once

#include <memory>
#include <utility>

#include "common/net/stream_core.h"
#include "common/reactor/stream.h"

namespace ringhold {

class UvStream final : public Stream {
 public:
  UvStream(StreamHub& hub, std::shared_ptr<StreamCore> core) : hub_(hub), core_(std::move(core)) {
    core_->attach(this);
  }
  ~UvStream() override {
    core_->orphan();
    hub_.loop().destroy_after_tasks(std::move(core_));  // one of its functions may be on the stack
  }

  void set_handler(StreamHandler* handler) override { core_->set_handler(handler); }
  const PeerInfo& peer() const override { return core_->peer(); }
  void flush() override { core_->schedule_flush(); }
  void send(std::string_view bytes) override { core_->send(bytes); }
  bool send_shared(std::span<const std::string_view> pieces) override { return core_->send_shared(pieces); }
  std::size_t unsent_shared() const override { return core_->unsent_shared(); }
  bool reserve(std::size_t bytes) override { return core_->reserve(bytes); }
  void count_memory() override { core_->count_memory(); }
  void set_busy_signal(std::string_view message) override { core_->set_busy_signal(message); }
  std::size_t unsent() const override { return core_->unsent(); }
  void pause_reading() override { core_->pause_reading(); }
  void resume_reading() override { core_->resume_reading(); }
  bool has_peer_left() const override { return core_->has_peer_left(); }
  bool has_dropped_output() const override { return core_->has_dropped_output(); }
  void close() override { core_->close(); }
  void abort() override { core_->abort(Error{"closed by this side"}); }

 private:
  StreamHub& hub_;
  std::shared_ptr<StreamCore> core_;  // shared with callbacks that are on the stack or deferred
};

}  // namespace ringhold
