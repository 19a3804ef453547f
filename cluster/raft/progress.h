// Progress: what a leader knows of another replica's log, and how it sends to it (dissertation 3.5, 10.2.1;
// the states are etcd's).
//
//               accepted                    too far behind
//   probe ───────────────────▶ replicate ─────────────────────▶ snapshot
//     ▲  one append at a time      │  many, up to a bound           │ a window of chunks
//     └────────────────────────────┘◀───────────────────────────────┘
//          rejected, or lost                 installed
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

#include "cluster/raft/membership.h"
#include "cluster/raft/types.h"
#include "common/reactor/clock.h"

namespace ringhold::raft {

struct InFlight {
  LogIndex last;
  std::size_t bytes = 0;
  MonoTime at;
};

struct SnapshotTransfer {
  std::optional<SnapshotMeta> snapshot;  // nullopt: the shell has not provided one yet
  std::uint64_t next_offset = 0;         // the follower has stored this much
  std::uint64_t loaded = 0;              // and has loaded this much, after storing all
  std::size_t window_bytes = 0;          // the bound of in_flight_bytes
  bool offered = false;                  // an offer was sent, and not answered
  bool reading = false;                  // the shell reads the next chunk
  std::size_t in_flight_bytes = 0;       // sent, from next_offset on
  MonoTime sent_at;                      // the last chunk, or the offer
  MonoTime went_on_at;                   // when the follower last had more of it than before
  MonoTime stage_began;                  // when the follower began to receive, or to load
  std::uint64_t stage_from = 0;          // the offset at that time
};

struct Progress {
  enum class State : std::uint8_t { kProbe, kReplicate, kSnapshot };

  State state = State::kProbe;
  LogIndex match;        // its log agrees with the leader's up to here, durably
  LogIndex next;         // what to send next
  bool probing = false;  // a probe is on its way
  MonoTime probed_at;
  bool reading = false;  // entries that it needs are being read from the disk
  std::deque<InFlight> in_flight;
  std::size_t in_flight_bytes = 0;
  std::optional<SnapshotTransfer> transfer;

  std::optional<DiskRoom> room;  // by its last reply; nullopt: it has not replied in this term

  bool leaving = false;               // its removal is in the log
  std::optional<MonoTime> forget_at;  // its removal is applied; until this time it still gets messages

  MonoTime heard_at;                    // the last message of this term from it
  std::uint64_t acked_round = 0;        // of heartbeats
  std::optional<MonoTime> lease_from;   // when that round was sent
  std::optional<MonoTime> answered_at;  // the last answer to one, by its own clock
  // An upper bound of how far its clock is ahead of this one's, and when it was measured.
  std::optional<std::chrono::microseconds> clock_ahead_most;
  MonoTime clocks_compared_at;

  // For learners: one has caught up when it receives, within an election time-out, everything that was in the
  // log at the beginning of a round (4.2.1).
  std::optional<LogIndex> round_end;
  MonoTime round_began;
  bool has_caught_up = false;

  void to_probe() {
    state = State::kProbe;
    has_caught_up = false;
    next = match.next();
    probing = false;
    clear_in_flight();
  }
  void clear_in_flight() {
    in_flight.clear();
    in_flight_bytes = 0;
  }
  void sent(const InFlight& message) {
    in_flight.push_back(message);
    in_flight_bytes += message.bytes;
  }
  void acknowledged(LogIndex up_to) {
    while (!in_flight.empty() && in_flight.front().last <= up_to) {
      in_flight_bytes -= in_flight.front().bytes;
      in_flight.pop_front();
    }
  }
};

}  // namespace ringhold::raft
