// InvalidationQueue: holds one client's invalidations. Each invalidation waits until the reply to the read
// that it concerns has been sent. It is then pushed to the client, or to the target of the client's REDIRECT.
// The queue is a part of a ClientTracker.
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
  using Keys = std::span<const std::string_view>;  // The keys of one message. Empty means all keys.

  InvalidationQueue(const SessionEnvironment& environment, ClientState& client, ReplyStream& replies)
      : environment_(environment), client_(client), replies_(replies) {}

  // Queues a message until the replies before `mark` have been sent. See ReplyQueue::mark().
  void add(Keys keys, std::uint64_t mark);
  // Call this when replies have left the ReplyQueue.
  void on_replies();
  void clear();
  // Returns the memory of the queue. The key names are not included, because they are shared between clients
  // and counted separately.
  std::size_t held_bytes() const { return messages_by_mark_.size() * kNodeBytes; }

 private:
  // The estimated memory of one entry of the queue, without its keys.
  static constexpr std::size_t kNodeBytes = 96;

  static std::size_t bytes_of(const SharedText& keys) { return kNodeBytes + (keys ? keys->size() : 0); }
  // Returns true if the first invalidation no longer waits for a reply.
  bool has_ready_message() const;
  void send_ready_messages();
  void send_to_redirect_target(std::vector<SharedText> messages);

  const SessionEnvironment& environment_;
  ClientState& client_;
  ReplyStream& replies_;
  // The queued messages, by the position in the reply queue (ReplyQueue::mark) for which they wait. A message
  // is a RESP array of keys, or null for all keys.
  std::multimap<std::uint64_t, SharedText> messages_by_mark_;
  // The memory of the queued invalidations, including their keys.
  std::size_t bytes_ = 0;
  bool is_send_scheduled_ = false;
  Guard guard_;
};

}  // namespace ringhold
