// The rules of the cut and of retention, on catalogs without objects.
#include "transfer/archive/coverage.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "transfer/archive/retention.h"

namespace ringhold::transfer {
namespace {

using State = UnitChange::State;

constexpr std::uint32_t kMovedUnit = 7;
constexpr UnixMs kDay = 86'400'000;

Id128 shard_id(char name) {
  return {{static_cast<std::uint8_t>(name)}};
}

// An entry's index is its time.
struct Archive {
  LogRecord& add(char shard, const SlotSet& served, UnixMs from, UnixMs until, std::uint64_t epoch = 1,
                 std::uint64_t history = 0) {
    Volume& volume = *catalog.volumes.emplace_back(std::make_unique<Volume>());
    volume.name = fmt::format("{}{}", shard, catalog.volumes.size());
    volume.written_at = until;
    if (history == 0) history = 100 + catalog.volumes.size();
    const TopologyVersion version{1, {epoch}};
    volume.snapshots.push_back({.history = history,
                                .shard = shard_id(shard),
                                .shard_name = std::string(1, shard),
                                .position = at(from),
                                .time = from,
                                .version = version,
                                .units = {{.time = from, .version = version, .units = served}}});
    volume.logs.push_back(
        {.history = history, .first = at(from).index.value + 1, .last = at(until), .last_time = until});
    return volume.logs.back();
  }
  static raft::Position at(UnixMs time) { return {{static_cast<std::uint64_t>(time)}, {1}}; }
  static UnitChange change(UnixMs time, std::uint64_t epoch, State state) {
    return {at(time).index.value, time, {1, {epoch}}, state, shard_id('b'), SlotSet().set(kMovedUnit)};
  }
  // Shard a fences the unit at 20, and drops it at 30.
  void add_old_owner(UnixMs until) {
    add('a', ~SlotSet(), 10, until).changes = {change(20, 1, State::kFenced), change(30, 2, State::kGone)};
  }

  std::string periods() const {
    std::string text;
    for (const Period& period : covered_periods(catalog.spans({})))
      text += fmt::format("[{} {}]", period.from, period.to);
    return text;
  }
  // Each place that the cut takes the unit from.
  std::string origin(UnixMs time, bool is_partial = false) const {
    const std::vector<Span> spans = catalog.spans({});
    std::string text;
    for (const Pick& pick : choose_cut(spans, time, is_partial).picks) {
      const std::string& shard = pick.span->snapshot->shard_name;
      if (pick.at_end[kMovedUnit]) text += shard;
      for (const auto& [entry, units] : pick.before) {
        if (units[kMovedUnit]) text += fmt::format("{} before {}", shard, entry);
      }
    }
    return text;
  }

  Catalog catalog;
};

TEST_CASE_FIXTURE(Archive, "coverage: a time needs an entry behind it on every shard") {
  add('a', ~SlotSet().set(kMovedUnit), 10, 100);
  CHECK(periods().empty());
  add('b', SlotSet().set(kMovedUnit), 20, 50);
  add('b', SlotSet().set(kMovedUnit), 70, 200);
  CHECK(periods() == "[20 49][70 99]");
  CHECK(origin(60).empty());
  CHECK(origin(60, /*is_partial=*/true) == "b");
}

TEST_CASE_FIXTURE(Archive, "coverage: a unit that moves comes from exactly one shard at each time") {
  add_old_owner(100);
  add('b', {}, 10, 100).changes = {change(40, 2, State::kServed)};
  CHECK(periods() == "[10 99]");
  CHECK(origin(19) == "a");
  CHECK(origin(29) == "a");
  CHECK(origin(30) == "a before 30");
  CHECK(origin(39) == "a before 30");
  CHECK(origin(40) == "b");
}

TEST_CASE_FIXTURE(Archive, "coverage: the old owner's copy does not stand in for writes that may have been") {
  add_old_owner(100);
  add('b', SlotSet().set(kMovedUnit), 60, 100, 2);
  CHECK(periods() == "[10 19][60 99]");
  CHECK(origin(50).empty());
}

TEST_CASE_FIXTURE(Archive, "coverage: a gap in the logs counts only for the units that are wanted") {
  const auto gap = [this](UnixMs time, const SlotSet& wanted) {
    const std::optional<Period> found = first_log_gap(catalog.spans({}), time, wanted);
    return found ? fmt::format("{} {}", found->from, found->to) : "none";
  };
  const SlotSet of_b = SlotSet().set(kMovedUnit);
  add('a', ~of_b, 10, 100);
  add('b', of_b, 10, 50);
  CHECK(gap(20, ~SlotSet()) == "none");
  SUBCASE("all shards go on behind it") {
    add('b', of_b, 70, 100);
    CHECK(gap(20, ~SlotSet()) == "49 70");
    CHECK(gap(20, ~of_b) == "none");
    CHECK(gap(80, ~SlotSet()) == "none");
  }
  SUBCASE("only one does") {
    add('b', of_b, 200, 300);
    CHECK(gap(20, ~SlotSet()) == "49 200");
  }
  SUBCASE("it is a cache") {
    add('b', of_b, 70, 100);
    for (const std::size_t volume : {1U, 2U}) catalog.volumes[volume]->snapshots.front().is_cache = true;
    CHECK(gap(20, ~SlotSet()) == "none");
  }
}

TEST_CASE_FIXTURE(Archive, "retention: the snapshot before the kept period stays, and so does the newest") {
  for (const UnixMs day : {1, 3, 5, 7}) add('a', ~SlotSet(), day * kDay, (day + 2) * kDay, 1, /*history=*/1);
  const auto unneeded = [this](UnixMs now, UnixMs keep) {
    return unneeded_volumes(catalog, {}, now * kDay, std::chrono::milliseconds(keep * kDay));
  };
  CHECK(unneeded(9, 30).empty());
  CHECK(unneeded(9, 3) == std::set<std::string>{"a1", "a2"});
  CHECK(unneeded(100, 1) == std::set<std::string>{"a1", "a2", "a3"});
}

TEST_CASE_FIXTURE(Archive, "retention: a lost cluster stays for the kept period after its successor began") {
  add('a', ~SlotSet(), kDay, 2 * kDay);
  add('b', ~SlotSet(), 20 * kDay, 21 * kDay);
  Volume& lost = *catalog.volumes.front();
  Volume& successor = *catalog.volumes.back();
  lost.cluster = shard_id('x');
  const auto unneeded = [this](UnixMs now) {
    return unneeded_volumes(catalog, {}, now * kDay, std::chrono::days(7));
  };
  CHECK(unneeded(100).empty());  // it is not known to be a successor
  successor.took_over_at = 20 * kDay;
  CHECK(decode_index(encode_index(successor))->took_over_at == 20 * kDay);
  CHECK(unneeded(26).empty());
  CHECK(unneeded(28) == std::set<std::string>{"a1"});
  SUBCASE("it has gone on writing") {
    lost.written_at = 22 * kDay;
  }
  SUBCASE("the successor has no complete backup") {
    successor.logs.clear();
  }
  CHECK(unneeded(100).empty());
}

TEST_CASE_FIXTURE(Archive, "index: it is read as it was written, and no beginning of it is taken") {
  add_old_owner(100);
  Volume& volume = *catalog.volumes.front();
  SlotSet scattered;
  for (std::uint32_t unit = 0; unit < kUnitCount; unit += 2) scattered.set(unit);
  volume.logs.front().changes.push_back({.index = 50, .time = 50, .units = scattered});
  volume.logs.front().flushes.push_back({60, DatabaseSet(5)});
  volume.marks.push_back({1, 2});
  const std::string bytes = encode_index(volume);
  const std::optional<Volume> read = decode_index(bytes);
  REQUIRE(read.has_value());
  CHECK((encode_index(*read) == bytes));
  CHECK((read->logs.front().changes.back().units == scattered));
  CHECK(read->snapshots.front().units.front().units.all());
  for (std::size_t size = 0; size < bytes.size(); size += 7)
    CHECK_FALSE(decode_index(bytes.substr(0, size)).has_value());
}

}  // namespace
}  // namespace ringhold::transfer
