// The interfaces through which a session reaches its process (proxy or data server) and the shards.
#pragma once

#include <functional>
#include <span>
#include <string_view>

#include "common/base/channel_kind.h"
#include "common/base/database.h"
#include "common/command/command_table.h"
#include "common/reactor/clock.h"
#include "common/session/reply_queue.h"

namespace ringhold {

class TrackedKeys;

using Args = std::span<const std::string_view>;

class SubscriptionHandler {
 public:
  virtual ~SubscriptionHandler() = default;
  // Called once after subscribing: the client receives all later messages, or `error` is a complete reply.
  // Called once more after unsubscribing, without an error: the reachable shards have dropped the client.
  virtual void on_subscription_changed(std::uint64_t id, std::string_view error) = 0;
  virtual void on_subscription_message(std::uint64_t id, std::string_view channel, std::string_view text) = 0;
  // Messages may be missed from now on, or have been until now.
  virtual void on_subscription_gap(std::uint64_t /*id*/) {}
  // Some process has had no memory for the subscription, or for one of its messages.
  virtual void on_subscription_lost() = 0;
};

// One client's blocked command and subscriptions at the shards. Callbacks may run before a call returns.
class Upstream {
 public:
  virtual ~Upstream() = default;
  // Has the blocked command answered now, with what it has got or with nil.
  virtual void end_wait(Ticket ticket) = 0;
  // The same for a client that may have gone: it takes nothing more, where that can still be prevented.
  virtual void leave_wait(Ticket ticket) { end_wait(ticket); }
  // Puts back what a blocking command has popped, by its reply, and calls `done`. False, without a call, if
  // it has popped nothing.
  virtual bool put_back(Args command, std::string_view reply, const std::function<void()>& done) = 0;
  // `handler` is the same in all calls.
  virtual void subscribe(std::uint64_t id, ChannelKind kind, std::string_view name,
                         SubscriptionHandler& handler) = 0;
  virtual void unsubscribe(std::uint64_t id, SubscriptionHandler& handler) = 0;
  // The same for a feed. Each kind has a handler, and ids, of its own.
  virtual void open_feed(std::uint64_t id, ChannelKind kind, std::string_view name,
                         SubscriptionHandler& handler) = 0;
  virtual void close_feed(std::uint64_t id, ChannelKind kind) = 0;
  virtual TrackedKeys& tracked_keys() = 0;
  // An upper bound of the memory that subscribing to these names, or opening such feeds, takes.
  virtual std::size_t bytes_to_subscribe(ChannelKind /*kind*/, Args /*names*/) const { return 0; }
  // The same of all that it has subscribed to.
  virtual std::size_t subscribed_bytes() const { return 0; }
};

class SessionBackend {
 public:
  virtual ~SessionBackend() = default;
  // Executes a command of any routing except kConnection, and writes or defers exactly one reply
  // (ReplyStream). `args` are valid only during the call.
  virtual void execute(const CommandRow& row, Args args) = 0;
  // Whether the command must stay in the input, with all later ones, until RespSession::resume().
  virtual bool must_wait(const CommandRow& /*row*/) { return false; }
  // The error that keeps a command from being queued, and aborts its transaction; empty if there is none.
  virtual std::string_view why_not_queued(const CommandRow& /*row*/, Args /*args*/) { return {}; }
  // Whether keys of this database may be on different shards.
  virtual bool is_sharded(Database /*database*/) const { return false; }
  // Whether keys of several slots must be refused together, as a client that knows Redis Cluster expects.
  virtual bool refuses_several_slots() const { return false; }
  // Whether a script keeps the selected database busy for too long. If so, PING comes to execute().
  virtual bool awaits_script() const { return false; }
  // How often a command for a shard is copied: for retries, and into its link.
  virtual std::size_t request_copies() const { return 2; }
  // The time for TIME, for expiring keys, and for the deadlines of stamps.
  virtual UnixMs key_time() = 0;
  virtual Upstream& upstream() = 0;
};

}  // namespace ringhold
