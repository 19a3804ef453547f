// LogScanner: scans a shard's log without applying it to any keys, and extracts what an archive's index
// records: the archive times, the slots and databases (units) that arrive or leave, and the flushes. It
// performs no I/O.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataserver/replica/entry_codec.h"
#include "transfer/archive/volume.h"

namespace ringhold::transfer {

class LogScanner {
 public:
  struct State {
    TopologyPtr topology;  // Null if the shard has no topology.
    // The slots that are frozen for their hand-over to another shard, if any.
    std::optional<Fence> fence;
    // Collects a payload that is split over several log entries.
    PayloadJoiner joiner;
    UnixMs time = 0;
    ReleaseLevel level = kFirstLevel;
  };
  // `is_standalone` is true for a standalone server without a topology, which owns all slots and databases.
  LogScanner(const Id128& shard, bool is_standalone, State state)
      : shard_(shard), is_standalone_(is_standalone), state_(std::move(state)) {}

  // Returns the slots and databases that the shard currently serves or has frozen for a hand-over, for a
  // SnapshotRecord.
  std::vector<UnitChange> units() const;
  const TopologyPtr& topology() const { return state_.topology; }
  UnixMs time() const { return state_.time; }
  ReleaseLevel level() const { return state_.level; }

  // Adds the entry's flushes, and the slots that it makes arrive or leave, to `record`. The entry becomes the
  // record's last entry.
  void scan(const raft::Entry& entry, LogRecord& record);

  // True if the last entry was part of a payload that continues in the next entry.
  bool is_within_payload() const { return !state_.joiner.parts.empty(); }
  // Encodes the state, so that a later archiver can continue the scan. The time and the term are not
  // included, because decode_state() takes them from the log record. Precondition: !is_within_payload().
  std::string encode_state() const;
  static std::optional<State> decode_state(std::string_view bytes, const LogRecord& record);

 private:
  SlotSet owned_units() const;
  SlotSet frozen_units() const;
  // Returns the tenant databases that the topology has assigned to a shard.
  SlotSet assigned_tenant_databases() const;
  void add_change(UnitChange change, std::vector<UnitChange>& changes) const;
  void on_topology(TopologyPtr topology, LogRecord& record);
  void on_fence(const Fence& fence, LogRecord& record);
  void on_batch(std::string_view payload, LogRecord& record) const;

  Id128 shard_;
  bool is_standalone_;
  State state_;
};

}  // namespace ringhold::transfer
