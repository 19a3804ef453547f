// The handshake of a link between two replicas: the connecting side sends RaftHello, the accepting side
// RaftWelcome, or Refusal with a reason. Afterwards both know each other's id, and that they belong to the
// same shard.
//
// A link carries messages in one direction, from the replica that connected; only RaftPong comes back. Each
// replica has two links to every other one, one per Channel.
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/raft/types.h"
#include "cluster/raft_io/message_codec.h"
#include "common/base/byte_buffer.h"
#include "common/base/ids.h"
#include "common/base/release_level.h"
#include "common/base/result.h"

namespace ringhold::raft_io {

// The version of Raft's messages and their content. Frames have a separate version.
inline constexpr std::uint8_t kRaftProtocolVersion = 1;

// Bits of this host's widest floating-point numbers. Replicas must compute alike (INCRBYFLOAT), and hosts of
// x86-64 (64) and arm64 (113) do not.
inline constexpr std::uint8_t kOwnPrecision = std::numeric_limits<long double>::digits;

struct RaftHello {
  std::uint8_t version = kRaftProtocolVersion;
  Id128 cluster;  // none: unknown so far
  Id128 shard;
  raft::ReplicaId from;
  raft::ReplicaId to;
  Channel channel = Channel::kSmall;
  // Whether `to` is a member as far as `from` knows. If not, the link only carries answers, and the other
  // side does not connect back because of it; so two replicas that do not know each other disconnect after
  // the last answer.
  bool wanted = true;
  std::string address;  // where `from` accepts such links
  std::uint8_t precision = kOwnPrecision;
  ReleaseLevel level = kOwnLevel;  // of `from`
};

// Sent at intervals to show that the replica is alive, and whether `wanted` has changed. Answered by
// RaftPong.
struct RaftPing {
  bool wanted = true;
  std::string note = {};  // See ReplicaNotes. Releases before 0.5.0 send none.
};
// A replica that has lately connected from a new IP address.
struct MovedReplica {
  raft::ReplicaId id;
  std::string ip;
};
struct RaftPong {
  UnixMs wall = 0;  // the wall clock of the answering replica: see ClockWatch
  std::vector<MovedReplica> moved = {};
};

struct RaftWelcome {
  std::uint8_t version = kRaftProtocolVersion;
  raft::ReplicaId replica;
  ReleaseLevel level = kOwnLevel;  // of `replica`
};

// The identity that both sides compare in a handshake.
struct RaftIdentity {
  Id128 cluster;  // none: unknown so far, matches any cluster
  Id128 shard;
  raft::ReplicaId self;
  ReleaseLevel level = kOwnLevel;
  ReleaseLevel log_level = kFirstLevel;  // the level that a replica must support to read the shard's log
};

void write_message(ByteBuffer& out, const RaftHello& message);
void write_message(ByteBuffer& out, const RaftWelcome& message);
void write_message(ByteBuffer& out, const RaftPing& message);
void write_message(ByteBuffer& out, const RaftPong& message);
// If a message has another version, only the version is read: the other fields may have changed.
bool read_message(std::string_view body, RaftHello& message);
bool read_message(std::string_view body, RaftWelcome& message);
bool read_message(std::string_view body, RaftPing& message);
bool read_message(std::string_view body, RaftPong& message);

// The error names the two ids that should be equal.
Result<void> check_hello(const RaftIdentity& own, const RaftHello& hello);
// Whether a replica of that level supports everything that `own` may send.
Result<void> check_level(const RaftIdentity& own, raft::ReplicaId other, ReleaseLevel level);

}  // namespace ringhold::raft_io
