#include "dataserver/replica/entry_codec.h"

#include <algorithm>
#include <utility>

#include "cluster/peer/messages.h"
#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/command/command_table.h"

namespace ringhold {

namespace {

constexpr std::uint8_t kClustered = 1;
constexpr std::uint8_t kHasReplyBound = 2;
constexpr std::uint8_t kResp3 = 1;
constexpr std::uint8_t kTouches = 2;
constexpr std::uint8_t kStamped = 4;
constexpr std::uint8_t kInDatabase = 8;
constexpr std::uint8_t kNextStamp = 16;
constexpr unsigned kSessionKindShift = 5;
constexpr std::uint8_t kSharesStamp = 128;
constexpr std::size_t kLargeBytes = 64 * limits::kKiB;

std::uint8_t byte_of(PayloadKind kind) {
  return static_cast<std::uint8_t>(kind);
}

}  // namespace

ByteBuffer encode_outcome(std::string_view key, std::string_view reply, std::string_view writes) {
  const std::string_view args[] = {command_row(CommandId::kScriptWrites).name, key, reply, writes};
  return encoded_arguments(args);
}

void BatchWriter::begin(const BatchHead& head) {
  INVARIANT(empty());
  next_stamp_ = {};
  head_.clear();
  WireWriter writer(head_);
  writer.u8(byte_of(PayloadKind::kCommands));
  writer.varint(static_cast<std::uint64_t>(head.wall_ms));
  writer.u64(head.seed);
  writer.u64(head.origin);
  const bool has_reply_bound = head.reply_bytes_max != limits::kRequestBytesMax;
  writer.u8(static_cast<std::uint8_t>((head.clustered ? kClustered : 0U) |
                                      (has_reply_bound ? kHasReplyBound : 0U)));
  writer.varint(head.value_bytes_max);
  if (has_reply_bound) writer.varint(head.reply_bytes_max);
  append(head_.view());
}

void BatchWriter::add(const BatchCommand& command) {
  head_.clear();
  WireWriter writer(head_);
  const bool stamped = command.stamp.session != 0;
  const bool is_next = stamped && command.stamp == next_stamp_;
  const bool shares_stamp = stamped && command.stamp.sharing != StampSharing::kNone;
  const bool in_database = command.database.is_whole() && !broken("database-lost-in-log");
  const auto kind = static_cast<unsigned>(command.session_kind);
  writer.u8(static_cast<std::uint8_t>((command.resp == RespVersion::k3 ? kResp3 : 0U) |
                                      (command.no_touch ? 0U : kTouches) | (stamped ? kStamped : 0U) |
                                      (in_database ? kInDatabase : 0U) | (shares_stamp ? kSharesStamp : 0U) |
                                      (is_next ? kNextStamp : 0U) | kind << kSessionKindShift));
  if (stamped) {
    next_stamp_ = command.stamp;
    ++next_stamp_.sequence;
  }
  if (stamped && !is_next) {
    writer.u64(command.stamp.session);
    writer.varint(command.stamp.sequence);
    writer.varint(command.stamp.acknowledged_below);
    writer.varint(static_cast<std::uint64_t>(command.stamp.deadline));
    if (shares_stamp) writer.u8(static_cast<std::uint8_t>(command.stamp.sharing));
  }
  if (in_database) writer.u8(command.database.number);
  writer.varint(command.arguments.size());
  append(head_.view());
  append(command.arguments);
  ++commands_;
}

void BatchWriter::set_time(UnixMs wall_ms) {
  INVARIANT(!empty());
  WireReader old(std::string_view(payload_).substr(1));
  old.varint();
  const std::size_t old_bytes = payload_.size() - 1 - old.left();
  head_.clear();
  WireWriter(head_).varint(static_cast<std::uint64_t>(wall_ms));
  payload_.replace(1, old_bytes, head_.view());  // of the same length, until the year 2109
}

// What grows large will fill an entry, as a rule: it gets the room at once, and is not copied again.
void BatchWriter::append(std::string_view bytes) {
  const std::size_t size = payload_.size() + bytes.size();
  if (size > payload_.capacity() && size > kLargeBytes && size <= limits::entry_payload_bytes)
    payload_.reserve(limits::entry_payload_bytes);
  payload_.append(bytes);
}

std::string BatchWriter::take() {
  commands_ = 0;
  // It lives as long as its entry is kept in memory.
  if (payload_.capacity() > payload_.size() / 4 * 5) payload_.shrink_to_fit();
  return std::exchange(payload_, {});
}

BatchReader::BatchReader(std::string_view payload) : in_(payload) {
  in_.u8();
  head_.wall_ms = static_cast<UnixMs>(in_.varint());
  head_.seed = in_.u64();
  head_.origin = in_.u64();
  const std::uint8_t flags = in_.u8();
  head_.clustered = (flags & kClustered) != 0;
  head_.value_bytes_max = in_.varint();
  if ((flags & kHasReplyBound) != 0) head_.reply_bytes_max = in_.varint();
}

bool BatchReader::next(BatchCommand& command) {
  if (!in_.ok() || in_.left() == 0) return false;
  const std::uint8_t head = in_.u8();
  command.resp = (head & kResp3) != 0 ? RespVersion::k3 : RespVersion::k2;
  command.no_touch = (head & kTouches) == 0;
  if ((head & kNextStamp) != 0) {
    ++last_stamp_.sequence;
  } else if ((head & kStamped) != 0) {
    last_stamp_.session = in_.u64();
    last_stamp_.sequence = in_.varint();
    last_stamp_.acknowledged_below = in_.varint();
    last_stamp_.deadline = static_cast<UnixMs>(in_.varint());
    last_stamp_.sharing = static_cast<StampSharing>((head & kSharesStamp) != 0 ? in_.u8() : 0);
  }
  command.stamp = (head & kStamped) != 0 ? last_stamp_ : Stamp();
  command.database.number = (head & kInDatabase) != 0 ? in_.u8() : 0;
  const unsigned kind = head >> kSessionKindShift & 3U;
  command.session_kind = kind < kSessionKinds ? static_cast<SessionKind>(kind) : SessionKind::kProxy;
  command.arguments = in_.bytes();
  return in_.ok();
}

namespace {

void write_attempt(WireWriter& out, const MoveAttempt& attempt) {
  out.varint(attempt.term);
  out.varint(attempt.count);
}

MoveAttempt read_attempt(WireReader& in) {
  const std::uint64_t term = in.varint();
  return {term, in.varint()};
}

}  // namespace

std::string encode_payload(const Fence& fence) {
  ByteBuffer out;
  WireWriter writer(out);
  writer.u8(byte_of(PayloadKind::kFence));
  write_attempt(writer, fence.attempt);
  write_version(writer, fence.number);
  write_slots(writer, fence.slots);
  return std::string(out.view());
}

std::optional<Fence> decode_fence(std::string_view payload) {
  WireReader in(payload);
  if (in.u8() != byte_of(PayloadKind::kFence)) return std::nullopt;
  Fence fence;
  fence.attempt = read_attempt(in);
  fence.number = read_version(in);
  fence.slots = read_slots(in);
  return in.ok() ? std::optional(fence) : std::nullopt;
}

namespace {

void write_keys(WireWriter& writer, const Arrival& arrival) {
  const auto in_whole = [](const Arrival::Gone& key) { return key.database.is_whole(); };
  const auto whole = std::count_if(arrival.gone.begin(), arrival.gone.end(), in_whole);
  writer.u8(arrival.begins_again ? 1 : 0);
  writer.varint(arrival.gone.size() - static_cast<std::size_t>(whole));
  for (const Arrival::Gone& key : arrival.gone) {
    if (!in_whole(key)) writer.bytes(key.name);
  }
  writer.bytes(arrival.entries);
  writer.bytes(arrival.part);
  const bool is_keys = arrival.step == Arrival::Step::kKeys;
  const bool has_more =
      arrival.has_functions_ahead || !arrival.earlier.empty() || (is_keys && !arrival.replies.empty());
  const bool has_edits = !arrival.edits.empty() || arrival.archive_time != 0 || has_more;
  if (whole == 0 && arrival.functions.empty() && !has_edits) return;
  writer.varint(static_cast<std::uint64_t>(whole));
  for (const Arrival::Gone& key : arrival.gone) {
    if (!in_whole(key)) continue;
    writer.u8(key.database.number);
    writer.bytes(key.name);
  }
  if (!arrival.functions.empty() || has_edits) writer.bytes(arrival.functions);
  if (has_edits) writer.bytes(arrival.edits);
  if (arrival.archive_time != 0 || has_more) writer.varint(static_cast<std::uint64_t>(arrival.archive_time));
  if (!has_more) return;
  writer.u8(arrival.has_functions_ahead ? 1 : 0);
  writer.varint(arrival.earlier.size());
  for (const std::string_view keys : arrival.earlier) writer.bytes(keys);
  if (!is_keys) return;
  writer.varint(static_cast<std::uint64_t>(arrival.log_time));
  writer.bytes(arrival.replies);
}

void read_keys(WireReader& in, Arrival& arrival) {
  arrival.begins_again = in.u8() != 0;
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left)
    arrival.gone.push_back({{}, in.bytes()});
  arrival.entries = in.bytes();
  arrival.part = in.bytes();
  if (in.left() == 0) return;
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const Database database{in.u8()};
    arrival.gone.push_back({database, in.bytes()});
  }
  if (in.left() > 0) arrival.functions = in.bytes();
  if (in.left() > 0) arrival.edits = in.bytes();
  if (in.left() > 0) arrival.archive_time = static_cast<UnixMs>(in.varint());
  if (in.left() == 0) return;
  arrival.has_functions_ahead = in.u8() != 0;
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) arrival.earlier.push_back(in.bytes());
  if (arrival.step != Arrival::Step::kKeys) return;
  arrival.log_time = static_cast<UnixMs>(in.varint());
  arrival.replies = in.bytes();
}

}  // namespace

std::string encode_payload(const Arrival& arrival) {
  ByteBuffer out;
  WireWriter writer(out);
  writer.u8(byte_of(PayloadKind::kArrival));
  writer.u8(static_cast<std::uint8_t>(arrival.step));
  writer.id(arrival.from);
  write_version(writer, arrival.version);
  write_attempt(writer, arrival.attempt);
  writer.varint(arrival.place);
  switch (arrival.step) {
    case Arrival::Step::kOpen:
      write_version(writer, arrival.number);
      writer.varint(static_cast<std::uint64_t>(arrival.log_time));
      writer.varint(static_cast<std::uint64_t>(arrival.log_time_here));
      write_slots(writer, arrival.slots);
      for (const std::uint64_t seed : arrival.seeds) writer.u64(seed);
      break;
    case Arrival::Step::kKeys:
      write_keys(writer, arrival);
      break;
    case Arrival::Step::kEnd:
      writer.varint(static_cast<std::uint64_t>(arrival.log_time));
      writer.bytes(arrival.replies);
      write_keys(writer, arrival);
      break;
  }
  return std::string(out.view());
}

std::optional<Arrival> decode_arrival(std::string_view payload) {
  WireReader in(payload);
  if (in.u8() != byte_of(PayloadKind::kArrival)) return std::nullopt;
  Arrival arrival;
  arrival.step = static_cast<Arrival::Step>(in.u8());
  arrival.from = in.id();
  arrival.version = read_version(in);
  arrival.attempt = read_attempt(in);
  arrival.place = in.varint();
  switch (arrival.step) {
    case Arrival::Step::kOpen:
      arrival.number = read_version(in);
      arrival.log_time = static_cast<UnixMs>(in.varint());
      arrival.log_time_here = static_cast<UnixMs>(in.varint());
      arrival.slots = read_slots(in);
      while (in.left() > 0 && in.ok()) arrival.seeds.push_back(in.u64());
      if (arrival.seeds.size() != arrival.slots.count()) return std::nullopt;
      break;
    case Arrival::Step::kKeys:
      read_keys(in, arrival);
      break;
    case Arrival::Step::kEnd:
      arrival.log_time = static_cast<UnixMs>(in.varint());
      arrival.replies = in.bytes();
      read_keys(in, arrival);
      break;
    default:
      return std::nullopt;
  }
  return in.ok() ? std::optional(std::move(arrival)) : std::nullopt;
}

std::string encode_payload(const ArchiveAck& ack) {
  ByteBuffer out;
  WireWriter writer(out);
  writer.u8(byte_of(PayloadKind::kArchiveAck));
  writer.varint(static_cast<std::uint64_t>(ack.time));
  writer.u8(static_cast<std::uint8_t>(ack.kind));
  writer.id(ack.archive);
  writer.u64(ack.token);
  writer.u8(ack.follows ? 1 : 0);
  writer.varint(ack.stored);
  writer.varint(static_cast<std::uint64_t>(ack.backup_at));
  return std::string(out.view());
}

std::optional<ArchiveAck> decode_archive_ack(std::string_view payload, std::string_view* rest) {
  WireReader in(payload);
  if (in.u8() != byte_of(PayloadKind::kArchiveAck)) return std::nullopt;
  ArchiveAck ack;
  ack.time = static_cast<UnixMs>(in.varint());
  ack.kind = static_cast<ArchiveAck::Kind>(in.u8());
  ack.archive = in.id();
  ack.token = in.u64();
  ack.follows = in.u8() != 0;
  ack.stored = in.varint();
  ack.backup_at = static_cast<UnixMs>(in.varint());
  if (rest != nullptr) *rest = in.rest();
  const bool is_valid =
      in.ok() && ack.kind <= ArchiveAck::Kind::kRelease && ack.time >= 0 && ack.backup_at >= 0;
  return is_valid ? std::optional(ack) : std::nullopt;
}

UnixMs time_brought_by(std::string_view payload) {
  if (payload.empty()) return 0;
  if (static_cast<PayloadKind>(payload.front()) == PayloadKind::kCommands)
    return BatchReader(payload).head().wall_ms;
  if (const std::optional<ArchiveAck> ack = decode_archive_ack(payload)) return ack->time;
  const std::optional<Arrival> arrival = decode_arrival(payload);
  return arrival ? arrival->archive_time : 0;
}

std::string_view PayloadJoiner::peek(const raft::Entry& entry, std::string& scratch) const {
  if (entry.kind != raft::EntryKind::kCommand || entry.payload_bytes() == 0) return {};
  const std::string_view payload = *entry.payload;
  const auto kind = static_cast<PayloadKind>(payload.front());
  if (kind != PayloadKind::kLastPart) return kind == PayloadKind::kPart ? std::string_view() : payload;
  return scratch.assign(term == entry.position.term ? std::string_view(parts) : "").append(payload.substr(1));
}

std::string_view PayloadJoiner::take(const raft::Entry& entry, std::string& scratch) {
  if (std::exchange(term, entry.position.term) != entry.position.term) parts.clear();
  if (entry.kind != raft::EntryKind::kCommand || entry.payload_bytes() == 0) return {};
  const std::string_view payload = *entry.payload;
  const auto kind = static_cast<PayloadKind>(payload.front());
  if (kind != PayloadKind::kPart && kind != PayloadKind::kLastPart) return payload;
  parts.append(payload.substr(1));
  if (kind == PayloadKind::kPart) return {};
  scratch = std::exchange(parts, {});
  return scratch;
}

// By compare-and-set: if two leaders that did not know of each other made topologies, the first one counts.
TopologyPtr topology_after(std::string_view payload, TopologyVersion present) {
  TopologyVersion expected;
  std::string_view encoded;
  if (!decode_topology_payload(payload, expected, encoded) || (!expected.is_none() && expected != present))
    return nullptr;
  Result<Topology> topology = decode_topology(encoded);
  if (!topology || topology->version <= present) return nullptr;
  return std::make_shared<const Topology>(std::move(*topology));
}

std::string encode_topology_payload(TopologyVersion expected, std::string_view topology) {
  ByteBuffer out;
  WireWriter writer(out);
  writer.u8(byte_of(PayloadKind::kTopology));
  writer.varint(expected.generation);
  writer.varint(expected.epoch.value);
  out.append(topology);
  return std::string(out.view());
}

bool decode_topology_payload(std::string_view payload, TopologyVersion& expected,
                             std::string_view& topology) {
  WireReader in(payload);
  if (in.u8() != byte_of(PayloadKind::kTopology)) return false;
  expected.generation = in.varint();
  expected.epoch.value = in.varint();
  topology = in.rest();
  return in.ok();
}

std::string encode_level_payload(ReleaseLevel level) {
  return {static_cast<char>(PayloadKind::kLevel), static_cast<char>(level)};
}

std::optional<ReleaseLevel> decode_level_payload(std::string_view payload) {
  WireReader in(payload);
  if (in.u8() != byte_of(PayloadKind::kLevel)) return std::nullopt;
  const ReleaseLevel level = in.u8();
  return in.ok() ? std::optional(level) : std::nullopt;
}

std::vector<std::string> split_payload(std::string_view payload, std::size_t bytes_max) {
  std::vector<std::string> parts;
  if (payload.size() <= bytes_max) {
    parts.emplace_back(payload);
    return parts;
  }
  for (std::size_t at = 0; at < payload.size(); at += bytes_max) {
    const bool is_last = at + bytes_max >= payload.size();
    std::string part(1, static_cast<char>(is_last ? PayloadKind::kLastPart : PayloadKind::kPart));
    part.append(payload, at, bytes_max);
    parts.push_back(std::move(part));
  }
  return parts;
}

}  // namespace ringhold
