// StreamHub: shared by all streams of a loop: the list of streams to flush in this turn, the buffer for
// ciphertext, time-outs, and the limits of buffered bytes and of handshakes.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <unordered_set>
#include <vector>

#include "common/base/byte_buffer.h"
#include "common/base/limits.h"
#include "common/loop/loop.h"
#include "common/loop/process_resources.h"
#include "common/net/busy_signals.h"
#include "common/net/fan_out_gathering.h"
#include "common/net/handshake_queue.h"
#include "common/net/link_gathering.h"
#include "common/net/resolver.h"
#include "common/reactor/network.h"
#include "common/tls/limits.h"

namespace ringhold {

// Which of a process's loops this is. The loops take turns when they renew their links.
struct LoopPlace {
  int index = 0;
  int count = 1;
};

class StreamCore;
class TlsContext;

// Time-outs, which tests shorten.
struct NetTimeouts {
  std::chrono::milliseconds handshake = limits::kHandshakeTimeout;
  std::chrono::milliseconds connect = limits::kConnectTimeout;
  std::chrono::milliseconds close = limits::kCloseTimeout;
  std::chrono::milliseconds linger = limits::kLingerTimeout;
  std::chrono::milliseconds half_closed = limits::kHalfClosedTimeout;
};

class StreamHub {
 public:
  // `resources` is shared with the hubs of the process's other loops.
  StreamHub(Loop& loop, std::shared_ptr<ProcessResources> resources, NetTimeouts timeouts);
  ~StreamHub();
  StreamHub(const StreamHub&) = delete;
  StreamHub& operator=(const StreamHub&) = delete;

  Loop& loop() { return loop_; }
  Resolver& resolver() { return resolver_; }
  HandshakeQueue& handshakes() { return handshakes_; }
  BusySignals& busy_signals() { return busy_signals_; }
  ProcessResources& resources() const { return *resources_; }
  BufferMemory& memory() const { return memory_; }
  NetworkFigures& figures() { return figures_; }
  const NetworkFigures& figures() const { return figures_; }
  const NetTimeouts& timeouts() const { return timeouts_; }
  // The shared buffer for ciphertext. Every function leaves it empty.
  ByteBuffer& scratch() { return scratch_; }
  // Changes with each flush, that is, at least once a turn.
  std::uint64_t turn() const { return turn_; }

  void add(StreamCore& core) { cores_.insert(&core); }
  void remove(StreamCore& core);
  // Closes the connections whose peers `context` does not trust.
  void close_untrusted(const TlsContext& context);
  // Replaces, one by one, the links that show a certificate from another CA than that of `context`. So none
  // is left to be cut when the old CA is no longer trusted.
  void renew_links(const TlsContext& context, LoopPlace place);
  // Calls core.flush_now() at the end of this turn, or of the next one if this one is being flushed; of
  // streams to other servers first: they can work on it while clients get their replies.
  void schedule_flush(StreamCore& core, bool to_server) { (to_server ? urgent_ : dirty_).push_back(&core); }
  // The same for a link with commands, when LinkGathering allows it.
  void schedule_gathered_flush(StreamCore& core) { gathered_.push_back(&core); }
  void record_read(bool is_of_link) {
    gathering_.record_read();
    if (is_of_link) fan_out_.record_link_read();
  }
  void record_subscriber() { fan_out_.record_subscriber(); }
  // Calls core.resume_turn() at the end of this turn.
  void schedule_resume(StreamCore& core) { resting_.push_back(&core); }
  // From any thread: closes the streams that BufferMemory has chosen, in the next turn.
  void close_chosen_soon();

 private:
  void flush_all();
  void close_chosen();
  void renew_next_link();

  Loop& loop_;
  Resolver resolver_;
  HandshakeQueue handshakes_;
  BusySignals busy_signals_{loop_};
  std::shared_ptr<ProcessResources> resources_;
  BufferMemory& memory_ = *resources_->memory();
  std::atomic<bool> closes_soon_{false};
  NetTimeouts timeouts_;
  ByteBuffer scratch_;
  std::uint64_t turn_ = 0;
  LinkGathering gathering_;
  FanOutGathering fan_out_;
  NetworkFigures figures_;
  std::unordered_set<StreamCore*> cores_;
  std::uint64_t own_ca_ = 0;  // see TlsContext
  std::unique_ptr<Timer> renewal_timer_;
  std::chrono::microseconds renewal_pause_{0};
  // An entry becomes null when its stream is destroyed.
  std::vector<StreamCore*> urgent_;
  std::vector<StreamCore*> gathered_;
  std::vector<StreamCore*> dirty_;
  std::vector<StreamCore*> flushing_;
  std::vector<StreamCore*> resting_;
};

}  // namespace ringhold
