#include "dataserver/replica/shared_stamps.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <string>
#include <vector>

#include "dataserver/replica/entry_codec.h"
#include "dataserver/store/store.h"

namespace ringhold {
namespace {

std::string in_hex(std::string_view bytes) {
  std::string hex;
  for (const char byte : bytes) hex += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  return hex;
}

// The keys and records of a shard that has all slots.
struct PartRunner {
  std::string run(const std::vector<std::string_view>& args, const Stamp& stamp, UnixMs now = 1) {
    const ReplyRecords::Answer known = look_up_part(records, stamp, now);
    if (known.verdict == ReplyRecords::Verdict::kTooLate) return "too late";
    if (known.verdict == ReplyRecords::Verdict::kRepeated) return std::string(known.reply);
    ByteBuffer out;
    ReplyWriter reply(out, RespVersion::k2);
    CommandContext context{.args = args, .reply = reply, .store = store, .now = now, .seed = 1};
    run_part(*find_command(args).row, context, stamp, ~SlotSet(), records);
    records.record(stamp, out.view());
    return std::string(out.view());
  }

  Store store{StoreOptions{}};
  ReplyRecords records;
};

Stamp given_stamp(std::uint64_t sequence) {
  return {7, sequence, 1, 100, StampSharing::kSame};
}

TEST_CASE("shared stamps: parts that overlap count each key once, whatever the sequence number") {
  for (const std::uint64_t sequence : {std::uint64_t{2}, std::uint64_t{1} << 48U, UINT64_MAX}) {
    PartRunner shard;
    REQUIRE(shard.run({"MSET", "a", "1", "b", "1", "c", "1"}, given_stamp(1)) == "+OK\r\n");
    CHECK(shard.run({"DEL", "a", "a", "none"}, given_stamp(sequence)) == ":1\r\n");
    REQUIRE(shard.run({"MSET", "a", "2"}, given_stamp(3)) == "+OK\r\n");
    CHECK(shard.run({"DEL", "a", "b"}, given_stamp(sequence)) == ":2\r\n");
    CHECK(shard.store.size() == 2);
    CHECK(shard.run({"DEL", "c"}, given_stamp(sequence), /*now=*/101) == "too late");
  }
}

TEST_CASE("shared stamps: what an earlier release has executed under the stamp is not repeated") {
  PartRunner shard;
  shard.records.look_up(given_stamp(1), 1);
  shard.records.record(given_stamp(1), "+OK\r\n");
  CHECK(shard.run({"MSET", "a", "1"}, given_stamp(1)) == "+OK\r\n");
  CHECK(shard.store.size() == 0);
}

TEST_CASE("shared stamps: the bytes in logs and snapshots stay as they are") {
  BatchWriter batch;
  batch.begin({});
  const std::size_t head = batch.bytes();
  batch.add({RespVersion::k2, given_stamp(2), "x"});
  CHECK(in_hex(batch.take().substr(head)) ==
        "86"
        "0700000000000000"
        "020164"
        "01"
        "0178");
  PartRunner shard;
  shard.run({"DEL", "b"}, given_stamp(1));  // slot 3300
  ByteBuffer records;
  WireWriter out(records);
  shard.records.write(out);
  CHECK(in_hex(records.view()) ==
        "0002"
        "0700000000000000"
        "016401"
        "0164043a300d0a"
        "1c7c4a7fb979379e"
        "808002cc0801"
        "e59902cc080402e41900");
}

}  // namespace
}  // namespace ringhold
