// Measures the real peak of allocations of each row's commands, on keys that are far larger than the budget.
//
// A command that is not declared costly runs without a ceiling, as on a follower, and must be small anyway.
#include <doctest/doctest.h>

#include <set>

#include "common/resp/reply_parser.h"
#include "dataserver/commands/bounded_reply.h"
#include "dataserver/commands/nested_command.h"
#include "tests/sim/everything/allocation_peak.h"
#include "tests/sim/everything/knobs.h"
#include "tests/unit/effects/table_walk.h"

namespace ringhold::table_walk {
namespace {

using limits::kKiB;

constexpr int kElements = 40'000;
constexpr std::size_t kLargeElementBytes = 64 * kKiB;
constexpr int kLargeElements = 24;
constexpr std::uint64_t kRoomBytes = 16 * kKiB;  // below the ceiling
constexpr Database kOriginals{1};

const sim::KnobRow kSmallBudget[] = {
    {"reply_bytes_max", sim::memory_caps.reply_bytes_max, 8 * kKiB},
    {"script_reply_bytes_max", sim::memory_caps.script_reply_bytes_max, 8 * kKiB},
    {"scan_keys_max", limits::scan_keys_max, 500},
    {"scratch_bytes_max", sim::memory_caps.scratch_bytes_max, 8 * kKiB},
};

// Of each type: a key with many elements, one with a few large ones, and one with many numbers.
class LargeKeys {
 public:
  LargeKeys() {
    for (const std::string_view type : sim::key_types()) {
      const auto name = [type](int number) { return fmt::format("{}{}{}", kKeyPrefix, type, number); };
      for (int i = 0; i < kElements; ++i) {
        shard.run(addition(type, name(0), i, "m" + std::to_string(i)));
        shard.run(addition(type, name(2), i, std::to_string(i)));
      }
      for (int i = 0; i < kLargeElements; ++i)
        shard.run(addition(type, name(1), i, std::string(kLargeElementBytes, static_cast<char>('a' + i))));
      for (int number = 0; number < 3; ++number) keys_.push_back(name(number));
    }
    for (const std::string& key : keys_) {
      if (key.find("stream") != std::string::npos) shard.run({"xgroup", "create", key, "g0", "0"});
      for (int i = 1; key.ends_with("stream0") && i < kElements / 8; ++i)
        shard.run({"xgroup", "create", key, "g" + std::to_string(i), "0"});
      if (key.ends_with("stream2")) shard.run({"xreadgroup", "group", "g0", "c0", "streams", key, ">"});
      shard.store.copy(shard.store.hash(key), shard.store.hash(key, kOriginals), kNow);
      dumps.push_back(decode_reply(shard.run({"dump", key}))->text);
    }
  }

  void restore(const Words& words) {
    Store& store = shard.store;
    for (const std::string& key : std::set<std::string>(words.begin(), words.end())) {
      if (std::ranges::find(keys_, key) == keys_.end()) continue;
      shard.run({"unlink", key});
      store.copy(store.hash(key, kOriginals), store.hash(key), kNow);
    }
    shard.free_deleted();
  }

  Shard shard;
  std::vector<std::string> dumps;

 private:
  std::vector<std::string> keys_;
};

// What the vocabulary does not draw, because the simulator's oracle would have to execute it.
void exaggerate(Words& words, const LargeKeys& keys, sim::SimRng& rng) {
  const CommandRow& row = row_of(words);
  if (row.syntax.find("serialized-value") != std::string_view::npos) words[3] = rng.pick(keys.dumps);
  Words changed = words;
  std::string& word = changed[rng.below(words.size())];
  word = rng.one_in(3) ? std::string(64 * kKiB, 'n') : rng.one_in(2) ? "400000000" : "0";
  if (rng.one_in(2) && find_command_row(views_of(changed)) == &row) words = std::move(changed);
}

std::uint64_t budget_of(const Words& words, const Growth& growth, Wrapping wrapping) {
  // Partly used slabs, and a leaf that is split.
  std::uint64_t bytes = 128 * kKiB + growth.extra_bytes;
  // A buffer that doubles holds its old bytes, too.
  bytes += 3 * sim::memory_caps.reply_bytes_max;
  // A command may hold a few copies of one element, which has come in one request.
  const auto has_large_elements = [](const std::string& word) {
    return word.starts_with(kKeyPrefix) && word.ends_with('1');
  };
  if (std::ranges::any_of(words, has_large_elements)) bytes += 4 * kLargeElementBytes;
  // A script may call a costly command at any time.
  if (growth.is_costly || wrapping == Wrapping::kScript)
    bytes += sim::memory_caps.scratch_bytes_max + 2 * kRoomBytes;
  if (wrapping == Wrapping::kScript) bytes += kLuaBytesMax;
  // Only tiny elements take limits::kGrowthPerByte.
  for (const std::string& word : words) bytes += limits::kScratchBytesPerWord + 3 * word.size();
  return bytes;
}

// A cache saves what a transaction or script writes to, and a rollback builds those values anew.
std::uint64_t saved_bytes_of(const Store& store, const Words& words, Wrapping wrapping) {
  if (!row_of(words).is_write() || (wrapping != Wrapping::kScript && wrapping != Wrapping::kTransaction))
    return 0;
  std::uint64_t bytes = 0;
  for (const std::string& word : std::set<std::string>(words.begin(), words.end())) {
    if (const Entry* entry = store.peek(store.hash(word))) bytes += entry->bytes();
  }
  return bytes;
}

void measure(LargeKeys& keys, const Words& words, Wrapping wrapping, Faults& faults) {
  const Words sent = wrapped(words, wrapping);
  const Growth growth = effects_of(words).growth;
  // The leader has executed those within its budget.
  if (sent.empty() || (wrapping == Wrapping::kScriptWrites && growth.is_costly)) return;
  Store& store = keys.shard.store;
  CostBounds bounds;
  if (growth.is_costly || wrapping == Wrapping::kScript)
    bounds.memory_ceiling = store.live_bytes() + kRoomBytes;
  const std::vector<std::string_view> args = views_of(sent);
  const std::uint64_t budget = budget_of(words, growth, wrapping) + saved_bytes_of(store, words, wrapping);
  const std::uint64_t changes = store.changes();
  ByteBuffer reply;
  std::size_t peak_bytes = 0;
  {
    const sim::AllocationPeak peak;
    keys.shard.run(args, bounds, reply);
    peak_bytes = peak.bytes();
  }
  faults.expect(peak_bytes <= budget, words, "takes too much",
                fmt::format("in {}: {} KB of {}", sent.front(), peak_bytes / kKiB, budget / kKiB));
  const bool has_changed = store.changes() != changes;
  const bool is_refused = is_out_of_memory(reply.view()) || is_error(reply.view(), kTooLargeToReply);
  faults.expect(!is_refused || !has_changed, words, "is refused, but has an effect");
  if (has_changed) keys.restore(words);
}

TEST_CASE("memory: no command takes more than its effects and the budget allow") {
  constexpr int kDrawsOfRow = 40 / kFewerDraws;
  LargeKeys keys;
  const sim::ShrunkKnobs knobs(1, kSmallBudget, /*all=*/true);
  // So that Lua's own start is not counted.
  REQUIRE(keys.shard.run(wrapped({"exists", "none"}, Wrapping::kScript)) == ":0\r\n");
  sim::SimRng rng(1);
  sim::CommandDraw commands(rng, {.large_bytes = 8 * limits::kMiB, .extreme_percent = 50});
  Faults faults;
  for (const CommandRow* row : rows_on_keys()) {
    for (int i = 0; i < kDrawsOfRow; ++i) {
      Words words = draw(commands, rng, *row, /*words_max=*/60);
      exaggerate(words, keys, rng);
      measure(keys, words, i % 2 == 0 ? Wrapping::kNone : rng.pick(std::span(kWrappings)), faults);
    }
  }
  CHECK(faults.text() == "");
}

TEST_CASE("memory: the measurement sees a command that has no bound") {
  Shard shard;
  shard.run({"setrange", "a", "1000000", "x"});
  const sim::AllocationPeak peak;
  CHECK(shard.run({"copy", "a", "b"}) == ":1\r\n");
  CHECK(peak.bytes() >= 1'000'000);
}

}  // namespace
}  // namespace ringhold::table_walk
