// SlotLocks: what a shard holds for transactions across shards: the locks on its slots, the outcomes of the
// transactions that it has committed, and the replies of the parts that it has executed.
//
// Part of the shard's replicated state, so it depends only on the entries applied so far. Replicas may keep
// replies of different sizes; no write depends on those. A cache has it, too, but not in its backups.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "common/command/command_table.h"
#include "dataserver/replica/transaction_steps.h"
#include "dataserver/store/store.h"

namespace ringhold {

// The reply to a command that has waited for a lock until its deadline.
inline constexpr std::string_view kSlotIsLocked =
    "CLUSTERDOWN a transaction across shards has locked the slot for too long; the command was not executed";

// Which locks a command must wait for.
enum class LockScope : std::uint8_t { kNone, kOfKeys, kAll };
LockScope lock_scope_of(const CommandRow& row, Database database);

class SlotLocks {
 public:
  // The values are shared with the savepoint, and with those who complete an outcome.
  using Locks = std::map<Id128, std::shared_ptr<const SlotLock>>;
  using Outcomes = std::map<Id128, std::shared_ptr<const TransactionOutcome>>;

  // Time stands still in the locked slots of `store`.
  explicit SlotLocks(Store& store) : store_(store) {}

  // --- locks, by attempt ---
  bool any() const { return !held_.locks.empty(); }
  const Locks& locks() const { return held_.locks; }
  // The time of the slot's lock; nullopt if it has none.
  std::optional<UnixMs> locked_since(Slot slot) const;
  // Precondition: neither the attempt nor its slots have a lock.
  void lock(SlotLock lock);
  // Returns the attempt's lock; null if it had none.
  std::shared_ptr<const SlotLock> unlock(const Id128& attempt);

  // --- outcomes, by attempt ---
  const Outcomes& outcomes() const { return held_.outcomes; }
  std::size_t outcome_bytes() const { return held_.outcome_bytes; }
  // Null if no outcome has this stamp.
  const TransactionOutcome* outcome_with(const Stamp& stamp) const;
  // False if the attempt's outcome comes from a batch that the leader has run ahead of its log.
  bool is_in_log(const Id128& attempt) const { return !committed_ahead_.contains(attempt); }
  // Call it when such a batch begins, and when it is applied or taken back.
  void set_ahead(bool is_ahead) {
    is_ahead_ = is_ahead;
    committed_ahead_.clear();
  }
  void commit(TransactionOutcome outcome);
  // Returns the attempt's outcome; null if it had none.
  std::shared_ptr<const TransactionOutcome> forget(const Id128& attempt);

  // The slots that must stay at this shard: those of locks, and the home slots of outcomes' members, unless
  // these are later than `until`.
  SlotSet pinned(UnixMs until = std::numeric_limits<UnixMs>::max()) const;

  // --- the replies of parts, by the token of their lock ---
  std::size_t reply_bytes() const { return held_.reply_bytes; }
  // What is left of limits::kPartRepliesBytesMax. The caller of keep_reply() checks it.
  std::size_t reply_room() const;
  void keep_reply(std::uint64_t token, std::string_view reply, UnixMs now);
  // Null if it is not kept.
  const std::string* reply_of(std::uint64_t token) const;
  void drop_reply(std::uint64_t token);
  // Drops those that nobody has asked for in time.
  void advance(UnixMs now) {
    if (now > held_.replies_checked_until) drop_old_replies(now);
  }

  // A copy of the name of a key event that lives as long as this object; empty if there are too many.
  std::string_view lasting_name(std::string_view name);

  // Between these two calls, roll_back() returns to the state at the first.
  void set_savepoint() {
    release_savepoint();
    has_savepoint_ = true;
  }
  void release_savepoint() {
    has_savepoint_ = false;
    saved_.reset();
  }
  void roll_back();

  // For snapshots. Nothing need be written if it is empty.
  bool empty() const { return !any() && held_.outcomes.empty() && held_.replies.empty(); }
  void write(WireWriter& out) const;
  // False if the bytes are malformed. Precondition: empty().
  bool read(WireReader& in);
  void clear() { replace({}); }

 private:
  struct KeptReply {
    UnixMs until = 0;
    std::string text;
  };
  struct Held {
    Locks locks;
    Outcomes outcomes;
    std::map<std::uint64_t, std::shared_ptr<const KeptReply>> replies;
    std::size_t outcome_bytes = 0;
    std::size_t reply_bytes = 0;
    UnixMs replies_checked_until = std::numeric_limits<UnixMs>::max();  // none is due before
  };

  // All changes go through this.
  Held& change();
  void replace(Held held);
  void add_reply(std::uint64_t token, KeptReply reply);
  void drop_old_replies(UnixMs now);

  Store& store_;
  Held held_;
  bool is_ahead_ = false;
  std::set<Id128> committed_ahead_;
  bool has_savepoint_ = false;
  std::optional<Held> saved_;  // made at the first change after the savepoint
  std::set<std::string, std::less<>> event_names_;
};

}  // namespace ringhold
