// ClientTracker: executes a client's CLIENT TRACKING, CACHING, GETREDIR and TRACKINGINFO, and records the
// keys that the client reads. It is created for the first of these commands. The rules are in
// common/tracking/README.md.
#pragma once

#include "common/process/config_table.h"
#include "common/session/invalidation_queue.h"
#include "common/session/tracking_options.h"
#include "common/tracking/tracked_keys.h"

namespace ringhold {

inline bool is_about_tracking(const CommandRow& row) {
  return row.id == CommandId::kClientTracking || row.id == CommandId::kClientCaching ||
         row.id == CommandId::kClientGetredir || row.id == CommandId::kClientTrackinginfo;
}

// Returns the CONFIG parameter tracking-table-max-keys. `keys` must outlive the parameter.
ConfigParameter tracked_keys_parameter(TrackedKeys& keys);

class ClientTracker final : private TrackedKeys::Cache, private SubscriptionHandler {
 public:
  ClientTracker(const SessionEnvironment& environment, ClientState& client, ReplyStream& replies,
                Upstream& upstream)
      : environment_(environment), client_(client), replies_(replies), upstream_(upstream) {}
  ~ClientTracker() override { keys_.leave(client_.id); }

  // Executes CLIENT TRACKING or a related subcommand. Precondition: is_about_tracking(row).
  void execute(const CommandRow& row, Args args);
  void turn_off() { apply_options({}); }
  // Called when CLIENT CACHING is queued in a transaction. YES applies to the whole transaction, because its
  // reads are executed before its connection commands.
  void on_caching_queued(Args args);
  // Call this when the backend has accepted a command that does not block.
  void on_executed(const CommandRow& row, Args args);
  // Ends the effect of CLIENT CACHING.
  void end_command() {
    if (is_caching_overridden_) set_caching_override(false);
  }
  void on_replies() { queue_.on_replies(); }
  std::size_t held_bytes() const { return queue_.held_bytes(); }

 private:
  void execute_client_tracking(Args args);
  void apply_options(TrackingOptions options);
  void reply_to_tracking_command(std::string_view reply);
  void execute_client_caching(std::string_view word);
  void set_caching_override(bool is_overridden);
  void write_tracking_info() const;

  void invalidate(std::string_view key, std::uint64_t mark) override { queue_.add({&key, 1}, mark); }
  void invalidate_all() override;
  void on_subscription_changed(std::uint64_t id, std::string_view error) override;
  void on_subscription_message(std::uint64_t id, std::string_view channel, std::string_view text) override;
  void on_subscription_gap(std::uint64_t id) override;
  void on_subscription_lost() override { replies_.close_for_memory(); }

  const SessionEnvironment& environment_;
  ClientState& client_;
  ReplyStream& replies_;
  Upstream& upstream_;
  TrackedKeys& keys_ = upstream_.tracked_keys();
  // The invalidations that have not been sent to the client yet.
  InvalidationQueue queue_{environment_, client_, replies_};
  TrackingOptions options_;
  // True if CLIENT CACHING has overridden the default for the next command.
  bool is_caching_overridden_ = false;
  bool has_read_key_ = false;  // True if the client has read a key since all keys were last invalidated.
  // The position in the reply queue (ReplyQueue::mark) after the client's last read.
  std::uint64_t last_read_mark_ = 0;
  // The position in the reply queue after the last command that does not block.
  std::uint64_t last_command_mark_ = 0;
  Ticket ticket_ = 0;  // The ticket of CLIENT TRACKING, which is answered once the shards know its prefixes.
  // The subscriptions for the BCAST prefixes have the ids from first_subscription_id_ up to
  // end_subscription_id_. unconfirmed_count_ is the number of these subscriptions that the shards have not
  // confirmed yet.
  std::uint64_t first_subscription_id_ = 0;
  std::uint64_t end_subscription_id_ = 0;
  std::size_t unconfirmed_count_ = 0;
  // The error with which a shard has refused one of the BCAST prefixes, or empty.
  std::string subscription_error_;
  Guard guard_;
};

}  // namespace ringhold
