// Several chunks of a snapshot in flight, and deadlines that go by progress.
#include "tests/unit/raft/one_replica.h"

namespace ringhold::raft::test {
namespace {

using Offsets = std::vector<std::uint64_t>;
constexpr Bounds kThreeChunks{.memory_bytes = 0, .chunk_bytes = 2, .window_chunks = 3};

// A leader that has offered a snapshot of five chunks to number 3.
struct Offering : Alone {
  Offering() : Alone({.bounds = kThreeChunks}) {
    lead();
    accept(2, 1);
    step(Compacted{snapshot, {2}});
    hear(3, 1, AppendReply{.previous = {0}, .hint = {}});
    REQUIRE(is_sending());
    step(SnapshotReady{replica(3), snapshot});
  }
  bool is_sending() const { return core->progress(replica(3))->transfer.has_value(); }
  // The chunks that are sent after this reply.
  Offsets reply(std::uint64_t next_offset) {
    Offsets sent;
    Output out = hear(3, 1, SnapshotReply{.snapshot = snapshot.id, .next_offset = next_offset});
    while (!out.read_chunk.empty()) {
      out = step(ChunkRead{replica(3), snapshot.id, out.read_chunk.front().offset, make_payload("ab")});
      if (const auto* chunk = find<SnapshotChunk>(out)) sent.push_back(chunk->offset);
    }
    return sent;
  }
  void wait(int seconds) {
    for (const MonoTime end = now + std::chrono::seconds(seconds); now < end;) {
      now = core->next_deadline();
      const Output out = step(Tick{});
      if (const auto* beat = find<Heartbeat>(out)) hear(2, 1, HeartbeatReply{beat->round});
    }
  }

  SnapshotMeta snapshot = snapshot_at(1, 1, members({1, 2, 3}));
};

}  // namespace

TEST_CASE("snapshot window: each stored chunk makes room for one, and lost ones are sent again") {
  Offering leader;
  CHECK(leader.reply(0) == Offsets{0, 2, 4});
  CHECK(leader.reply(2) == Offsets{6});
  CHECK(leader.reply(2).empty());
  leader.wait(1);
  CHECK(leader.reply(2) == Offsets{2, 4, 6});
  leader.wait(1);
  CHECK(leader.reply(4) == Offsets{8});  // late, but not lost
}

TEST_CASE("snapshot window: a load may take any time while it makes progress") {
  Offering leader;
  leader.reply(4);
  for (std::uint64_t loaded = 1; loaded <= 20; ++loaded) {
    leader.wait(50);
    leader.reply(leader.snapshot.bytes + loaded);
  }
  REQUIRE(leader.is_sending());
  SUBCASE("it hangs") {
    for (int i = 0; i < 13 && leader.is_sending(); ++i) {
      leader.reply(leader.snapshot.bytes + 20);
      leader.wait(50);
    }
  }
  SUBCASE("it falls silent, and is asked later whether it has the snapshot") {
    leader.wait(61);
    CHECK(leader.core->progress(replica(3))->next.value == 2);
  }
  CHECK_FALSE(leader.is_sending());
}

TEST_CASE("snapshot window: a follower queues a window of chunks, and reports its load") {
  Alone follower({.self = 3, .bounds = kThreeChunks});
  const SnapshotMeta snapshot = snapshot_at(6, 1, members({1, 2, 3}));
  const auto stores = [&](const Offsets& arriving) {
    Offsets stored;
    for (const std::uint64_t offset : arriving) {
      if (follower.hear(1, 1, SnapshotChunk{snapshot, offset, make_payload("ab")}).store_chunk)
        stored.push_back(offset);
    }
    REQUIRE(stored.size() == 1);
    while (const auto next = follower.step(ChunkStored{snapshot.id, stored.back() + 2}).store_chunk)
      stored.push_back(next->offset);
    return stored;
  };
  CHECK(stores({0, 2, 4, 6}) == Offsets{0, 2, 4});
  CHECK(stores({6, 6, 2}) == Offsets{6});
  CHECK(stores({8}) == Offsets{8});
  follower.step(InstallProgress{7});
  const Output out = follower.hear(1, 1, SnapshotChunk{snapshot, 0, nullptr});
  REQUIRE(find<SnapshotReply>(out) != nullptr);
  CHECK(find<SnapshotReply>(out)->next_offset == snapshot.bytes + 7);
}

}  // namespace ringhold::raft::test
