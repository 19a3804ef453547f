// The contents of a raft::CheckMessage. Replicas use these messages to compare their states
// (consistency_check.h), and to replace the state of a replica that differs from the majority (refill.h). Any
// message may be lost.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <variant>

#include "cluster/raft/membership.h"
#include "cluster/raft/types.h"

namespace ringhold::raft_io {

// The entries that follow `after`, up to and including `last`.
struct EntryRange {
  raft::LogIndex after;
  raft::LogIndex last;
  bool operator==(const EntryRange&) const = default;
};

// Asks another replica for its digest of a range of entries. The receiver answers only if it has applied all
// of them.
struct DigestQuestion {
  EntryRange range;
};
struct DigestAnswer {
  EntryRange range;
  std::optional<std::uint64_t> digest;  // Nullopt if the sender does not know the digest.
  raft::LogIndex known_after;           // The sender knows the digests of the entries after this index.
  raft::LogIndex loaded_at;  // The last index of the snapshot from which the sender loaded its state.
};

// Asks for a snapshot that includes the entry `least`. If `snapshot` is still the receiver's newest snapshot,
// the receiver continues at `offset`. Otherwise it sends the start of its newest snapshot.
struct RefillRequest {
  raft::LogIndex least;
  Id128 snapshot;
  std::uint64_t offset = 0;
};
struct RefillChunk {
  raft::SnapshotMeta snapshot;
  std::uint64_t offset = 0;
  std::string_view data;
};

using CheckBody = std::variant<DigestQuestion, DigestAnswer, RefillRequest, RefillChunk>;
using SendCheck = std::function<void(raft::ReplicaId to, const CheckBody& body)>;

raft::Payload encode_check(const CheckBody& body);
// Returns nullopt if the bytes are malformed, or come from a later release. The result has views into
// `bytes`.
std::optional<CheckBody> decode_check(std::string_view bytes);

}  // namespace ringhold::raft_io
