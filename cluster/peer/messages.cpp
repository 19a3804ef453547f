#include "cluster/peer/messages.h"

#include <algorithm>
#include <array>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/checksum.h"
#include "common/base/limits.h"
#include "common/wire/frame.h"

namespace ringhold {

namespace {

// Enumerators are sent as bytes; an unknown value makes the message invalid.
template <typename Enum>
bool read_enum(WireReader& in, Enum last, Enum& value) {
  const std::uint8_t raw = in.u8();
  if (raw > static_cast<std::uint8_t>(last)) return false;
  value = static_cast<Enum>(raw);
  return true;
}

// Leaves `ask` as it is if the value is unknown.
bool read_ask(WireReader& in, EditAsk& ask) {
  const auto value = static_cast<EditAsk>(in.u8());
  if (value < EditAsk::kMovingEdit || value > EditAsk::kSettings) return false;
  ask = value;
  return true;
}

std::uint8_t type_of(PeerMessage type) {
  return static_cast<std::uint8_t>(type);
}

void write_leader(WireWriter& out, const LeaderMessage& leader, bool more_follows = false) {
  out.varint(leader.term);
  out.bytes(leader.leader);
  out.id(leader.shard);
  if (!leader.trouble.empty() || more_follows) out.bytes(leader.trouble);
}

LeaderMessage read_leader(WireReader& in) {
  LeaderMessage leader;
  leader.term = in.varint();
  leader.leader = in.bytes();
  leader.shard = in.id();
  if (in.left() > 0) leader.trouble = in.bytes();
  return leader;
}

void write_topology(ByteBuffer& out, const TopologyMessage& message) {
  WireWriter writer(out);
  writer.id(message.cluster);
  write_version(writer, message.version);
  writer.bytes(message.payload);
}

bool has_payload(const EditMessage& message) {
  return message.ask == EditAsk::kHandOver || message.ask == EditAsk::kArrival ||
         message.ask == EditAsk::kUsers || message.ask == EditAsk::kSettings;
}

}  // namespace

void write_version(WireWriter& out, const TopologyVersion& version) {
  out.varint(version.generation);
  out.varint(version.epoch.value);
}

TopologyVersion read_version(WireReader& in) {
  TopologyVersion version;
  version.generation = in.varint();
  version.epoch.value = in.varint();
  return version;
}

void write_message(ByteBuffer& out, const HelloMessage& message) {
  const FrameWriter frame(out, type_of(PeerMessage::kHello));
  WireWriter writer(out);
  writer.u64(message.link);
  writer.varint(message.link_generation);
  writer.bytes(message.name);
  writer.id(message.cluster);
  write_version(writer, message.version);
  writer.u8(message.level);
  if (message.reply_bytes_max != 0) writer.varint(message.reply_bytes_max);
}

bool read_message(std::string_view body, HelloMessage& message) {
  WireReader in(body);
  message.link = in.u64();
  message.link_generation = in.varint();
  message.name = in.bytes();
  message.cluster = in.id();
  message.version = read_version(in);
  message.level = in.u8();
  if (in.left() > 0) message.reply_bytes_max = in.varint();
  return in.ok();
}

void write_message(ByteBuffer& out, const WelcomeMessage& message) {
  const FrameWriter frame(out, type_of(PeerMessage::kWelcome));
  WireWriter writer(out);
  writer.bytes(message.shard_name);
  writer.id(message.cluster);
  write_version(writer, message.version);
  writer.varint(static_cast<std::uint64_t>(message.log_time));
  write_leader(writer, message.leadership, /*more_follows=*/true);
  writer.u8(message.level);
  writer.bytes(message.address);
}

bool read_message(std::string_view body, WelcomeMessage& message) {
  WireReader in(body);
  message.shard_name = in.bytes();
  message.cluster = in.id();
  message.version = read_version(in);
  message.log_time = static_cast<UnixMs>(in.varint());
  message.leadership = read_leader(in);
  message.level = in.u8();
  // A release before 0.3.0 may send no address, and is refused for its level.
  message.address = in.left() > 0 ? in.bytes() : std::string_view();
  return in.ok();
}

void write_message(ByteBuffer& out, const LeaderMessage& message) {
  const FrameWriter frame(out, type_of(PeerMessage::kLeader));
  WireWriter writer(out);
  write_leader(writer, message);
}

bool read_message(std::string_view body, LeaderMessage& message) {
  WireReader in(body);
  message = read_leader(in);
  return in.ok();
}

void write_message(ByteBuffer& out, const JoinMessage& message) {
  const FrameWriter frame(out, type_of(PeerMessage::kJoin));
  WireWriter writer(out);
  writer.id(message.shard);
  writer.id(message.replica);
  writer.bytes(message.address);
  writer.u8(message.level);
}

bool read_message(std::string_view body, JoinMessage& message) {
  WireReader in(body);
  message.shard = in.id();
  message.replica = in.id();
  message.address = in.bytes();
  message.level = in.u8();
  return in.ok();
}

void write_message(ByteBuffer& out, const TransferMessage& message) {
  const FrameWriter frame(out, type_of(PeerMessage::kTransfer));
  WireWriter writer(out);
  writer.varint(message.term);
  writer.bytes(message.address);
}

bool read_message(std::string_view body, TransferMessage& message) {
  WireReader in(body);
  message.term = in.varint();
  message.address = in.bytes();
  return in.ok();
}

void write_message(ByteBuffer& out, const LeaderZonesMessage& message) {
  const FrameWriter frame(out, type_of(PeerMessage::kLeaderZones));
  WireWriter(out).bytes(message.zones.text());
}

bool read_message(std::string_view body, LeaderZonesMessage& message) {
  WireReader in(body);
  const Result<LeaderZones> zones = LeaderZones::parse(in.bytes());
  if (!zones) return false;
  message.zones = *zones;
  return in.ok();
}

void write_message(ByteBuffer& out, const DrainMessage& message) {
  const FrameWriter frame(out, type_of(PeerMessage::kDrain));
  WireWriter(out).u8(message.is_draining ? 1 : 0);
}

bool read_message(std::string_view body, DrainMessage& message) {
  WireReader in(body);
  message.is_draining = in.u8() != 0;
  return in.ok();
}

void write_message(ByteBuffer& out, const InviteMessage& message) {
  const FrameWriter frame(out, type_of(PeerMessage::kInvite));
  WireWriter(out).bytes(message.address);
}

bool read_message(std::string_view body, InviteMessage& message) {
  WireReader in(body);
  message.address = in.bytes();
  return in.ok();
}

void write_message(ByteBuffer& out, const ScriptMessage& message) {
  const FrameWriter frame(out, type_of(PeerMessage::kScript));
  WireWriter writer(out);
  writer.bytes(message.text);
  if (message.is_loaded || message.tenant != kNoTenant) writer.u8(message.is_loaded ? 1 : 0);
  if (message.tenant != kNoTenant) writer.varint(message.tenant);
}

bool read_message(std::string_view body, ScriptMessage& message) {
  WireReader in(body);
  message.text = in.bytes();
  message.is_loaded = in.left() > 0 && in.u8() != 0;
  message.tenant = in.left() > 0 ? static_cast<TenantId>(in.varint()) : kNoTenant;
  return in.ok();
}

void write_message(ByteBuffer& out, const ViaMessage& message) {
  const FrameWriter frame(out, type_of(PeerMessage::kVia));
  WireWriter(out).bytes(message.address);
}

bool read_message(std::string_view body, ViaMessage& message) {
  WireReader in(body);
  message.address = in.bytes();
  return in.ok();
}

void write_message(ByteBuffer& out, const EndWaitMessage& message) {
  const FrameWriter frame(out, type_of(PeerMessage::kEndWait));
  WireWriter(out).varint(message.request);
}

bool read_message(std::string_view body, EndWaitMessage& message) {
  WireReader in(body);
  message.request = in.varint();
  return in.ok();
}

void write_message(ByteBuffer& out, const RefusalMessage& message) {
  const FrameWriter frame(out, type_of(PeerMessage::kRefusal));
  WireWriter(out).bytes(message.reason);
}

bool read_message(std::string_view body, RefusalMessage& message) {
  WireReader in(body);
  message.reason = in.bytes();
  return in.ok();
}

void write_message(ByteBuffer& out, const GoodbyeMessage& message) {
  const FrameWriter frame(out, type_of(PeerMessage::kGoodbye));
  if (message.is_renewal) WireWriter(out).u8(1);
}

bool read_message(std::string_view body, GoodbyeMessage& message) {
  message.is_renewal = !body.empty() && body.front() == 1;
  return true;
}

void write_message(ByteBuffer& out, const BusyMessage& /*message*/) {
  const FrameWriter frame(out, type_of(PeerMessage::kBusySignal));
}

std::string busy_frame() {
  ByteBuffer frame;
  write_message(frame, BusyMessage{});
  return std::string(frame.view());
}

void write_message(ByteBuffer& out, const PingMessage& message) {
  const FrameWriter frame(out, type_of(PeerMessage::kPing));
  WireWriter writer(out);
  write_version(writer, message.version);
  if (message.number != 0) writer.varint(message.number);
}

bool read_message(std::string_view body, PingMessage& message) {
  WireReader in(body);
  message.version = read_version(in);
  message.number = in.left() > 0 ? in.varint() : 0;
  return in.ok();
}

void write_message(ByteBuffer& out, const TopologyMessage& message) {
  const FrameWriter frame(out, type_of(PeerMessage::kTopology));
  write_topology(out, message);
}

bool read_message(std::string_view body, TopologyMessage& message) {
  WireReader in(body);
  message.cluster = in.id();
  message.version = read_version(in);
  message.payload = in.bytes();
  return in.ok();
}

void write_message(ByteBuffer& out, const RememberedMessage& message) {
  const FrameWriter frame(out, type_of(PeerMessage::kRemembered));
  write_topology(out, message.topology);
}

bool read_message(std::string_view body, RememberedMessage& message) {
  return read_message(body, message.topology);
}

// In the byte of the RESP version: the number of a whole database follows.
constexpr std::uint8_t kInDatabase = 128;
// Likewise: for how long the client has waited follows.
constexpr std::uint8_t kHasWaited = 64;
// Likewise: how the stamp is shared follows.
constexpr std::uint8_t kSharesStamp = 32;
// ... the TrackingFlags are in these bits.
constexpr unsigned kTrackingShift = 2;
constexpr std::uint8_t kTrackingBits = 7U << kTrackingShift;
// In the byte of the role: the series follows.
constexpr std::uint8_t kHasSeries = 128;
// Likewise: see CommandMessage::is_first_attempt.
constexpr std::uint8_t kIsFirstAttempt = 64;
// Likewise: see CommandMessage::no_touch.
constexpr std::uint8_t kNoTouch = 32;

void write_message(ByteBuffer& out, const CommandMessage& message) {
  write_command_head(out, message);
  out.append(message.arguments);
}

void write_command_head(ByteBuffer& out, const CommandMessage& message) {
  const FrameWriter frame(out, type_of(PeerMessage::kCommand), message.arguments.size());
  WireWriter writer(out);
  writer.varint(message.request);
  const bool in_database = message.database.is_whole();
  const bool has_waited = message.waited > 0;
  const bool shares_stamp = message.sharing != StampSharing::kNone;
  writer.u8(static_cast<std::uint8_t>(static_cast<std::uint8_t>(message.resp) |
                                      (in_database ? kInDatabase : 0U) | (has_waited ? kHasWaited : 0U) |
                                      (shares_stamp ? kSharesStamp : 0U) |
                                      unsigned{message.tracking} << kTrackingShift));
  if (in_database) writer.u8(message.database.number);
  if (message.database.is_for_tenants()) writer.varint(message.tenant);
  if (has_waited) writer.varint(message.waited);
  if (shares_stamp) writer.u8(static_cast<std::uint8_t>(message.sharing));
  const bool has_series = message.series != 0;
  writer.u8(static_cast<std::uint8_t>(static_cast<std::uint8_t>(message.role) |
                                      (has_series ? kHasSeries : 0U) | (message.no_touch ? kNoTouch : 0U) |
                                      (message.is_first_attempt ? kIsFirstAttempt : 0U)));
  if (has_series) writer.varint(2 * std::uint64_t{message.series} + (message.may_end_series ? 1U : 0U));
  writer.varint(message.client);
  writer.varint(message.session);
  writer.varint(message.sequence);
  writer.varint(message.acknowledged_below);
  writer.varint(static_cast<std::uint64_t>(message.deadline));
  write_version(writer, message.version);
  writer.varint(message.term);
}

bool read_message(std::string_view body, CommandMessage& message) {
  WireReader in(body);
  message.request = in.varint();
  const std::uint8_t flags = in.u8();
  const auto resp =
      static_cast<std::uint8_t>(flags & ~(kInDatabase | kHasWaited | kSharesStamp | kTrackingBits));
  message.tracking = static_cast<std::uint8_t>((flags & kTrackingBits) >> kTrackingShift);
  if ((flags & kInDatabase) != 0) {
    message.database.number = in.u8();
    if (!message.database.is_whole() || message.database.number > kWholeDatabases) return false;
    if (message.database.is_for_tenants()) message.tenant = static_cast<TenantId>(in.varint());
  }
  if ((flags & kHasWaited) != 0) message.waited = in.varint();
  if ((flags & kSharesStamp) != 0 && !read_enum(in, StampSharing::kChained, message.sharing)) return false;
  if (resp != 2 && resp != 3) return false;
  message.resp = static_cast<RespVersion>(resp);
  const std::uint8_t role = in.u8();
  message.role = static_cast<Role>(role & ~(kHasSeries | kIsFirstAttempt | kNoTouch));
  message.no_touch = (role & kNoTouch) != 0;
  message.is_first_attempt = (role & kIsFirstAttempt) != 0;
  if (message.role > Role::kAdmin) return false;
  const std::uint64_t series = (role & kHasSeries) != 0 ? in.varint() : 0;
  message.series = static_cast<std::uint32_t>(series / 2);
  message.may_end_series = message.series != 0 && series % 2 != 0;
  message.client = in.varint();
  message.session = in.varint();
  message.sequence = in.varint();
  message.acknowledged_below = in.varint();
  message.deadline = static_cast<UnixMs>(in.varint());
  message.version = read_version(in);
  message.term = in.varint();
  message.arguments = in.rest();
  return in.ok();
}

// It grows with the wait, so that a long queue costs few retries, and stays well below the time for which
// shards keep the replies of parts.
std::chrono::milliseconds extra_time_after_queue(std::uint64_t waited_ms) {
  constexpr std::uint64_t kCountedMsMax = 5000;
  return std::chrono::milliseconds(2 * std::min(waited_ms, kCountedMsMax));
}

std::size_t write_reply_head(ByteBuffer& out, std::uint64_t request) {
  WireWriter writer(out);
  writer.varint(request);
  writer.u8(static_cast<std::uint8_t>(ReplyStatus::kDone));
  return out.size() - 1;
}

void set_reply_status(ByteBuffer& out, std::size_t at, ReplyStatus status) {
  *out.data_at(at) = static_cast<char>(status);
}

void write_message(ByteBuffer& out, const ReplyMessage& message) {
  const FrameWriter frame(out, type_of(PeerMessage::kReply));
  set_reply_status(out, write_reply_head(out, message.request), message.status);
  out.append(message.reply);
}

bool read_message(std::string_view body, ReplyMessage& message) {
  WireReader in(body);
  message.request = in.varint();
  if (!read_enum(in, ReplyStatus::kSeriesEnded, message.status)) return false;
  message.reply = in.rest();
  return in.ok();
}

void write_message(ByteBuffer& out, const EventMessage& message) {
  write_event_head(out, message);
  out.append(message.text);
}

void write_event_head(ByteBuffer& out, const EventMessage& message) {
  const FrameWriter frame(out, type_of(PeerMessage::kEvent), message.text.size());
  WireWriter writer(out);
  writer.varint(message.requests.size());
  for (const std::uint64_t request : message.requests) writer.varint(request);
  writer.bytes(message.channel);
}

bool read_message(std::string_view body, EventMessage& message) {
  WireReader in(body);
  // Each element takes at least one byte, so an invalid count ends the loop early.
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) message.requests.push_back(in.varint());
  message.channel = in.bytes();
  message.text = in.rest();
  return in.ok();
}

void write_message(ByteBuffer& out, const EventsMessage& message) {
  const FrameWriter frame(out, type_of(PeerMessage::kEvents));
  WireWriter writer(out);
  writer.u8(message.digest ? 1 : 0);
  if (message.digest) writer.u64(*message.digest);
  writer.bytes(message.records);
}

bool read_message(std::string_view body, EventsMessage& message) {
  WireReader in(body);
  message.digest.reset();
  if (in.u8() != 0) message.digest = in.u64();
  message.records = in.bytes();
  return in.ok();
}

void write_message(ByteBuffer& out, const EditMessage& message) {
  const FrameWriter frame(out, type_of(PeerMessage::kEdit));
  WireWriter writer(out);
  writer.varint(message.request);
  write_version(writer, message.expected);
  writer.u8(message.takeover ? 1 : 0);
  // A release that does not know the `ask` sees an edit without servers, which it refuses.
  const bool is_plain = message.ask == EditAsk::kEdit;
  writer.bytes(is_plain ? message.servers : std::string_view());
  writer.varint(message.founders.size());
  for (const ShardFounder& founder : message.founders) {
    writer.bytes(founder.shard_name);
    writer.id(founder.shard);
    writer.id(founder.replica);
  }
  if (is_plain) return;
  writer.u8(static_cast<std::uint8_t>(message.ask));
  writer.bytes(has_payload(message) ? message.payload : message.servers);
  if (message.ask != EditAsk::kMovingEdit) return;
  writer.varint(message.caches.size());
  for (const std::string& name : message.caches) writer.bytes(name);
  writer.bytes(message.forgotten);
  writer.u8(static_cast<std::uint8_t>(message.pace));
  writer.u8(message.know_databases ? 1 : 0);
  if (!message.first_users.empty() || !message.absent_caches.empty()) writer.bytes(message.first_users);
  if (message.absent_caches.empty()) return;
  writer.varint(message.absent_caches.size());
  for (const std::string& name : message.absent_caches) writer.bytes(name);
}

bool read_message(std::string_view body, EditMessage& message) {
  WireReader in(body);
  message.request = in.varint();
  message.expected = read_version(in);
  message.takeover = in.u8() != 0;
  message.servers = in.bytes();
  const std::uint64_t founders = in.varint();
  if (founders > limits::kShardsMax) return false;
  message.founders.resize(founders);
  for (ShardFounder& founder : message.founders) {
    founder.shard_name = in.bytes();
    founder.shard = in.id();
    founder.replica = in.id();
  }
  // An `ask` of a later release is read as an edit. Such a message lists no servers, so it is refused.
  if (in.left() > 0 && read_ask(in, message.ask))
    (has_payload(message) ? message.payload : message.servers) = in.bytes();
  if (message.ask != EditAsk::kMovingEdit) return in.ok();
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) message.caches.emplace_back(in.bytes());
  message.forgotten = in.bytes();
  if (!read_enum(in, EditMessage::Pace::kResume, message.pace)) return false;
  if (in.left() > 0) message.know_databases = in.u8() != 0;
  if (in.left() > 0) message.first_users = in.bytes();
  const std::uint64_t absent = in.left() > 0 ? in.varint() : 0;
  if (absent > limits::kShardsMax) return false;
  message.absent_caches.resize(absent);
  for (std::string& name : message.absent_caches) name = in.bytes();
  return in.ok() && message.first_users.size() <= limits::kEncodedUsersBytesMax;
}

void write_message(ByteBuffer& out, const EditResultMessage& message) {
  const FrameWriter frame(out, type_of(PeerMessage::kEditResult));
  WireWriter writer(out);
  writer.varint(message.request);
  writer.u8(static_cast<std::uint8_t>(message.status));
  writer.bytes(message.message);
  if (message.ask == EditAsk::kEdit) return;
  writer.u8(static_cast<std::uint8_t>(message.ask));
  if (message.level != kFirstLevel) writer.u8(message.level);
}

bool read_message(std::string_view body, EditResultMessage& message) {
  WireReader in(body);
  message.request = in.varint();
  if (!read_enum(in, EditStatus::kNotReady, message.status)) return false;
  if (message.status > EditStatus::kNotAuthority && message.status != EditStatus::kNotReady) return false;
  message.message = in.bytes();
  if (in.left() > 0) read_ask(in, message.ask);
  message.level = in.left() > 0 ? in.u8() : kFirstLevel;
  return in.ok();
}

std::string encode_users_change(std::string_view expected, std::string_view users) {
  ByteBuffer out;
  WireWriter writer(out);
  writer.varint(checksum(expected));
  writer.bytes(users);
  return std::string(out.view());
}

// A change that is sent again finds its own result.
std::optional<std::string_view> users_after_change(std::string_view encoded, std::string_view present) {
  WireReader in(encoded);
  const std::uint64_t expected = in.varint();
  const std::string_view users = in.bytes();
  if (!in.ok() || users.size() > limits::kEncodedUsersBytesMax) return std::nullopt;
  return expected == checksum(present) || users == present ? std::optional(users) : std::nullopt;
}

void write_slots(WireWriter& out, const SlotSet& slots) {
  std::array<char, kUnitCount / 8> bits{};
  std::uint32_t last = 0;
  for_each_unit(slots, [&](std::uint32_t unit) {
    bits[unit / 8] = static_cast<char>(bits[unit / 8] | 1 << unit % 8);
    last = unit;
  });
  // The bits of databases, and those of tenants, are left out if none is set.
  out.bytes({bits.data(), (last < kSlotCount     ? kSlotCount
                           : last < kSharedUnits ? kSharedUnits
                                                 : kUnitCount) /
                              8});
}

SlotSet read_slots(WireReader& in) {
  const std::string_view bits = in.bytes();
  const auto end = static_cast<std::uint32_t>(std::min<std::size_t>(bits.size() * 8, kUnitCount));
  return units_where(end, [bits](std::uint32_t unit) {
    return (static_cast<unsigned char>(bits[unit / 8]) >> unit % 8 & 1) != 0;
  });
}

std::string encode_hand_over(const HandOver& hand_over) {
  ByteBuffer out;
  WireWriter writer(out);
  writer.id(hand_over.from);
  write_version(writer, hand_over.number);
  writer.id(hand_over.to);
  write_slots(writer, hand_over.slots);
  if (hand_over.stays) writer.u8(1);
  return std::string(out.view());
}

std::optional<HandOver> decode_hand_over(std::string_view encoded) {
  WireReader in(encoded);
  HandOver hand_over;
  hand_over.from = in.id();
  hand_over.number = read_version(in);
  hand_over.to = in.id();
  hand_over.slots = read_slots(in);
  hand_over.stays = in.left() > 0 && in.u8() != 0;
  return in.ok() ? std::optional(hand_over) : std::nullopt;
}

// It takes the room at once: a buffer that grows step by step could take twice what is counted for it.
void encode_arguments(ByteBuffer& out, std::span<const std::string_view> args) {
  constexpr std::size_t kLengthBytesMax = 5;
  std::size_t bytes = kLengthBytesMax;
  for (const std::string_view arg : args) bytes += arg.size() + (arg.size() < 0x80U ? 1 : kLengthBytesMax);
  char* const start = out.prepare(bytes);
  INVARIANT(start != nullptr);
  char* at = store_varint(start, args.size());
  for (const std::string_view arg : args)
    at = std::copy(arg.begin(), arg.end(), store_varint(at, arg.size()));
  out.commit(static_cast<std::size_t>(at - start));
}

bool read_arguments(WireReader& in, std::vector<std::string_view>& args) {
  const std::uint64_t count = in.varint();
  // Each argument takes at least its length byte, so a hostile count cannot make this loop long.
  if (!in.ok() || count == 0 || count > in.left()) return false;
  if (broken("added-words-not-decoded") && count > limits::arguments_max) return false;
  for (std::uint64_t i = 0; i < count; ++i) args.push_back(in.bytes());
  return in.ok();
}

ByteBuffer encoded_arguments(std::span<const std::string_view> args) {
  ByteBuffer encoded;
  encode_arguments(encoded, args);
  return encoded;
}

bool decode_arguments(std::string_view encoded, std::vector<std::string_view>& args) {
  args.clear();
  WireReader in(encoded);
  return read_arguments(in, args) && in.done();
}

std::array<std::string_view, 4> first_arguments(std::string_view encoded) {
  std::array<std::string_view, 4> args;
  WireReader in(encoded);
  const std::uint64_t count = std::min<std::uint64_t>(in.varint(), args.size());
  for (std::size_t i = 0; i < count; ++i) args[i] = in.bytes();
  return args;
}

}  // namespace ringhold
