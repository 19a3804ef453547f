#include "cluster/raft_io/handshake.h"

#include <fmt/format.h>

#include <algorithm>

#include "cluster/peer/messages.h"
#include "common/base/limits.h"
#include "common/wire/codec.h"
#include "common/wire/frame.h"

namespace ringhold::raft_io {

namespace {

bool read_flag(WireReader& in, bool& flag) {
  const std::uint8_t raw = in.u8();
  flag = raw == 1;
  return raw <= 1;
}

}  // namespace

void write_message(ByteBuffer& out, const RaftHello& message) {
  const FrameWriter frame(out, static_cast<std::uint8_t>(PeerMessage::kRaftHello));
  WireWriter writer(out);
  writer.u8(message.version);
  writer.id(message.cluster);
  writer.id(message.shard);
  writer.id(message.from.value);
  writer.id(message.to.value);
  writer.u8(static_cast<std::uint8_t>(message.channel));
  writer.u8(message.wanted ? 1 : 0);
  writer.bytes(message.address);
  writer.u8(message.precision);
  writer.u8(message.level);
}

bool read_message(std::string_view body, RaftHello& message) {
  WireReader in(body);
  message.version = in.u8();
  if (message.version != kRaftProtocolVersion) return in.ok();
  message.cluster = in.id();
  message.shard = in.id();
  message.from = {in.id()};
  message.to = {in.id()};
  const std::uint8_t channel = in.u8();
  if (channel > static_cast<std::uint8_t>(Channel::kBulk)) return false;
  message.channel = static_cast<Channel>(channel);
  if (!read_flag(in, message.wanted)) return false;
  message.address = in.bytes();
  message.precision = in.u8();
  message.level = in.u8();
  return in.ok() && message.address.size() <= limits::kRaftAddressBytesMax;
}

void write_message(ByteBuffer& out, const RaftWelcome& message) {
  const FrameWriter frame(out, static_cast<std::uint8_t>(PeerMessage::kRaftWelcome));
  WireWriter writer(out);
  writer.u8(message.version);
  writer.id(message.replica.value);
  writer.u8(message.level);
}

bool read_message(std::string_view body, RaftWelcome& message) {
  WireReader in(body);
  message.version = in.u8();
  if (message.version != kRaftProtocolVersion) return in.ok();
  message.replica = {in.id()};
  message.level = in.u8();
  return in.ok();
}

void write_message(ByteBuffer& out, const RaftPing& message) {
  const FrameWriter frame(out, static_cast<std::uint8_t>(PeerMessage::kRaftPing));
  WireWriter writer(out);
  writer.u8(message.wanted ? 1 : 0);
  if (!message.note.empty()) writer.bytes(message.note);
}

bool read_message(std::string_view body, RaftPing& message) {
  WireReader in(body);
  if (!read_flag(in, message.wanted)) return false;
  message.note = in.left() > 0 ? in.bytes() : std::string_view();
  return in.ok();
}

void write_message(ByteBuffer& out, const RaftPong& message) {
  const FrameWriter frame(out, static_cast<std::uint8_t>(PeerMessage::kRaftPong));
  WireWriter writer(out);
  writer.varint(static_cast<std::uint64_t>(message.wall));
  if (!message.moved.empty()) writer.varint(message.moved.size());
  for (const MovedReplica& replica : message.moved) {
    writer.id(replica.id.value);
    writer.bytes(replica.ip);
  }
}

bool read_message(std::string_view body, RaftPong& message) {
  WireReader in(body);
  message.wall = static_cast<UnixMs>(in.varint());
  message.moved.resize(in.left() > 0 ? std::min<std::uint64_t>(in.varint(), limits::kReplicasMax) : 0);
  for (MovedReplica& replica : message.moved) {
    replica.id.value = in.id();
    replica.ip = in.bytes();
  }
  return in.ok();
}

Result<void> check_hello(const RaftIdentity& own, const RaftHello& hello) {
  if (hello.version != kRaftProtocolVersion)
    return Error{
        fmt::format("this replica speaks version {} of the replica protocol, the caller version {}; run the "
                    "same release on every host",
                    kRaftProtocolVersion, hello.version)};
  if (hello.cluster != own.cluster && !hello.cluster.is_none() && !own.cluster.is_none())
    return Error{fmt::format("this replica belongs to cluster {}, the caller to cluster {}",
                             own.cluster.hex(), hello.cluster.hex())};
  if (hello.shard != own.shard)
    return Error{fmt::format("this replica belongs to shard {}, the caller to shard {}", own.shard.hex(),
                             hello.shard.hex())};
  if (hello.to != own.self)
    return Error{
        fmt::format("this is replica {}, but the caller expected replica {}; has its address changed?",
                    own.self.value.hex(), hello.to.value.hex())};
  if (hello.from == own.self)
    return Error{fmt::format("this replica and the caller have the same id, {}; was a data directory copied?",
                             own.self.value.hex())};
  if (hello.precision != kOwnPrecision)
    return Error{
        fmt::format("this host has {}-bit floating-point numbers, the caller {}-bit ones: all replicas of a "
                    "shard need the same kind of processor, x86-64 or arm64",
                    kOwnPrecision, hello.precision)};
  return check_level(own, hello.from, hello.level);
}

Result<void> check_level(const RaftIdentity& own, raft::ReplicaId other, ReleaseLevel level) {
  if (level < kOldestPeerLevel) return Error{fmt::format("replica {} {}", other.value.hex(), kPeerIsTooOld)};
  if (level >= own.log_level) return {};
  return Error{
      fmt::format("replica {} runs a release that does not understand this shard's log (its level is {}, the "
                  "log's is {}): upgrade that server",
                  other.value.hex(), level, own.log_level)};
}

}  // namespace ringhold::raft_io
