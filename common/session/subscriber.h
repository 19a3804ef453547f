// Subscriber: executes a client's SUBSCRIBE and UNSUBSCRIBE commands, and delivers its messages. It is
// created for the client's first such command.
//
// A change is confirmed once all responsible shards know it. So after SUBSCRIBE the client receives every
// later message, and after UNSUBSCRIBE no PUBLISH counts the client. Until then, the client's commands and
// messages wait. If the client receives a message that it has published itself, that message waits for the
// reply to the PUBLISH. Later messages wait behind it.
#pragma once

#include <list>
#include <map>
#include <optional>
#include <set>

#include "common/session/reply_stream.h"

namespace ringhold {

// Returns the kind of channel that a Pub/Sub command refers to.
ChannelKind channel_kind(const CommandRow& row);
// Returns true for SUBSCRIBE, UNSUBSCRIBE, and their variants for patterns and shard channels.
bool changes_subscriptions(const CommandRow& row);

class Subscriber final : private SubscriptionHandler {
 public:
  Subscriber(const Clock& clock, ServerStats& stats, ClientState& client, ReplyStream& replies,
             Upstream& upstream)
      : clock_(clock), stats_(stats), client_(client), replies_(replies), upstream_(upstream) {}

  bool has_subscriptions() const { return !ids_by_name_.empty(); }
  bool is_allowed_by(const acl::User& user) const;
  // Adds the client's channels and patterns to `names`.
  void add_names(ClientNames& names) const;
  // Returns the memory of the replies and messages that are held back. The channel names are not included,
  // because Upstream::subscribed_bytes() counts them.
  std::size_t held_bytes() const {
    return delayed_bytes_ + (pending_change_ == nullptr
                                 ? 0
                                 : pending_change_->reply.capacity() + pending_change_->messages.capacity());
  }
  // Executes SUBSCRIBE, UNSUBSCRIBE or one of their variants. Precondition: changes_subscriptions(row).
  void execute(const CommandRow& row, Args args);
  // Ends all subscriptions, and then answers RESET.
  void reset();
  // Call this before the client's PUBLISH is executed.
  void on_publish(std::string_view channel, std::string_view text);
  // Call this when replies have left the ReplyQueue.
  void on_replies();

 private:
  // A SUBSCRIBE or UNSUBSCRIBE that the shards have not confirmed yet.
  struct PendingChange {
    Ticket ticket{};
    std::set<std::uint64_t> unconfirmed_ids;  // The subscriptions whose shards have not answered yet.
    std::vector<std::uint64_t> failed_ids;
    std::string error;    // The first error that a shard has returned.
    ByteBuffer reply;     // The reply to send if there is no error.
    ByteBuffer messages;  // The messages that have arrived meanwhile.
  };

  // A PUBLISH of this client that has not been answered yet.
  struct PendingPublish {
    // The position in the reply queue (ReplyQueue::mark) just after the reply to the PUBLISH.
    Ticket mark = 0;
    std::uint64_t checksum = 0;  // The checksum of the published channel and text.
    ByteBuffer messages;         // The published message and all later messages, which wait for the reply.
  };

  // Returns the buffer in which a message has to wait, or null if it can be sent now.
  ByteBuffer* waiting_buffer_for(std::string_view channel, std::string_view text, std::size_t bytes);
  void subscribe(ChannelKind kind, Args names);
  void unsubscribe(ChannelKind kind, Args given);
  // Removes a subscription locally, if it exists.
  void drop_subscription(std::uint64_t id);
  void unsubscribe_at_shards(const std::vector<std::uint64_t>& ids);
  // Defers the command's reply until end_change(), and returns a writer for that reply.
  ReplyWriter begin_change();
  // Sends the reply to the pending SUBSCRIBE or UNSUBSCRIBE, followed by the messages that have arrived
  // meanwhile.
  void end_change();
  // Returns the counter in the client's state for subscriptions of this kind.
  std::size_t& subscription_count(ChannelKind kind) const {
    if (kind == ChannelKind::kShard) return client_.shard_channels;
    return kind == ChannelKind::kPattern ? client_.patterns : client_.channels;
  }
  void write_confirmation(ReplyWriter& reply, ChannelKind kind, std::string_view verb,
                          std::optional<std::string_view> name) const;
  // Returns true if the client must be disconnected, because `waiting` bytes of messages are too many or have
  // been unread for too long.
  bool is_client_too_slow(std::size_t waiting);
  void on_subscription_changed(std::uint64_t id, std::string_view error) override;
  void on_subscription_message(std::uint64_t id, std::string_view channel, std::string_view text) override;
  void on_subscription_lost() override { replies_.close_for_memory(); }

  const Clock& clock_;
  ServerStats& stats_;
  ClientState& client_;
  ReplyStream& replies_;
  Upstream& upstream_;
  std::map<ChannelName, std::uint64_t> ids_by_name_;
  std::map<std::uint64_t, const ChannelName*> names_by_id_;  // Points to the keys of ids_by_name_.
  std::uint64_t next_id_ = 1;
  std::unique_ptr<PendingChange> pending_change_;
  // The client's unanswered PUBLISH commands, at most limits::in_flight_commands_max.
  std::list<PendingPublish> pending_publishes_;
  std::size_t delayed_bytes_ = 0;  // The size of all messages in pending_publishes_.
  // The time since which the client has been reading messages too slowly.
  std::optional<MonoTime> slow_since_;
};

}  // namespace ringhold
