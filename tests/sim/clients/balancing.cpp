// The scenario `balance`: a database and a {tag} fill one shard until it answers -OOM. A balance relieves it
// while a client writes and leaders fail, and the stores end as it has forecast.
#include <fmt/format.h>

#include <array>
#include <cmath>
#include <functional>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "tests/sim/clients/scenarios.h"

namespace ringhold::sim {

namespace {

class BalanceDrill {
 public:
  static constexpr std::uint64_t kRoom = 2 * limits::kMiB;
  explicit BalanceDrill(Site& site) : site_(site) {}

  void run() {
    for (const auto phase :
         {&BalanceDrill::add_documents, &BalanceDrill::add_large_units, &BalanceDrill::fill,
          &BalanceDrill::apply, &BalanceDrill::move_under_faults, &BalanceDrill::compare,
          &BalanceDrill::check_keys, &BalanceDrill::check_documents}) {
      if (site_.going()) (this->*phase)();
    }
  }

 private:
  static constexpr std::size_t kValueBytes = 1000;
  static constexpr std::int64_t kItems = 200;  // of a document

  ReplyValue ask(Talker::Command command) { return ask_at(site_, site_.front(), std::move(command)); }
  void expect_ok(const Talker::Command& command) {
    if (const ReplyValue reply = ask(command); reply.text != "OK") site_.fail(command[1] + ": " + reply.text);
  }

  std::vector<Words> for_each_document(const Words& command) const {
    std::vector<Words> commands(popped_.size(), command);
    for (std::size_t i = 0; i < commands.size(); ++i)
      commands[i].insert(commands[i].begin() + 1, fmt::format("document{}", i));
    return commands;
  }

  // They are so large that a move sends their edits, instead of sending them again.
  void add_documents() {
    const nlohmann::json items = std::vector<std::string>(kItems, std::string(32, 'x'));
    site_.insist(for_each_document({"JSON.SET", "$", items.dump()}));
  }

  // A full shard takes these edits, too.
  void pop_items(Visitors::Visitor& client) {
    ++pop_rounds_;
    client.ask(for_each_document({"JSON.ARRPOP"}), [this, &client](const Talker::Replies& replies) {
      for (std::size_t i = 0; i < replies.size(); ++i) popped_[i] += replies[i].is_error() ? 0 : 1;
      client.rest();
    });
  }

  void check_documents() {
    const auto lengths = site_.insist(for_each_document({"JSON.ARRLEN"}));
    for (std::size_t i = 0; i < lengths.size(); ++i) {
      if (const std::int64_t gone = kItems - lengths[i].integer; gone < popped_[i] || gone > pop_rounds_)
        site_.fail(fmt::format("document{} lacks {} items after {} acknowledged pops", i, gone, popped_[i]));
    }
  }

  void add_large_units() {
    const TopologyPtr topology = site_.cluster().proxies().front().program->topologies().front();
    for (int i = 0; i < 1000; ++i) {
      tag_ = fmt::format("{{{}}}", site_.rng().next());
      if (topology->owner_index(slot_of(tag_)) == topology->databases.at(0)) break;
    }
    const std::string percent(kRoom / 100, 'x');
    std::vector<Words> commands;
    commands.reserve(100);
    for (int i = 0; i < 20; ++i)
      commands.push_back({"SET", written_.emplace_back(tag_ + std::to_string(i)), percent});
    commands.push_back({"SELECT", "1"});
    for (auto i = site_.rng().between(40, 50); i > 0; --i)
      commands.push_back({"SET", std::to_string(i), percent});
    site_.insist(commands);
  }

  // Sends new keys. `then` gets the first error, or an empty text.
  void write(Visitors::Visitor& client, std::size_t count, std::size_t bytes,
             const std::function<void(const std::string&)>& then) {
    std::vector<Words> commands(count);
    for (Words& command : commands)
      command = {"SET", std::to_string(site_.rng().next()), std::string(bytes, 'v')};
    client.ask(commands, [this, commands, then](const Talker::Replies& replies) {
      for (std::size_t i = 0; i < replies.size(); ++i) {
        if (!replies[i].is_error()) written_.push_back(commands[i][1]);
      }
      then(first_error(replies));
    });
  }

  void fill() {
    bool is_full = false;
    Visitors visitors(site_);
    visitors.add([&](Visitors::Visitor& client) {
      write(client, 100, kValueBytes, [&](const std::string& error) {
        is_full = error.starts_with("OOM");
        if (!is_full) client.rest();
      });
    });
    if (!site_.world().run_until([&] { return is_full; }, std::chrono::seconds(20)))
      site_.fail("no shard gets full");
  }

  void apply() {
    site_.run_for_ms(1000, 1500);  // the proxy learns the level of a new shard's log from its pongs
    expect_ok({"CLUSTER", "PAUSE"});
    site_.settle();
    const std::string reply = ask({"CLUSTER", "BALANCE"}).text;
    balance_ = nlohmann::json::parse(reply, nullptr, false);
    if (!balance_.is_object() || balance_["changes"] != true) return site_.fail("no balance: " + reply);
    site_.note(reply);
    const auto file = balance_["file"].get<std::string>();
    expect_ok({"CLUSTER", "APPLY", file, balance_["epoch"].dump()});
    site_.adopt(parse_servers_file(file)->servers);
    site_.run_for_ms(200, 400);
    if (const ReplyValue again = ask({"CLUSTER", "BALANCE"}); !again.is_error())
      site_.fail("a balance while slots have to move: " + again.text);
  }

  void move_under_faults() {
    int writes_left = 100;  // too few to matter to the forecast
    Visitors visitors(site_);
    visitors.add([&](Visitors::Visitor& client) {
      if (--writes_left > 0) write(client, 2, 1, [&client](const std::string& /*error*/) { client.rest(); });
    });
    visitors.add([this](Visitors::Visitor& client) {
      if (pop_rounds_ < kItems / 4) pop_items(client);
    });
    expect_ok({"CLUSTER", "RESUME"});
    for (auto strikes = site_.rng().between(0, 3); strikes > 0; --strikes) {
      site_.run_for_ms(1, 300);
      site_.strike();
    }
    site_.run_for_ms(1500, 2000);
    site_.settle();
  }

  void compare() {
    for (const nlohmann::json& shard : balance_["shards"]) {
      const auto forecast = shard.at("bytes_after").get<double>();
      for (const SimServer& server : site_.cluster().servers()) {
        const auto bytes = static_cast<double>(server.program->replica().store->live_bytes());
        if (shard.at("name") == server.shard && std::abs(bytes - forecast) > 0.05 * kRoom)
          site_.fail(fmt::format("{} has {} bytes, but the forecast was {}", server.name, bytes, forecast));
      }
    }
  }

  void check_keys() {
    site_.insist({{"SET", tag_, "v"}, {"SELECT", "1"}, {"SET", "again", "v"}});
    Words exists = {"EXISTS"};
    exists.insert(exists.end(), written_.begin(), written_.end());
    if (site_.insist({exists}).front().integer != std::ssize(written_))
      site_.fail("an acknowledged key is missing");
  }

  Site& site_;
  std::string tag_;
  std::vector<std::string> written_;       // acknowledged keys of database 0
  std::array<std::int64_t, 16> popped_{};  // acknowledged pops, by document
  std::int64_t pop_rounds_ = 0;
  nlohmann::json balance_;
};

}  // namespace

RunResult run_balance_seed(const RunOptions& options) {
  Plan plan;
  plan.seed = options.seed;
  plan.replicas = options.seed % 2 == 0 ? 3 : 1;
  plan.spares = 0;
  plan.moves_slots = true;
  plan.snapshot_log_bytes = limits::kMiB;
  plan.entries_per_comparison = 64;
  plan.max_memory = BalanceDrill::kRoom;
  Site site(options, std::move(plan), /*skew_ms=*/0);
  BalanceDrill(site).run();
  return site.result();
}

}  // namespace ringhold::sim
