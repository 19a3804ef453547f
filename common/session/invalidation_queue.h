// InvalidationQueue: one client's invalidations, each of which waits for the reply of the read that it
// concerns, and is then pushed to the client or to the target of its REDIRECT. Part of a ClientTracker.
#pragma once

#include <map>
#include <span>
#include <string_view>
#include <vector>

#include "common/base/guard.h"
#include "common/session/reply_stream.h"
#include "common/session/session_environment.h"

namespace ringhold {

class InvalidationQueue {
 public:
  using Keys = std::span<const std::string_view>;  // one message; empty: every key

  InvalidationQueue(const SessionEnvironment& environment, ClientState& client, ReplyStream& replies)
      : environment_(environment), client_(client), replies_(replies) {}

  // `mark`: see ReplyQueue::mark.
  void add(Keys keys, std::uint64_t mark);
  // Call it when replies have left the ReplyQueue.
  void on_replies();
  void clear();
  // The keys are shared with other clients, and count by themselves.
  std::size_t held_bytes() const { return waiting_.size() * kNodeBytes; }

 private:
  static constexpr std::size_t kNodeBytes = 96;

  static std::size_t bytes_of(const SharedText& keys) { return kNodeBytes + (keys ? keys->size() : 0); }
  bool has_ready() const;
  void send_ready();
  void redirect(std::vector<SharedText> messages);

  const SessionEnvironment& environment_;
  ClientState& client_;
  ReplyStream& replies_;
  // By mark: the keys of a message as a RESP array, or null for every key.
  std::multimap<std::uint64_t, SharedText> waiting_;
  std::size_t bytes_ = 0;
  bool sends_soon_ = false;
  Guard guard_;
};

}  // namespace ringhold
