// golden-upstream: runs the golden scripts of tests/golden/upstream. See README.md.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cluster/upstream/client_pipeline.h"
#include "cluster/upstream/router.h"
#include "common/base/slot.h"
#include "common/base/text.h"
#include "tests/golden/golden_main.h"
#include "tests/golden/upstream_shard.h"

namespace ringhold::golden {
namespace {

using Words = std::vector<std::string_view>;
// The time that passes after each line: enough to reconnect and to retry.
constexpr std::chrono::milliseconds kLineTime{100};

Words words_in(std::string_view line) {
  Words words = split_at(line, ' ');
  std::erase(words, std::string_view());
  return words;
}

// One client, its router, and the shards a and b.
class UpstreamScript final : public CaseRunner, private ReplySink {
 public:
  std::vector<std::string> run(const std::vector<std::string>& commands) override {
    for (const std::string& line : commands) {
      if (!run_line(line, words_in(line))) out_.lines.push_back("not understood: " + line);
      sim_.run_for(kLineTime);
    }
    return std::exchange(out_.lines, {});
  }

 private:
  bool run_line(std::string_view line, const Words& words) {
    if (router_ == nullptr) return words[0] == "shards" && words.size() > 1 && start(words);
    if (words[0] == "wait" && words.size() > 1) return wait(words);
    bool is_known = false;
    sim_.run_on(proxy_, [&] { is_known = run_at_client(line, words) || change_topology(words); });
    if (!is_known && words.size() > 1 && shards_.contains(words[1][0]))
      sim_.run_on(servers_, [&] { is_known = run_at_shard(shards_.at(words[1][0]), line, words); });
    return is_known;
  }

  bool start(const Words& words) {
    next_.cluster.bytes[0] = 1;
    next_.version = {1, Epoch{1}};
    next_.shards = {{std::string("a"), {}, 1, {Address{"10.0.1.1", 9501}}},
                    {std::string("b"), {}, 1, {Address{"10.0.1.1", 9502}}}};
    next_.authority = std::string("a");
    next_.slots[slot_of("far").value] = 1;
    const auto level = static_cast<ReleaseLevel>(parse_uint64(words.back()).value_or(kOwnLevel));
    sim_.run_on(servers_, [&] {
      for (const Shard& shard : next_.shards) {
        shards_.try_emplace(shard.name[0], servers_, shard, words[1] == "durable" ? 1U : 0U, level, out_)
            .first->second.start();
      }
    });
    sim_.run_on(proxy_, [&] {
      if (words.back() != "unknown") topology_.offer(std::make_shared<const Topology>(next_));
      router_ = std::make_unique<Router>(proxy_.world(), RouterOptions(), topology_);
      client_ = std::make_unique<ClientPipeline>(*router_, 1);
      client_->set_short(words.back() == "short");
    });
    return true;
  }

  bool wait(const Words& words) {
    const auto time = parse_duration(words[1]);
    if (!time) return false;
    for (auto left = *time; left > kLineTime; left -= kLineTime) {
      if (words.back() == "busy") sim_.run_on(servers_, [this] { shards_.at('a').send(BusyMessage{}); });
      sim_.run_for(kLineTime);
    }
    return true;
  }

  bool run_at_client(std::string_view line, const Words& words) {
    const std::uint64_t number = parse_uint64(words.back()).value_or(0);
    if (words[0] == ">")
      return std::ranges::all_of(split_at(line.substr(1), ';'),
                                 [this](auto one) { return submit(words_in(one)); });
    if (words[0] == "stamp") {
      stamp_ = {7, number, number, proxy_.wall_ms() + 10'000, StampSharing::kSame};
    } else if (words[0] == "timeout") {
      client_->end_wait(number);
    } else if (words[0] == "forbid") {
      client_->recheck_rights([](const UpstreamRequest& /*request*/) { return "NOPERM not any more"; });
    } else if (words[0] == "reconnect") {
      client_ = std::make_unique<ClientPipeline>(*router_, 2);
      client_->set_short(false);
    } else if (words[0] == "counters") {
      const RouterFigures all = router_->report().totals;
      out_.lines.push_back(fmt::format("{} requests, {} retries, {} expired, {} uncertain", all.requests,
                                       all.retries, all.expired, all.uncertain));
    } else {
      return false;
    }
    return true;
  }

  bool submit(const Words& args) {
    const CommandRow* row = args.empty() ? nullptr : find_command_row(args);
    if (row == nullptr) return false;
    client_->submit({.row = *row, .args = args, .stamp = std::exchange(stamp_, {}), .may_join_run = true},
                    *this, ++submitted_);
    return true;
  }

  bool change_topology(const Words& words) {
    if (words[0] == "move" && words.size() == 3) {
      next_.slots[slot_of(words[1]).value] = words[2] == "b" && next_.shards.size() > 1 ? 1 : 0;
    } else if (words == Words{"remove", "b"}) {
      std::ranges::fill(next_.slots, 0);
      next_.shards.resize(1);
    } else {
      return false;
    }
    ++next_.version.epoch.value;
    topology_.offer(std::make_shared<const Topology>(next_));
    router_->on_topology_changed();
    return true;
  }

  static bool run_at_shard(ScriptedShard& shard, std::string_view line, const Words& words) {
    // In the order of ReplyStatus.
    const Words statuses = {"reply", "not-owner", "too-late", "not-leader", "waits", "chain-broken"};
    if (const auto found = std::ranges::find(statuses, words[0]); found != statuses.end()) {
      const auto status = static_cast<ReplyStatus>(found - statuses.begin());
      const std::string reply = words.size() > 2 ? std::string(words[2].begin(), line.end()) : "+OK";
      for (const std::string_view name : split_at(words[1], ','))
        shard.answer(parse_uint64(name.substr(1)).value_or(0), status,
                     status == ReplyStatus::kDone ? reply + "\r\n" : "");
    } else if (words[0] == "break") {
      shard.break_link();
    } else if (words[0] == "goodbye") {
      shard.send(GoodbyeMessage{});
    } else if (words[0] == "stop") {
      shard.stop();
    } else if (words[0] == "start") {
      shard.start();
    } else if (words[0] == "elect") {
      shard.begin_term();
    } else {
      return false;
    }
    return true;
  }

  void print_reply(std::uint64_t tag, std::string_view reply) {
    out_.lines.push_back(fmt::format("reply {}: {}", tag, reply.substr(0, reply.find('\r'))));
  }
  void on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view /*arguments*/) override {
    print_reply(tag, reply.bytes);
  }
  void on_run_replies(const UpstreamRequest& request, std::size_t first,
                      std::span<const std::string_view> replies) override {
    for (const std::string_view reply : replies) print_reply(request.run.commands()[first++].tag, reply);
  }
  void on_waiting(std::uint64_t tag) override { out_.lines.push_back(fmt::format("command {} blocks", tag)); }

  sim::SimWorld sim_{1};
  sim::SimLoop& servers_ =
      sim_.add_process({.name = "s", .host = "10.0.1.1", .role = Role::kNode}).add_loop("main");
  sim::SimLoop& proxy_ =
      sim_.add_process({.name = "p", .host = "10.0.2.1", .role = Role::kNode}).add_loop("main");
  Transcript out_;
  std::map<char, ScriptedShard> shards_;
  Topology next_;
  TopologyHolder topology_;
  std::unique_ptr<Router> router_;
  std::unique_ptr<ClientPipeline> client_;
  Stamp stamp_;  // for the next command
  std::uint64_t submitted_ = 0;
};

}  // namespace
}  // namespace ringhold::golden

int main(int argc, char** argv) {
  using namespace ringhold::golden;
  const Program program{.name = "golden-upstream",
                        .folder = "tests/golden/upstream",
                        .runs_all_blocks = true,
                        .make_runner = [] { return std::make_unique<UpstreamScript>(); }};
  return run_golden(program, {argv, static_cast<std::size_t>(argc)});
}
