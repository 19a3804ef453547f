// Two stores, and slots on their way from one to the other.
#pragma once

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <random>
#include <string>
#include <vector>

#include "dataserver/backup/value_items.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/migration/slot_copy.h"
#include "dataserver/replica/slot_moves.h"
#include "tests/unit/topology/fake_world.h"

namespace ringhold::hand_over {

inline constexpr UnixMs kNow = 1'000'000;

using Contents = std::map<std::string, std::pair<UnixMs, std::vector<std::string>>>;

// Keys of whole databases have its number in front.
inline Contents contents_of(const Store& store, const SlotSet& slots) {
  Contents contents;
  for (std::uint32_t i = 0; i < kSharedSlots; ++i) {
    const Slot slot{static_cast<std::uint16_t>(i)};
    if (!slots[unit_of(slot)] || store.slot_size(slot) == 0) continue;
    const std::string prefix = i < kSlotCount ? "" : fmt::format("{}:", database_of(slot).number);
    store.scan(ScanPosition::start_of(slot), store.slot_size(slot), [&](const Entry& entry) {
      auto& [deadline, items] = contents[prefix + std::string(entry.key())];
      deadline = entry.deadline();
      const ValueTypeRow& row = type_row(entry.type());
      std::size_t count = 0;
      visit_items(entry, [&, &items = items](std::string_view item) {
        if (!row.has_pairs || count++ % 2 == 0) items.emplace_back();
        items.back().append(item).push_back(' ');
      });
      if (row.is_unordered) std::sort(items.begin(), items.end());
    });
  }
  return contents;
}

// Executes a command, whose words are separated by spaces, and returns its reply.
inline std::string run(Store& store, const std::string& line, std::uint64_t seed = 1, UnixMs now = kNow) {
  std::vector<std::string_view> args;
  for (std::size_t at = 0; at < line.size();) {
    const std::size_t end = std::min(line.find(' ', at), line.size());
    args.push_back(std::string_view(line).substr(at, end - at));
    at = end + 1;
  }
  const CommandRow* row = find_command(args).row;
  REQUIRE_MESSAGE(row != nullptr, line);
  ByteBuffer out;
  ReplyWriter reply(out, RespVersion::k2);
  CommandContext context{.args = args, .reply = reply, .store = store, .now = now, .seed = seed};
  run_handler(*row, context);
  return std::string(out.view());
}

// " m0 m1 ...", for a prefix " m".
inline std::string numbered(std::string_view prefix, int first, int end) {
  std::string words;
  for (int i = first; i < end; ++i) words += fmt::format("{}{}", prefix, i);
  return words;
}

// A shard 'a' that hands slots over, and 'b', whose log gets what 'a' sends.
struct Hand {
  std::mt19937 random{7};  // NOLINT(bugprone-random-generator-seed): a test must be repeatable.
  FakeRng rng;
  MemoryLimits memory_limits;
  Store source{{.seed = 1, .memory_limits = &memory_limits}};
  Store target{{.seed = 2}};
  SlotMoves moves{target};
  ReplyRecords replies;
  TopologyPtr topology;
  std::vector<TopologyPtr> earlier;  // keeps the results of from() and to() valid
  MoveAttempt attempt{3, 1};
  std::uint64_t place = 0;
  SlotSet slots;

  Hand() {
    Topology first = found_topology(parse_servers_file(R"([{"addr": "h:1"}, {"addr": "h:2"}])").value(), rng);
    for (Shard& shard : first.shards) shard.founder.bytes[0] = 1;
    first.databases.assign(kSharedDatabases, 0);
    topology = std::make_shared<const Topology>(
        edit_topology(first, parse_servers_file(R"([{"addr": "h:2"}])").value(), rng, false,
                      {{}, true, {}, {}, true})
            .value());
    moves.apply_topology(topology, to().id, true);
    for (std::uint16_t i = 0; i < kSlotCount; ++i)
      slots[i] = &topology->owner(Slot{i}) == &from() && i % 3 != 0;
  }
  const Shard& from() const { return topology->shards.front(); }
  const Shard& to() const { return topology->shards.back(); }

  bool take(Arrival arrival) {
    arrival.from = from().id;
    arrival.version = topology->version;
    arrival.attempt = attempt;
    arrival.place = place++;
    const std::string entry = encode_payload(arrival);
    moves.apply_arrival(decode_arrival(entry).value(), replies);
    return moves.has(arrival);
  }
  bool open(UnixMs there = kNow, UnixMs here = kNow) {
    place = 0;
    Arrival open;
    open.number = from().settled;
    open.slots = slots;
    open.seeds.assign(slots.count(), source.options().seed);
    open.log_time = there;
    open.log_time_here = here;
    return take(open);
  }
  bool copy_some(SlotCopy& copy) { return send(copy.next(kNow), /*is_last=*/false); }
  bool end(const SlotCopy::Piece& piece = {}) { return send(piece, /*is_last=*/true); }
  bool send(const SlotCopy::Piece& piece, bool is_last) {
    ByteBuffer none;
    WireWriter writer(none);
    ReplyRecords().write(writer);
    Arrival keys;
    keys.step = is_last ? Arrival::Step::kEnd : Arrival::Step::kKeys;
    keys.replies = none.view();
    piece.put_into(keys);
    return take(keys);
  }
  TopologyPtr commit() {
    earlier.push_back(topology);
    topology = std::make_shared<const Topology>(
        settle_hand_overs(*topology, {{from().id, from().settled, to().id, slots}}).value());
    return topology;
  }

  // Only these move.
  void choose(std::initializer_list<std::uint8_t> databases) {
    slots.reset();
    for (const std::uint8_t number : databases) slots.set(kSlotCount + number - 1);
  }
  // Sends what is left, and gives the slots to the target. Returns the bytes of values and edits sent.
  std::size_t finish(SlotCopy& copy) {
    std::size_t bytes = 0;
    for (int pieces = 0; !copy.is_done(); ++pieces) {
      REQUIRE(pieces < 100'000);
      const SlotCopy::Piece piece = copy.next(kNow);
      bytes += piece.keys.entries.size() + piece.keys.part.size() + piece.edits.size();
      REQUIRE(send(piece, /*is_last=*/false));
    }
    REQUIRE(end());
    moves.apply_topology(commit(), to().id, true);
    return bytes;
  }
  void move_all(UnixMs later = 0) {
    REQUIRE(open(kNow, kNow + later));
    SlotCopy copy(source, slots);
    finish(copy);
  }

  void change_something() {
    const std::string name = fmt::format("key{}", random() % 400);
    const HashedKey key = source.hash(name);
    Place place_of = source.find(key, kNow, Use::kWrite);
    const std::string item = std::to_string(random() % 1000);
    if (random() % 200 == 0) return source.flush();
    if (place_of && random() % 4 == 0) return source.erase(key, place_of);
    if (place_of && random() % 4 == 0)
      return source.set_deadline(key, place_of, kNow + 5000 + static_cast<UnixMs>(random() % 9));
    const auto type = place_of ? place_of.entry->type() : static_cast<ValueType>(random() % 5);
    const bool has_pairs = type == ValueType::kHash || type == ValueType::kZset;
    std::vector<std::string> items = {item};
    if (has_pairs) items.emplace_back(score_item(static_cast<double>(random() % 9)).view());
    // Some make no sense, as the same member twice.
    static_cast<void>(add_items(source, {type}, name, items, kNow));
  }
};

}  // namespace ringhold::hand_over
