#include "common/reactor/buffer_memory.h"

#include <doctest/doctest.h>

#include <deque>

#include "tests/unit/topology/fake_world.h"

namespace ringhold {
namespace {

using limits::kKiB;
using limits::kMiB;
using Use = BufferMemory::Use;

struct MemoryFixture {
  BufferMemory::Account& client(std::size_t bytes) {
    BufferMemory::Account& account = accounts.emplace_back(*memory, fake.clock, [this] { ++chosen; });
    account.count(Use::kClient, bytes, 0);
    return account;
  }

  FakeWorld fake;
  std::shared_ptr<BufferMemory> memory = std::make_shared<BufferMemory>(64 * kMiB);
  std::deque<BufferMemory::Account> accounts;
  int chosen = 0;
};

TEST_CASE_FIXTURE(MemoryFixture, "buffer memory: reservations end below the ceiling, and small ones last") {
  int large = 0;
  while (large < 100 && client(0).reserve(16 * kMiB)) ++large;
  CHECK(large == 5);
  CHECK(client(0).reserve(kMiB));
  CHECK(memory->used() <= 96 * kMiB);
  for (BufferMemory::Account& account : accounts) account.count(Use::kClient, 0, 0);
  CHECK(memory->used() == 0);
  CHECK(chosen == 0);
}

TEST_CASE_FIXTURE(MemoryFixture, "buffer memory: the largest is chosen, and no other until it has gone") {
  const BufferMemory::Account& small = client(10 * kMiB);
  BufferMemory::Account& large = client(50 * kMiB);
  client(10 * kMiB);
  client(20 * kMiB);
  CHECK((large.is_chosen() && !small.is_chosen() && chosen == 1 && memory->is_making_room()));
  large.close();
  CHECK_FALSE(memory->is_making_room());
  CHECK(memory->used() == 40 * kMiB);
}

TEST_CASE_FIXTURE(MemoryFixture,
                  "buffer memory: small holders go before a larger client that passes through") {
  for (int i = 0; i < 128; ++i) client(512 * kKiB);
  CHECK(chosen == 0);
  fake.scheduler.advance(limits::kLongHoldTime);
  CHECK_FALSE(client(2 * kMiB).is_chosen());
  CHECK(chosen == 4);
}

TEST_CASE_FIXTURE(MemoryFixture, "buffer memory: large holders go before a slightly larger newcomer") {
  for (int i = 0; i < 4; ++i) client(16 * kMiB);
  fake.scheduler.advance(limits::kLongHoldTime);
  CHECK_FALSE(client(20 * kMiB).is_chosen());
  CHECK(chosen == 2);
}

TEST_CASE_FIXTURE(MemoryFixture,
                  "buffer memory: a failed reservation closes a client that has long held much") {
  const BufferMemory::Account& hoarder = client(40 * kMiB);
  client(23 * kMiB);
  CHECK_FALSE(client(0).reserve(32 * kMiB));
  fake.scheduler.advance(limits::kLongHoldTime);
  CHECK_FALSE(client(0).reserve(90 * kMiB));
  CHECK(chosen == 0);
  CHECK_FALSE(client(0).reserve(32 * kMiB));
  CHECK((hoarder.is_chosen() && chosen == 1));
}

TEST_CASE_FIXTURE(MemoryFixture, "buffer memory: all who hold up the same text are chosen together") {
  const SharedText text = memory->share(std::string(40 * kMiB, 'x'), Use::kClient);
  for (int i = 0; i < 100; ++i) client(0).count(Use::kClient, 0, text->size());
  client(0).count(Use::kClient, 0, kMiB);
  CHECK_FALSE(client(30 * kMiB).is_chosen());
  CHECK(chosen == 100);
}

TEST_CASE_FIXTURE(MemoryFixture, "buffer memory: a text exists once, and counts while somebody has it") {
  std::string text(kMiB, 'x');
  SharedText first = memory->share(text, Use::kClient);
  CHECK(memory->share(text, Use::kClient) == first);
  CHECK((memory->used() >= kMiB && memory->used() < kMiB + kKiB));
  text[text.size() / 2] = 'y';
  CHECK(*memory->share(text, Use::kClient) == text);
  first.reset();
  CHECK(memory->used() == 0);
  CHECK(client(0).reserve(85 * kMiB));
  CHECK(memory->share(std::string(11 * kMiB, 'z'), Use::kClient) == nullptr);
}

TEST_CASE_FIXTURE(MemoryFixture,
                  "buffer memory: tables leave less to clients, links between replicas do not") {
  client(0).count(Use::kReplication, 200 * kMiB, 0);
  client(60 * kMiB);
  CHECK(chosen == 0);
  BufferMemory::Reservation table(*memory);
  CHECK_FALSE(table.try_resize(kMiB));
  table.resize(40 * kMiB);
  memory->make_room(fake.clock.turn_time());
  CHECK(chosen == 1);
}

}  // namespace
}  // namespace ringhold
