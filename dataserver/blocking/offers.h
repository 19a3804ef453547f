// Offers serves the OFFER commands (common/command/offers.h), with which a client waits for keys in several
// slots. BlockedClients owns it, and holds these clients in the same queues as all others.
//
// The wake-up of an OFFER takes nothing. It notifies the client, and claims the element until the OFFER ends.
//
// A shard offer (OfferMode::kShard) is a single OFFER for all keys that a client waits for on this shard. The
// client joins the queues in the order of its keys, up to the first key that has an element for the client. A
// key that is locked, belongs to another shard or has the wrong type is left out, and gets a separate OFFER.
// So a shard offer never waits for a lock or a slot migration, and a problem with one key does not hide other
// keys.
#pragma once

#include "dataserver/blocking/blocked_clients.h"

namespace ringhold {

class BlockedClients::Offers {
 public:
  explicit Offers(BlockedClients& blocked);

  // Starts the OFFER of a client that has just been enqueued.
  void begin(Id id, const WaitingCommand& command);
  // Offers an element to a woken client, and claims that element.
  void make(Id id);
  void end_claim(Id id);
  // Returns how many of the queue's elements are claimed.
  std::size_t claims_on(const QueueName& name) const;
  // Tells the client that its key is empty, unless the client has had its first answer.
  void report_empty(Id id);
  // Answers the OFFERs that waited for a claim to end. Call it after the ready keys have been served.
  void answer_decided();
  // Call it when a step of a transaction across shards has released its locks.
  void on_unlocked() { first_id_after_locks_ = blocked_.next_id_; }

  // These two are only for shard offers.
  void serve_unlocked_keys(Id id);
  bool owns_queues_of(Id id) const;

 private:
  // The outstanding offers of one queue's elements.
  struct Claims {
    std::size_t count = 0;
    std::vector<Id> undecided;  // The OFFERs that get their first answer when one of these claims ends.
  };

  void send_event(const Client& client, std::string_view event, std::string text = {});
  void end_old_claims();
  void check_keys(Id id, const WaitingCommand& command);
  // Returns false if the key has an element for the client, or may have an element when a claim ends.
  bool check_key(Id id, Client& client, const QueueName& name, std::size_t index);
  void check_later_keys(Id id);
  void offer_chosen_key(Id id);

  BlockedClients& blocked_;
  LocalShard& shard_;
  WaitQueues& queues_;
  std::map<Id, Client>& clients_;
  std::deque<std::pair<MonoTime, Id>> claims_;  // The claims with their end times, in ascending order.
  std::map<QueueName, Claims> claimed_;
  std::vector<Id> decided_;  // The OFFERs that get their first answer once the ready keys have been served.
  std::unique_ptr<Timer> claims_timer_;
  // Clients with a lower id were already waiting during some step of a transaction across shards.
  Id first_id_after_locks_ = 0;
};

}  // namespace ringhold
