#include "cluster/upstream/hot_slots.h"

#include <doctest/doctest.h>

#include "cluster/upstream/limits.h"
#include "common/base/slot.h"

namespace ringhold {
namespace {

TEST_CASE("hot slots: transactions of many clients get one home, until they stop") {
  Topology topology;
  topology.shards.resize(2);
  topology.slots[slot_of("later").value] = 1;
  HotSlots hot;
  MonoTime now{std::chrono::hours(1)};
  const auto home_of = [&](std::uint64_t client) {
    const std::string own = std::to_string(client);
    const std::vector<std::string_view> args = {"sinter", own, "later", "earlier"};
    return std::string(
        hot.choose_home_key({find_command_row(args), args}, client, topology, now).value_or("own"));
  };
  for (int i = 0; i < 10; ++i) CHECK(home_of(1) == "own");
  for (std::uint64_t client = 2; client < limits::kHotSlotClients; ++client) CHECK(home_of(client) == "own");
  CHECK(home_of(100) == "earlier");
  now += limits::kHotSlotTime;
  CHECK(home_of(101) == "earlier");
  now += 2 * limits::kHotSlotTime;
  CHECK(home_of(102) == "own");
}

TEST_CASE("hot slots: wide transactions get one home only while they share keys") {
  Topology topology;
  topology.shards.resize(2);
  topology.slots[slot_of("later").value] = 1;
  HotSlots hot;
  MonoTime now{std::chrono::hours(1)};
  const auto has_common_home = [&](std::uint64_t client, std::string_view first_key) {
    std::vector<std::string> words = {"del", std::string(first_key)};
    for (std::size_t i = 0; i < limits::kHotSlotKeysMax; ++i)
      words.push_back(std::to_string(1000 * client + i));
    const std::vector<std::string_view> args(words.begin(), words.end());
    const auto home = hot.choose_home_key({find_command_row(args), args}, client, topology, now);
    return home && topology.owner_index(slot_of(*home)) == 0;
  };
  CHECK_FALSE(has_common_home(1, "later"));
  CHECK_FALSE(has_common_home(1, "later"));
  CHECK_FALSE(has_common_home(2, "apart"));
  CHECK(has_common_home(3, "later"));
  CHECK(has_common_home(4, "alone"));
  now += limits::kHotSlotTime;
  CHECK_FALSE(has_common_home(5, "new"));
}

}  // namespace
}  // namespace ringhold
