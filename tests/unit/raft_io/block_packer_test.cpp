// Sectors on their way to the disk, in whole blocks.
#include <doctest/doctest.h>

#include <string>
#include <string_view>

#include "cluster/raft_io/block_packer.h"
#include "common/base/limits.h"
#include "tests/unit/raft_io/encoded.h"

using namespace ringhold;
using namespace ringhold::raft_io;

namespace {

// A segment that is written with a packer, and what it has to be.
struct Packed {
  explicit Packed(std::size_t bytes) : segment(bytes, '\0'), expected(bytes, '\0') {}

  // The bytes that went to the disk.
  std::size_t write(const std::string& records) {
    WritePlace same = place;
    const std::size_t at = std::size_t{place.sector} * kSectorBytes;
    const std::string sectors = sectors_of(records, same);
    expected.replace(at, sectors.size(), sectors);

    const BlockWrite blocks = packer.pack({records}, place, segment.size());
    const std::string_view bytes = blocks.bytes.view();
    CHECK(blocks.offset % kBlockBytes == 0);
    CHECK(reinterpret_cast<std::uintptr_t>(bytes.data()) % kBlockBytes == 0);
    CHECK(blocks.offset <= at);
    segment.resize(std::max(segment.size(), std::size_t{blocks.offset} + bytes.size()));
    expected.resize(segment.size());
    segment.replace(std::size_t{blocks.offset}, bytes.size(), bytes);
    CHECK((segment == expected));
    CHECK(place.sector == same.sector);
    CHECK(place.checksum == same.checksum);
    return bytes.size();
  }

  BlockPacker packer;
  WritePlace place{1, 0, 0, 7};
  std::string segment;
  std::string expected;
};

}  // namespace

TEST_CASE("block packer: a write begins with what stands in its first block, and ends with a block") {
  Packed p(64 * kBlockBytes);
  CHECK(p.write("first") == kBlockBytes);
  CHECK(p.write("second") == kBlockBytes);
  CHECK(p.write(std::string(6 * kSectorRoomBytes, 'x')) == kBlockBytes);  // just fills it
  CHECK(p.write(std::string(9 * kSectorRoomBytes, 'y')) == 2 * kBlockBytes);
  for (int i = 1; i < 20; ++i) p.write(std::string(static_cast<std::size_t>(i) * 333, 'z'));
}

TEST_CASE("block packer: a segment that does not end with a block is not made longer") {
  Packed p(kBlockBytes + 3 * kSectorBytes);
  CHECK(p.write(std::string(9 * kSectorRoomBytes, 'x')) == kBlockBytes + 3 * kSectorBytes);
  CHECK(p.write("last") == 3 * kSectorBytes);
  // A write that is larger than the segment makes it as long as itself.
  Packed small(kBlockBytes);
  CHECK(small.write(std::string(9 * kSectorRoomBytes, 'x')) == 9 * kSectorBytes);
}

TEST_CASE("block packer: what is large is followed by what is small, and the next segment begins anew") {
  Packed p(16 * limits::kMiB);
  p.write("first");
  p.write(std::string(5 * limits::kMiB, 'x'));
  p.write("behind it");
  p.write(std::string(3 * limits::kMiB, 'y'));
  p.write("last");
  p.packer.begin_segment();
  p.place = {2, 0, 0, p.place.checksum};
  p.segment = p.expected = std::string(kBlockBytes, '\0');
  p.write("in the next one");
  p.write("and behind it");
}
