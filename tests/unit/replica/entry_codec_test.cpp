#include "dataserver/replica/entry_codec.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <string>

namespace ringhold {
namespace {

std::string sample_batch() {
  BatchWriter writer;
  writer.begin(
      {.wall_ms = 1700000000000, .seed = 7, .origin = 9, .clustered = true, .value_bytes_max = 4096});
  writer.add({RespVersion::k2, {}, "first"});
  writer.add({RespVersion::k3, {5, 300, 299, 1700000002000}, "second"});
  CHECK(writer.commands() == 2);
  return writer.take();
}

TEST_CASE("entries: a stamp that follows the one before is left out") {
  using namespace std::string_literals;
  const Stamp stamps[] = {{1, 5, 2, 9}, {1, 6, 2, 9}, {}, {1, 7, 2, 9}, {1, 8, 3, 9}};
  BatchWriter writer;
  writer.begin({});
  for (const Stamp& stamp : stamps) writer.add({RespVersion::k2, stamp, "x"});
  const std::string whole = "\6\1\0\0\0\0\0\0\0"s;
  const std::string golden =
      "\1" + std::string(19, '\0') + whole + "\5\2\11\1x\26\1x\2\1x\26\1x" + whole + "\10\3\11\1x";
  CHECK(writer.take() == golden);
  BatchReader reader(golden);
  for (const Stamp& stamp : stamps) {
    BatchCommand command;
    REQUIRE(reader.next(command));
    CHECK(command.stamp == stamp);
  }
}

TEST_CASE("entries: a command that does not count as a use of its keys has 2 less in its first byte") {
  using namespace std::string_literals;
  const BatchCommand commands[] = {{.resp = RespVersion::k2, .stamp = {}, .arguments = "x", .no_touch = true},
                                   {.resp = RespVersion::k3, .stamp = {}, .arguments = "x", .no_touch = true},
                                   {.resp = RespVersion::k3, .stamp = {}, .arguments = "x"}};
  BatchWriter writer;
  writer.begin({});
  for (const BatchCommand& command : commands) writer.add(command);
  const std::string golden = "\1" + std::string(19, '\0') + "\0\1x\1\1x\3\1x"s;
  CHECK(writer.take() == golden);
  BatchReader reader(golden);
  for (const BatchCommand& written : commands) {
    BatchCommand command;
    REQUIRE(reader.next(command));
    CHECK((command.resp == written.resp && command.no_touch == written.no_touch));
  }
}

TEST_CASE("entry codec: a batch survives a round trip") {
  const std::string payload = sample_batch();
  BatchReader reader(payload);
  CHECK(reader.head().wall_ms == 1700000000000);
  CHECK(reader.head().seed == 7);
  CHECK(reader.head().origin == 9);
  CHECK(reader.head().clustered);
  CHECK(reader.head().value_bytes_max == 4096);
  BatchCommand command;
  REQUIRE(reader.next(command));
  CHECK(command.resp == RespVersion::k2);
  CHECK(command.stamp.session == 0);
  CHECK(command.arguments == "first");
  REQUIRE(reader.next(command));
  CHECK(command.resp == RespVersion::k3);
  CHECK(command.stamp.session == 5);
  CHECK(command.stamp.sequence == 300);
  CHECK(command.stamp.acknowledged_below == 299);
  CHECK(command.stamp.deadline == 1700000002000);
  CHECK(command.arguments == "second");
  CHECK_FALSE(reader.next(command));
  CHECK(reader.ok());
}

// Replicas of releases that say no level read this: what is new takes a level (common/base/release_level.h).
TEST_CASE("entry codec: every byte of a batch stands where the first level has it") {
  std::string hex;
  for (const char byte : sample_batch()) hex += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  CHECK(hex ==
        "0180d095ffbc310700000000000000090000000000000001802002056669727374070500000000000000ac02ab"
        "02d0df95ffbc31067365636f6e64");
}

TEST_CASE("entry codec: a level, and what is none") {
  CHECK(encode_level_payload(2) == std::string("\x05\x02"));
  CHECK(decode_level_payload(encode_level_payload(200)) == ReleaseLevel{200});
  CHECK_FALSE(decode_level_payload("\x05").has_value());
  CHECK(decode_level_payload("\x05\x02 what a later release adds") == ReleaseLevel{2});
  CHECK_FALSE(decode_level_payload(sample_batch()).has_value());
}

TEST_CASE("entry codec: a batch that was cut off within a command is noticed") {
  const std::string payload = sample_batch();
  BatchReader reader(std::string_view(payload).substr(0, payload.size() - 1));
  BatchCommand command;
  CHECK(reader.next(command));
  CHECK_FALSE(reader.next(command));
  CHECK_FALSE(reader.ok());
}

TEST_CASE("entry codec: a topology and what it follows") {
  const std::string payload = encode_topology_payload({2, Epoch{9}}, "bytes");
  TopologyVersion expected;
  std::string_view topology;
  REQUIRE(decode_topology_payload(payload, expected, topology));
  CHECK(expected == TopologyVersion{2, Epoch{9}});
  CHECK(topology == "bytes");
  CHECK_FALSE(decode_topology_payload(sample_batch(), expected, topology));
}

TEST_CASE("entry codec: what is too large comes in parts that make the whole again") {
  CHECK(split_payload("abc", 3) == std::vector<std::string>{"abc"});
  const auto parts = split_payload("abcdefgh", 3);
  REQUIRE(parts.size() == 3);
  std::string whole;
  for (const std::string& part : parts) whole += part.substr(1);
  CHECK(whole == "abcdefgh");
  CHECK(parts[0][0] == static_cast<char>(PayloadKind::kPart));
  CHECK(parts[1][0] == static_cast<char>(PayloadKind::kPart));
  CHECK(parts[2][0] == static_cast<char>(PayloadKind::kLastPart));
}

}  // namespace
}  // namespace ringhold
