// SlotMoves: the state of slots that a shard is handing over or receiving, by its log; it determines which
// slots the shard serves.
//
// A part of the shard's replicated state, so it depends only on the entries applied so far.
// cluster/control/README.md describes how slots move.
//
//   keys come ─▶ hidden, in a store of their own ─▶ a topology says that their slots are the shard's: they
//                                                   are among the others at once
//                                              └─▶ it says that nothing has come of it: they are dropped
//   a fence ─▶ the shard does not serve these slots ─▶ a topology gives them away: their keys are dropped
//                                                 └─▶ it does not: they are served again
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include "cluster/topology/topology.h"
#include "common/base/ids.h"
#include "common/wire/codec.h"
#include "dataserver/backup/backup_records.h"
#include "dataserver/replica/entry_codec.h"
#include "dataserver/replica/reply_records.h"
#include "dataserver/store/store.h"

namespace ringhold {

class SlotMoves {
 public:
  // `store` contains the keys that the shard serves.
  explicit SlotMoves(Store& store);

  // --- entries ---
  // Applies a new topology; `own` is the shard's id. `keys_move`: deletes the keys of slots that the shard
  // does not own. (Logs of earlier levels keep them.)
  void apply_topology(TopologyPtr topology, const Id128& own, bool keys_move);
  void apply_fence(const Fence& fence);
  void apply_arrival(const Arrival& arrival, ReplyRecords& replies);
  // For a cache that has just received its first topology after a start. It may have been handing over slots
  // before, and only the authority knows the outcome: until that is settled, these slots are not served.
  void begin_again();
  // For a cache that has read its files, and uses no topology yet. The keys that were arriving stay.
  void forget_topology();
  // Drops the keys of attempts that have not ended. Their senders begin again.
  void give_up_incomplete();

  // The slots that the shard serves.
  SlotSet served() const { return fence_ ? owned_ & ~fence_->slots : owned_; }
  bool serves_all_slots() const { return serves_all_slots_; }
  // The slots that are fenced here, or arriving.
  SlotSet unsettled() const;
  bool has_arrivals() const { return !arriving_.empty(); }
  const std::optional<Fence>& fence() const { return fence_; }
  // Null if the log has none.
  const TopologyPtr& topology() const { return topology_; }
  // Whether the step has taken effect.
  bool has(const Arrival& step) const;
  // The functions that a step of kEnd brings, as FunctionLibraries writes them; nullopt: they are unknown.
  std::optional<std::string_view> functions_of(const Arrival& end) const;
  // A write with an earlier deadline had already expired at the shard that the slot came from.
  UnixMs stamps_from() const { return stamps_from_; }
  // The received keys of slots that still belong to another shard; null if there are none.
  const Store* hidden_keys() const { return hidden_.get(); }
  std::uint64_t hidden_bytes() const { return hidden_ == nullptr ? 0 : hidden_->live_bytes(); }

  // --- for snapshots ---
  // Whether there is nothing to write except the topology.
  bool is_at_rest() const {
    return !fence_ && arriving_.empty() && stamps_from_ == 0 && !store_.has_slot_seeds();
  }
  // `log_time`: idle times are relative to it.
  void write(WireWriter& out, UnixMs log_time) const;
  // False if the bytes are malformed. Preconditions: reset() was called with the topology of the same
  // snapshot; the store is empty, and is filled afterwards.
  bool read(WireReader& in, UnixMs log_time);
  // Discards all state. `topology` is null if the log has none.
  void reset(TopologyPtr topology, const Id128& own);

 private:
  struct Arriving {
    MoveAttempt attempt;
    TopologyVersion number;
    SlotSet slots;
    std::uint64_t next = 0;  // place of the next step
    bool is_whole = false;
    UnixMs later = 0;     // how much later deadlines are in this shard's log time
    UnixMs log_time = 0;  // when it began
    BackupRecord part;    // the value whose parts are arriving, without its items
    // These have come ahead of the last step, and count from then on: an attempt may end in the middle of a
    // command's records.
    ReplyRecords replies;
    std::string functions;
  };
  using ByShard = std::map<Id128, Arriving>;

  void note_owned(const Id128& own);
  void open(const Arrival& arrival);
  // False if the step is malformed.
  bool take_keys(const Arrival& arrival, Arriving& arriving);
  static bool take_replies(const Arrival& arrival, Arriving& arriving);
  bool take_record(BackupRecord& record, bool is_first, bool is_last, const Arriving& arriving);
  bool take_edits(std::string_view edits, const Arriving& arriving);
  // Due keys stay behind a fence.
  void set_fence(const std::optional<Fence>& fence);
  // adopt: moves the received keys of these slots into the store. drop: deletes the slots' keys.
  void adopt(const SlotSet& slots);
  void drop(const SlotSet& slots);
  Store& hidden();

  Store& store_;
  std::unique_ptr<Store> hidden_;  // null: no keys have arrived yet
  TopologyPtr topology_;
  const Shard* own_ = nullptr;  // this shard in topology_; null if it is not listed, or there is no topology
  SlotSet owned_;               // by the topology; all slots if there is none
  std::optional<Fence> fence_;
  bool serves_all_slots_ = true;
  ByShard arriving_;  // by source shard
  UnixMs stamps_from_ = 0;
};

}  // namespace ringhold
