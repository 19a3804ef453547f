// HeldMessages: the PUBLISH commands of one link that wait until subscribers have found this server
// (ChannelRegistry::settled_at). They keep their order; sent back, one could be overtaken by the next.
//
// Part of a PeerSession.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "cluster/peer/messages.h"
#include "common/reactor/buffer_memory.h"
#include "common/reactor/world.h"

namespace ringhold {

class HeldMessages {
 public:
  using Release = std::function<void(const CommandMessage&)>;
  HeldMessages(const World& world, Release release);

  bool empty() const { return held_.empty(); }
  // Copies the command, and releases it at `until`, after the earlier ones. Beyond
  // limits::kHeldMessageBytesMax, or if memory is tight, the oldest ones are released before this returns.
  void add(const CommandMessage& message, MonoTime until);

 private:
  struct Held {
    CommandMessage message;  // without its arguments
    std::string arguments;
    MonoTime until;
    std::size_t bytes() const { return sizeof(Held) + arguments.size(); }
  };
  void release_due();

  const Clock& clock_;
  Release release_;
  std::unique_ptr<Timer> timer_;
  std::deque<Held> held_;
  std::size_t bytes_ = 0;
  BufferMemory::Reservation reserved_;
};

}  // namespace ringhold
