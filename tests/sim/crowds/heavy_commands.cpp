#include "tests/sim/crowds/heavy_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>

namespace ringhold::sim {

namespace {

// A second attempt would need more.
constexpr double kSlowWorkRatioMax = 1.25;
constexpr double kCopyWorkRatioMax = 4;
// For each replica.
constexpr std::chrono::milliseconds kPathWorkMax{50};
constexpr std::chrono::seconds kHeavyCommandBound{60};

struct CopiedType {
  const char* add;
  const char* size;
  const char* combine;  // null: none
  bool has_pairs;
};
constexpr std::array<CopiedType, 3> kCopiedTypes = {{{"ZADD", "ZCARD", "ZUNIONSTORE", true},
                                                     {"SADD", "SCARD", "SUNIONSTORE", false},
                                                     {"HSET", "HLEN", nullptr, true}}};

// The last reply; an error if there is none in time.
ReplyValue ask_once(Site& site, const std::vector<Words>& commands) {
  std::optional<ReplyValue> reply;
  Visitors visitors(site);
  visitors.add([&](Visitors::Visitor& client) {
    client.ask(commands, [&reply](const Talker::Replies& replies) { reply = replies.back(); });
  });
  site.world().run_until([&reply] { return reply.has_value(); }, kHeavyCommandBound);
  return reply.value_or(ReplyValue{.kind = ReplyValue::Kind::kError,
                                   .text = fmt::format("no answer in {} s", kHeavyCommandBound.count())});
}

class CopyDrill {
 public:
  CopyDrill(Site& site, CrowdJudge& judge)
      : site_(site),
        judge_(judge),
        rng_(site.rng()),
        type_(rng_.pick(kCopiedTypes)),
        members_(rng_.between(4000, 8000)),
        source_(draw_key()),
        target_(draw_key()) {
    while (shard_of_key(site, target_) == shard_of_key(site, source_)) target_ = draw_key();
    command_ = {rng_.one_in(3) ? "COPY" : "RENAME", source_, target_};
    if (type_.combine == nullptr || rng_.one_in(2)) return;
    command_ = {type_.combine, target_, source_};
    if (type_.has_pairs) command_.insert(command_.begin() + 2, "1");
  }

  void run() {
    const CrowdCost building = build();
    const CrowdCost fast = copy(1);
    build();
    if (!site_.going()) return;
    // A small value on slow servers stands for a large one, which would take the simulator as long as a
    // server.
    const std::chrono::milliseconds build_time(rng_.between(700, 2500));
    const auto slowdown = static_cast<std::uint64_t>(build_time * site_.plan().replicas / building.work);
    judge_.describe(fmt::format("{} of {} members by {}, then {} times slower", command_[0], members_,
                                type_.add, slowdown));
    judge_.limit_ratio("work of copying / building", ratio_of(fast.work, building.work), kCopyWorkRatioMax);
    const CrowdCost idle = judge_.measure([this] { site_.run_for_ms(1000, 1000); });
    const CrowdCost slow = copy(slowdown);
    judge_.limit_ratio("work of slow / fast servers",
                       ratio_of(slow.work - idle.work * ratio_of(slow.time, idle.time), fast.work),
                       kSlowWorkRatioMax);
  }

 private:
  std::string draw_key() { return fmt::format("ranking:{}", rng_.below(1'000'000)); }

  // Until followers have applied everything, and deleted values are freed.
  void rest() {
    site_.settle();
    site_.run_for_ms(300, 300);
  }

  CrowdCost build() {
    constexpr std::int64_t kMembersPerCommand = 500;
    site_.insist({{"DEL", source_, target_}});
    rest();
    std::vector<Words> commands;
    for (std::int64_t i = 0; i < members_; ++i) {
      if (i % kMembersPerCommand == 0) commands.push_back({type_.add, source_});
      if (type_.has_pairs) commands.back().push_back(std::to_string(i * 7919 % 100'003));
      commands.back().push_back(fmt::format("player:{:024}", i));
    }
    return judge_.measure([&] {
      site_.insist(commands);
      rest();
    });
  }

  void set_slowdown(std::uint64_t slowdown) {
    for (SimServer& server : site_.cluster().servers()) server.process->slowdown = slowdown;
  }

  CrowdCost copy(std::uint64_t slowdown) {
    ReplyValue reply;
    const CrowdCost cost = judge_.measure([&] {
      set_slowdown(slowdown);
      reply = ask_once(site_, {command_});
      set_slowdown(1);
      rest();
    });
    if (reply.is_error()) {
      judge_.complain("copy", fmt::format("{} of a large value got {}", command_[0], reply.text));
      return cost;
    }
    const Talker::Replies sizes = site_.insist({{type_.size, source_}, {type_.size, target_}});
    if (sizes[0].integer != (command_[0] == "RENAME" ? 0 : members_) || sizes[1].integer != members_)
      site_.fail(fmt::format("{} of {} members has left {} and {}", command_[0], members_, sizes[0].integer,
                             sizes[1].integer));
    return cost;
  }

  Site& site_;
  CrowdJudge& judge_;
  SimRng& rng_;
  const CopiedType& type_;
  std::int64_t members_;
  std::string source_;
  std::string target_;
  Words command_;
};

std::vector<Words> draw_path_write(SimRng& rng, const std::string& path) {
  const std::array<Words, 3> writes = {{{"JSON.DEL", "document", path},
                                        {"JSON.CLEAR", "document", path},
                                        {"JSON.NUMINCRBY", "document", path, "1"}}};
  const Words& write = rng.pick(writes);
  if (rng.one_in(2)) return {write};
  return {{"MULTI"}, {"INCR", rng.one_in(2) ? "{document}edits" : "edits"}, write, {"EXEC"}};
}

}  // namespace

std::string shard_of_key(Site& site, const std::string& key) {
  return site.cluster().proxies().front().program->topologies().front()->owner(slot_of(key)).name;
}

void drill_large_copy(Site& site, CrowdJudge& judge) {
  CopyDrill(site, judge).run();
}

// The document grows in small steps, so that the first command that is too costly does not take the simulator
// long.
void drill_costly_paths(Site& site, CrowdJudge& judge) {
  constexpr std::size_t kDepthMax = 128;
  std::string path = "$";
  for (std::int64_t i = site.rng().between(4, 7); i > 0; --i) path += site.rng().one_in(4) ? "..[0]" : "..*";
  path += ".x";
  for (std::size_t depth = 16; depth <= kDepthMax && site.going(); depth += depth / 4) {
    const std::string document = std::string(depth, '[') + std::string(depth, ']');
    site.insist({{"JSON.SET", "document", "$", document}});
    const CrowdCost cost = judge.measure([&] {
      const ReplyValue reply = ask_once(site, draw_path_write(site.rng(), path));
      if (reply.is_error() && !reply.text.starts_with("ERR") && !reply.text.starts_with("EXECABORT"))
        judge.complain("path error", fmt::format("{} got {}", path, reply.text));
      site.settle();
    });
    if (site.insist({{"JSON.GET", "document"}}).front().text != document)
      site.fail("a path without a match has changed a document");
    const auto work = std::chrono::floor<std::chrono::milliseconds>(cost.work / site.plan().replicas);
    if (work > kPathWorkMax)
      return judge.complain("path", fmt::format("{} on {} bytes has cost each replica {} ms", path,
                                                document.size(), work.count()));
  }
}

}  // namespace ringhold::sim
