// Holds the effects that each row declares against what its handler really does.
#include <doctest/doctest.h>

#include <set>

#include "common/base/limits.h"
#include "common/base/old_levels.h"
#include "dataserver/store/memory/counted_heap.h"
#include "tests/sim/everything/plain_store.h"
#include "tests/unit/effects/table_walk.h"

namespace ringhold::table_walk {
namespace {

constexpr int kRounds = 90 / kFewerDraws;
constexpr std::size_t kWordsMax = 300;

// What the store reports during one command.
class Reports final : public KeyEventQueue {
 public:
  explicit Reports(Store& store) : store_(store) {
    store.set_event_queue(this);
    store.observe(*this, kEvents | kReadyKeys);
  }
  ~Reports() override {
    store_.set_event_queue(nullptr);
    store_.stop_observing(*this);
  }
  Reports(const Reports&) = delete;
  Reports& operator=(const Reports&) = delete;

  std::set<std::string> ready_keys;
  std::set<std::string> keys_with_event;

 private:
  void on_ready(const HashedKey& key) override { ready_keys.emplace(key.bytes); }
  void on_event(KeyEvent event, const HashedKey& key) override {
    if (event != KeyEvent::kNew && event != KeyEvent::kMiss) keys_with_event.emplace(key.bytes);
  }
  void insert(std::string_view /*name*/, KeyEventClass /*which*/, const HashedKey& key,
              std::size_t /*position*/) override {
    keys_with_event.emplace(key.bytes);
  }
  std::size_t size() const override { return 0; }
  void drop_from(std::size_t /*position*/) override {}
  KeyEventClass class_at(std::size_t /*position*/) const override { return KeyEventClass::kGeneric; }

  Store& store_;
};

std::set<std::string> changed_keys(const sim::KeyContents& before, const sim::KeyContents& after) {
  std::set<std::string> keys;
  for (const auto& [one, other] : {std::pair{&before, &after}, {&after, &before}}) {
    for (const auto& [key, content] : *one) {
      if (const auto found = other->find(key); found == other->end() || found->second != content)
        keys.insert(key.name);
    }
  }
  return keys;
}

std::set<std::string> keys_declared_written(const Words& words) {
  const Effects effects = effects_of(words);
  std::vector<std::uint32_t> positions;
  std::set<std::string> keys;
  if (effects.only_reads || !key_positions(row_of(words), views_of(words), positions)) return keys;
  // As in Redis, a consumer needs only the right to read its stream.
  const bool reads_for_group = row_of(words).name.starts_with("xreadgroup");
  for (std::size_t i = 0; i < positions.size(); ++i) {
    if ((effects.flags_of_key(i) & kKeyRo) == 0 || reads_for_group) keys.insert(words[positions[i]]);
  }
  return keys;
}

std::map<std::string, std::size_t> keys_declared_pushed(const Words& words) {
  std::map<std::string, std::size_t> keys;
  for_each_pushed_key(row_of(words), views_of(words),
                      [&keys](std::string_view key, std::size_t count) { keys[std::string(key)] += count; });
  return keys;
}

bool may_end_waits(const Store& store, const std::string& key) {
  const Entry* entry = store.peek(store.hash(key));
  return entry != nullptr && (entry->type() == ValueType::kList || entry->type() == ValueType::kZset);
}

void run_and_compare(Shard& shard, const Words& words, Faults& faults) {
  const Effects effects = effects_of(words);
  const sim::KeyContents before = sim::key_contents(shard.store, kNow);
  const std::uint64_t bytes_before = shard.store.live_bytes();
  const Reports reports(shard.store);
  const std::string reply = shard.run(words);
  shard.free_deleted();

  faults.expect(effects.is_valid || reply.starts_with('-'), words, "succeeds, though declared invalid");
  // A removal may leave a packed value in the next larger block. A deadline may do that to the largest entry.
  constexpr std::uint64_t kLargestStep =
      size_class(limits::kInlineValueBytesMax + 1) - limits::kInlineValueBytesMax;
  const std::uint64_t rounding = row_of(words).has(kNeverAdds) ? kLargestStep : 64;
  faults.expect(effects.growth.adds || shard.store.live_bytes() <= bytes_before + rounding, words,
                "adds to the store", fmt::format("{} to {}", bytes_before, shard.store.live_bytes()));
  const std::set<std::string> written = keys_declared_written(words);
  for (const std::string& key : changed_keys(before, sim::key_contents(shard.store, kNow))) {
    faults.expect(written.contains(key), words, "changes a key that it only reads", key);
    // As in Redis, reading for a group is silent, and so is a BITFIELD that only makes its key.
    faults.expect(reports.keys_with_event.contains(key) || row_of(words).id == CommandId::kBitfield ||
                      row_of(words).event == kNoEvent || row_of(words).group == CommandGroup::kStream,
                  words, "changes a key without an event", key);
  }
  const auto pushed = keys_declared_pushed(words);
  for (const std::string& key : reports.ready_keys)
    faults.expect(!may_end_waits(shard.store, key) || pushed.contains(key), words, "pushes unannounced", key);
}

// Calls visit(words) with kRounds commands of each row. Rows take turns, so each meets what others have left.
template <typename Visit>
void walk_table(int rounds, const Visit& visit) {
  sim::SimRng rng(1);
  sim::CommandDraw commands(rng, {});
  const std::vector<const CommandRow*> rows = rows_on_keys();
  for (int round = 0; round < rounds; ++round) {
    for (std::size_t i = 0; i < rows.size(); ++i) {
      visit(draw(commands, rng, *rows[i], kWordsMax));
      if (const CommandRow& other = *rng.pick(rows); other.has(kDenyOom))
        visit(draw(commands, rng, other, kWordsMax));
    }
  }
}

TEST_CASE("effects: every write names its key event") {
  for (const CommandRow* row : rows_on_keys()) {
    CAPTURE(row->name);
    CHECK(row->event.empty() == !row->is_write());
  }
}

TEST_CASE("effects: a handler changes, adds and pushes only what its row declares") {
  Shard shard;
  Faults faults;
  std::size_t commands = 0;
  walk_table(kRounds, [&](const Words& words) {
    // Keys of another type would stay for good.
    if (++commands % 2000 == 0) shard.store.flush();
    run_and_compare(shard, words, faults);
  });
  CHECK(faults.text() == "");
  CHECK(shard.store.changes() > commands / 4);
}

TEST_CASE("effects: a command that is declared valid waits for missing keys") {
  Faults faults;
  walk_table(kRounds / 5, [&](const Words& words) {
    if (!row_of(words).has(kBlocking)) return;
    for (std::size_t spoiled = 0; spoiled < std::min<std::size_t>(words.size(), 12); ++spoiled) {
      Words sent = words;
      if (spoiled > 0) sent[spoiled] = spoiled % 2 == 0 ? "-1" : "word";
      const std::string reply = Shard().run(sent);
      const bool fails = reply.starts_with('-') && !reply.starts_with("-NOGROUP");
      faults.expect(!fails || !effects_of(sent).is_valid, sent, "fails, though declared valid", reply);
    }
  });
  CHECK(faults.text() == "");
}

TEST_CASE("effects: a log of the declared level executes the command as the newest does") {
  Faults faults;
  walk_table(kRounds / 5, [&](const Words& words) {
    Shard older;
    older.store.set_level(std::max(effects_of(words).level, kLevelOfOneOrder));
    const std::string reply = Shard().run(words);
    // RESTORE learns from its payload which level it needs, and all replicas then refuse it alike.
    if (reply.starts_with('-') || row_of(words).id == CommandId::kRestore) return;
    faults.expect(older.run(words) == reply, words, "needs a higher level");
  });
  CHECK(faults.text() == "");
}

TEST_CASE("effects: an envelope has those of the command in it") {
  Faults faults;
  walk_table(kRounds / 10, [&](const Words& words) {
    const Effects inner = effects_of(words);
    for (const Wrapping wrapping : {Wrapping::kTransaction, Wrapping::kScriptWrites, Wrapping::kWakeup}) {
      const Words envelope = wrapped(words, wrapping);
      if (envelope.empty()) continue;
      const Effects outer = effects_of(envelope);
      const bool is_same = outer.level >= inner.level && outer.growth.adds == inner.growth.adds &&
                           outer.growth.is_costly == inner.growth.is_costly &&
                           outer.growth.extra_bytes == inner.growth.extra_bytes &&
                           keys_declared_pushed(envelope) == keys_declared_pushed(words);
      faults.expect(is_same, words, "has other effects in", envelope.front());
    }
  });
  CHECK(faults.text() == "");
}

}  // namespace
}  // namespace ringhold::table_walk
