#include "dataserver/store/memory/small_blocks.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <vector>

#include "tests/unit/store/random.h"

namespace ringhold {
namespace {

struct Block {
  char* bytes;
  std::size_t size;
  char fill;
};

class BlocksTest {
 public:
  ~BlocksTest() {
    while (!blocks_.empty()) release(blocks_.size() - 1);
    CHECK(memory_.slab_bytes() <= 48 * SmallBlocks::bytes_per_slab());  // one of each size
  }
  void allocate(std::size_t bytes) {
    const std::size_t size = SmallBlocks::block_size(bytes);
    const Block block{static_cast<char*>(memory_.allocate(size)), size, static_cast<char>(++fill_)};
    REQUIRE(reinterpret_cast<std::uintptr_t>(block.bytes) % 8 == 0);
    std::fill_n(block.bytes, size, block.fill);
    blocks_.push_back(block);
  }
  void release(std::size_t index) {
    std::swap(blocks_[index], blocks_.back());
    const Block block = blocks_.back();
    blocks_.pop_back();
    // Nobody else has written to it.
    REQUIRE(std::all_of(block.bytes, block.bytes + block.size, [&](char c) { return c == block.fill; }));
    memory_.release(block.bytes, block.size);
  }
  std::size_t count() const { return blocks_.size(); }
  std::size_t slab_bytes() const { return memory_.slab_bytes(); }

 private:
  SmallBlocks memory_;
  std::vector<Block> blocks_;
  unsigned fill_ = 0;
};

TEST_CASE("small blocks: sizes are 8 bytes apart, then 16") {
  CHECK(SmallBlocks::block_size(0) == 8);
  CHECK(SmallBlocks::block_size(8) == 8);
  CHECK(SmallBlocks::block_size(9) == 16);
  CHECK(SmallBlocks::block_size(88) == 88);
  CHECK(SmallBlocks::block_size(249) == 256);
  CHECK(SmallBlocks::block_size(257) == 272);
  CHECK(SmallBlocks::block_size(512) == 512);
}

TEST_CASE("small blocks: each is its owner's alone, through any allocations and releases") {
  TestRandom random(1);
  BlocksTest test;
  for (std::size_t i = 0; i < 200000; ++i) {
    // Grows and shrinks in turn.
    const bool grows = i / 20000 % 2 == 0;
    if (test.count() == 0 || random.below(5) < (grows ? 3U : 2U)) {
      test.allocate(random.below(SmallBlocks::kBytesMax + 1));
    } else {
      test.release(random.below(test.count()));
    }
  }
}

TEST_CASE("small blocks: a slab holds as many as fit, and empty slabs go back") {
  BlocksTest test;
  constexpr std::size_t kSlabs = 100;
  const std::size_t in_slab = SmallBlocks::bytes_per_slab() == 28U << 10U ? 325 : 744;  // of 88 bytes
  for (std::size_t i = 0; i < kSlabs * in_slab; ++i) test.allocate(88);
  CHECK(test.slab_bytes() == kSlabs * SmallBlocks::bytes_per_slab());
  TestRandom random(2);
  while (test.count() > 0) test.release(random.below(test.count()));
  CHECK(test.slab_bytes() == SmallBlocks::bytes_per_slab());
}

// Where keys come and go, memory that is free has to be used again.
TEST_CASE("small blocks: as many slabs as before after any number of changes") {
  BlocksTest test;
  for (std::size_t i = 0; i < 20000; ++i) test.allocate(40);
  const std::size_t before = test.slab_bytes();
  TestRandom random(3);
  for (std::size_t i = 0; i < 200000; ++i) {
    test.release(random.below(test.count()));
    test.allocate(40);
  }
  CHECK(test.slab_bytes() == before);
}

TEST_CASE("small blocks: one that comes and goes needs no slab each time") {
  BlocksTest test;
  test.allocate(100);
  const std::size_t before = test.slab_bytes();
  for (int i = 0; i < 10; ++i) {
    test.release(0);
    CHECK(test.slab_bytes() == before);
    test.allocate(100);
    CHECK(test.slab_bytes() == before);
  }
}

}  // namespace
}  // namespace ringhold
