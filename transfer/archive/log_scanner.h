// LogScanner: follows a shard's log without its keys, and finds what an index says of it: archive times,
// units that come and go, and flushes. Pure.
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
    TopologyPtr topology;  // null: there is none
    std::optional<Fence> fence;
    PayloadJoiner joiner;
    UnixMs time = 0;
    ReleaseLevel level = kFirstLevel;
  };
  // `is_alone`: it is archived as a server without a topology, which has all units.
  LogScanner(const Id128& shard, bool is_alone, State state)
      : shard_(shard), is_alone_(is_alone), state_(std::move(state)) {}

  // The units that are served or fenced now, for a SnapshotRecord.
  std::vector<UnitChange> units() const;
  const TopologyPtr& topology() const { return state_.topology; }
  UnixMs time() const { return state_.time; }
  ReleaseLevel level() const { return state_.level; }

  // Adds the entry's changes and flushes to `record`, and makes it the record's last.
  void scan(const raft::Entry& entry, LogRecord& record);

  // Whether the last entry was a part of a payload that has more.
  bool is_within_payload() const { return !state_.joiner.parts.empty(); }
  // For an archiver that goes on later; the time and the term are those of the record's last entry.
  // Precondition: !is_within_payload().
  std::string encode_state() const;
  static std::optional<State> decode_state(std::string_view bytes, const LogRecord& record);

 private:
  SlotSet owned() const;
  SlotSet fenced() const;
  // The databases for tenants that the topology has placed.
  SlotSet placed_for_tenants() const;
  void add_change(UnitChange change, std::vector<UnitChange>& changes) const;
  void on_topology(TopologyPtr topology, LogRecord& record);
  void on_fence(const Fence& fence, LogRecord& record);
  void on_batch(std::string_view payload, LogRecord& record) const;

  Id128 shard_;
  bool is_alone_;
  State state_;
};

}  // namespace ringhold::transfer
