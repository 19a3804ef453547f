#include "cluster/peer/messages.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "common/wire/frame.h"

namespace ringhold {
namespace {

// The body of the one frame in `out`.
std::string_view body_of(const ByteBuffer& out, PeerMessage type) {
  static FrameParser parser;
  REQUIRE(parser.next(out.view()) == FrameParser::Status::kFrame);
  CHECK(parser.frame().type == static_cast<std::uint8_t>(type));
  return parser.frame().body;
}

CommandMessage sample_command(const ByteBuffer& arguments) {
  CommandMessage message;
  message.request = 300;
  message.resp = RespVersion::k3;
  message.role = Role::kAdmin;
  message.client = 9;
  message.session = 1;
  message.sequence = 2;
  message.acknowledged_below = 3;
  message.deadline = 1700000000000;
  message.version = {2, Epoch{7}};
  message.arguments = arguments.view();
  return message;
}

TEST_CASE("messages: a command survives a round trip") {
  ByteBuffer arguments;
  const std::vector<std::string_view> args = {"SET", "key", std::string_view("\0\xff", 2), ""};
  encode_arguments(arguments, args);
  ByteBuffer out;
  write_message(out, sample_command(arguments));

  CommandMessage read;
  REQUIRE(read_message(body_of(out, PeerMessage::kCommand), read));
  CHECK(read.request == 300);
  CHECK(read.resp == RespVersion::k3);
  CHECK(read.role == Role::kAdmin);
  CHECK(read.client == 9);
  CHECK(read.session == 1);
  CHECK(read.sequence == 2);
  CHECK(read.acknowledged_below == 3);
  CHECK(read.deadline == 1700000000000);
  CHECK(read.version == TopologyVersion{2, Epoch{7}});
  std::vector<std::string_view> decoded;
  REQUIRE(decode_arguments(read.arguments, decoded));
  CHECK(decoded == args);
}

TEST_CASE("messages: a command without a series cannot end one") {
  const ByteBuffer arguments;
  CommandMessage message = sample_command(arguments);
  ByteBuffer plain;
  write_message(plain, message);
  message.may_end_series = true;
  for (const std::uint32_t series : {0U, 1U, UINT32_MAX}) {
    message.series = series;
    ByteBuffer out;
    write_message(out, message);
    CHECK((out.view() == plain.view()) == (series == 0));
    CommandMessage read;
    REQUIRE(read_message(body_of(out, PeerMessage::kCommand), read));
    CHECK(read.series == series);
    CHECK(read.may_end_series == (series != 0));
    CHECK(read.role == Role::kAdmin);
  }
}

TEST_CASE("messages: a command says whether it is a first attempt") {
  const ByteBuffer arguments;
  for (const bool is_first : {false, true}) {
    CommandMessage message = sample_command(arguments);
    message.is_first_attempt = is_first;
    ByteBuffer out;
    write_message(out, message);
    CommandMessage read;
    REQUIRE(read_message(body_of(out, PeerMessage::kCommand), read));
    CHECK((read.is_first_attempt == is_first && read.role == Role::kAdmin));
  }
}

TEST_CASE("messages: a command says whether it counts as a use of its keys") {
  const ByteBuffer arguments;
  for (const bool no_touch : {false, true}) {
    CommandMessage message = sample_command(arguments);
    message.no_touch = no_touch;
    ByteBuffer out;
    write_message(out, message);
    CommandMessage read;
    REQUIRE(read_message(body_of(out, PeerMessage::kCommand), read));
    CHECK((read.no_touch == no_touch && read.role == Role::kAdmin));
  }
}

TEST_CASE("messages: who has waited says for how long, and how it ends") {
  ByteBuffer arguments;
  const std::vector<std::string_view> args = {"BLPOP", "queue", "0"};
  encode_arguments(arguments, args);
  CommandMessage message = sample_command(arguments);
  message.waited = 90000;
  ByteBuffer out;
  write_message(out, message);
  CommandMessage read;
  REQUIRE(read_message(body_of(out, PeerMessage::kCommand), read));
  CHECK(read.waited == 90000);

  ByteBuffer end_out;
  write_message(end_out, EndWaitMessage{300});
  EndWaitMessage end;
  REQUIRE(read_message(body_of(end_out, PeerMessage::kEndWait), end));
  CHECK(end.request == 300);
}

TEST_CASE("messages: the cluster's events come with a digest, or without") {
  for (const auto digest : {std::optional<std::uint64_t>(), std::optional<std::uint64_t>(0)}) {
    ByteBuffer out;
    write_message(out, EventsMessage{digest, "records"});
    const std::string_view body = body_of(out, PeerMessage::kEvents);
    EventsMessage read;
    REQUIRE(read_message(body, read));
    CHECK((read.digest == digest && read.records == "records"));
    CHECK_FALSE(read_message(body.substr(0, body.size() - 1), read));
  }
}

TEST_CASE("messages: what caches say of their keys, and which of them are absent") {
  PongMessage pong;
  pong.usage.emplace();
  pong.cache = {.has_backup_file = true,
                .shard = {1, 2},
                .cluster = {3, 4},
                .version = {5, Epoch{6}},
                .serves_alone = true};
  ByteBuffer out;
  write_message(out, pong);
  PongMessage read_pong;
  REQUIRE(read_message(body_of(out, PeerMessage::kPong), read_pong));
  CHECK(read_pong.cache == pong.cache);

  EditMessage edit;
  edit.ask = EditAsk::kMovingEdit;
  edit.absent_caches = {"b", "c"};
  out.clear();
  write_message(out, edit);
  EditMessage read_edit;
  REQUIRE(read_message(body_of(out, PeerMessage::kEdit), read_edit));
  CHECK(read_edit.absent_caches == edit.absent_caches);
}

TEST_CASE("messages: a pong has at most 16 large slots, all of database 0") {
  const auto arrives = [](std::size_t count, std::uint16_t slot) {
    PongMessage sent;
    sent.usage.emplace();
    sent.freeing_bytes = 9;
    sent.large_slots.assign(count, {slot, 2, 300});
    ByteBuffer out;
    write_message(out, sent);
    PongMessage read;
    return read_message(body_of(out, PeerMessage::kPong), read) && read.large_slots == sent.large_slots &&
           read.freeing_bytes == 9;
  };
  CHECK(arrives(16, 16383));
  CHECK_FALSE(arrives(17, 16383));
  CHECK_FALSE(arrives(1, 16384));
}

TEST_CASE("messages: a pong has the progress of transfers only together with the usage") {
  PongMessage sent;
  sent.transfers.jobs = {
      {.title = "restore /b", .phase = "loading", .error = "", .keys = 7, .total_keys = 300}};
  sent.transfers.copy = {5, 900};
  for (const auto& usage : {std::optional<ServerUsage>(), std::optional(ServerUsage{120, 1, 2, 3})}) {
    sent.usage = usage;
    ByteBuffer out;
    write_message(out, sent);
    PongMessage read;
    REQUIRE(read_message(body_of(out, PeerMessage::kPong), read));
    CHECK(read.usage == usage);
    CHECK((read.transfers == sent.transfers) == usage.has_value());
  }
}

TEST_CASE("messages: an event names all who listen; truncated ones are refused") {
  ByteBuffer out;
  write_message(out, EventMessage{{1, 70000, 3}, "news", std::string_view("\0text", 5)});
  const std::string body(body_of(out, PeerMessage::kEvent));
  EventMessage event;
  REQUIRE(read_message(body, event));
  CHECK(event.requests == std::vector<std::uint64_t>{1, 70000, 3});
  CHECK(event.channel == "news");
  CHECK(event.text == std::string_view("\0text", 5));
  const std::size_t head = body.size() - event.text.size();
  for (std::size_t n = 0; n < head; ++n) CHECK_FALSE(read_message(body.substr(0, n), event = {}));
}

TEST_CASE("messages: a command never carries the node role") {
  ByteBuffer arguments;
  const std::vector<std::string_view> args = {"PING"};
  encode_arguments(arguments, args);
  CommandMessage message = sample_command(arguments);
  message.role = Role::kNode;
  ByteBuffer out;
  write_message(out, message);
  CommandMessage read;
  CHECK_FALSE(read_message(body_of(out, PeerMessage::kCommand), read));
}

TEST_CASE("messages: hello, welcome and edit survive; truncated ones are refused") {
  HelloMessage hello{42, 3, "proxy 127.0.0.1:9443", {}, {1, Epoch{5}}, kOldestPeerLevel};
  hello.cluster.bytes[0] = 1;
  ByteBuffer out;
  write_message(out, hello);
  const std::string body(body_of(out, PeerMessage::kHello));
  HelloMessage read;
  REQUIRE(read_message(body, read));
  CHECK(read.link == 42);
  CHECK(read.link_generation == 3);
  CHECK(read.name == hello.name);
  CHECK(read.cluster == hello.cluster);
  CHECK(read.version == hello.version);
  CHECK(read.level == kOldestPeerLevel);
  for (std::size_t n = 0; n < body.size(); ++n) CHECK_FALSE(read_message(body.substr(0, n), read));

  ByteBuffer edit_out;
  write_message(edit_out, EditMessage{7, {1, Epoch{5}}, true, "{}"});
  EditMessage edit;
  REQUIRE(read_message(body_of(edit_out, PeerMessage::kEdit), edit));
  CHECK(edit.takeover);
  CHECK(edit.servers == "{}");
}

TEST_CASE("messages: an unknown request is read as an edit without servers, which is refused") {
  for (const int unknown : {1, 2, 3, 9}) {
    ByteBuffer out;
    write_message(out, EditMessage{7, {1, Epoch{5}}, false, "{}", {}, static_cast<EditAsk>(unknown)});
    EditMessage edit;
    REQUIRE(read_message(body_of(out, PeerMessage::kEdit), edit));
    CHECK(edit.ask == EditAsk::kEdit);
    CHECK(edit.servers.empty());
  }
}

TEST_CASE("messages: a moving edit names caches, a hand-over and an arrival have a payload") {
  ByteBuffer out;
  write_message(out, EditMessage{7, {}, false, "{}", {}, EditAsk::kMovingEdit, "", {"a", "b"}});
  write_message(out, EditMessage{8, {}, false, "", {}, EditAsk::kArrival, "keys"});
  FrameParser frames;
  REQUIRE(frames.next(out.view()) == FrameParser::Status::kFrame);
  EditMessage edit;
  REQUIRE(read_message(frames.frame().body, edit));
  CHECK(edit.servers == "{}");
  CHECK(edit.caches == std::vector<std::string>{"a", "b"});
  out.consume(frames.consumed());
  REQUIRE(frames.next(out.view()) == FrameParser::Status::kFrame);
  REQUIRE(read_message(frames.frame().body, edit = {}));
  CHECK(edit.payload == "keys");
  CHECK(edit.servers.empty());

  HandOver hand_over{{}, {1, Epoch{3}}, {}, {}};
  hand_over.from.bytes[3] = 1;
  hand_over.slots.set(0).set(77).set(kSlotCount - 1);
  const std::string encoded = encode_hand_over(hand_over);
  CHECK(decode_hand_over(encoded) == hand_over);
  for (std::size_t n = 0; n < encoded.size(); n += 100) CHECK_FALSE(decode_hand_over(encoded.substr(0, n)));
}

TEST_CASE("messages: what a later release appends is not looked at") {
  const auto extended = [](const auto& message, PeerMessage type) {
    ByteBuffer out;
    write_message(out, message);
    return std::string(body_of(out, type)) + "something new";
  };
  HelloMessage hello;
  REQUIRE(read_message(extended(HelloMessage{42, 3, "proxy", {}, {}}, PeerMessage::kHello), hello));
  CHECK(hello.name == "proxy");
  WelcomeMessage welcome;
  const WelcomeMessage sent{"a", {}, {}, 0, {7, "10.0.0.1:9443", {}, "no log"}, kOwnLevel, "db-1:9443"};
  REQUIRE(read_message(extended(sent, PeerMessage::kWelcome), welcome));
  CHECK(welcome.leadership == sent.leadership);
  CHECK(welcome.address == "db-1:9443");
  PongMessage pong;
  pong.keys = 5;
  pong.log_level = kOwnLevel;
  pong.transfers.backup_at = 9;  // what appends a field writes all before it
  const SiteFigures site{
      "m", "z", true, true, 1, 2, 3, {{"db-2:9443", "10.0.0.2"}}, LeaderZones::parse("y,z").value(), true};
  pong.site = site;
  pong.long_waits = {{"script", std::chrono::seconds(2), "a script is running"}};
  pong.transfers.left_out_users = LeftOutUsers::kUsers;
  pong.usage = ServerUsage{1, 2, 3, 4, {"queue", 5}};
  pong.members = {{{}, "db-1:9443", true}};
  pong.usage->locking_script = "take_job";
  REQUIRE(read_message(extended(PongMessage(pong), PeerMessage::kPong), pong));
  CHECK(pong.site == site);
  CHECK(pong.usage->locking_script == "take_job");
  CHECK(pong.keys == 5);
  CHECK(pong.transfers == TransferFigures{9, false, {}, LeftOutUsers::kUsers});
  TransferMessage transfer;
  REQUIRE(read_message(extended(TransferMessage{7, "db-2:9443"}, PeerMessage::kTransfer), transfer));
  CHECK((transfer.term == 7 && transfer.address == "db-2:9443"));
  DrainMessage drain;
  REQUIRE(read_message(extended(DrainMessage{false}, PeerMessage::kDrain), drain));
  CHECK_FALSE(drain.is_draining);
  LeaderZonesMessage list;
  REQUIRE(read_message(extended(LeaderZonesMessage{site.leader_zones}, PeerMessage::kLeaderZones), list));
  CHECK(list.zones == site.leader_zones);
  JoinMessage join;
  CHECK(read_message(extended(JoinMessage{{}, {}, "10.0.0.1:9443"}, PeerMessage::kJoin), join));
  EditMessage edit;
  CHECK(read_message(extended(EditMessage{7, {}, false, "{}", {}}, PeerMessage::kEdit), edit));
}

TEST_CASE("messages: a pong says which members vote") {
  PongMessage pong;
  pong.followers = {{Id128{{1}}, 10, false}, {Id128{{2}}, 20, true}};
  ByteBuffer out;
  write_message(out, pong);
  PongMessage read;
  REQUIRE(read_message(body_of(out, PeerMessage::kPong), read));
  CHECK(read.followers == pong.followers);
}

TEST_CASE("messages: a pong has a limited number of long waits") {
  PongMessage pong;
  pong.long_waits = {{"script", std::chrono::seconds(3), "a script is running"}};
  ByteBuffer with;
  write_message(with, pong);
  const std::string_view body = body_of(with, PeerMessage::kPong);
  PongMessage read;
  REQUIRE(read_message(body, read));
  CHECK(read.long_waits == pong.long_waits);
  CHECK_FALSE(read_message(body.substr(0, body.size() - 1), read));
  pong.long_waits.resize(limits::kLongWaitsMax + 1);
  ByteBuffer too_many;
  write_message(too_many, pong);
  CHECK_FALSE(read_message(body_of(too_many, PeerMessage::kPong), read));
}

TEST_CASE("messages: a pong tells of keys with a deadline, if there are any") {
  PongMessage pong;
  pong.expires = 7;
  pong.average_ttl_ms = 1234;
  ByteBuffer out;
  write_message(out, pong);
  PongMessage read;
  REQUIRE(read_message(body_of(out, PeerMessage::kPong), read));
  CHECK(read.expires == 7);
  CHECK(read.average_ttl_ms == 1234);
}

TEST_CASE("messages: a pong tells what the store's bound is, and what happens there") {
  PongMessage pong;
  pong.log_level = kOwnLevel;
  pong.max_memory = 12345678;
  pong.eviction = "volatile-lru";
  ByteBuffer out;
  write_message(out, pong);
  const std::string_view body = body_of(out, PeerMessage::kPong);
  PongMessage read;
  REQUIRE(read_message(body, read));
  CHECK(read.max_memory == 12345678);
  CHECK(read.eviction == "volatile-lru");
  CHECK_FALSE(read.is_busy);
  // A sender may leave out the empty fields at the end.
  PongMessage shorter;
  REQUIRE(read_message(body.substr(0, body.find(pong.eviction) + pong.eviction.size()), shorter));
  CHECK(shorter.eviction == "volatile-lru");
}

TEST_CASE("messages: a pong tells that a script takes long, also if there is nothing else to tell") {
  PongMessage pong;
  pong.is_busy = true;
  ByteBuffer out;
  write_message(out, pong);
  PongMessage read;
  REQUIRE(read_message(body_of(out, PeerMessage::kPong), read));
  CHECK(read.is_busy);
}

TEST_CASE("messages: a pong tells what is refused") {
  const auto again = [](const PongMessage& pong) {
    ByteBuffer out;
    write_message(out, pong);
    PongMessage read;
    REQUIRE(read_message(body_of(out, PeerMessage::kPong), read));
    return read;
  };
  PongMessage pong;
  pong.refuses_data = true;
  CHECK(again(pong).refuses_data);
  CHECK_FALSE(again(pong).refuses_keys);
  CHECK_FALSE(again(pong).is_busy);
  pong.refuses_keys = pong.is_busy = true;
  pong.refuses_data = false;
  CHECK(again(pong).refuses_keys);
  CHECK_FALSE(again(pong).refuses_data);
  CHECK(again(pong).is_busy);
}

TEST_CASE("messages: a pong names the ping that it answers, and tells of differences") {
  ByteBuffer asked;
  write_message(asked, PingMessage{{}, 300});
  PingMessage ping;
  REQUIRE(read_message(body_of(asked, PeerMessage::kPing), ping));
  PongMessage pong;
  pong.differs = true;
  pong.differences = 2;
  pong.ping = ping.number;
  pong.resident_bytes = 5000;
  ByteBuffer out;
  write_message(out, pong);
  PongMessage read;
  REQUIRE(read_message(body_of(out, PeerMessage::kPong), read));
  CHECK((read.differs && !read.is_busy && !read.refuses_keys));
  CHECK(read.differences == 2);
  CHECK(read.ping == 300);
  CHECK(read.resident_bytes == 5000);
}

TEST_CASE("messages: a pong tells of the newest backup and of the open jobs") {
  PongMessage pong;
  pong.transfers = {
      1'800'000'000'000,
      true,
      {{"import dump.rdb", "loading", "no memory", "0000abcd", 7}, {"restore b", "begun", "", "12345678", 0}},
      LeftOutUsers::kUsers};
  ByteBuffer out;
  write_message(out, pong);
  const std::string_view body = body_of(out, PeerMessage::kPong);
  PongMessage read;
  REQUIRE(read_message(body, read));
  CHECK(read.transfers == pong.transfers);
  CHECK_FALSE(read_message(body.substr(0, body.size() - 1), read));
}

TEST_CASE("messages: a pong has the members of its shard") {
  PongMessage pong;
  pong.usage = ServerUsage{};
  pong.members = {{{}, "db-1:9443", true}, {{}, "db-2:9443", false}};
  ByteBuffer out;
  write_message(out, pong);
  const std::string_view body = body_of(out, PeerMessage::kPong);
  PongMessage read;
  REQUIRE(read_message(body, read));
  CHECK(read.members == pong.members);
  CHECK_FALSE(read.cache.has_value());
  CHECK_FALSE(read_message(body.substr(0, body.size() - 1), read));
}

TEST_CASE("messages: a server that wants to join says its level") {
  ByteBuffer out;
  write_message(out, JoinMessage{{}, {}, "10.0.0.1:9443", kOldestPeerLevel});
  JoinMessage join;
  REQUIRE(read_message(body_of(out, PeerMessage::kJoin), join));
  CHECK(join.level == kOldestPeerLevel);
}

TEST_CASE("messages: a reply written in place equals one written whole") {
  ByteBuffer whole;
  write_message(whole, ReplyMessage{5, ReplyStatus::kNotOwner, "+OK\r\n"});
  ByteBuffer in_place;
  {
    const FrameWriter frame(in_place, static_cast<std::uint8_t>(PeerMessage::kReply));
    const std::size_t at = write_reply_head(in_place, 5);
    in_place.append("+OK\r\n");
    set_reply_status(in_place, at, ReplyStatus::kNotOwner);
  }
  CHECK(whole.view() == in_place.view());
}

TEST_CASE("arguments: hostile counts and lengths are refused") {
  std::vector<std::string_view> args;
  CHECK_FALSE(decode_arguments("", args));
  CHECK_FALSE(decode_arguments(std::string_view("\0", 1), args));  // none
  CHECK_FALSE(decode_arguments("\xff\xff\xff\xff\x7f", args));     // 2^35 of them
  CHECK_FALSE(
      decode_arguments("\x01\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01", args));  // one of 2^64 - 1 bytes
  CHECK_FALSE(
      decode_arguments("\x01\x01"
                       "ab",
                       args));  // something is left over
}

}  // namespace
}  // namespace ringhold
