// LinkMemory: keeps what a data server holds for its proxies within --buffer-memory. A link carries the
// commands of many clients, so it is the client that gets an error, and the link that waits.
//
//   large frames that arrive          FrameGate: they wait for memory, or get an error
//   replies that have not left        no link executes commands while they fill their share
//   waiting commands, subscriptions   HeldMemory: the client with most loses its own
//   messages that have not left       their subscriptions end
//
// Only a link whose other end has stopped is closed. One per server; each PeerSession has a Link.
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
  // Whether no link may execute commands until replies have left.
  bool holds_up_links() const { return !waiting_.empty(); }

 private:
  bool has_room_for_replies();
  void resume_waiting();

  World world_;
  BufferMemory& memory_;
  HeldMemory held_;
  std::map<std::uint64_t, Link*> links_;
  std::set<std::uint64_t> backlogged_;  // links that may have much unsent
  std::deque<std::uint64_t> waiting_;   // for those
  MonoTime waiting_since_{};            // since one was last resumed
  const std::unique_ptr<Timer> timer_;
};

class LinkMemory::Link {
 public:
  struct Hooks {
    std::function<void()> resume;
    std::function<void(std::uint64_t request)> evict;  // cancels it for lack of memory
    std::function<void(const CommandMessage& command, std::string_view reply)> refuse;
  };

  // `id` is unique within the server. `all` and `stream` outlive the link.
  Link(LinkMemory& all, std::uint64_t id, Stream& stream, Hooks hooks);
  ~Link();
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  // --- frames ---
  // Whether the link must not execute commands now. If so, it is resumed later.
  bool must_wait() { return (!all_.backlogged_.empty() || !all_.waiting_.empty()) && queue_up(); }
  // The frame at the front of the input lacks so many bytes. Returns the bytes that it has dropped.
  std::size_t await_frame(std::size_t missing);
  // These two are FrameGate's.
  std::size_t drop_skipped() { return gate_.drop_skipped(stream_); }
  void settle() { gate_.settle(stream_); }

  // --- replies ---
  // Call it when the link stops because much is unsent.
  void on_backlog();
  // Returns `reply` if the link has room for it, and else an error to send in its place.
  // A write's reply may also use `spare_bytes`, which include all that the write has removed from the store.
  std::string_view fitted(std::string_view reply, bool has_changed_nothing, std::uint64_t spare_bytes);

  // --- held requests and messages ---
  // See HeldMemory::add and remove.
  bool hold(const CommandMessage& message, std::size_t bytes) {
    return all_.held_.add({id_, message.client}, message.request, bytes);
  }
  void release(std::uint64_t client, std::uint64_t request) { all_.held_.remove({id_, client}, request); }
  // Sends the message, or ends its subscriptions soon. False if it is neither sent nor has any.
  bool send(const EventMessage& event);
  // The connection has closed.
  void forget();

 private:
  friend class LinkMemory;

  bool queue_up();
  void watch_progress();
  void close_if_stalled();

  LinkMemory& all_;
  const std::uint64_t id_;
  Stream& stream_;
  const Hooks hooks_;
  FrameGate gate_;
  std::set<std::uint64_t> to_evict_;  // subscriptions that have missed a message
  const std::unique_ptr<Timer> stall_timer_;
  // When that timer was started.
  MonoTime watched_at_{};  // by Clock::listening_time
  std::size_t input_generation_ = 0;
  std::size_t input_bytes_ = 0;
  std::size_t unsent_ = 0;
  bool is_waiting_ = false;
  bool has_its_turn_ = false;
  Guard guard_;
};

}  // namespace ringhold
