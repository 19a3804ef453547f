#include "dataserver/replica/flush_ranks.h"

#include <doctest/doctest.h>

#include "cluster/raft_io/kept_list.h"
#include "common/base/checksum.h"

namespace ringhold {
namespace {

struct FlushHistory {
  // Returns whether it is unusual.
  bool add(UnixMs minute, std::uint8_t database, std::uint64_t keys) {
    FlushRecord flush{.time = minute * 60'000, .databases = DatabaseSet(std::uint64_t{1} << database)};
    if (keys > 0) flush.keys[{database}] = keys;
    flush.is_unusual = is_unusual(flush, flushes);
    flushes.push_back(flush);
    return flush.is_unusual;
  }
  std::vector<FlushRecord> flushes;
};

TEST_CASE_FIXTURE(FlushHistory, "flush ranks: an accident stands out among an application's flushes") {
  CHECK(add(0, 3, 1000));
  for (UnixMs minute = 1; minute < 200; ++minute) CHECK_FALSE(add(minute, 3, 900 + minute % 7 * 100));
  CHECK(add(200, 0, 5));        // another database
  CHECK(add(201, 3, 100'000));  // many more keys
  CHECK_FALSE(add(202, 3, 100'000));
  CHECK_FALSE(add(203, 3, 1000));
  CHECK_FALSE(add(204, 3, 1000));
  CHECK_FALSE(add(205, 3, 0));
  CHECK(add(300, 0, 5));  // after a quiet hour
  const std::vector<FlushRank> ranks = rank_flushes(flushes);
  using enum FlushRank;
  CHECK(std::vector(ranks.begin() + 199, ranks.end()) ==
        std::vector{kRoutine, kUnusual, kUnusual, kLatest, kRoutine, kLatest, kRoutine, kUnusual});
}

TEST_CASE("flush ranks: routine flushes have a bound, and others go only for a short disk") {
  using limits::kGiB;
  using Places = std::vector<std::size_t>;
  const FlushFiles files[] = {{5 * kGiB, FlushRank::kUnusual, 1},
                              {kGiB, FlushRank::kRoutine, 1000},
                              {kGiB, FlushRank::kRoutine, 1001},
                              {kGiB, FlushRank::kRoutine, 1002},
                              {kGiB, FlushRank::kLatest, 1003}};
  const auto with_free = [&files](std::uint64_t bytes, bool is_full = false) {
    return choose_files_to_delete(files, DiskSpace{bytes, 100 * kGiB}, is_full);
  };
  CHECK(with_free(50 * kGiB) == Places{1});
  CHECK(choose_files_to_delete(files, std::nullopt, false) == Places{1});
  CHECK(with_free(2 * kGiB) == Places{1, 2});
  CHECK(with_free(0) == Places{1, 2, 3});
  const FlushFiles left[] = {files[0], files[4]};
  CHECK(choose_files_to_delete(left, DiskSpace{2 * kGiB, 100 * kGiB}, false).empty());
  CHECK(choose_files_to_delete(left, DiskSpace{kGiB / 2, 100 * kGiB}, false) == Places{1});
  CHECK(choose_files_to_delete(left, DiskSpace{0, 100 * kGiB}, false) == Places{1, 0});
  CHECK(choose_files_to_delete(left, std::nullopt, true) == Places{1});
}

TEST_CASE("kept list: its format stays, and any damage is noticed") {
  FlushRecord flush{.time = 1'700'000'000'000,
                    .id = 7,
                    .databases = DatabaseSet(9),
                    .slots = 16384,
                    .whole = DatabaseSet(8)};
  flush.keys[{3}] = 300;
  flush.tenant_name = "shop";
  raft_io::KeptList list{.shard_name = "a", .keep = std::chrono::hours(24)};
  list.points.push_back({{{20}, {2}},
                         1,
                         encode_flush_record(flush),
                         raft_io::KeptPoint::State::kKept,
                         "snapshot-9.rh",
                         {9},
                         4,
                         5});
  const std::string bytes = encode_kept_list(list);
  CHECK(checksum(bytes) == 10547319973993068941U);
  const raft_io::KeptPoint point = raft_io::decode_kept_list(bytes).value().points.at(0);
  CHECK(point.files() ==
        std::vector<std::string>{"snapshot-9.rh", "log-0000000004.wal", "log-0000000005.wal"});
  CHECK(encode_flush_record(decode_flush_record(point.note).value()) == point.note);
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    std::string damaged = bytes;
    damaged[at] ^= 1;
    CHECK_FALSE(raft_io::decode_kept_list(damaged).has_value());
    CHECK_FALSE(raft_io::decode_kept_list(bytes.substr(0, at)).has_value());
  }
}

}  // namespace
}  // namespace ringhold
