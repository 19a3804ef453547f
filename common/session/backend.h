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
  // Called once after subscribing. If `error` is empty, the client receives all later messages. Otherwise
  // `error` is a complete error reply. After unsubscribing, the function is called once more, without an
  // error, as soon as all reachable shards have dropped the subscription.
  virtual void on_subscription_changed(std::uint64_t id, std::string_view error) = 0;
  virtual void on_subscription_message(std::uint64_t id, std::string_view channel, std::string_view text) = 0;
  // Called at the start and at the end of a period in which messages may be missed.
  virtual void on_subscription_gap(std::uint64_t /*id*/) {}
  // Called when a process has no memory for the subscription or for one of its messages.
  virtual void on_subscription_lost() = 0;
};

// Manages one client's blocked command and subscriptions at the shards. Callbacks may run before a call
// returns.
class Upstream {
 public:
  virtual ~Upstream() = default;
  // Ends the blocked command now. It is answered with the data that it has received, or with nil.
  virtual void end_wait(Ticket ticket) = 0;
  // Like end_wait(), for a client that may have disconnected. The command pops nothing more, if that can
  // still be prevented.
  virtual void leave_wait(Ticket ticket) { end_wait(ticket); }
  // Puts back the elements that a blocking command has popped according to its `reply`, and then calls
  // `done`. If the command popped nothing, returns false and does not call `done`.
  virtual bool put_back(Args command, std::string_view reply, const std::function<void()>& done) = 0;
  // Logs and counts that elements which were popped from `key` may not have reached their client.
  virtual void report_lost_elements(std::string_view key, std::string_view why) = 0;
  // Subscribes to a channel or pattern at the shards. All calls must pass the same `handler`.
  virtual void subscribe(std::uint64_t id, ChannelKind kind, std::string_view name,
                         SubscriptionHandler& handler) = 0;
  virtual void unsubscribe(std::uint64_t id, SubscriptionHandler& handler) = 0;
  // Like subscribe() and unsubscribe(), for the internal subscriptions ("feeds") behind MONITOR and CLIENT
  // TRACKING BCAST. Each kind of feed has its own handler and its own ids.
  virtual void open_feed(std::uint64_t id, ChannelKind kind, std::string_view name,
                         SubscriptionHandler& handler) = 0;
  virtual void close_feed(std::uint64_t id, ChannelKind kind) = 0;
  // Returns the table of the keys that clients with CLIENT TRACKING have read.
  virtual TrackedKeys& tracked_keys() = 0;
  // Returns an upper bound on the memory needed to subscribe to these names, or to open feeds for them.
  virtual std::size_t bytes_to_subscribe(ChannelKind /*kind*/, Args /*names*/) const { return 0; }
  // Returns an upper bound on the memory of all current subscriptions and feeds.
  virtual std::size_t subscribed_bytes() const { return 0; }
};

// The proxy or data server behind a session, which executes the commands that the session cannot answer
// itself.
class SessionBackend {
 public:
  virtual ~SessionBackend() = default;
  // Executes a command with any routing except kConnection. It must write or defer exactly one reply (see
  // ReplyStream). `args` is valid only during the call.
  virtual void execute(const CommandRow& row, Args args) = 0;
  // Returns true if this command and all later ones must stay in the input until RespSession::resume().
  virtual bool must_wait(const CommandRow& /*row*/) { return false; }
  // Returns an error if the command cannot be queued in a transaction, which aborts the transaction.
  // Otherwise returns an empty string.
  virtual std::string_view why_not_queued(const CommandRow& /*row*/, Args /*args*/) { return {}; }
  // Returns true if keys of this database may be on different shards.
  virtual bool is_sharded(Database /*database*/) const { return false; }
  // Returns true if a command with keys in several slots must be refused, as a Redis Cluster client expects.
  virtual bool refuses_several_slots() const { return false; }
  // Returns true if a long-running script is blocking the selected database. In that case, PING is passed to
  // execute().
  virtual bool awaits_script() const { return false; }
  // Returns true if the script that EVALSHA names, or the function that FCALL names, is known to have the flag
  // `no-writes`. A backend that has to ask the shards returns false, and resumes the session when it knows.
  virtual bool is_read_only_script(const CommandRow& /*row*/, std::string_view /*name*/) { return false; }
  // Returns how many copies are made of a command for a shard. By default there is one for retries and one in
  // the link's output.
  virtual std::size_t request_copies() const { return 2; }
  // Returns the time that is used for TIME, for expiring keys, and for the deadlines of stamps.
  virtual UnixMs key_time() = 0;
  // Returns the object that manages the client's blocked command and subscriptions at the shards.
  virtual Upstream& upstream() = 0;
};

}  // namespace ringhold
