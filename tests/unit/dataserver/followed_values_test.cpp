// Large values that change, and databases that are flushed, while they move.
#include "dataserver/backup/apply_edits.h"
#include "tests/unit/dataserver/hand_over_fixture.h"
#include "tests/unit/shrunk_limit.h"

namespace ringhold {
namespace {

using namespace hand_over;
using testing::ShrunkLimit;

// Each # becomes a number below 300, each ? one below 3.
constexpr std::string_view kEditingCommands[] = {"LPUSH list # #",
                                                 "RPUSH list item#",
                                                 "LPOP list",
                                                 "RPOP list ?",
                                                 "LSET list # new#",
                                                 "LREM list -? #",
                                                 "LREM list ? item#",
                                                 "LINSERT list AFTER item# #",
                                                 "LTRIM list ? -1",
                                                 "LMOVE list list LEFT RIGHT",
                                                 "PEXPIRE list 9000#",
                                                 "PERSIST list",
                                                 "HSET hash f# v# f# #",
                                                 "HDEL hash f#",
                                                 "HINCRBY hash n? #",
                                                 "SADD set m# #",
                                                 "SREM set m#",
                                                 "SPOP set",
                                                 "ZADD zset # m#",
                                                 "ZINCRBY zset -#.5 m#",
                                                 "ZREM zset m#",
                                                 "ZPOPMIN zset",
                                                 "ZREMRANGEBYRANK zset 10 1?",
                                                 "APPEND string #",
                                                 "SETRANGE string #0 x#",
                                                 "SETBIT string #00 1",
                                                 "BITFIELD string INCRBY u13 #0 # SET i64 #1 -#",
                                                 "GETEX string PX 9000#",
                                                 "XADD stream * f #",
                                                 "XADD stream MAXLEN 2#0 * f #",
                                                 "XDEL stream 1-#",
                                                 "XTRIM stream MINID 1-??",
                                                 "XSETID stream 1000000-9# ENTRIESADDED 9000#",
                                                 "XGROUP CREATE stream g? 0",
                                                 "XGROUP CREATE stream g? 1-# ENTRIESREAD #",
                                                 "XGROUP DESTROY stream g??",
                                                 "XGROUP CREATE stream g?? $",
                                                 "XGROUP SETID stream g? 1-#",
                                                 "XGROUP CREATECONSUMER stream g? c?",
                                                 "XGROUP DELCONSUMER stream g? c?",
                                                 "XREADGROUP GROUP g? c? COUNT 20 STREAMS stream >",
                                                 "XREADGROUP GROUP g? c? COUNT 2 STREAMS stream 0",
                                                 "XACK stream g? 1-# 1-# 1-#",
                                                 "XCLAIM stream g? c? 0 1-# FORCE IDLE # LASTID 1-#",
                                                 "XAUTOCLAIM stream g? c? 0 0 COUNT 2"};
constexpr std::string_view kReplacingCommands[] = {
    "RENAME list other",       "COPY other list REPLACE", "DEL hash",
    "SUNIONSTORE set set",     "ZUNIONSTORE zset 1 zset", "SET string #",
    "BITOP NOT string string", "PFADD counter # #",       "DEL stream"};

void run_one_of(std::span<const std::string_view> commands, Hand& hand, UnixMs now) {
  std::string line;
  for (const char letter : commands[hand.random() % commands.size()]) {
    const bool is_number = letter == '#' || letter == '?';
    line += is_number ? std::to_string(hand.random() % (letter == '#' ? 300 : 3)) : std::string(1, letter);
  }
  run(hand.source, line, hand.random(), now);
}

void fill_with_large_values(Store& store) {
  store.select({1});
  store.encoding() = {.list_bytes = 256, .hash_entries = 8};
  run(store, "RPUSH list" + numbered(" item", 0, 1000));
  run(store, "HSET hash" + numbered(" f", 0, 800));
  run(store, "SADD set" + numbered(" m", 0, 500));
  run(store, "ZADD zset" + numbered(" 1 m", 0, 500));
  run(store, "SET string " + std::string(6000, 's'));
  for (int i = 1; i < 400; ++i) run(store, fmt::format("XADD stream 1-{} field value", i));
  REQUIRE(store.size() == 6);
}

// As a replica does that is restarted in the middle of a move.
void reload_arrivals(Hand& hand) {
  ByteBuffer state;
  WireWriter writer(state);
  hand.moves.write(writer, kNow);
  hand.moves.reset(hand.topology, hand.to().id);
  WireReader in(state.view());
  REQUIRE(hand.moves.read(in, kNow));
}

TEST_CASE("followed values: what arrives is what there is, whatever is done to it meanwhile") {
  for (unsigned seed = 0; seed < 12; ++seed) {
    CAPTURE(seed);
    const ShrunkLimit piece(limits::move_piece_bytes, seed % 2 == 0 ? 100 : 1000);
    const ShrunkLimit part(limits::backup_part_bytes, 500);
    const ShrunkLimit edited(limits::move_edited_bytes_min, seed % 3 == 0 ? 0 : 1000);
    Hand hand;
    hand.memory_limits.move_edits_bytes_max = seed % 4 == 0 ? 0 : limits::kMiB;
    hand.random.seed(seed);
    hand.choose({1});
    fill_with_large_values(hand.source);
    REQUIRE(hand.open());
    SlotCopy copy(hand.source, hand.slots);
    for (int round = 0; round < 400; ++round) {
      if (!copy.is_done()) REQUIRE(hand.copy_some(copy));
      for (auto i = hand.random() % 12; i > 0; --i) run_one_of(kEditingCommands, hand, kNow + round);
      if (seed >= 8 && hand.random() % 40 == 0) run_one_of(kReplacingCommands, hand, kNow + round);
      if (round % 150 == 149) reload_arrivals(hand);
    }
    // A read that finds nothing is no edit, so each consumer reads once more.
    for (int i = 0; i < 9; ++i)
      run(hand.source, fmt::format("XREADGROUP GROUP g{} c{} STREAMS stream 0", i / 3, i % 3), 1, kNow + 400);
    hand.finish(copy);
    CHECK(contents_of(hand.target, hand.slots) == contents_of(hand.source, hand.slots));
    CHECK(hand.target.recount_bytes() == hand.target.used_bytes());
  }
}

TEST_CASE("followed values: only the edits are left for the fence") {
  Hand hand;
  hand.choose({1});
  fill_with_large_values(hand.source);
  REQUIRE(hand.open());
  SlotCopy copy(hand.source, hand.slots);
  while (!copy.is_done()) REQUIRE(hand.copy_some(copy));
  for (const std::string_view& command : kEditingCommands) run_one_of({&command, 1}, hand, kNow);
  CHECK(hand.finish(copy) < 3000);  // half of the smallest value
  CHECK(contents_of(hand.target, hand.slots) == contents_of(hand.source, hand.slots));
}

TEST_CASE("followed values: edits that do not fit the value are refused") {
  Hand hand;
  hand.choose({1});
  fill_with_large_values(hand.source);
  REQUIRE(hand.open());
  SlotCopy copy(hand.source, hand.slots);
  while (!copy.is_done()) REQUIRE(hand.copy_some(copy));
  const auto is_taken = [&hand](std::string_view key, const ValueEdit& edit) {
    std::size_t total = 0;
    ValueEdits edits(total);
    edits.add(edit);
    ByteBuffer encoded;
    edits.take(*hand.source.peek(hand.source.hash("list")), 1, encoded);
    ByteBuffer all;
    write_edited_key(all, {{1}, key, encoded.view()});
    const bool taken = hand.send({.edits = std::string(all.view())}, /*is_last=*/false);
    if (!taken) --hand.place;
    return taken;
  };
  CHECK(is_taken("list", {ValueEdit::kSetItem, {999}}));
  CHECK_FALSE(is_taken("list", {ValueEdit::kSetItem, {1000}}));
  CHECK_FALSE(is_taken("missing", {ValueEdit::kPush}));
  CHECK_FALSE(is_taken("string", {ValueEdit::kWriteBytes, {5999, 6000}, {}, "ab"}));
  CHECK_FALSE(is_taken("zset", {ValueEdit::kRemoveRanks, {499, 2}}));
  CHECK_FALSE(is_taken("stream", {ValueEdit::kPutPending, {1, 1, 1}, "no group"}));
  for (const char* key : {"list", "hash", "set", "zset", "string", "stream"})
    CHECK_FALSE(is_taken(key, {static_cast<ValueEdit::Kind>(99)}));
}

TEST_CASE("slot copy: a database that is flushed again and again does not keep another from moving") {
  const ShrunkLimit piece(limits::move_piece_bytes, 1000);
  Hand hand;
  SUBCASE("it stays") {
    hand.choose({2});
  }
  SUBCASE("it moves along") {
    hand.choose({1, 2});
  }
  hand.source.select({2});
  for (int i = 0; i < 300; ++i) run(hand.source, fmt::format("SET key{} {}", i, std::string(100, 'v')));
  hand.source.select({1});
  run(hand.source, "SET first value");
  REQUIRE(hand.open());
  SlotCopy copy(hand.source, hand.slots);
  for (int round = 0; !copy.has_scanned_all(); ++round) {
    REQUIRE(round < 100);
    REQUIRE(hand.copy_some(copy));
    run(hand.source, "FLUSHDB");
    run(hand.source, fmt::format("SET round{} value", round));
  }
  hand.finish(copy);
  CHECK(contents_of(hand.target, hand.slots) == contents_of(hand.source, hand.slots));
}

}  // namespace
}  // namespace ringhold
