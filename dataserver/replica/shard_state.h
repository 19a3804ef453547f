// ShardState holds a shard's state other than its keys. It is the only place where commands and slot
// migrations change the shard. A cache applies changes to it immediately, and a durable shard applies its log
// to it (ReplicatedStore).
//
// The class has no clock, random generator or connection, so the same calls always produce the same keys.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/release_level.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/function_libraries.h"
#include "dataserver/commands/handler.h"
#include "dataserver/commands/microsecond_clock.h"
#include "dataserver/load/shard_loader.h"
#include "dataserver/replica/archive_claims.h"
#include "dataserver/replica/reply_records.h"
#include "dataserver/replica/slot_locks.h"
#include "dataserver/replica/slot_moves.h"
#include "dataserver/store/keyspace/change_marks.h"
#include "dataserver/store/keyspace/changed_keys.h"
#include "dataserver/store/store.h"

namespace ringhold {

class ShardState {
 public:
  using Args = std::span<const std::string_view>;

  // `store` must outlive this object.
  explicit ShardState(Store& store, ReleaseLevel level = kFirstLevel) : store_(store), level_(level) {
    records_.set_level(level);
  }

  // Begins a command at log time `now`. The caller completes the returned context, and passes it to
  // execute().
  CommandContext begin_command(Args args, Database database, bool is_write, UnixMs now, Seed seed,
                               ReplyWriter& reply) {
    if (is_write) changed_keys_.begin_command(now);
    store_.age_keys(now);
    store_.select(database);
    return {.args = args,
            .reply = reply,
            .store = store_,
            .now = now,
            .seed = seed,
            .changed = &changed_keys_,
            .functions = &functions_};
  }
  // Executes a command. If the command was split over several shards, `shared` is the stamp that all its
  // pieces share (shared_stamps.h). Otherwise it is null.
  void execute(const CommandRow& row, CommandContext& context, const Stamp* shared) {
    if (row.has(kInternal)) {
      if (microseconds_ != nullptr) context.microseconds = microseconds_->read(context.now);
      context.marks = &marks_;
    }
    const bool is_plain = shared == nullptr && !loader_.restricts() && row.routing != Routing::kShard;
    is_plain ? run_handler(row, context) : execute_slow_path(row, context, shared);
  }
  // Returns true if the command touches a slot that is frozen for its hand-over to another shard.
  // Precondition: some slots are frozen.
  bool touches_frozen_slot(const CommandRow& row, Args args, Database database);

  // Returns true if the command touches a locked key. Precondition: some key is locked.
  bool touches_locked_slot(const CommandRow& row, Args args, Database database);

  // Returns the timestamp by which point-in-time restores order this shard's entries
  // (ReplicatedStore::archive_time). A cache takes no part in that order, so it returns the maximum.
  UnixMs archive_time() const { return archive_time_; }
  void set_archive_time(UnixMs time) { archive_time_ = time; }

  // Applies a topology to the shard's slots and keys. `own` is the id of this shard.
  void apply_topology(TopologyPtr topology, const Id128& own);
  // Applies an encoded step of a slot migration, which either freezes outgoing slots or imports keys. Returns
  // true in the first case, because freezing changes the served slots.
  bool apply_move(std::string_view payload);

  // Returns the release level whose rules apply. This is the log's level, or this release's own level in a
  // cache.
  ReleaseLevel level() const { return level_; }
  void set_level(ReleaseLevel level) {
    level_ = level;
    store_.set_level(level);
    records_.set_level(level);
  }

  // Returns the largest reply that every connected proxy and server accepts, or 0 if they all accept this
  // server's own limit. The replies to new writes must stay within this size. The value is not replicated.
  // Instead, a leader writes it into each batch.
  std::size_t peer_reply_bytes_max() const { return peer_reply_bytes_max_; }
  void set_peer_reply_bytes_max(std::size_t bytes) { peer_reply_bytes_max_ = bytes; }

  // Counts the subscriptions at this server, which are not replicated. Null if the server has no channels.
  const SubscriberCounter* subscribers() const { return subscribers_; }
  void set_subscribers(const SubscriberCounter* subscribers) { subscribers_ = subscribers; }

  // Without this clock, TIME in transactions and scripts has whole milliseconds.
  void set_microseconds(MicrosecondClock* clock) { microseconds_ = clock; }

  // Returns true if a command in database 0 may use any key, because every slot is served here and none is locked.
  bool offers_all_keys() const {
    return level_ >= kLevelOfOneShard && moves_.serves_all_slots() && !locks_.any();
  }

  Store& store() const { return store_; }
  // Returns the state of the shard's slot migrations.
  SlotMoves& moves() { return moves_; }
  const SlotMoves& moves() const { return moves_; }
  // Returns the replies that are stored for retries. A cache stores only records of flushes here.
  ReplyRecords& records() { return records_; }
  const ReplyRecords& records() const { return records_; }
  SlotLocks& locks() { return locks_; }
  const SlotLocks& locks() const { return locks_; }
  // Returns the record of recently changed keys, which WATCH uses.
  ChangedKeys& changed_keys() { return changed_keys_; }
  // Returns the record of changes that marked reads use. It is not replicated.
  ChangeMarks& marks() { return marks_; }
  FunctionLibraries& functions() { return functions_; }
  // Returns the object that applies restores and imports.
  ShardLoader& loader() { return loader_; }
  // Returns how many commands of restores and imports have changed keys in this process. The count is not
  // replicated.
  std::uint64_t load_commands() const { return load_commands_; }
  // Returns the record of which archives still need the shard's log.
  ArchiveClaims& claims() { return claims_; }
  const ArchiveClaims& claims() const { return claims_; }

  // Returns true if the shard has "transfers", the name in snapshots and backups for its records of restores,
  // imports and archives.
  bool has_transfers() const { return !loader_.jobs().empty() || !claims_.empty(); }
  void write_transfers(WireWriter& out) const;
  // Replaces the current jobs and claims. Returns false if the bytes are malformed.
  bool read_transfers(WireReader& in);
  void clear_transfers();

  // Encodes the state that a cache's backup holds in addition to its keys. Returns an empty string if there
  // is no such state. If `log_time` is given, the keys that are arriving from other shards are included.
  std::string encode_cache_state(std::optional<UnixMs> log_time = std::nullopt) const;
  // Returns true if `state` comes from encode_cache_state(), and not from a replica's snapshot.
  static bool is_cache_state(std::string_view state) { return state.empty() || state.front() == 0; }
  // Must be called before the keys are loaded. If `log_time` is not given, the keys that were arriving are
  // left out. Returns false if the bytes are malformed. Precondition: is_cache_state(state).
  bool decode_cache_state(std::string_view state, std::optional<UnixMs> log_time = std::nullopt);

 private:
  // Executes the commands that execute() cannot pass straight to their handler: internal commands, split
  // commands, and all commands during a restore or import.
  void execute_slow_path(const CommandRow& row, CommandContext& context, const Stamp* shared);

  Store& store_;
  ReleaseLevel level_;
  MicrosecondClock* microseconds_ = nullptr;
  // The replies that are stored for retries.
  ReplyRecords records_{store_.memory_limits()};
  // The state of the shard's slot migrations.
  SlotMoves moves_{store_};
  ChangedKeys changed_keys_{store_};
  ChangeMarks marks_{store_};
  FunctionLibraries functions_;
  ShardLoader loader_{store_};
  // Records which archives still need the shard's log.
  ArchiveClaims claims_;
  SlotLocks locks_{store_};
  UnixMs archive_time_ = std::numeric_limits<UnixMs>::max();
  std::size_t peer_reply_bytes_max_ = 0;
  const SubscriberCounter* subscribers_ = nullptr;
  // The number of commands of restores and imports that have changed keys in this process.
  std::uint64_t load_commands_ = 0;
  // A buffer for the positions of a command's keys, which is reused between calls.
  std::vector<std::uint32_t> key_positions_;
};

}  // namespace ringhold
