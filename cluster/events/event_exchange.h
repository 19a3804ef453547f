// EventExchange synchronises a process's events with those of its peers. It has the same lifetime and event
// loop as its EventLog.
//
// 1. The proxy sends the digest of its events.
// 2. The server sends its events, unless its digest is equal.
// 3. The proxy sends its events, unless the digests are equal now.
// 4. From then on, both sides send each change.
//
// A link that breaks is removed, and starts again at the first step when it reconnects.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string_view>

#include "cluster/events/event_log.h"
#include "cluster/events/pace.h"

namespace ringhold::events {

class EventExchange {
 public:
  using Key = const void*;  // Identifies a link.
  // The callbacks for one link. Neither function may call back into the EventExchange.
  struct Link {
    std::function<std::size_t()> unsent;
    // Only the last message of a batch carries the sender's digest.
    std::function<void(std::string_view records, std::optional<std::uint64_t> digest)> send;
  };

  EventExchange(const World& world, EventLog& log);

  // open() adds a link on which this side sends the first message. accept() adds a link on which it answers.
  void open(Key key, Link link);
  void accept(Key key, Link link);
  bool has(Key key) const { return peers_.contains(key); }
  void remove(Key key);
  // Returns false if the records are malformed. Messages from unknown links are ignored.
  bool receive(Key key, std::string_view records, std::optional<std::uint64_t> digest);
  // Immediately sends the changes that the rate limit is holding back, to one peer or to all peers.
  void send_now(Key key);
  void send_now();

 private:
  enum class State : std::uint8_t { kQueued, kAsked, kAccepted, kOpen };
  struct Peer {
    Link link;
    State state = State::kQueued;
    // The value of EventSet::changes() up to which the peer has been sent everything.
    std::uint64_t sent_changes = 0;
  };

  void schedule();
  void ask_next();
  void send_changes(Peer& peer, bool even_if_none);

  World world_;
  EventLog& log_;
  Pace pace_{limits::kEventSendInterval};
  std::unique_ptr<Timer> send_timer_;
  std::map<Key, Peer> peers_;
};

}  // namespace ringhold::events
