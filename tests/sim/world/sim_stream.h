// One end of a simulated connection, as the program sees it. All that happens is the Link's business.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "common/reactor/stream.h"

namespace ringhold::sim {

class Link;
class SimLoop;

class SimStream final : public Stream {
 public:
  SimStream(std::shared_ptr<Link> link, int side, SimLoop& loop, PeerInfo peer);
  ~SimStream() override;
  SimStream(const SimStream&) = delete;
  SimStream& operator=(const SimStream&) = delete;

  void set_handler(StreamHandler* handler) override;
  const PeerInfo& peer() const override { return peer_; }
  void flush() override;
  void set_busy_signal(std::string_view message) override;
  std::size_t unsent() const override;
  bool reserve(std::size_t bytes) override;
  void pause_reading() override;
  void resume_reading() override;
  bool has_peer_left() const override;
  void close() override;
  void abort() override;

  // The end of a loop turn has come.
  void send_output();
  // Its loop has been computing for a while.
  void send_busy_signal();

 private:
  std::shared_ptr<Link> link_;
  int side_;
  SimLoop& loop_;
  PeerInfo peer_;
  std::size_t counted_bytes_ = 0;  // how much of the output has been counted as work
  bool flush_asked_ = false;
  std::optional<std::string> busy_signal_;
  bool signal_awaits_flush_ = false;
};

}  // namespace ringhold::sim
