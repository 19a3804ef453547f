// What a raft::CheckMessage says: the messages by which replicas compare their states (consistency_check.h),
// and refill one that differs (refill.h). Any of them may be lost.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <variant>

#include "cluster/raft/membership.h"
#include "cluster/raft/types.h"

namespace ringhold::raft_io {

// The entries behind `after`, up to and including `last`.
struct EntryRange {
  raft::LogIndex after;
  raft::LogIndex last;
  bool operator==(const EntryRange&) const = default;
};

// It is not answered before the receiver has applied the entries.
struct DigestQuestion {
  EntryRange range;
};
struct DigestAnswer {
  EntryRange range;
  std::optional<std::uint64_t> digest;  // nullopt: not known
  raft::LogIndex known_after;           // the sender knows the digests of the entries behind this one
  raft::LogIndex loaded_at;             // its state was loaded from a snapshot that ends here
};

// Asks for a snapshot that contains the entry `least`: for more of `snapshot` if that is still the receiver's
// newest one, else for the beginning of the newest.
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
// Nullopt if the bytes are malformed, or of a later release. Views point into `bytes`.
std::optional<CheckBody> decode_check(std::string_view bytes);

}  // namespace ringhold::raft_io
