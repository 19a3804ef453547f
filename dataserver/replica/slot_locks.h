// SlotLocks holds a shard's state for transactions across shards: the locks on its keys, the outcomes of the
// transactions that it has committed as their coordinator ("home"), and the replies to the work ("parts")
// that it has executed for transactions. An "attempt" is one try at a transaction.
// dataserver/transactions/README.md describes the protocol.
//
// This is replicated state, so it depends only on the entries applied so far. Replicas may keep replies of
// different sizes, but no write depends on them. A cache also has a SlotLocks, but does not save it in
// backups.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/command/command_table.h"
#include "dataserver/replica/lock_counts.h"
#include "dataserver/replica/transaction_steps.h"
#include "dataserver/store/store.h"

namespace ringhold {

// The reply to a command that has waited for a lock until its deadline.
inline constexpr std::string_view kSlotIsLocked =
    "CLUSTERDOWN a transaction across shards has locked the slot for too long; the command was not executed";

// The locks for which a command must wait: none, the locks on its keys (awaited_locks), or all locks.
enum class LockScope : std::uint8_t { kNone, kOfKeys, kAll };
LockScope lock_scope_of(const CommandRow& row, Database database);

class SlotLocks {
 public:
  // The values are shared with the savepoint, and with the code that completes an outcome.
  using Locks = std::map<Id128, std::shared_ptr<const SlotLock>>;
  using Outcomes = std::map<Id128, std::shared_ptr<const TransactionOutcome>>;

  // While a key is locked, its time in `store` stands still, so it does not expire.
  explicit SlotLocks(Store& store) : store_(store) {}

  // --- locks, by attempt ---
  // Returns true if any slot is locked.
  bool any() const { return !state_.locks.empty(); }
  const Locks& locks() const { return state_.locks; }
  // Returns when the oldest lock on a key under this name was taken, or nullopt if there is none.
  std::optional<UnixMs> locked_since(LockName name) const { return store_.stopped().since(name); }
  // Returns true if a lock holds up a command on these names. A lock that only reads holds up no read.
  bool holds_up(std::span<const LockName> names, bool is_read = false) const;
  // Takes a lock. Precondition: the transaction holds no lock at this shard yet, and none of the keys is locked.
  void lock(SlotLock lock);
  // Removes and returns the lock of the transaction with the id `attempt`. Returns null if it held no lock.
  std::shared_ptr<const SlotLock> unlock(const Id128& attempt);

  // --- outcomes, by attempt ---
  const Outcomes& outcomes() const { return state_.outcomes; }
  std::size_t outcome_bytes() const { return state_.outcome_bytes; }
  // Returns the outcome that includes the transaction with this stamp, or null.
  const TransactionOutcome* outcome_with(const Stamp& stamp) const;
  // Returns false if the transaction's outcome comes from a batch that the leader has executed, but not
  // committed yet.
  bool is_in_log(const Id128& attempt) const { return !committed_ahead_.contains(attempt); }
  // Must be called when the leader begins to execute a batch before its commit, and when that batch is applied
  // or rolled back. `batch` identifies it.
  void begin_batch_ahead(std::uint64_t batch) { batch_ahead_ = batch; }
  void end_batch_ahead(std::uint64_t batch) {
    if (batch_ahead_ == batch) batch_ahead_.reset();
    std::erase_if(committed_ahead_, [batch](const auto& one) { return one.second == batch; });
  }
  // Stores the outcome of a committed transaction until forget() is called.
  void commit(TransactionOutcome outcome);
  // Removes and returns the outcome of the transaction with the id `attempt`. Returns null if it had no
  // outcome.
  std::shared_ptr<const TransactionOutcome> forget(const Id128& attempt);

  // Returns the slots that must not migrate: the locked slots, and the slots under which the outcomes of
  // unfinished transactions are stored. Locks and outcomes that are newer than `until` are ignored.
  SlotSet pinned(UnixMs until = std::numeric_limits<UnixMs>::max()) const;

  // --- the replies of parts, by the token of their lock ---
  std::size_t reply_bytes() const { return state_.reply_bytes; }
  // Returns how many bytes of limits::kept_transaction_replies_bytes_max are unused. keep_reply() does not
  // check the limit, so its caller must.
  std::size_t free_reply_bytes() const;
  // Stores the reply to the work that was executed under the lock `token`, so that a repeated UNLOCK gets the
  // same reply.
  void keep_reply(std::uint64_t token, std::string_view reply, UnixMs now);
  // Returns null if no reply is kept for the token.
  const std::string* reply_of(std::uint64_t token) const;
  void drop_reply(std::uint64_t token);
  // Drops the replies that were not fetched in time.
  void advance(UnixMs now) {
    if (now > state_.replies_checked_until) drop_old_replies(now);
  }

  // Returns a copy of the name of a keyspace notification that stays valid as long as this object. Returns an
  // empty string if the name is too long or too many names are stored.
  std::string_view intern_event_name(std::string_view name);

  // There may be several savepoints. roll_back() restores the state as of the newest, and removes it.
  // release_savepoint() removes the oldest, if there is one.
  void set_savepoint() { savepoints_.emplace_back(); }
  void release_savepoint() {
    if (!savepoints_.empty()) savepoints_.erase(savepoints_.begin());
  }
  void roll_back();

  // These functions serve snapshots. Nothing has to be written if empty() is true.
  bool empty() const { return !any() && state_.outcomes.empty() && state_.replies.empty(); }
  void write(WireWriter& out) const;
  // Returns false if the bytes are malformed. Precondition: empty().
  bool read(WireReader& in);
  void clear() { replace({}); }

 private:
  struct KeptReply {
    // The reply is dropped after this time.
    UnixMs until = 0;
    std::string text;
  };
  struct State {
    Locks locks;
    Outcomes outcomes;
    std::map<std::uint64_t, std::shared_ptr<const KeptReply>> replies;
    std::size_t outcome_bytes = 0;
    std::size_t reply_bytes = 0;
    // No reply expires before this time.
    UnixMs replies_checked_until = std::numeric_limits<UnixMs>::max();
  };

  // Returns `state_` for modification. Every change must use this function, so that the savepoint gets its
  // copy.
  State& mutable_state();
  void replace(State state);
  void stop_time(const SlotLock& lock);
  void resume_time(const SlotLock& lock);
  void add_reply(std::uint64_t token, KeptReply reply);
  void drop_old_replies(UnixMs now);

  Store& store_;
  State state_;
  // The names under the locks whose transactions may write.
  LockCounts written_;
  // The newest batch that the state includes although it is not committed yet.
  std::optional<std::uint64_t> batch_ahead_;
  // The transactions whose COMMIT the leader has executed, each with its batch, which is not committed yet.
  std::map<Id128, std::uint64_t> committed_ahead_;
  // Oldest first. Each is copied from `state_` at the first change after it was set.
  std::vector<std::optional<State>> savepoints_;
  std::set<std::string, std::less<>> event_names_;
};

}  // namespace ringhold
