// SpreadWait carries out one BLPOP, BLMOVE, LMPOP, XREAD or similar command whose keys are in several slots.
// It needs no locks. See README.md#waiting-on-several-keys.
//
// For each key it sends an OFFER, an internal command that asks the key's shard to report when an element is
// available, without popping it. It then pops from the first key that has an element. If another client was
// faster, it asks again. Where possible, the keys of one shard share one OFFER. See spread_wait_shards.cpp.
//
// The ReplySink callbacks only record what arrives. All actions happen in a separate, deferred callback,
// because they end requests that the router may be iterating over.
//
// Owned by a ClusterClient, on the router's loop.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "cluster/upstream/sender.h"
#include "common/base/guard.h"
#include "common/command/offers.h"
#include "common/reactor/scheduler.h"

namespace ringhold {

class SpreadWait final : private ReplySink {
 public:
  struct Hooks {
    // Returns true if the client's earlier commands have been answered. If it returns false, the owner must
    // call proceed() when that may have changed.
    std::function<bool()> may_begin;
    // Reserves memory for a reply. Returns false if there is not enough.
    std::function<bool(std::size_t bytes)> reserve;
    // Called when all keys are empty, so that the client blocks.
    std::function<void()> waits;
    // Returns true if the client has closed its connection. Called just before an element is taken.
    std::function<bool()> is_client_gone;
    // Called once, in a later callback. It must not destroy the SpreadWait directly.
    std::function<void(std::string_view reply)> done;
  };

  // `sender` must have no other requests, and must outlive this object. Preconditions: chooses_among_keys()
  // is true, and the arguments are valid.
  SpreadWait(Router& router, Sender& sender, const ClientCommand& command, Hooks hooks);

  const CommandRow& row() const { return row_; }
  std::span<const std::string_view> args() const { return args_; }
  std::size_t held_bytes() const { return arguments_.size() + reply_bytes_ + keys_.size() * sizeof(KeyWait); }

  // Schedules a callback that acts on the current state of the keys.
  void proceed();
  // Answers the client with what an earlier request has taken for the same command, and returns true. If `reply`
  // has no elements, or the client has left, proceeds and returns false.
  bool adopt(std::string_view reply);
  // Ends the wait as soon as every key has been checked once.
  void end();
  // Like end(), but no further element is popped.
  void leave();
  // Like leave(), for a client whose session is being destroyed. `done` replaces all hooks.
  void leave_to(std::function<void(std::string_view reply)> done);
  // Stops popping elements. The reply is `error`, unless something has already been popped.
  void refuse(std::string_view error);
  // Stops watching all keys. A pop in progress stays in the sender, which must then get another ReplySink or
  // be destroyed.
  void withdraw();

 private:
  enum class State : std::uint8_t {
    kUnanswered,    // The shard has not said yet whether the key has an element.
    kEmpty,         // The key is empty, and the shard will report the next element.
    kOffered,       // The shard has reported an element. This stays valid even if the request has ended.
    kTaking,        // A pop is in progress.
    kFoundNothing,  // The pop found nothing, and the key is not being watched.
    kAnswered,      // The key was answered with an error or with elements.
    kUnasked,       // The shard still has to be asked about the key.
  };
  struct KeyWait {
    State state = State::kUnasked;
    std::string reply;
    CommandOutcome outcome = CommandOutcome::kExecuted;
    // True if entries arrived for this stream while the client was blocked. await_duplicate_streams() clears
    // the flag.
    bool was_woken = false;
    // True if a shard has checked the key's type. If the key gets another type later, the client keeps
    // waiting instead of getting an error.
    bool was_checked = false;
    bool needs_own_offer = false;   // True if the key cannot share a request with other keys.
    std::uint64_t shard_offer = 0;  // The tag of the multi-key request that watches this key, or 0.
    MonoTime asked_at{};
  };
  // One request that watches several keys of the same shard for elements.
  struct ShardOffer {
    // Indexes into `keys_`. Empty once the request no longer covers any key.
    std::vector<std::size_t> indexes;
    bool has_answered = false;  // True once the shard has reported on the keys.
    bool is_over = false;       // True if further events and the reply of this request are to be ignored.
  };

  void on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view arguments) override;
  void on_event(std::uint64_t tag, std::string_view channel, std::string_view text) override;
  void on_event_skipped(std::uint64_t tag) override { on_event(tag, kKeyIsOffered, {}); }
  // Stores a shard's reply for one key, until the client can be answered.
  void store_key_reply(KeyWait& key, const TypedReply& answer);

  void begin();
  // Pops an element, answers the client or keeps waiting, according to the current state of the keys.
  void advance();
  // Pops from the first key that has an element. This is for lists and sorted sets.
  void serve_first_key();
  // Reads from every stream that has entries. This is for XREAD and XREADGROUP.
  void serve_all_streams();
  // Continues or ends the wait when no key has anything.
  void continue_waiting();
  // Returns true if the command should keep waiting for this key's shard before it pops from a later key.
  bool is_worth_awaiting(std::size_t index);
  // Asks the key's shard to report when the key has an element.
  void watch_key(std::size_t index);
  // Records that the key's shard has been asked. `shard_offer` becomes KeyWait::shard_offer.
  void mark_asked(KeyWait& key, std::uint64_t shard_offer);
  // Asks a shard to report when the command `args` would find an element. `index` is the index of the
  // command's first key.
  void send_offer(std::size_t index, OfferMode mode, std::vector<std::string_view> args, std::uint64_t tag);
  // Cancels the request that watches the key, and sends a new one.
  void watch_key_again(std::size_t index);
  void recheck_earlier_keys();
  // Makes the command wait for a second reply if XREAD names a stream twice, and that stream has new entries.
  void await_duplicate_streams();
  void pop_from_key(std::size_t index);
  std::string merged_streams() const;
  void finish(std::string_view reply);
  // Returns the id of the request that pops from the key with this index.
  std::uint64_t pop_request_tag(std::size_t index) const { return keys_.size() + index; }
  bool blocks() const { return row_.has(kBlocking); }

  // --- spread_wait_shards.cpp ---
  // Returns the lowest id of a request that watches several keys. Requests for single keys have lower ids.
  std::uint64_t first_multi_key_tag() const { return 2 * keys_.size(); }
  // Sends requests that watch the keys in the state kUnasked.
  void watch_unasked_keys();
  // Sends one request that watches the keys with these indexes, which all belong to the same shard.
  void watch_keys_of_shard(std::vector<std::size_t> indexes);
  // These two functions handle the events and the reply of a request that watches several keys.
  void on_shard_event(std::uint64_t tag, std::string_view event, std::string_view text);
  void on_shard_reply(std::uint64_t tag, const TypedReply& reply);
  // These two functions reset the keys that the request `tag` watches to kUnasked, so that a new request will
  // be sent for them.
  static void release_key(KeyWait& key, std::uint64_t tag, bool needs_own_offer);
  void release_keys(std::uint64_t tag, bool need_own_offers);
  // Cancels each request for several keys that no longer watches any key.
  void end_released_offers();
  // Cancels the requests for several keys that have been answered, so that their shards free the reserved
  // elements.
  void decline_shard_offers();

  Router& router_;
  Sender& request_sender_;  // Sends this command's requests to the shards of its keys.
  Hooks hooks_;
  const CommandRow& row_;
  RespVersion resp_;
  Role role_;
  ByteBuffer arguments_;
  std::vector<std::string_view> args_;
  PerKeyCommands per_key_commands_;  // The client's command, split into one command for each key.
  std::vector<KeyWait> keys_;
  // The requests that each watch several keys of one shard, keyed by request id.
  std::map<std::uint64_t, ShardOffer> shard_offers_;
  // The number of requests for several keys that have been sent so far.
  std::uint64_t shard_offers_sent_ = 0;
  // The total size of the replies in `keys_`.
  std::size_t reply_bytes_ = 0;
  // When the client began to wait, which determines its position in the shards' queues.
  MonoTime began_at_{};
  // The index of the key that was last popped from, until advance() has seen the reply.
  std::optional<std::size_t> popping_key_index_;
  // If this is not empty, no further element is popped, and the client gets this reply instead.
  std::string refusal_error_;
  std::unique_ptr<Timer> silent_key_timer_;  // Runs while an unanswered key is being waited for.
  // True once the client's earlier commands have been answered, and the shards have been asked.
  bool has_begun_ = false;
  bool is_reported_to_monitor_ = false;  // True once the command has been reported to MONITOR.
  bool has_taken_ = false;               // True once elements have been popped or read for the client.
  // True if the client is to get nil instead of blocking when all keys are empty.
  bool is_ending_ = false;
  bool is_advance_scheduled_ = false;
  // True if a key that was empty has got an element. The keys before that key then have to be checked again.
  bool has_late_element_ = false;
  Guard guard_;
};

}  // namespace ringhold
