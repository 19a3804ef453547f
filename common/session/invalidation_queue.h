// InvalidationQueue: one client's invalidations, each of which waits for the reply of the read that it
// concerns, and is then pushed to the client or to the target of its REDIRECT. Part of a ClientTracker.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "common/base/guard.h"
#include "common/session/reply_stream.h"
#include "common/session/session_environment.h"

namespace ringhold {

class InvalidationQueue {
 public:
  using Keys = std::vector<std::string>;  // one message; empty: every key

  InvalidationQueue(const SessionEnvironment& environment, ClientState& client, ReplyStream& replies)
      : environment_(environment), client_(client), replies_(replies) {}

  // `mark`: see ReplyQueue::mark.
  void add(Keys keys, std::uint64_t mark);
  // Call it when replies have left the ReplyQueue.
  void on_replies();
  void clear();

 private:
  bool has_ready() const;
  void send_ready();
  void redirect(std::vector<Keys> messages);

  const SessionEnvironment& environment_;
  ClientState& client_;
  ReplyStream& replies_;
  std::multimap<std::uint64_t, Keys> waiting_;  // by mark
  std::size_t bytes_ = 0;
  bool sends_soon_ = false;
  Guard guard_;
};

}  // namespace ringhold
