// LinkMemory keeps the memory that a data server uses for its links within --buffer-memory. A link carries
// the commands of many clients, so a shortage of memory fails single requests or pauses the link:
//
// - A large incoming frame waits for memory, or gets an error (FrameGate).
// - While unsent replies fill their share of the memory, no link executes commands.
// - If blocking commands and subscriptions fill their share, the largest client is evicted (HeldMemory).
// - If a Pub/Sub message cannot be buffered, its subscriptions are ended.
//
// A link is closed only if its peer has stopped making progress. Each server has one LinkMemory, and each
// PeerSession has one Link.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string_view>

#include "cluster/peer/frame_gate.h"
#include "cluster/peer/messages.h"
#include "common/base/guard.h"
#include "common/reactor/wait_report.h"
#include "dataserver/session/held_memory.h"

namespace ringhold {

class LinkMemory {
 public:
  class Link;

  explicit LinkMemory(const World& world);
  void report_waits(WaitReport& waits) const;
  // Returns true if links are paused until unsent replies have left.
  bool has_paused_links() const { return !paused_links_.empty(); }

 private:
  // Returns true if the unsent replies of all links fit into their share of the memory.
  bool has_room_for_replies();
  void resume_paused_links();

  World world_;
  BufferMemory& memory_;
  HeldMemory held_memory_;
  std::map<std::uint64_t, Link*> links_;
  // The links that may have a large amount of unsent output.
  std::set<std::uint64_t> backlogged_links_;
  // The links that are paused until the backlogged links have sent their output, oldest first.
  std::deque<std::uint64_t> paused_links_;
  // The time when the first link was paused, or when a link was last resumed.
  MonoTime waiting_since_{};
  const std::unique_ptr<Timer> resume_timer_;
};

class LinkMemory::Link {
 public:
  struct Hooks {
    // Lets a paused link execute commands again.
    std::function<void()> resume;
    // Cancels a request for lack of memory.
    std::function<void(std::uint64_t request)> evict;
    // Answers a command whose frame is skipped for lack of memory.
    std::function<void(const CommandMessage& command, std::string_view reply)> refuse;
  };

  // `id` is unique within the server. `all` and `stream` outlive the link.
  Link(LinkMemory& all, std::uint64_t id, Stream& stream, Hooks hooks);
  ~Link();
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  // --- frames ---
  // Returns true if the link must not execute commands now. In that case Hooks::resume is called later.
  bool must_wait() {
    return (!link_memory_.backlogged_links_.empty() || !link_memory_.paused_links_.empty()) &&
           pause_if_needed();
  }
  // Called when the first frame of the input is incomplete and needs `missing` more bytes. A frame for which
  // there is no memory is refused and skipped. Returns the number of input bytes that were dropped.
  std::size_t await_frame(std::size_t missing);
  // These two functions forward to the FrameGate, which discards refused frames and returns the memory of
  // handled frames.
  std::size_t drop_skipped() { return gate_.drop_skipped(stream_); }
  void settle() { gate_.settle(stream_); }

  // --- replies ---
  // Must be called when the link stops executing commands because too much output is unsent.
  void on_backlog();
  // Returns `reply` if the link has memory for it, and otherwise an error to send instead. The reply to a
  // write may exceed the limit by `spare_bytes`, which include the memory that the write has freed in the
  // store.
  std::string_view reply_or_memory_error(std::string_view reply, bool has_changed_nothing,
                                         std::uint64_t spare_bytes);

  // --- held requests and messages ---
  // These two functions charge and release the memory of a blocking command or subscription. See HeldMemory.
  bool hold(const CommandMessage& message, std::size_t bytes) {
    return link_memory_.held_memory_.add({id_, message.client}, message.request, bytes);
  }
  void release(std::uint64_t client, std::uint64_t request) {
    link_memory_.held_memory_.remove({id_, client}, request);
  }
  // Sends a Pub/Sub message or an invalidation. If there is no memory for a message, its subscriptions are
  // ended in a deferred task. Returns false if the event was not sent and has no subscriptions to end.
  bool send(const EventMessage& event);
  // Releases the link's resources. Called when the connection has closed.
  void forget();

 private:
  friend class LinkMemory;

  // Pauses the link if unsent replies fill their share of the memory, or if other links are waiting. Returns
  // true if the link is paused.
  bool pause_if_needed();
  void start_stall_timer();
  void close_if_stalled();

  LinkMemory& link_memory_;
  const std::uint64_t id_;
  Stream& stream_;
  const Hooks hooks_;
  // Decides whether a large incoming frame is received, delayed or skipped.
  FrameGate gate_;
  // The subscriptions that have missed a message and must be ended.
  std::set<std::uint64_t> subscriptions_to_end_;
  const std::unique_ptr<Timer> stall_timer_;
  // The next four fields record the state of the link at the time when `stall_timer_` was started.
  MonoTime watched_at_{};  // Measured by Clock::listening_time.
  std::size_t input_generation_ = 0;
  std::size_t input_bytes_ = 0;
  std::size_t unsent_bytes_ = 0;
  // True while the link is in LinkMemory::paused_links_.
  bool is_paused_ = false;
  // True if the link has just been resumed, and so need not queue behind the other paused links.
  bool may_pass_paused_links_ = false;
  Guard guard_;
};

}  // namespace ringhold
