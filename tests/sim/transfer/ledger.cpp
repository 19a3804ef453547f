// A step takes effect once, however often it is sent: a transaction watches the counter, a script compares
// it, and a plain step only writes the counter's next byte. Before each step the writer reads what the last
// one has left, which also tells it what SPOP has picked.
#include "tests/sim/transfer/ledger.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace ringhold::sim {

namespace {

// No key of the model expires.
constexpr UnixMs kLedgerTime = 1;
// Within this time a slot cannot leave its shard and come back.
constexpr UnixMs kQuickStepMs = 20;

// ARGV: the steps so far, then each command behind the number of its words.
constexpr const char* kStepScript = R"(
if redis.call('STRLEN', KEYS[1]) ~= tonumber(ARGV[1]) then return false end
local at = 2
while at <= #ARGV do
  redis.call(unpack(ARGV, at + 1, at + ARGV[at]))
  at = at + ARGV[at] + 1
end
return 1)";

Words as_script(const Folio& folio, std::size_t number, const std::vector<Words>& commands) {
  const Words keys = folio.keys();
  Words words = {"EVAL", kStepScript, std::to_string(keys.size())};
  words.insert(words.end(), keys.begin(), keys.end());
  words.push_back(std::to_string(number - 1));
  for (const Words& command : commands) {
    words.push_back(std::to_string(command.size()));
    words.insert(words.end(), command.begin(), command.end());
  }
  return words;
}

}  // namespace

Ledger::Ledger(std::uint64_t seed, bool is_untagged)
    : rng_(seed, "ledger"),
      folios_(make_folios(rng_, is_untagged)),
      histories_(folios_.size()),
      rest_us_max_(rng_.between(60'000, 250'000) / (is_untagged ? 3 : 1)) {}

void Ledger::start(Site& site, Visitors& writers) {
  slots_move_ = site.plan().edit_interval_ms > 0;
  for (std::size_t index = 0; index < folios_.size(); ++index)
    writers.add([this, &site, index](Visitors::Visitor& writer) { write(site, index, writer); });
}

void Ledger::close(Site& site) {
  is_closing_ = true;
  const auto is_known = [this] {
    return std::none_of(histories_.begin(), histories_.end(),
                        [](const History& h) { return h.is_pending || h.steps.size() == 1; });
  };
  if (!site.world().run_until(is_known, std::chrono::seconds(20)))
    site.fail("a writer does not get on, long after the last fault");
}

void Ledger::write(Site& site, std::size_t index, Visitors::Visitor& writer) {
  const Folio& folio = folios_[index];
  const Words count = {"STRLEN", folio.counter()};
  const auto then = [this, &site, index, &writer](const Talker::Replies& replies) {
    if (!first_error(replies).empty() || replies[3].integer != replies[5].integer) return writer.give_up();
    History& history = histories_[index];
    const auto found = static_cast<std::size_t>(replies[3].integer);
    if (history.is_pending && found + 1 == history.steps.size()) confirm_step(index, replies[4], site.now());
    if (found + (history.is_pending ? 2 : 1) != history.steps.size())
      return site.fail(fmt::format("{} has had {} steps, of {} that were sent", folios_[index].tag, found,
                                   history.steps.size() - 1));
    if (!history.is_pending && (!is_closing_ || found == 0)) add_step(site, index);
    if (history.is_pending) send_step(site, index, writer);
  };
  writer.ask({{"UNWATCH"},
              folio.select(),
              {"WATCH", folio.counter()},
              count,
              {"SMEMBERS", folio.key("pool")},
              count},
             then);
}

void Ledger::add_step(Site& site, std::size_t index) {
  const Folio& folio = folios_[index];
  History& history = histories_[index];
  const std::size_t number = history.steps.size();
  Step step{.form = rng_.one_in(6) ? Form::kScript : Form::kTransaction,
            .commands = folio.draw_step(rng_, number, site.now()),
            .sent = site.now(),
            .shard = folio.tag.starts_with('{') ? site.holder_of(folio.slot()) : ""};
  if (rng_.one_in(4)) step.commands.push_back({"SPOP", folio.key("pool")});
  if (number > 1 && rng_.one_in(4)) {
    step.form = Form::kPlain;
    step.commands = {{"SETRANGE", folio.counter(), std::to_string(number - 1), "y"}};
  }
  history.steps.push_back(std::move(step));
  history.is_pending = true;
}

void Ledger::send_step(Site& site, std::size_t index, Visitors::Visitor& writer) {
  const std::vector<Step>& steps = histories_[index].steps;
  std::vector<Words> commands = steps.back().commands;
  if (steps.back().form == Form::kScript) commands = {as_script(folios_[index], steps.size() - 1, commands)};
  if (steps.back().form == Form::kTransaction) {
    commands.insert(commands.begin(), {"MULTI"});
    commands.push_back({"EXEC"});
  }
  writer.ask(commands, [this, &site, index, &writer](const Talker::Replies& replies) {
    if (!first_error(replies).empty() || replies.back().is_null()) return writer.give_up();
    Step& step = histories_[index].steps.back();
    step.acknowledged = site.now();
    if (step.shard != site.holder_of(folios_[index].slot())) step.shard.clear();
    writer.rest(200, rest_us_max_);
  });
}

void Ledger::confirm_step(std::size_t index, const ReplyValue& pool, UnixMs now) {
  const Folio& folio = folios_[index];
  Step& step = histories_[index].steps.back();
  histories_[index].is_pending = false;
  if (step.acknowledged - step.sent > kQuickStepMs) step.shard.clear();
  step.acknowledged = std::min(step.acknowledged, now);
  const auto execute = [&](const Words& words) {
    model_.execute(words, folio.database, {.now = kLedgerTime});
  };
  for (const Words& command : step.commands) execute(command);
  if (step.commands.back().front() == "SPOP") {
    execute({"DEL", folio.key("pool")});
    for (const ReplyValue& member : pool.elements) execute({"SADD", folio.key("pool"), member.text});
  }
  for (const std::string& name : folio.keys()) {
    const KeyContent content = model_.content_of({folio.database, name}, kLedgerTime);
    if (content.hash != 0) step.after[{folio.database, name}] = content;
  }
  step.after = lasting(std::move(step.after), now);
}

std::string Ledger::judge(KeyContents keys, const CutBounds& bounds, DatabaseSet databases) const {
  if (slots_move_) keys = with_drawn_deadlines(std::move(keys));
  std::vector<std::size_t> counts(folios_.size());
  for (std::size_t index = 0; index < folios_.size(); ++index) {
    const Folio& folio = folios_[index];
    if (!databases.has(folio.database)) continue;
    KeyContents own;
    for (const std::string& name : folio.keys()) own.insert(keys.extract({folio.database, name}));
    const std::vector<Step>& steps = histories_[index].steps;
    const auto last =
        std::find_if(steps.begin(), steps.end(), [&own](const Step& s) { return s.after == own; });
    if (last == steps.end()) return fmt::format("the keys of {} have never been as they are", folio.tag);
    counts[index] = static_cast<std::size_t>(last - steps.begin());
    if (last->sent > bounds.lacks_after)
      return fmt::format("{} has step {}, which was sent {} ms too late for it", folio.tag, counts[index],
                         last->sent - bounds.lacks_after);
    if (last + 1 != steps.end() && last[1].acknowledged < bounds.has_before)
      return fmt::format("{} lacks step {}, which was acknowledged at {}", folio.tag, counts[index] + 1,
                         last[1].acknowledged);
  }
  if (!keys.empty()) return fmt::format("nobody has written the key {}", keys.begin()->first.name);
  return bounds.keeps_shard_order ? judge_order(counts, databases) : std::string();
}

std::string Ledger::judge_order(const std::vector<std::size_t>& counts, DatabaseSet databases) const {
  std::map<std::string, std::pair<UnixMs, std::string>> newest;  // by shard: the last step in the cut
  for (std::size_t index = 0; index < folios_.size(); ++index) {
    for (std::size_t number = 1; number <= counts[index]; ++number) {
      const Step& step = histories_[index].steps[number];
      newest[step.shard] = std::max(newest[step.shard], {step.sent, folios_[index].tag});
    }
  }
  for (std::size_t index = 0; index < folios_.size(); ++index) {
    const std::vector<Step>& steps = histories_[index].steps;
    if (!databases.has(folios_[index].database) || counts[index] + 1 == steps.size()) continue;
    const Step& missing = steps[counts[index] + 1];
    if (!missing.shard.empty() && missing.acknowledged < newest[missing.shard].first)
      return fmt::format("{} lacks step {}, although {} has a later one of the same shard {}",
                         folios_[index].tag, counts[index] + 1, newest[missing.shard].second, missing.shard);
  }
  return {};
}

}  // namespace ringhold::sim
