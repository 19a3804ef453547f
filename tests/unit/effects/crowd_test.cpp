// Many clients at once send each row's greediest command to a shard that is nearly full: alone, and in
// transactions and scripts across shards. Each would fit by itself.
#include <doctest/doctest.h>

#include "dataserver/commands/memory_bound.h"
#include "tests/sim/cases/cluster_fixture.h"
#include "tests/sim/everything/knobs.h"
#include "tests/unit/effects/table_walk.h"

namespace ringhold::table_walk {
namespace {

constexpr std::size_t kCrowd = 24;
constexpr std::uint64_t kCrowdMemory = limits::kMiB;
constexpr std::uint64_t kGreedBytesMax = 64 * limits::kKiB;
const sim::KnobRow kSmallOverdraft[] = {
    {"memory_overdraft_bytes", sim::memory_caps.memory_overdraft_bytes, 48 * limits::kKiB}};

struct Greed {
  std::vector<Words> sources;  // the commands that make what it reads
  Words words;
  std::uint64_t bytes = 0;  // that it adds
};

Words keys_in(const Words& words) {
  return sim::Call{.row = &row_of(words), .words = words}.keys();
}

Greed greediest(const CommandRow& row, Shard& shard, sim::SimRng& rng) {
  sim::CommandDraw commands(rng, {});
  Greed best;
  for (int i = 0; i < 40; ++i) {
    Greed one{.words = draw(commands, rng, row, /*words_max=*/20)};
    const Words keys = keys_in(one.words);
    one.words[rng.below(one.words.size())] = rng.one_in(3) ? "300000" : std::string(30'000, 'g');
    if (i % 2 == 0 || find_command_row(views_of(one.words)) != &row || keys_in(one.words) != keys)
      one.words = draw(commands, rng, row, /*words_max=*/20);
    if (keys_in(one.words).empty()) continue;
    const std::string source = rng.pick(keys_in(one.words));
    for (const std::string_view type : sim::key_types()) {
      if (source.find(type) == kKeyPrefix.size())
        one.sources = {addition(type, source, 0,
                                std::string(type == "string" || type == "bitmap" ? 8'000 : 24'000, 's'))};
    }
    for (const Words& words : one.sources) shard.run(words);
    const std::uint64_t before = shard.store.live_bytes();
    shard.run(one.words, {.memory_ceiling = kCrowdMemory});
    one.bytes = std::max(shard.store.live_bytes(), before) - before;
    for (const std::string& key : keys_in(one.words)) shard.run({"del", key});
    if (one.bytes > best.bytes && one.bytes <= kGreedBytesMax) best = std::move(one);
  }
  return best;
}

class Crowd {
 public:
  explicit Crowd(std::uint32_t replicas)
      : world_(sim::Plan{.servers = 2,
                         .replicas = replicas,
                         .snapshot_log_bytes = 32 * limits::kMiB,
                         .spares = 0,
                         .max_memory = kCrowdMemory}) {
    for (int i = 0; near_.size() < kCrowd || far_.size() < kCrowd; ++i) {
      const std::string tag = fmt::format("{{{}}}", i);
      (world_.topology()->owner(slot_of(tag)).name == world_.server(0).shard ? near_ : far_).push_back(tag);
    }
    for (std::size_t i = 0; i < kCrowd; ++i)
      REQUIRE(world_.ask(world_.connect(), {"del", near_[i], far_[i]}) == ":0\r\n");
  }

  void send(const Greed& greed, Wrapping wrapping, Faults& faults) {
    fill(greed);
    const std::uint64_t before = used();
    for (std::size_t i = 0; i < kCrowd; ++i) {
      world_.clients[i]->replies.clear();
      for (const Words& words : across(tagged(greed.words, i), wrapping, i))
        world_.send(*world_.clients[i], words);
    }
    for (const auto& client : world_.clients) {
      const std::size_t count = wrapping == Wrapping::kTransaction ? 4 : 1;
      REQUIRE(world_.sim.run_until([&] { return client->replies.size() == count; }, sim::seconds(5)));
      const std::string& reply = client->replies.back();
      faults.expect(!reply.starts_with('-') || reply.find("OOM") != std::string::npos, greed.words, "fails",
                    reply);
    }
    const bool may_not_fit = effects_of(greed.words).growth.extra_bytes > kGreedBytesMax;
    faults.expect(used() > before || may_not_fit, greed.words, "is refused for all");
    // The last plain command may pass it, and the allocator rounds sizes up.
    const std::uint64_t bound = MemoryBound{kCrowdMemory, {}}.ceiling(Shard().store) + kGreedBytesMax;
    faults.expect(used() <= bound, greed.words, "passes the ceiling", fmt::format("{} of {}", used(), bound));
  }

 private:
  std::uint64_t used() { return world_.server(1).program->replica().store->live_bytes(); }

  void fill(const Greed& greed) {
    std::vector<Words> commands = {{"flushall"}};
    for (std::size_t i = 0; i < kCrowd; ++i) {
      for (const Words& words : greed.sources) commands.push_back(tagged(words, i));
    }
    world_.ask_all(*world_.clients[0], commands);
    for (int i = 0; i < 20 && used() + kGreedBytesMax < kCrowdMemory; ++i)
      world_.ask(*world_.clients[0], {"setrange", fmt::format("{}{}", far_[0], i),
                                      std::to_string((kCrowdMemory - used()) / 2), "x"});
  }

  Words tagged(Words words, std::size_t client) const {
    for (std::string& word : words) {
      if (word.starts_with(kKeyPrefix)) word.replace(0, kKeyPrefix.size(), far_[client]);
    }
    return words;
  }

  std::vector<Words> across(const Words& words, Wrapping wrapping, std::size_t client) const {
    if (wrapping == Wrapping::kNone) return {words};
    if (wrapping == Wrapping::kTransaction) return {{"multi"}, {"incr", near_[client]}, words, {"exec"}};
    const Words keys = keys_in(words);
    Words script = {"eval", "redis.call(unpack(ARGV))", std::to_string(keys.size() + 1), near_[client]};
    script.insert(script.end(), keys.begin(), keys.end());
    script.insert(script.end(), words.begin(), words.end());
    return {script};
  }

  sim::ClusterWorld world_;
  Words near_;  // hash tags of the home
  Words far_;
};

TEST_CASE("memory: many clients at once stay below the ceiling together") {
  const sim::ShrunkKnobs knobs(1, kSmallOverdraft, /*all=*/true);
  sim::SimRng rng(1);
  Shard shard;
  std::vector<Greed> all;
  for (const CommandRow* row : rows_on_keys()) {
    if (!row->is_write()) continue;
    if (Greed greed = greediest(*row, shard, rng); greed.bytes > kGreedBytesMax / 4)
      all.push_back(std::move(greed));
  }
  CHECK(all.size() >= 25);
  Faults faults;
  for (const std::uint32_t replicas : {0U, 1U}) {
    Crowd crowd(replicas);
    for (std::size_t i = 0; i < all.size(); i += kFewerDraws) {
      for (const Wrapping wrapping : {Wrapping::kNone, Wrapping::kTransaction, Wrapping::kScript})
        crowd.send(all[i], wrapping, faults);
    }
  }
  CHECK(faults.text() == "");
}

}  // namespace
}  // namespace ringhold::table_walk
