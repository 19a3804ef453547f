#include "dataserver/replica/slot_moves.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "common/base/bug.h"
#include "common/base/limits.h"
#include "common/base/old_levels.h"
#include "dataserver/backup/apply_edits.h"
#include "dataserver/backup/field_items.h"
#include "dataserver/backup/key_pieces.h"
#include "dataserver/backup/stream_items.h"
#include "dataserver/backup/value_items.h"

namespace ringhold {

namespace {

// Two clocks whose difference is no more than what a message may take are as good as equal. Leaders compare
// them by limits::kSameClockMax, but entries of earlier releases are applied by this, so it never changes.
constexpr UnixMs kSameClockMs = 40;
// Flags of an attempt in a snapshot.
constexpr std::uint8_t kArrivedWhole = 1;
constexpr std::uint8_t kArrivedAhead = 2;  // replies and functions follow

// Calls visit(Slot) for each slot of them.
template <typename Visit>
void for_each_slot(const SlotSet& units, Visit&& visit) {
  for_each_unit(units, [&](std::uint32_t unit) { for_each_slot_of(unit, visit); });
}

std::vector<std::uint64_t> seeds_of(const Store& store, const SlotSet& units) {
  std::vector<std::uint64_t> seeds;
  for_each_unit(units, [&](std::uint32_t unit) { seeds.push_back(store.seed(first_slot_of(unit))); });
  return seeds;
}

void set_seeds(Store& store, const Arrival& open) {
  if (broken("picked-by-targets-seed")) return;
  std::size_t next = 0;
  for_each_unit(open.slots,
                [&](std::uint32_t unit) { store.set_seed(first_slot_of(unit), open.seeds[next++]); });
}

bool is_any_wanted_at(const Topology& topology, const SlotSet& units, const Shard* shard) {
  bool any = false;
  for_each_unit(units, [&](std::uint32_t unit) {
    any = any || (unit < topology.units() && &topology.shards[topology.wanted_of_unit(unit)] == shard);
  });
  return any;
}

// The shift discards the bits of the unsharded databases.
bool has_all_slots(const SlotSet& units) {
  return (~units << kWholeDatabases).none();
}

}  // namespace

SlotMoves::SlotMoves(Store& store) : store_(store) {
  owned_ = shared_units();
}

Store& SlotMoves::hidden() {
  if (hidden_ == nullptr) {
    StoreOptions options = store_.options();
    // What was good at the other shard is good here.
    options.value_bytes_max = limits::kStringBytesMax;
    hidden_ = std::make_unique<Store>(options);
  }
  return *hidden_;
}

// --- the topology ---

void SlotMoves::note_owned(const Id128& own) {
  own_ = topology_ == nullptr ? nullptr : topology_->find_shard(own);
  owned_ = topology_ == nullptr ? shared_units() : topology_->units_of(own_);
  serves_all_slots_ = has_all_slots(served());
  store_.set_tenants(topology_ == nullptr ? TenantTable() : TenantTable::of_users(topology_->users));
}

void SlotMoves::apply_topology(TopologyPtr topology, const Id128& own, bool keys_move) {
  topology_ = std::move(topology);
  note_owned(own);
  if (fence_ && (own_ == nullptr || own_->settled != fence_->number)) set_fence({});
  if (!keys_move) return;
  for_each_slot(~owned_ & ~SlotSet() >> (kUnitCount - topology_->units()), [this](Slot slot) {
    if (store_.slot_size(slot) > 0) store_.drop_slot(slot);
  });
  for (auto it = arriving_.begin(); it != arriving_.end();) {
    const Arriving& arriving = it->second;
    const Shard* from = topology_->find_shard(it->first);
    const bool has_moved = (arriving.slots & owned_).any();
    // The sender may have asked for the commit. That is still granted if a later edit wants the slots here
    // again.
    const bool may_be_committed = arriving.is_whole && store_.level() >= kLevelOfKeptArrivals;
    const bool is_open = !has_moved && from != nullptr && from->settled == arriving.number &&
                         (may_be_committed || is_any_wanted_at(*topology_, arriving.slots, own_));
    if (is_open) {
      ++it;
      continue;
    }
    if (has_moved && arriving.is_whole) {
      adopt(arriving.slots);
    } else {
      drop(arriving.slots);
    }
    it = arriving_.erase(it);
  }
}

void SlotMoves::adopt(const SlotSet& slots) {
  for_each_slot(slots, [this](Slot slot) { store_.take_slot(slot, hidden()); });
}

// By way of the other store, which frees what it drops in slices.
void SlotMoves::drop(const SlotSet& slots) {
  for_each_slot(slots, [this](Slot slot) {
    if (hidden().slot_size(slot) == 0) return;
    store_.take_slot(slot, hidden());
    store_.drop_slot(slot);
  });
}

void SlotMoves::reset(TopologyPtr topology, const Id128& own) {
  topology_ = std::move(topology);
  note_owned(own);
  set_fence({});
  arriving_.clear();
  hidden_.reset();
  stamps_from_ = 0;
}

void SlotMoves::forget_topology() {
  topology_ = nullptr;
  own_ = nullptr;
  owned_ = shared_units();
  set_fence({});
}

// --- slots that go ---

void SlotMoves::set_fence(const std::optional<Fence>& fence) {
  fence_ = fence;
  serves_all_slots_ = has_all_slots(served());
  store_.keep_due_in(fence ? fence->slots : SlotSet());
}

void SlotMoves::apply_fence(const Fence& fence) {
  const bool is_current = own_ != nullptr && own_->settled == fence.number;
  if (!is_current || fence_ || (fence.slots & ~owned_).any()) return;
  set_fence(fence);
}

void SlotMoves::begin_again() {
  if (own_ == nullptr || topology_->wanted.empty()) return;
  SlotSet leaving;
  for (std::uint32_t unit = 0; unit < topology_->units(); ++unit)
    leaving[unit] = owned_[unit] && &topology_->shards[topology_->wanted_of_unit(unit)] != own_;
  if (leaving.any()) set_fence(Fence{{}, own_->settled, leaving});
}

// --- slots that come ---

SlotSet SlotMoves::unsettled() const {
  SlotSet slots = fence_ ? fence_->slots : SlotSet();
  for (const auto& [from, arriving] : arriving_) slots |= arriving.slots;
  return slots;
}

void SlotMoves::give_up_incomplete() {
  std::erase_if(arriving_, [this](const auto& item) {
    if (!item.second.is_whole) drop(item.second.slots);
    return !item.second.is_whole;
  });
}

bool SlotMoves::has(const Arrival& step) const {
  const auto found = arriving_.find(step.from);
  return found != arriving_.end() && found->second.attempt == step.attempt && found->second.next > step.place;
}

void SlotMoves::apply_arrival(const Arrival& arrival, ReplyRecords& replies) {
  if (arrival.step == Arrival::Step::kOpen) return open(arrival);
  const auto found = arriving_.find(arrival.from);
  if (found == arriving_.end() || found->second.attempt != arrival.attempt ||
      found->second.next != arrival.place || found->second.is_whole)
    return;
  Arriving& arriving = found->second;
  for (const std::string_view payload : arrival.earlier) {
    const std::optional<Arrival> keys = decode_arrival(payload);
    if (!keys || !take_keys(*keys, arriving)) return;
  }
  if (!take_keys(arrival, arriving)) return;
  arriving.replies.set_level(store_.level());
  if (!take_replies(arrival, arriving)) return;
  if (arrival.step == Arrival::Step::kKeys && !arrival.functions.empty())
    arriving.functions = arrival.functions;
  if (arrival.step == Arrival::Step::kEnd) {
    ReplyRecords theirs = std::exchange(arriving.replies, ReplyRecords());
    if (!broken("replies-left-behind")) replies.add(std::move(theirs));
    stamps_from_ = std::max(stamps_from_, arrival.log_time);
    arriving.is_whole = true;
  }
  ++arriving.next;
}

bool SlotMoves::take_replies(const Arrival& arrival, Arriving& arriving) {
  const bool is_ahead = arrival.step == Arrival::Step::kKeys;
  if (is_ahead && (arrival.replies.empty() || broken("replies-ahead-dropped"))) return true;
  ReplyRecords piece;
  WireReader in(arrival.replies);
  if (!piece.read(in)) return false;
  // The other shard does not say which have expired.
  if (is_ahead) arriving.replies.advance(arrival.log_time);
  arriving.replies.add(std::move(piece));
  return true;
}

std::optional<std::string_view> SlotMoves::functions_of(const Arrival& end) const {
  if (!end.has_functions_ahead) return end.functions;
  return has(end) ? std::optional<std::string_view>(arriving_.at(end.from).functions) : std::nullopt;
}

void SlotMoves::open(const Arrival& arrival) {
  const Shard* from = topology_ == nullptr ? nullptr : topology_->find_shard(arrival.from);
  // The sender may have an older topology than this log, but not a newer one.
  if (from == nullptr || own_ == nullptr || topology_->version < arrival.version ||
      from->settled != arrival.number || (arrival.slots & owned_).any() ||
      !is_any_wanted_at(*topology_, arrival.slots, own_))
    return;
  const auto found = arriving_.find(arrival.from);
  if (found != arriving_.end()) {
    if (found->second.attempt >= arrival.attempt) return;
    drop(found->second.slots);
  }
  const UnixMs later = arrival.log_time_here - arrival.log_time;
  const bool is_same_clock = later >= 0 && later <= kSameClockMs;
  set_seeds(hidden(), arrival);
  arriving_[arrival.from] = {.attempt = arrival.attempt,
                             .number = arrival.number,
                             .slots = arrival.slots,
                             .next = 1,
                             .later = is_same_clock || broken("expired-by-targets-clock") ? 0 : later,
                             .log_time = arrival.log_time_here};
}

bool SlotMoves::take_keys(const Arrival& arrival, Arriving& arriving) {
  Store& keys = hidden();
  if (arrival.begins_again) {
    drop(arriving.slots);
    arriving.part = {};
  }
  for (const Arrival::Gone& gone : arrival.gone) {
    keys.select(gone.database);
    const HashedKey key = keys.hash(gone.name);
    if (const Place place = keys.find(key, 0, Use::kWrite); place) keys.erase(key, place);
  }
  if (!arrival.entries.empty()) {
    auto records = decode_backup_entries(arrival.entries);
    if (!records) return false;
    for (BackupRecord& record : *records) {
      if (!take_record(record, true, true, arriving)) return false;
    }
  }
  if (!arrival.part.empty()) {
    Result<BackupPart> part = decode_backup_part(arrival.part);
    if (!part) return false;
    std::vector<std::string> items = std::move(part->record.items);
    part->record.items.clear();
    if (part->first) arriving.part = part->record;
    BackupRecord record = arriving.part;
    record.items = std::move(items);
    if (!take_record(record, part->first, part->last, arriving)) return false;
  }
  if (!take_edits(arrival.edits, arriving)) return false;
  while (keys.free_slice(limits::free_slice_entries)) {
  }
  return true;
}

bool SlotMoves::take_record(BackupRecord& record, bool is_first, bool is_last, const Arriving& arriving) {
  Store& keys = hidden();
  keys.select(record.database);
  const HashedKey key = keys.hash(record.key);
  if (!arriving.slots[unit_of(key.slot)]) return false;
  // Keys do not expire here yet: the other shard's log still decides that.
  if (const Place old = keys.find(key, 0, Use::kWrite); old && is_first) keys.erase(key, old);
  const bool moves_times = store_.level() >= kLevelOfMovedTimes;
  if (record.type == ValueType::kStream && moves_times && arriving.later != 0)
    shift_stream_times(record.items, arriving.later);
  if (record.has_field_deadlines) shift_field_deadlines(record.items, arriving.later);
  // As replicas of earlier releases do: the step fails.
  const Repeats repeats = store_.level() < kLevelOfOneOrder ? Repeats::kRefuse : Repeats::kByLevel;
  if (!add_items(keys, record.form(), record.key, record.items, 0, repeats)) return false;
  if (!is_last) return true;
  Place place = keys.find(key, 0, Use::kWrite);
  if (!place) return false;
  if (record.deadline != kNoDeadline)
    keys.set_deadline(key, place, shifted_deadline(record.deadline, arriving.later, store_.level()));
  place.entry->set_idle_s(record.idle_s, arriving.log_time);
  return true;
}

bool SlotMoves::take_edits(std::string_view edits, const Arriving& arriving) {
  for (WireReader in(edits); in.left() > 0;) {
    const std::optional<EditedKey> edited = read_edited_key(in);
    if (!edited || !arriving.slots[unit_of(slot_of(edited->name, edited->database))] ||
        !apply_edits(hidden(), *edited, arriving.later))
      return false;
    // Looking for it at time 0 has made it seem unused for long.
    const Place place = hidden().find(edited->name, 0, Use::kWrite);
    if (!place) return false;
    place.entry->touch(arriving.log_time);
  }
  return true;
}

// --- snapshots ---

void SlotMoves::write(WireWriter& out, UnixMs log_time) const {
  // Of the slots that have come from elsewhere.
  std::vector<std::pair<std::uint32_t, std::uint64_t>> seeds;
  for (std::uint32_t unit = 0; unit < kUnitCount; ++unit) {
    const std::uint64_t seed = store_.seed(first_slot_of(unit));
    if (seed != store_.options().seed) seeds.emplace_back(unit, seed);
  }
  out.varint(seeds.size());
  for (const auto& [unit, seed] : seeds) {
    out.varint(unit);
    out.u64(seed);
  }
  out.varint(static_cast<std::uint64_t>(stamps_from_));
  out.bytes(fence_ ? encode_payload(*fence_) : std::string());
  out.varint(arriving_.size());
  for (const auto& [from, arriving] : arriving_) {
    Arrival open;
    open.from = from;
    open.attempt = arriving.attempt;
    open.number = arriving.number;
    open.slots = arriving.slots;
    open.log_time_here = arriving.log_time;
    open.seeds = seeds_of(hidden_ == nullptr ? store_ : *hidden_, arriving.slots);
    out.bytes(encode_payload(open));
    out.varint(arriving.next);
    const bool has_ahead = !arriving.replies.is_unused() || !arriving.functions.empty();
    out.u8(static_cast<std::uint8_t>((arriving.is_whole ? kArrivedWhole : 0U) |
                                     (has_ahead ? kArrivedAhead : 0U)));
    if (has_ahead) {
      arriving.replies.write(out);
      out.bytes(arriving.functions);
    }
    out.u64(static_cast<std::uint64_t>(arriving.later));
    EntriesEncoder about;
    about.begin_first_part(1, arriving.part, arriving.part.key);
    out.bytes(about.take_part(/*is_last=*/false));
    // The keys, in pieces as they came; an empty one is the end.
    KeyPacker packer;
    const auto write_pieces = [&](bool all) {
      while (all ? !packer.empty() : packer.is_full()) {
        const KeyPiece piece = packer.take();
        out.bytes(piece.entries);
        out.bytes(piece.part);
      }
    };
    const bool has_keys = hidden_ != nullptr && !broken("snapshot-without-import");
    for_each_slot(has_keys ? arriving.slots : SlotSet(), [&](Slot slot) {
      if (hidden_->slot_size(slot) == 0) return;
      hidden_->scan(ScanPosition::start_of(slot), hidden_->slot_size(slot), [&](const Entry& entry) {
        packer.add(entry, database_of(slot), log_time);
        write_pieces(/*all=*/false);
      });
    });
    write_pieces(/*all=*/true);
    out.bytes({});
    out.bytes({});
  }
}

bool SlotMoves::read(WireReader& in, UnixMs log_time) {
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const std::uint64_t unit = in.varint();
    const std::uint64_t seed = in.u64();
    if (unit >= kUnitCount) return false;
    store_.set_seed(first_slot_of(static_cast<std::uint32_t>(unit)), seed);
  }
  stamps_from_ = static_cast<UnixMs>(in.varint());
  set_fence(decode_fence(in.bytes()));
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const auto open = decode_arrival(in.bytes());
    if (!open) return false;
    set_seeds(hidden(), *open);
    Arriving arriving{
        .attempt = open->attempt, .number = open->number, .slots = open->slots, .log_time = log_time};
    arriving.next = in.varint();
    const std::uint8_t flags = in.u8();
    arriving.is_whole = (flags & kArrivedWhole) != 0;
    if ((flags & kArrivedAhead) != 0) {
      if (!arriving.replies.read(in)) return false;
      arriving.functions = in.bytes();
    }
    const auto later = static_cast<UnixMs>(in.u64());
    const auto about = decode_backup_part(in.bytes());
    if (!about) return false;
    for (;;) {
      Arrival keys;
      keys.entries = in.bytes();
      keys.part = in.bytes();
      if (keys.entries.empty() && keys.part.empty()) break;
      // Deadlines are this shard's already.
      if (!take_keys(keys, arriving)) return false;
    }
    arriving.later = later;
    arriving.log_time = open->log_time_here;
    arriving.part = about->record;
    arriving_[open->from] = std::move(arriving);
  }
  return in.ok();
}

}  // namespace ringhold
