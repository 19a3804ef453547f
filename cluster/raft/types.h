// Raft's basic types: terms, indexes, entries and votes. Plain values.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "common/base/ids.h"

namespace ringhold::raft {

// An election term; 0 before the first election.
struct Term {
  std::uint64_t value = 0;
  auto operator<=>(const Term&) const = default;
  Term next() const { return {value + 1}; }
};

// The first entry of a log has index 1; 0 is the place before it.
struct LogIndex {
  std::uint64_t value = 0;
  auto operator<=>(const LogIndex&) const = default;
  LogIndex next() const { return {value + 1}; }
  // Precondition: not 0.
  LogIndex previous() const { return {value - 1}; }
};

// A replica's identity: a random number that is created with its data directory and never reused.
struct ReplicaId {
  Id128 value;
  auto operator<=>(const ReplicaId&) const = default;
};

// Which entry: its place and the term in which its leader made it. Two logs that have the same position have
// the same entries up to there (log matching).
struct Position {
  LogIndex index;
  Term term;
  bool operator==(const Position&) const = default;
};

// Values are part of the log's format.
enum class EntryKind : std::uint8_t {
  kNothing = 0,     // the first of each term: see core.h, "no-op"
  kCommand = 1,     // for the state machine
  kMembership = 2,  // a Membership, encoded; in force from when it is in the log
};

// Shared and immutable, because the log, the disk, several links and the state machine use an entry at the
// same time.
using Payload = std::shared_ptr<const std::string>;
Payload make_payload(std::string bytes);

struct Entry {
  Position position;
  EntryKind kind = EntryKind::kNothing;
  Payload payload;  // null: empty

  std::size_t payload_bytes() const { return payload ? payload->size() : 0; }
  // The bytes that the entry counts for in all limits.
  std::size_t cost() const { return payload_bytes() + kOverheadBytes; }
  static constexpr std::size_t kOverheadBytes = 64;
};

// The term and the vote, which a replica must never forget (Ongaro's dissertation, figure 3.1: currentTerm,
// votedFor).
struct Vote {
  Term term;
  std::optional<ReplicaId> candidate;  // the candidate that got this replica's vote in `term`
  bool operator==(const Vote&) const = default;
};

// How much a replica's disk can still take, from best to worst. The shell decides it; the core only passes it
// on.
enum class DiskRoom : std::uint8_t {
  kEnough = 0,
  kReserve = 1,  // the disk is full, and the log goes into its reserve
  kNone = 2,     // what is left of the reserve is kept for elections and starts
};

}  // namespace ringhold::raft
