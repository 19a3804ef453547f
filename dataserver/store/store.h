// Store: the keys of one data server, in memory. Pure: it knows no clock, no random source and no sockets.
//
// One EntryTable per slot. Commands hash a key once, find its place, and change it through the Store, which
// keeps the counts: keys and bytes per slot, deadlines, bytes in all. The meaning of the types stands on top
// of it (strings.h). It lives on the data server's loop; nothing in it is shared.
//
// Select a command's database before executing it: hash() and the operations on all keys of a database use
// the selected one.
//
// Time comes in as `now`. A key whose deadline is before it (see due_by) is absent for every command; it is removed
// when it is met, or by expire_slice. Whatever could take long is cut in slices that the caller spaces out:
// expire_slice and free_slice. Contents decide every answer, never the layout: scans and random picks go by
// hash order under the seed.
#pragma once

#include <algorithm>
#include <array>
#include <bitset>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/ids.h"
#include "common/base/large_bytes.h"
#include "common/base/limits.h"
#include "common/base/memory_limits.h"
#include "common/base/release_level.h"
#include "common/base/slot.h"
#include "common/tenants/tenants.h"
#include "dataserver/store/keyspace/deadline_marks.h"
#include "dataserver/store/keyspace/deadline_ranges.h"
#include "dataserver/store/keyspace/dropped_tables.h"
#include "dataserver/store/keyspace/entry.h"
#include "dataserver/store/keyspace/entry_table.h"
#include "dataserver/store/keyspace/flush_witness.h"
#include "dataserver/store/keyspace/hashed_key.h"
#include "dataserver/store/keyspace/key_observer.h"
#include "dataserver/store/keyspace/occupied_slots.h"
#include "dataserver/store/keyspace/random_sequence.h"
#include "dataserver/store/keyspace/scan_position.h"
#include "dataserver/store/keyspace/stopped_times.h"
#include "dataserver/store/keyspace/value_edits.h"
#include "dataserver/store/memory/counted_heap.h"
#include "dataserver/store/memory/eviction.h"
#include "dataserver/store/memory/free_queue.h"
#include "dataserver/store/types/collection.h"
#include "dataserver/store/types/string/hyperloglog.h"

namespace ringhold {

class BackupWalk;
class Evictor;

// Up to where small collections stay packed; Redis's parameters of the same names (CONFIG SET).
struct EncodingLimits {
  std::uint32_t list_bytes = 8 * limits::kKiB;  // list-max-listpack-size -2; also of a node of a long list
  std::uint32_t hash_entries = 512;             // hash-max-listpack-entries
  std::uint32_t hash_value_bytes = 64;          // hash-max-listpack-value
  std::uint32_t set_integers = 512;             // set-max-intset-entries
  std::uint32_t set_entries = 128;              // set-max-listpack-entries
  std::uint32_t set_value_bytes = 64;           // set-max-listpack-value
  std::uint32_t zset_entries = 128;             // zset-max-listpack-entries
  std::uint32_t zset_value_bytes = 64;          // zset-max-listpack-value
  std::uint32_t stream_entries = 100;           // stream-node-max-entries: `~` trims whole nodes
};

struct StoreOptions {
  std::uint64_t seed = 0;  // of the hash order, where a slot has none of its own; the same on all replicas
  EncodingLimits encoding;
  std::uint64_t value_bytes_max = limits::kValueBytesMax;
  // Stores that take slots from each other have the same; null: the store makes its own, which is in
  // options().
  std::shared_ptr<SmallBlocks> small_blocks;
  // The limits of the server, for the code that works on this store. They must outlive the store.
  const MemoryLimits* memory_limits = &kDefaultMemoryLimits;
};

// Why a key is looked up.
enum class Use : std::uint8_t {
  kRead,     // for its value: counts as hit or miss, and as use
  kLook,     // for something else (TTL, TYPE): counts as hit or miss
  kInspect,  // by OBJECT, or for clients that wait: likewise, but a miss is no key event
  kWrite,    // to change it: counts as use
};

// Where a key stands. Valid until the store changes in any way but through this place.
struct Place {
  Entry* entry = nullptr;
  EntryTable::Bucket* bucket = nullptr;
  explicit operator bool() const { return entry != nullptr; }
};

// The fields of a hash that a command may look at or change. Other words among them do no harm.
using NamedFields = std::span<const std::string_view>;

struct StoreStats {
  std::uint64_t hits = 0;
  std::uint64_t misses = 0;
  std::uint64_t expired = 0;
  std::uint64_t evicted = 0;
  std::uint64_t expired_fields = 0;
  std::uint64_t relocated = 0;  // blocks that a Compactor has moved
  bool is_compacting = false;
};

struct ExpirySlice {
  std::size_t examined = 0;
  std::size_t expired = 0;
  bool more = false;  // the budget ran out before all due keys were found
};

// A key by its name.
struct NamedKey {
  Database database;
  std::string name;
  auto operator<=>(const NamedKey&) const = default;
};

// Thrown in place of a change while the store is on trial: see Store::try_without_change.
struct ChangeRefused {};

class Store {
 public:
  explicit Store(const StoreOptions& options);
  ~Store();
  Store(const Store&) = delete;
  Store& operator=(const Store&) = delete;

  void select(Database database) {
    if (database.is_whole() && slots_.size() < end_slot(database)) make_slots_for(database);
    database_ = database;
  }
  Database database() const { return database_; }
  // By the last topology that was applied. Their eviction policies take effect.
  void set_tenants(TenantTable tenants);
  const TenantTable& tenants() const { return tenants_; }
  // Of the selected database.
  TenantId tenant() const { return tenants_.id_of(database_); }

  [[gnu::always_inline]] HashedKey hash(std::string_view key) const { return hash(key, database_); }
  [[gnu::always_inline]] HashedKey hash(std::string_view key, Database database) const {
    const HashedKey* known = ahead_.find(key, database);
    return known != nullptr ? *known : hash_anew(key, database);
  }
  Slot slot(std::string_view key, Database database) const {
    const HashedKey* known = ahead_.find(key, database);
    return known != nullptr ? known->slot : slot_of(key, database);
  }
  Place find(const HashedKey& key, UnixMs now, Use use) { return look_up(key, now, use, nullptr); }
  // Faster than hash() and that. The second is for a key that may be changed next.
  Place find(std::string_view key, UnixMs now, Use use);
  Place find(std::string_view key, UnixMs now, Use use, HashedKey& hashed);
  // Like find, but a large hash may keep due fields other than `fields`. The caller must not look at those.
  Place find_lazily(std::string_view key, UnixMs now, Use use, HashedKey& hashed, NamedFields fields = {});
  // Fields with a deadline up to this time are absent for a command at `now`.
  UnixMs fields_due_by(const HashedKey& key, UnixMs now) const {
    return std::min(expiry_time(database_of(key.slot), now),
                    due_by(stopped_.time_of(key.bytes, key.slot, kept_after_)));
  }
  // Whatever its time says, and without being used; null: there is none.
  const Entry* peek(const HashedKey& key) const;
  // Loads what commands on up to kKeysAhead keys will look at into the processor's caches, so that they wait
  // for memory together. Changes no result. The keys' bytes must stay as they are until the next call, which
  // may have none. See keys_ahead.h.
  void read_ahead(std::span<const ComingKey> keys);

  // On a replica the log's time decides, and the clock by which it answers reads is ahead of that: a key
  // whose deadline is later than `log_time` may be absent for a read, but stays. At first none stays.
  void keep_due_after(UnixMs log_time) { kept_after_ = log_time; }
  UnixMs kept_after() const { return kept_after_; }
  // Due keys of these units stay, too: they are being handed over, and expire at whoever has them afterwards.
  void keep_due_in(const std::bitset<kUnitCount>& units);

  // Time stands still at `time` for the keys under this name, until resume_time(): a key that is due later may
  // be absent for a read, but stays, and none is evicted.
  void stop_time(LockName name, UnixMs time);
  void resume_time(LockName name) { stopped_.resume(name); }
  const StoppedTimes& stopped() const { return stopped_; }
  // While these databases are being loaded, FLUSHALL fails and no key is evicted: see is_loading().
  void set_loading(DatabaseSet databases) { loading_ = databases; }
  // The keys of these databases do not expire: only the source of an import may remove them.
  void set_held(DatabaseSet databases);
  // Whether `database` is being loaded; the shared ones count as one.
  bool is_loading(Database database = {}) const {
    return database.is_for_tenants() ? loading_.has(database) : loading_.meets(DatabaseSet::shared());
  }
  DatabaseSet held() const { return held_; }
  // Whether a key of that database goes at once if it is given this deadline at `now`, as by EXPIRE with 0.
  bool is_over(UnixMs deadline, Database database, UnixMs now) const {
    return deadline <= (held_.has(database) ? 0 : now);
  }
  bool is_due(const Entry& entry, Database database, UnixMs now) const {
    return entry.is_due(expiry_time(database, now));
  }
  // Deadlines of that database are over up to this time.
  UnixMs expiry_time(Database database, UnixMs now) const { return held_.has(database) ? 0 : due_by(now); }
  // The latest deadline that has passed at `now`. As in Redis, a key lives through the millisecond of its deadline.
  UnixMs due_by(UnixMs now) const { return level_ >= kLevelOfSameResults ? now - 1 : now; }
  // Removes all keys and fields that are due, in one step. Replicas remove them at different times, so this must precede
  // kLevelOfSameResults, at which a key that is due just now would live again where it is still there.
  void remove_all_due(UnixMs now);

  // The level of the log whose entries are applied: old ones must do to the keys what they did at first.
  // Without a log it is kOwnLevel.
  ReleaseLevel level() const { return level_; }
  void set_level(ReleaseLevel level) { level_ = level; }

  // Changes of one key. `place` is where the key is or, empty, says that it is absent; it is updated.
  void set_string(const HashedKey& key, Place& place, const StringValue& value, UnixMs deadline, UnixMs now);
  // The same with bytes that the store takes over.
  void set_large_string(const HashedKey& key, Place& place, LargeBytes bytes, UnixMs deadline, UnixMs now);
  // The string becomes `size` bytes long, new ones zero, and of these the caller is about to write `part`:
  // the result points to it. Keeps the deadline. A string of limits::kLargeBytesMin and more does not get
  // shorter.
  struct TextPart {
    std::size_t first = 0;
    std::size_t count = 0;
  };
  // Nothing outside that part may be written.
  char* resize_string(const HashedKey& key, Place& place, std::size_t size, const TextPart& part, UnixMs now);
  // A value that is no string, with a packed payload of `size` bytes, which the caller fills.
  // Precondition: the key is absent.
  [[gnu::noinline]] char* create_packed(const HashedKey& key, Place& place, ValueType type, std::size_t size,
                                        UnixMs now);
  // Changes its bytes: see Entry::Splice. Returns the whole payload, in which the caller fills what was
  // added.
  char* splice_packed(const HashedKey& key, Place& place, const Entry::Splice& splice) {
    before_change(key, *place.entry);
    if (splice.added != splice.removed) resize_packed(key.slot, place, splice);
    return place.entry->mutable_packed();
  }
  // The same for a document, with the bytes that the caller will add: a KeyObserver may want to know them.
  char* splice_packed(const HashedKey& key, Place& place, const Entry::Splice& splice,
                      std::string_view added);
  // Makes a collection of the packed value: `make(heap)` returns it, whose owner is the entry from then on.
  template <typename Make>
  void unpack(const HashedKey& key, Place& place, Make&& make);
  // Changes the collection of a key: `edit(heap)` does, with this heap. What it returns is returned.
  template <typename Edit>
  auto edit(const HashedKey& key, Edit&& edit);
  // The same, and `describe(ValueEdits&)` says beforehand all that it does, if a KeyObserver wants to know.
  template <typename Describe, typename Edit>
  auto edit(const HashedKey& key, Describe&& describe, Edit&& edit);
  // For `rearrange(heap)`, which changes a collection's layout and none of its contents. Nobody is told.
  template <typename Rearrange>
  void rearrange(const HashedKey& key, Rearrange&& rearrange) {
    const SlotGrowth bytes(*this, key.slot);
    rearrange(heap_);
  }
  // Frees what an edit has cut off the key's collection, in slices if it is much.
  void discard(const HashedKey& key, Collection* part);
  void set_deadline(const HashedKey& key, Place& place, UnixMs deadline);  // kNoDeadline removes it
  // For HashEditor: the hash has the form with deadlines now, and a field gets this one, or kNoDeadline.
  void record_field_deadline(const HashedKey& key, Entry& entry, UnixMs deadline);
  // For HashEditor: a hash has got its first field with a deadline (`sign` 1), or has lost its last one (-1).
  void count_expiring_hash(Slot slot, std::int64_t sign);
  void erase(const HashedKey& key, Place place, KeyEvent event = KeyEvent::kDel);
  // Moves or copies the value and the deadline of `from`, which exists, over whatever `to` has. The keys
  // differ. The members get the order of their new slot, so a rename to a slot with another seed copies them.
  void rename(const HashedKey& from, const HashedKey& to, UnixMs now);
  void copy(const HashedKey& from, const HashedKey& to, UnixMs now);
  // Creates the key, which is absent, with a copy of the value and the deadline of an entry from anywhere.
  void insert_copy(const HashedKey& key, const Entry& entry, UnixMs now);

  // All keys, those included that are due and were not met yet.
  std::uint64_t size() const { return size_; }
  std::uint32_t slot_size(Slot slot) const { return has(slot) ? slots_[slot.value].table.count() : 0; }
  std::uint64_t slot_bytes(Slot slot) const { return has(slot) ? slots_[slot.value].bytes : 0; }
  // These are running counts: no slot is looked at.
  DatabaseFigures figures(Database database) const;
  // Of all whole databases that have keys.
  std::vector<DatabaseFigures> whole_figures() const;
  // No slot from this one on has ever had a key.
  std::uint32_t slots_in_use() const { return static_cast<std::uint32_t>(slots_.size()); }
  // The lowest level of a release that can hold all values that the store has ever had, but for the
  // deadlines of fields.
  ReleaseLevel values_level() const { return values_level_; }
  void raise_values_level(ReleaseLevel level) { values_level_ = std::max(values_level_, level); }
  // Up to `count_max` keys, views valid until the store changes.
  std::vector<std::string_view> keys_in_slot(Slot slot, std::size_t count_max) const;
  // Whether the key's time is over at `now`, but was not at `before`; or it still has a field that is due.
  bool is_due_since(std::string_view key, Slot slot, UnixMs before, UnixMs now) const {
    return has(slot) && deadlines_[slot.value].earliest <= now && is_due_key(key, slot, before, now);
  }
  // Whether that is known of some slot. One where a key was due before, and is still there, does not count.
  bool has_due_since(UnixMs before, UnixMs now) const;
  // Whether any key's time may be over that is still there.
  bool may_have_due(UnixMs now) const;
  // Of the selected database. Null if there is no key that is not due. The same contents and seed give the
  // same key.
  const Entry* random_entry(std::uint64_t seed, UnixMs now);

  // Visits entries (const Entry&), due ones too, from `position` on in order, up to the slot `end`: `count`
  // of them, and all that share the last one's position. Returns where to go on. A key that is there
  // throughout a whole scan is visited.
  template <typename Visit>
  ScanPosition scan(ScanPosition position, std::size_t count, Visit&& visit,
                    std::uint32_t end = kAllSlots) const;

  // Calls visit(Slot, Place) for all keys at once. It may change a key, but neither add nor remove one.
  template <typename Visit>
  void for_each_place(Visit&& visit);

  // Keeps Entry::idle_ms right up to `now`; call it before keys are used or ranked at a new time. It has work
  // only if time has jumped by days, provided that age_slice, which looks at about `count` keys, is called
  // at intervals.
  void age_keys(UnixMs now) {
    if (now > ages_valid_until_) [[unlikely]]
      age_all_keys(now);
  }
  void age_slice(UnixMs now, std::size_t count);
  // Precondition: the last use of every key has the form that fits its age at `now`.
  void restart_aging(UnixMs now);

  // Removes due keys, looking at up to `budget` keys. Costs next to nothing while none is due.
  ExpirySlice expire_slice(UnixMs now, std::size_t budget);
  // False: expire_slice does nothing, and due keys go when they are met. For tests.
  void set_active_expiry(bool active) { active_expiry_ = active; }
  bool active_expiry() const { return active_expiry_; }
  // False: a due key that is met is absent, but stays. Nothing may be written until it is true again.
  void set_passive_expiry(bool passive) { passive_expiry_ = passive; }

  // Removes keys to stay within a memory limit.
  Evictor& evictor() const { return *evictor_; }
  // Gives a backup a point-in-time view of the keys.
  BackupWalk& backup_walk() const { return *backup_walk_; }

  // LFU policies need Entry::frequency, which is kept up where either of these two settings asks for it.
  void count_all_uses(bool counts);
  void count_uses_in(DatabaseSet databases);
  // Of the selected database.
  bool counts_uses() const { return counts_all_uses_ || counted_.has(database_); }

  // While it lives, a lookup counts as a use of its key only if `touches` is true. For CLIENT NO-TOUCH.
  class TouchScope {
   public:
    TouchScope(Store& store, bool touches) : switched_(touches != store.touches_ ? &store : nullptr) {
      if (switched_ != nullptr) [[unlikely]]
        switched_->switch_touching();
    }
    ~TouchScope() {
      if (switched_ != nullptr) [[unlikely]]
        switched_->switch_touching();
    }
    TouchScope(const TouchScope&) = delete;
    TouchScope& operator=(const TouchScope&) = delete;

   private:
    Store* switched_;
  };

  // Redis decides for each command whether it counts for WATCH, and that is not always whether it has changed
  // the value. While an Unwatched lives, changes do not count; count_for_watch() counts one without a change.
  // Neither has an effect in a log below kLevelOfSameResults.
  class Unwatched {
   public:
    explicit Unwatched(Store& store)
        : store_(store),
          hidden_(store.level_ >= kLevelOfSameResults ? store.observed_ & KeyObserver::kWrites : 0) {
      store_.observed_ &= ~hidden_;
    }
    ~Unwatched() { store_.observed_ |= hidden_; }
    Unwatched(const Unwatched&) = delete;
    Unwatched& operator=(const Unwatched&) = delete;

   private:
    Store& store_;
    KeyObserver::Topics hidden_;
  };
  void count_for_watch(const HashedKey& key);

  // At once for everybody, whatever their size; the memory comes back by free_slice. A backup that is running
  // still shows the keys.
  void drop_slot(Slot slot);
  void flush();
  void flush(Database database);
  // Frees up to about `steps` entries that were dropped; true while there is more to do. What is still being
  // read (SlowReader) is not.
  bool free_slice(std::size_t steps);

  // Reports `topics` to the observer from now on, in place of its earlier ones. Observers of one topic are
  // called in the order in which they subscribed. An observer stops observing before it is destroyed.
  void observe(KeyObserver& observer, KeyObserver::Topics topics);
  void stop_observing(KeyObserver& observer) { observe(observer, 0); }
  // Subscribes `queue` to kEvents in place of the previous one, and shows it to commands. Null: there is
  // none.
  void set_event_queue(KeyEventQueue* queue);
  KeyEventQueue* event_queue() const { return event_queue_; }
  // For the commands that flush. Null: there is none.
  void set_flush_witness(FlushWitness* witness) { flush_witness_ = witness; }
  FlushWitness* flush_witness() const { return flush_witness_; }
  // For what the store cannot see for itself: a stream's new entry, and the event of SET.
  void notify_ready(const HashedKey& key) { notify<&KeyObserver::on_ready>(KeyObserver::kReadyKeys, key); }
  void notify_event(KeyEvent event, const HashedKey& key) {
    if (is_observed(KeyObserver::kEvents)) [[unlikely]]
      report_event(event, key);
  }

  // The slot has the keys that `from` has in it, at once, whatever their size, and not its own. Precondition:
  // no backup of the other is running.
  void take_slot(Slot slot, Store& from);

  // Keys are ordered by another seed from now on, in all slots. Precondition: there are none, and no backup
  // is running.
  void reseed(std::uint64_t seed);
  // Keys of a slot, and the members of its values, are ordered by its seed: so a scan that has begun
  // elsewhere goes on where it was. All slots of a whole database have one. Precondition of the change: the
  // slot has no keys.
  std::uint64_t seed(Slot slot) const {
    return unit_seeds_.empty() ? options_.seed : unit_seeds_[unit_of(slot)];
  }
  // The seed that orders the members of a packed value at this key of the selected database.
  std::uint64_t member_seed(std::string_view key) const;
  void set_seed(Slot slot, std::uint64_t seed);
  bool has_slot_seeds() const { return !unit_seeds_.empty(); }

  // Changes of keys since the store was made: commands that changed nothing do not count.
  std::uint64_t changes() const { return changes_; }
  // Counts one more: of what is backed up with the keys, and is none.
  void note_change() {
    refuse_if_on_trial();
    ++changes_;
  }

  // A trial: runs `work`, and ends it by ChangeRefused before it changes anything or meets a key or field
  // that is due. Returns what `work` returns, or false if it was ended. After false, its statistics and key
  // events are taken back. `work` must not pause, and must return false if it has caught ChangeRefused.
  bool try_without_change(const std::function<bool()>& work);
  bool is_on_trial() const { return is_observed(kTrialTopic); }
  // Call it before a change, and before memory is allocated for one.
  void refuse_if_on_trial() const {
    if (is_on_trial()) [[unlikely]]
      refuse_change();
  }

  // The size classes of all tables and entries, dropped ones included until they are freed.
  std::uint64_t used_bytes() const { return heap_.used_bytes(); }
  std::uint64_t freeing_bytes() const { return free_queue_.bytes() + dropped_.bytes(); }
  // Without those.
  std::uint64_t live_bytes() const { return used_bytes() - freeing_bytes(); }
  std::uint64_t live_bytes(Evictable which) const {
    return which.database ? figures(*which.database).bytes : live_bytes();
  }
  // used_bytes(), by counting everything again. For tests.
  std::uint64_t recount_bytes() const;
  std::size_t entry_bytes(const Entry& entry) const { return entry.bytes() + sizeof(EntryTable::Bucket); }

  std::uint64_t deadlines() const { return all_deadlines_.count; }
  // How many hashes Entry::has_field_deadlines().
  std::uint64_t timed_hashes() const { return all_deadlines_.hashes; }
  // How many of these hashes have a field with a deadline at present.
  std::uint64_t expiring_hashes() const { return all_deadlines_.expiring; }
  // How many keys have neither that nor a deadline. No expiry changes this number.
  std::uint64_t lasting_keys() const { return size_ - deadlines() - all_deadlines_.only_fields; }
  std::int64_t average_ttl_ms(UnixMs now) const;
  const StoreStats& stats() const { return stats_; }
  hyperloglog::CountCache& count_cache() { return count_cache_; }
  void reset_stats() { stats_ = {}; }
  // Takes back the hits and misses since stats() returned `before`.
  void forget_lookups(const StoreStats& before) {
    stats_.hits = before.hits;
    stats_.misses = before.misses;
  }
  // Adds to the statistics of evicted keys. A durable shard calls it, too, since it evicts by deleting keys.
  void count_evicted(std::uint64_t keys) { stats_.evicted += keys; }
  const StoreOptions& options() const { return options_; }
  const MemoryLimits& memory_limits() const { return *options_.memory_limits; }
  void set_value_bytes_max(std::uint64_t bytes) { options_.value_bytes_max = bytes; }
  EncodingLimits& encoding() { return options_.encoding; }

 private:
  friend class BackupWalk;
  friend class Compactor;
  friend class EvictionSampler;
  friend class Evictor;
  static constexpr UnixMs kNever = std::numeric_limits<UnixMs>::max();
  struct SlotKeys {
    EntryTable table;
    std::uint64_t bytes = 0;  // of the table and its entries
  };
  struct SlotDeadlines {
    UnixMs earliest = kNever;  // a lower bound: no key or field of the slot is due before
    std::uint64_t count = 0;
    std::uint64_t sum = 0;          // modulo 2^64, which is enough for the average of what is left
    std::uint64_t hashes = 0;       // that Entry::has_field_deadlines()
    std::uint64_t only_fields = 0;  // those of them that have no deadline of their own
    std::uint64_t expiring = 0;     // the hashes in which a field has a deadline at present
    bool empty() const { return count == 0 && hashes == 0; }
  };

  // Adds to a slot's bytes what the heap grows, or shrinks, by in its lifetime.
  class SlotGrowth {
   public:
    SlotGrowth(Store& store, Slot slot) : store_(store), slot_(slot), before_(store.used_bytes()) {}
    ~SlotGrowth() {
      if (store_.used_bytes() != before_) store_.add_bytes(slot_, store_.used_bytes() - before_);
    }
    SlotGrowth(const SlotGrowth&) = delete;
    SlotGrowth& operator=(const SlotGrowth&) = delete;

   private:
    Store& store_;
    Slot slot_;
    std::uint64_t before_;
  };

  struct Subscription {
    KeyObserver* observer = nullptr;
    KeyObserver::Topics topics = 0;
  };
  // A running backup has a bit beside the observers' topics, so that a change tests for all of them at once.
  static constexpr KeyObserver::Topics kBackupTopic = 1U << 8U;
  // So has a trial.
  static constexpr KeyObserver::Topics kTrialTopic = 1U << 9U;
  static constexpr KeyObserver::Topics kValueTopics =
      kBackupTopic | kTrialTopic | KeyObserver::kChanges | KeyObserver::kWrites;

  [[noreturn, gnu::cold]] static void refuse_change();
  bool is_observed(KeyObserver::Topics topics) const { return (observed_ & topics) != 0; }
  template <auto kFunction, typename... Arguments>
  void notify(KeyObserver::Topic topic, const Arguments&... arguments) {
    if (!is_observed(topic)) return;
    for (const Subscription& one : subscriptions_) {
      if ((one.topics & topic) != 0) (one.observer->*kFunction)(arguments...);
    }
  }
  // Every change of an existing entry calls one of these two first.
  void before_change(const HashedKey& key, Entry& entry) {
    ++changes_;
    if (is_observed(kValueTopics)) [[unlikely]]
      report_change(key, entry);
  }
  // Returns where to describe the edit, if it can be described and an observer asks for that.
  ValueEdits* before_edit(const HashedKey& key, bool can_be_described) {
    ++changes_;
    if (is_observed(kValueTopics)) [[unlikely]]
      return report_edit(key, can_be_described);
    return nullptr;
  }
  [[gnu::noinline]] void report_creation(const HashedKey& key, Entry& entry);
  [[gnu::noinline]] void report_change(const HashedKey& key, Entry& entry);
  [[gnu::noinline]] ValueEdits* report_edit(const HashedKey& key, bool can_be_described);
  [[gnu::noinline]] void report_removal(const HashedKey& key, Entry& entry, KeyEvent event);
  [[gnu::noinline]] void report_event(KeyEvent event, const HashedKey& key);
  // Whole databases have tables from when they are first used.
  bool has(Slot slot) const { return slot.value < slots_.size(); }
  void make_slots_for(Database database);
  // Null for a slot of database 0.
  DatabaseFigures* whole_of(Slot slot) {
    return slot.value < kSlotCount ? nullptr : &whole_[database_of(slot).number - 1U];
  }
  // The sum wraps around, so -bytes subtracts.
  void add_bytes(Slot slot, std::uint64_t bytes) {
    slots_[slot.value].bytes += bytes;
    if (DatabaseFigures* whole = whole_of(slot)) whole->bytes += bytes;
  }
  // Adds all that a slot holds to the counts of the store and of its database, or with `sign` -1 subtracts
  // it.
  void count_slot(Slot slot, std::int64_t sign);
  HashedKey hash_anew(std::string_view key, Database database) const {
    const Slot slot = slot_of(key, database);
    return {key, slot, HashOrder::of(key, seed(slot))};
  }
  [[gnu::noinline]] void resize_packed(Slot slot, Place& place, const Entry::Splice& splice);
  bool is_kept(Slot slot) const {
    return held_.has(database_of(slot)) || (kept_units_ != nullptr && (*kept_units_)[unit_of(slot)]) ||
           stopped_.has_slot(slot);
  }
  void clear_slot(Slot slot);
  void clear_slots(std::uint32_t first, std::uint32_t end);
  std::uint64_t seed_of(std::uint32_t slot) const { return seed(Slot{static_cast<std::uint16_t>(slot)}); }
  Place miss(std::string_view key, Slot slot, Use use);
  // `named`: null if all due fields have to go.
  Place look_up(const HashedKey& key, UnixMs now, Use use, const NamedFields* named);
  // By value, so that find's own may stay in registers.
  [[gnu::noinline]] Place find_due(HashedKey key, Place place, UnixMs now, Use use, const NamedFields* named);
  Place hit(Place place, UnixMs now, Use use) {
    if (use != Use::kWrite) ++stats_.hits;
    if (use != Use::kRead && use != Use::kWrite) return place;
    if (has_rules_for_uses_) [[unlikely]]
      return count_use(place, now);
    place.entry->touch(now);
    return place;
  }
  void insert(const HashedKey& key, Place& place);
  Entry* take_out(const HashedKey& key, Place place, KeyEvent event);
  void change_deadline(const HashedKey& key, UnixMs before, UnixMs after) {
    if (before != after) count_deadline(key, before, after);
  }
  void count_deadline(const HashedKey& key, UnixMs before, UnixMs after);
  void lower_earliest(const HashedKey& key, UnixMs deadline);
  // Counts a hash that has_field_deadlines(), or with `sign` -1 ceases to.
  [[gnu::noinline]] void count_timed_hash(const HashedKey& key, const Entry& entry, std::int64_t sign);
  void erase_due(const HashedKey& key, Place place);
  // Removes up to `count_max` due fields of a hash that is not due itself, and returns how many. The due ones
  // among `named` go in addition.
  std::size_t expire_fields(HashedKey key, Place& place, UnixMs now, std::size_t count_max,
                            NamedFields named = {});
  bool is_due_key(std::string_view key, Slot slot, UnixMs before, UnixMs now) const;
  void age_key(Entry& entry, UnixMs now) const;
  [[gnu::noinline, gnu::cold]] void age_all_keys(UnixMs now);
  bool next_due_slot(UnixMs now);
  [[gnu::noinline, gnu::cold]] Place count_use(Place place, UnixMs now);
  [[gnu::cold]] void switch_touching();
  // Like occupied_, but it counts only keys with a deadline. It is kept up from the first call on.
  [[gnu::noinline]] const OccupiedSlots& slots_with_deadlines();
  void sweep_range(UnixMs now, std::size_t budget, ExpirySlice& slice);
  void end_range(UnixMs now);
  // Of the selected database.
  std::pair<HashedKey, Place> key_at(std::uint64_t index) const;

  StoreOptions options_;
  Database database_;                      // selected
  std::vector<std::uint64_t> unit_seeds_;  // empty: all are options_.seed
  HashedKeys ahead_;                       // see read_ahead
  CountedHeap heap_{options_.small_blocks};
  std::vector<SlotKeys> slots_{kSlotCount};
  std::vector<SlotDeadlines> deadlines_{kSlotCount};
  std::uint64_t size_ = 0;
  SlotDeadlines all_deadlines_;
  std::array<DatabaseFigures, kWholeDatabases> whole_;  // the sums of their slots, from database 1 on
  FreeQueue free_queue_;
  DroppedTables dropped_;  // until the running backup has seen their keys
  StoreStats stats_;
  hyperloglog::CountCache count_cache_;
  ScanPosition sweep_;     // where expire_slice goes on
  bool sweeping_ = false;  // in the middle of a slot
  // The bound that the current range will have when it has been swept: of what is left, and what is new.
  UnixMs earliest_left_ = kNever;
  bool active_expiry_ = true;
  bool passive_expiry_ = true;
  std::unique_ptr<Evictor> evictor_;
  std::unique_ptr<OccupiedSlots> with_deadlines_;  // null until slots_with_deadlines() is called
  TenantTable tenants_;
  DatabaseSet counted_;
  bool counts_all_uses_ = false;
  bool touches_ = true;              // see TouchScope
  bool has_rules_for_uses_ = false;  // some uses are counted, or none is recorded
  RandomSequence chance_{0};         // for frequencies and ranks, on which replicas need not agree
  std::unique_ptr<BackupWalk> backup_walk_;
  std::vector<Subscription> subscriptions_;
  KeyObserver::Topics observed_ = 0;  // the topics of all subscriptions, kBackupTopic and kTrialTopic
  KeyEventQueue* event_queue_ = nullptr;
  ReleaseLevel values_level_ = kFirstLevel;
  std::uint64_t changes_ = 0;
  UnixMs kept_after_ = kNever;
  std::unique_ptr<std::bitset<kUnitCount>> kept_units_;  // null: none
  DatabaseSet loading_;
  DatabaseSet held_;
  ReleaseLevel level_ = kOwnLevel;
  FlushWitness* flush_witness_ = nullptr;
  StoppedTimes stopped_;
  UnixMs ages_valid_until_ = 0;  // 0: no time is known yet
  struct Aging {
    UnixMs began;
    ScanPosition next;
  };
  std::optional<Aging> aging_;  // the round of age_slice
  DeadlineRanges ranges_;
  OccupiedSlots occupied_;
  DeadlineMarks marks_;
};

// What every command does is inlined into it, but for hashing and probing.
inline Place Store::look_up(const HashedKey& key, UnixMs now, Use use, const NamedFields* named) {
  if (!has(key.slot)) [[unlikely]]
    return miss(key.bytes, key.slot, use);
  EntryTable::Bucket* bucket = slots_[key.slot.value].table.find(key.order, key.bytes);
  if (bucket == nullptr) return miss(key.bytes, key.slot, use);
  Entry* entry = EntryTable::entry_of(*bucket);
  if (entry->may_be_due(now)) [[unlikely]]
    return find_due(key, {entry, bucket}, now, use, named);
  return hit({entry, bucket}, now, use);
}

template <typename Visit>
void Store::for_each_place(Visit&& visit) {
  for (std::size_t slot = 0; slot < slots_.size(); ++slot) {
    const EntryTable& table = slots_[slot].table;
    for (auto* bucket = table.first(); bucket != nullptr; bucket = table.next(bucket))
      visit(Slot{static_cast<std::uint16_t>(slot)}, Place{EntryTable::entry_of(*bucket), bucket});
  }
}

template <typename Make>
void Store::unpack(const HashedKey& key, Place& place, Make&& make) {
  refuse_if_on_trial();
  const SlotGrowth bytes(*this, key.slot);
  Collection* collection = make(heap_);
  place.entry = Entry::set_collection(heap_, place.entry, collection);
  EntryTable::replace(place.bucket, place.entry);
}

template <typename Edit>
auto Store::edit(const HashedKey& key, Edit&& edit) {
  before_edit(key, /*can_be_described=*/false);
  const SlotGrowth bytes(*this, key.slot);
  return edit(heap_);
}

template <typename Describe, typename Edit>
auto Store::edit(const HashedKey& key, Describe&& describe, Edit&& edit) {
  if (ValueEdits* edits = before_edit(key, /*can_be_described=*/true)) [[unlikely]]
    describe(*edits);
  const SlotGrowth bytes(*this, key.slot);
  return edit(heap_);
}

template <typename Visit>
ScanPosition Store::scan(ScanPosition position, std::size_t count, Visit&& visit, std::uint32_t end) const {
  std::size_t visited = 0;
  ScanPosition last = {kAllSlots, 0};
  const std::uint32_t slots = std::min(end, slots_in_use());
  for (; position.slot < slots; position = {occupied_.next(position.slot + 1, slots), 0}) {
    const EntryTable& table = slots_[position.slot].table;
    const std::uint64_t seed = seed_of(position.slot);
    for (auto* bucket = position.hash == 0 ? table.first() : table.first_from(position.order(), seed);
         bucket != nullptr; bucket = table.next(bucket)) {
      const auto here = [&] { return ScanPosition::of(position.slot, EntryTable::order_of(*bucket, seed)); };
      if (visited >= count && here() != last) return here();
      visit(static_cast<const Entry&>(*EntryTable::entry_of(*bucket)));
      if (++visited >= count) last = here();
    }
  }
  return {std::max(position.slot, end), 0};
}

}  // namespace ringhold
