// The files of a replica and of an archive, with hostile text and numbers. Files with keys are tested with
// real servers: tests/integration/replicas/test_written_files.py.
#include <doctest/doctest.h>

#include <tuple>

#include "cluster/raft_io/identity.h"
#include "cluster/raft_io/vote_file.h"
#include "common/base/limits.h"
#include "tests/unit/written_files/hostile.h"
#include "transfer/archive/volume.h"

namespace ringhold::testing {
namespace {

UnixMs draw_time(Hostile& draw) {
  return static_cast<UnixMs>(draw.number(62));
}

std::vector<transfer::UnitChange> draw_changes(Hostile& draw) {
  std::vector<transfer::UnitChange> changes(draw.below(3));
  for (transfer::UnitChange& change : changes) {
    change = {draw.number(),
              draw_time(draw),
              {draw.number(), Epoch{draw.number()}},
              static_cast<transfer::UnitChange::State>(draw.below(3)),
              draw.id(),
              {}};
    const std::uint64_t run = 1 + draw.number(14);
    bool is_in = draw.one_in(2);
    for (std::uint32_t unit = 0; unit < kUnitCount; ++unit)
      change.units[unit] = is_in = is_in != draw.one_in(run);
  }
  return changes;
}

transfer::Volume draw_volume(Hostile& draw) {
  transfer::Volume volume{.cluster = draw.id(), .written_at = draw_time(draw), .is_finished = draw.one_in(2)};
  const auto position = [&draw] { return raft::Position{{draw.number()}, {draw.number()}}; };
  const auto small = [&draw] { return static_cast<std::uint32_t>(draw.number(32)); };
  const auto objects = [&] { return transfer::ObjectRun{small(), small(), draw.number()}; };
  for (std::uint64_t left = 1 + draw.below(2); left > 0; --left) {
    volume.snapshots.push_back({draw.number(),
                                draw.id(),
                                draw.text(),
                                draw.one_in(2),
                                64,
                                position(),
                                draw_time(draw),
                                {draw.number(), Epoch{draw.number()}},
                                draw_changes(draw),
                                objects()});
    volume.logs.push_back({draw.number(),
                           draw.number(),
                           position(),
                           draw_time(draw),
                           objects(),
                           small(),
                           draw_changes(draw),
                           {{draw_time(draw), DatabaseSet(draw.number())}}});
    volume.marks.push_back({draw_time(draw), draw_time(draw)});
  }
  return volume;
}

TEST_CASE("written files: a replica's identity and its vote") {
  for (std::uint64_t seed = 1; seed <= 1000; ++seed) {
    Hostile draw(seed);
    INFO("seed ", seed);
    raft_io::Identity identity{draw.id(), draw.id(), {draw.id()}, draw.text(), draw.one_in(2)};
    if (draw.one_in(10)) identity.shard_name.resize(limits::kShardNameBytesMax, '\xff');
    REQUIRE(raft_io::decode_identity(encode(identity)).value() == identity);

    raft_io::VoteCopy copy{draw.number(), {{draw.number()}, {}}, static_cast<std::uint32_t>(draw.number(32))};
    if (draw.one_in(2)) copy.vote.candidate = raft::ReplicaId{draw.id()};
    std::string file = encode(copy);
    file.resize(raft_io::kVoteFileBytes);
    const raft_io::VoteCopy again = raft_io::decode_vote_file(file).value();
    REQUIRE(std::tie(again.sequence, again.segment) == std::tie(copy.sequence, copy.segment));
    REQUIRE(again.vote == copy.vote);
  }
}

TEST_CASE("written files: the index of an archive") {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    Hostile draw(seed);
    INFO("seed ", seed);
    const transfer::Volume volume = draw_volume(draw);
    const std::string bytes = encode_index(volume);
    const std::optional<transfer::Volume> again = transfer::decode_index(bytes);
    REQUIRE(again.has_value());
    REQUIRE(encode_index(again.value_or(transfer::Volume())) == bytes);
    const transfer::SnapshotRecord& written = volume.snapshots.back();
    const transfer::SnapshotRecord read = again.value_or(transfer::Volume()).snapshots.back();
    REQUIRE(read.shard_name == written.shard_name);
    for (std::size_t i = 0; i < written.units.size(); ++i)
      REQUIRE(read.units[i].units == written.units[i].units);
  }
}

}  // namespace
}  // namespace ringhold::testing
