// Event and Output: what a core (core.h) is told, and what it wants done.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "cluster/raft/membership.h"
#include "cluster/raft/messages.h"
#include "cluster/raft/types.h"

namespace ringhold::raft {

// --- what the core is told ---

// At next_deadline() or later.
struct Tick {
  // Messages that arrived after this time may be unread, so later silence means nothing. nullopt: now.
  std::optional<MonoTime> read_until;
};
struct Propose {
  Payload payload;
};
// All Persist requests up to this one are durable.
struct Persisted {
  std::uint64_t number = 0;
};
// The disk cannot be written at the moment: it is full, or has failed. Open Persist requests are not lost:
// they become Persisted after DiskWorks.
struct DiskStalled {};
struct DiskWorks {};
// A client wants to read. ReadReady answers with the entry that must be applied before the read is
// linearizable.
struct Read {
  std::uint64_t id = 0;
};
struct ChangeMembership {
  MembershipChange change;
};
struct TransferLeadership {
  std::optional<ReplicaId> to;  // nullopt: the follower with the longest log
};
// Messages to that replica may have been lost.
struct PeerLost {
  ReplicaId peer;
};
// The answer to ReadLog. It may have fewer entries than asked for, and has none if they are no longer on
// disk.
struct LogRead {
  ReplicaId to;
  LogIndex from;
  std::vector<Entry> entries;
};
// The answer to WantSnapshot. The shell keeps the file, and the log after it, until the transfer ends.
struct SnapshotReady {
  ReplicaId to;
  SnapshotMeta snapshot;
};
struct SnapshotFailed {
  ReplicaId to;
};
struct ChunkRead {
  ReplicaId to;
  Id128 snapshot;
  std::uint64_t offset = 0;
  Payload data;  // null: it cannot be read
};
// The answer to StoreChunk: the chunk is durable.
struct ChunkStored {
  Id128 snapshot;
  std::uint64_t next_offset = 0;
};
// The shell is still carrying out Output::install, and has read the file up to here.
struct InstallProgress {
  std::uint64_t offset = 0;
};
// The answer to Output::install: the state machine has loaded the snapshot, and the log on disk begins after
// it.
struct SnapshotInstalled {
  Id128 snapshot;
};
// The snapshot that was being received cannot be used, and has been deleted.
struct SnapshotUnusable {
  Id128 snapshot;
};
// This replica has taken a snapshot, which is durable. Entries up to it need not be kept; those from
// `keep_from` on are still on disk.
struct Compacted {
  SnapshotMeta snapshot;
  LogIndex keep_from;
};
// Whether this replica should lead. If not (its clock is wrong, it is about to stop, ...), it campaigns only
// if no other replica gets elected, and transfers the leadership as soon as another can take it.
struct MayLead {
  bool may = true;
};
// If this replica leads, it ends its term and campaigns for the next one at once.
struct RenewTerm {};

using Event =
    std::variant<Message, Tick, Propose, Persisted, DiskStalled, DiskWorks, Read, ChangeMembership,
                 TransferLeadership, PeerLost, LogRead, SnapshotReady, SnapshotFailed, ChunkRead, ChunkStored,
                 SnapshotInstalled, SnapshotUnusable, Compacted, MayLead, RenewTerm, InstallProgress>;

// --- what it wants done ---

// Write to disk: first the vote, then the entries. If the log on disk already has an entry at the first
// index, that entry and all after it are replaced.
struct Persist {
  std::uint64_t number = 0;  // ascending by one
  std::optional<Vote> vote;
  std::vector<Entry> entries;
  LogIndex commit;  // for the log's records, so that a restart can apply entries up to here
};
struct ReadReady {
  std::uint64_t id = 0;
  LogIndex index;  // the read may be served once this has been applied
};
struct ReadLog {
  ReplicaId to;
  LogIndex from;
  std::size_t bytes_max = 0;
};
struct WantSnapshot {
  ReplicaId to;
};
struct ReadChunk {
  ReplicaId to;
  SnapshotMeta snapshot;
  std::uint64_t offset = 0;
  std::size_t bytes_max = 0;
};
struct StoreChunk {
  SnapshotMeta snapshot;
  std::uint64_t offset = 0;  // where the last one ended; 0: discard what was stored before
  Payload data;
};

struct Output {
  std::optional<Persist> persist;
  std::vector<Message> send;
  std::vector<Entry> apply;  // committed and durable here, each once, in order; for the state machine those
                             // of kind kCommand count
  std::vector<ReadReady> reads;
  std::vector<std::uint64_t> reads_refused;  // not the leader, or no longer: ask elsewhere
  std::optional<Position> accepted;          // of Propose or ChangeMembership: the new entry's position
  std::string refused;  // of Propose, ChangeMembership, TransferLeadership: why not, for a person
  std::vector<ReadLog> read_log;
  std::vector<WantSnapshot> want_snapshot;
  std::vector<ReadChunk> read_chunk;
  std::vector<ReplicaId> transfer_over;  // of snapshots: finished or given up, so the file can be deleted
  std::optional<StoreChunk> store_chunk;
  std::optional<SnapshotMeta> install;
  // This replica's clock stood still for about this long while the clocks of others went on. From now on it
  // does not rely on leases (Timing::no_lease_after_pause).
  std::optional<std::chrono::microseconds> clock_stood_still;
  // Why this replica must stop: its disk has lost entries that it had acknowledged. The shell ends it, and
  // logs this.
  std::string fault;
};

}  // namespace ringhold::raft
