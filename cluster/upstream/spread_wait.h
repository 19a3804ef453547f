// SpreadWait: carries out one BLPOP, BLMOVE, LMPOP, XREAD or the like whose keys are in several slots. It
// needs no lock: README.md#waiting-on-several-keys.
//
//   OFFER for each key ─▶ each says "empty" or "offered" ─▶ take from the first that offers ─▶ reply
//          ▲                                                      │ found nothing
//          └──────────────────────────────────────────────────────┘
//
// The keys of one shard share an OFFER where they can: spread_wait_shards.cpp.
//
// Its sink only records what comes. It acts in a callback of its own, because the router may be going through
// the requests that it ends.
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
    // Whether the client's earlier commands are answered. If not, call proceed() when they may be.
    std::function<bool()> may_begin;
    std::function<bool(std::size_t bytes)> reserve;
    // No key has anything yet.
    std::function<void()> waits;
    // Whether the client has closed its connection. Asked just before an element is taken.
    std::function<bool()> has_left;
    // Called once, in a later callback; destroy the wait later.
    std::function<void(std::string_view reply)> done;
  };

  // `sender` has no other requests, and outlives it. Preconditions: chooses_among_keys(),
  // and the arguments are valid.
  SpreadWait(Router& router, Sender& sender, const ClientCommand& command, Hooks hooks);

  const CommandRow& row() const { return row_; }
  std::span<const std::string_view> args() const { return args_; }
  std::size_t held_bytes() const { return arguments_.size() + reply_bytes_ + keys_.size() * sizeof(Key); }

  void proceed();
  // Has it answered as soon as each key has been looked at once.
  void end();
  // Like end(), but it takes nothing more.
  void leave();
  // Like leave(), for a client that is gone: `done` replaces all hooks.
  void leave_to(std::function<void(std::string_view reply)> done);
  // Takes nothing more. Its reply is this error, unless something has been taken.
  void refuse(std::string_view error);
  // Ends its OFFERs. A take stays in the sender, which must get another sink or be destroyed.
  void withdraw();

 private:
  enum class State : std::uint8_t {
    kSilent,    // its OFFER has no answer yet
    kEmpty,     // its OFFER waits
    kOffered,   // this stands even if the OFFER has ended
    kTaking,    // a take is under way
    kSpent,     // the take has found nothing, and there is no OFFER
    kAnswered,  // with an error, or with elements
    kUnasked,   // it needs an OFFER
  };
  struct Key {
    State state = State::kUnasked;
    std::string reply;
    CommandOutcome outcome = CommandOutcome::kExecuted;
    bool was_woken = false;         // it was empty before its reply, and await_namesakes() has not seen that
    bool was_seen = false;          // a shard has looked at it, so another type is no error any more
    bool is_left_out = false;       // it needs an OFFER of its own
    std::uint64_t shard_offer = 0;  // the tag of the OFFER that it shares; 0: none
    MonoTime asked_at{};
  };
  struct ShardOffer {
    std::vector<std::size_t> indexes;  // of its keys; empty once they are released
    bool has_answered = false;
    bool is_over = false;  // further events and its reply mean nothing
  };

  void on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view arguments) override;
  void on_event(std::uint64_t tag, std::string_view channel, std::string_view text) override;
  void on_event_skipped(std::uint64_t tag) override { on_event(tag, kKeyIsOffered, {}); }
  void keep_reply(Key& key, const TypedReply& answer);

  void begin();
  void advance();
  void serve_first_key();
  void serve_all_streams();
  // No key has anything.
  void wait_on();
  // Whether the answer of this silent key is still waited for.
  bool awaits(std::size_t index);
  void ask(std::size_t index);
  void mark_asked(Key& key, std::uint64_t shard_offer);
  // `args` is the command in the OFFER, and `index` its first key.
  void send_offer(std::size_t index, OfferMode mode, std::vector<std::string_view> args, std::uint64_t tag);
  void ask_again(std::size_t index);
  void ask_earlier_keys();
  void await_namesakes();
  void take(std::size_t index);
  std::string merged_streams() const;
  void finish(std::string_view reply);
  std::uint64_t take_tag(std::size_t index) const { return keys_.size() + index; }
  bool blocks() const { return row_.has(kBlocking); }

  // --- spread_wait_shards.cpp ---
  std::uint64_t first_shard_tag() const { return 2 * keys_.size(); }
  void ask_unasked_keys();
  void ask_shard(std::vector<std::size_t> indexes);
  void on_shard_event(std::uint64_t tag, std::string_view event, std::string_view text);
  void on_shard_reply(std::uint64_t tag, const TypedReply& reply);
  // These make keys that share the OFFER unasked.
  static void release_key(Key& key, std::uint64_t tag, bool is_left_out);
  void release_keys(std::uint64_t tag, bool are_left_out);
  void end_released_offers();
  void decline_shard_offers();

  Router& router_;
  Sender& sender_;
  Hooks hooks_;
  const CommandRow& row_;
  RespVersion resp_;
  Role role_;
  ByteBuffer arguments_;
  std::vector<std::string_view> args_;
  KeyByKey commands_;
  std::vector<Key> keys_;
  std::map<std::uint64_t, ShardOffer> shard_offers_;  // by tag
  std::uint64_t shard_offers_sent_ = 0;
  std::size_t reply_bytes_ = 0;
  MonoTime began_at_{};                // its place in the queues
  std::optional<std::size_t> taking_;  // the key of the last take, until advance() has seen its reply
  std::string refusal_;
  std::unique_ptr<Timer> timer_;  // runs while it waits for a silent key
  bool has_begun_ = false;
  bool is_shown_ = false;   // to MONITOR
  bool has_taken_ = false;  // elements
  bool is_ending_ = false;
  bool advances_soon_ = false;
  bool has_late_offer_ = false;  // of a key that was empty
  Guard guard_;
};

}  // namespace ringhold
