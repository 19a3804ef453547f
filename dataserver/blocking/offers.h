// Offers serves the internal command OFFER (common/command/offers.h), with which a client waits for keys in
// several slots. BlockedClients owns it, and holds these clients in the same queues as all others.
//
// An OFFER pops nothing. When an element arrives, the shard notifies the client, and reserves the element
// until the OFFER ends. That reservation is called a claim.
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

  // Starts watching the keys of a client that has just been enqueued.
  void begin(Id id, const WaitingCommand& command);
  // Tells a woken client that an element is available, and reserves that element for the client.
  void make(Id id);
  // Frees the element that is reserved for the client, so that the next client can get it.
  void end_claim(Id id);
  // Returns how many of the queue's elements are reserved for clients that have not popped them yet.
  std::size_t claims_on(const QueueName& name) const;
  // Tells the client that its key is empty. Does nothing if the client has already been told whether the key
  // has an element.
  void report_empty(Id id);
  // A new client cannot be told that its key is empty while the key's elements are reserved for other
  // clients. This function answers those new clients once a reservation has ended. Call it after the keys
  // with new elements have been served.
  void send_delayed_first_answers();
  // Call this when a transaction across shards has released its locks.
  void on_unlocked() { first_id_after_locks_ = blocked_.next_id_; }

  // These two functions are only for clients that watch several keys with one request (OfferMode::kShard).
  // The first serves the client's keys that are not locked. The second returns true if this shard still owns
  // all of them.
  void serve_unlocked_keys(Id id);
  bool owns_queues_of(Id id) const;

 private:
  // The reservations of one queue's elements.
  struct Claims {
    std::size_t count = 0;
    // The clients that have not been told yet whether the key has an element. They are told when a
    // reservation ends.
    std::vector<Id> awaiting_first_answer;
  };

  void send_event(const Client& client, std::string_view event, std::string text = {});
  void end_expired_claims();
  // Adds the client to the queues of its keys, in order, until a key has an element for the client.
  void check_keys(Id id, const WaitingCommand& command);
  // Adds the client to the queue of one key. Returns true if the next key should be examined too. Returns
  // false if this key has an element for the client, or may have one when another client's reservation ends.
  bool check_key(Id id, Client& client, const QueueName& name, std::size_t index);
  // Continues check_keys() at the first key that has not been examined.
  void check_later_keys(Id id);
  // Tells a client that watches several keys which of them has an element.
  void offer_chosen_key(Id id);

  BlockedClients& blocked_;
  LocalShard& shard_;
  WaitQueues& queues_;
  std::map<Id, Client>& clients_;
  // The end time and the client of each reservation of an element, in ascending order.
  std::deque<std::pair<MonoTime, Id>> claim_deadlines_;
  std::map<QueueName, Claims> claims_by_queue_;
  // The clients that waited for another client's reservation, which has now ended.
  // send_delayed_first_answers() tells them whether their key has an element.
  std::vector<Id> ready_for_first_answer_;
  std::unique_ptr<Timer> claims_timer_;
  // Clients with a lower id were already waiting when a transaction across shards last released its locks.
  Id first_id_after_locks_ = 0;
};

}  // namespace ringhold
