// The messages by which replicas compare, and the digests that they are about.
#include "cluster/raft_io/check_messages.h"

#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

#include "cluster/raft_io/digest_history.h"
#include "tests/unit/shrunk_limit.h"

namespace ringhold::raft_io {
namespace {

TEST_CASE("check messages: each is read as it was written, and refused if it is cut off") {
  const raft::SnapshotMeta snapshot{.position = {{9}, {2}}, .bytes = 10};
  const std::vector<CheckBody> bodies = {DigestQuestion{{{3}, {300}}},
                                         DigestAnswer{{{3}, {300}}, 77, {2}, {1}},
                                         DigestAnswer{{{3}, {300}}, std::nullopt, {200}, {4}},
                                         RefillRequest{{300}, {}, 4096}, RefillChunk{snapshot, 6, "abcd"}};
  CHECK(*encode_check(bodies[1]) == std::string("\2\3\xac\2\1M\0\0\0\0\0\0\0\2\1", 15));
  for (const CheckBody& body : bodies) {
    const raft::Payload bytes = encode_check(body);
    const std::optional<CheckBody> read = decode_check(*bytes);
    REQUIRE(read.has_value());
    CHECK(*encode_check(*read) == *bytes);
    for (std::size_t size = 0; size < bytes->size(); ++size) CHECK(!decode_check(bytes->substr(0, size)));
  }
  CHECK(!decode_check(*encode_check(RefillChunk{snapshot, 7, "abcd"})));
  CHECK(!decode_check("\x09later"));
}

TEST_CASE("digest history: knows the ranges that it has whole, wherever it began") {
  const testing::ShrunkLimit kept(limits::digests_kept, 4);
  DigestHistory old;
  DigestHistory young;
  young.restart({7});
  for (std::uint64_t index = 1; index <= 9; ++index) {
    old.add({index}, index * 100);
    if (index > 7) young.add({index}, index * 100);
  }
  CHECK(old.of({{7}, {9}}) == 1700);
  CHECK(young.of({{7}, {9}}) == 1700);
  CHECK(old.of({{5}, {6}}) == 600);
  CHECK(!old.of({{4}, {9}}));
  CHECK(!young.of({{6}, {9}}));
  CHECK(!old.of({{7}, {10}}));
  CHECK(!old.of({{9}, {7}}));
  old.add({10}, std::nullopt);
  CHECK(!old.of({{8}, {9}}));
}

}  // namespace
}  // namespace ringhold::raft_io
