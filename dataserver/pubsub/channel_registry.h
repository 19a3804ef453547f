// ChannelRegistry: the subscriptions at this server, and the delivery of messages to them.
//
// A message is delivered by the leader of the shard that owns the channel's slot, so all subscribers see the
// same order. Patterns and channels of key events are registered at every leader. Subscriptions are not in
// the log: clients are registered again at each new leader (cluster/upstream/remote_subscriptions.h).
//
// Owned by the Node; on its loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/peer/messages.h"
#include "common/base/channel_kind.h"
#include "common/base/glob.h"
#include "common/base/guard.h"
#include "common/command/command_table.h"
#include "common/resp/reply_writer.h"

namespace ringhold {

struct Node;

// A connection with subscriptions of other processes' clients, each identified by a number.
class ListeningLink {
 public:
  virtual ~ListeningLink() = default;
  virtual void on_message(std::vector<std::uint64_t> requests, std::string_view channel,
                          std::string_view text) = 0;
  // The subscription has ended here: at the client's request (kDone), or because it must be registered
  // elsewhere.
  virtual void on_listening_end(std::uint64_t request, ReplyStatus status) = 0;
  // False: of a proxy.
  virtual bool is_of_data_server() const = 0;
};

class ChannelRegistry {
 public:
  explicit ChannelRegistry(Node& node) : node_(node) {}

  // `args`: the command LISTEN or LISTEN_EVERYWHERE.
  void listen(std::span<const std::string_view> args, ListeningLink& link, std::uint64_t request);
  void end(ListeningLink& link, std::uint64_t request);
  // The connection is closed.
  void forget(ListeningLink& link);

  // After a change of leader or slots, subscriptions may be arriving until then, so messages should wait.
  MonoTime settled_at() const { return settled_at_; }
  // Returns the number of clients that receive it.
  std::size_t send(ChannelKind kind, std::string_view channel, std::string_view text);

  // PUBSUB ...
  void answer(const CommandRow& row, std::span<const std::string_view> args, ReplyWriter& reply) const;

  // This server's share of PUBSUB NUMSUB, SHARDNUMSUB or NUMPAT, which clients of Redis Cluster add up over
  // all nodes: its own clients, and the clients of proxies for the channels that it serves.
  void answer_share(const CommandRow& row, std::span<const std::string_view> args, ReplyWriter& reply) const;
  // A client of this server has subscribed, or unsubscribed.
  void add_own(const ChannelName& name) { ++own_[name]; }
  void remove_own(const ChannelName& name);

  // Call it when the shard's leader or slots may have changed.
  void check_soon();

 private:
  // In the order in which they came.
  struct Group {
    ListeningLink* link;
    std::set<std::uint64_t> requests;
  };
  struct Listeners {
    std::vector<Group> groups;
    std::unique_ptr<Glob> pattern;  // null: not a pattern
    bool is_everywhere = false;
    bool hears_of_keys = false;
  };
  using Request = std::pair<ListeningLink*, std::uint64_t>;

  std::size_t tell(const Listeners& listeners, std::string_view channel, std::string_view text) const;
  void remove(std::map<Request, ChannelName>::iterator request);
  bool is_told_here(const ChannelName& name, const Listeners& listeners) const;
  std::size_t count(ChannelKind kind, std::string_view name) const;
  std::size_t count_at_proxies(const ChannelName& name) const;
  void list(ChannelKind kind, std::span<const std::string_view> pattern, ReplyWriter& reply) const;
  void check();

  Node& node_;
  std::map<ChannelName, Listeners> names_;
  std::size_t of_keys_ = 0;  // number of groups that may match channels of key events
  std::map<Request, ChannelName> requests_;
  std::map<ChannelName, std::size_t> own_;  // see add_own
  MonoTime settled_at_{};
  bool has_led_ = false;
  TopologyVersion served_since_;
  bool checks_soon_ = false;
  Guard guard_;
};

}  // namespace ringhold
