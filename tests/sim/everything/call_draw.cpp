#include "tests/sim/everything/call_draw.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <set>
#include <utility>

#include "common/base/limits.h"
#include "common/base/sha1.h"
#include "common/formats/dump_payload.h"
#include "tests/sim/everything/lua_texts.h"

namespace ringhold::sim {

namespace {

constexpr std::int64_t kRepetitionsMax = 200;
// The usual limit of words is out of reach; this stays below what Lua can unpack.
constexpr std::size_t kWordsWithinReach = 4000;

std::size_t words_of_a_command() {
  return std::min(limits::arguments_max, kWordsWithinReach);
}

std::vector<const CommandRow*> rows_of(Entrance entrance) {
  std::vector<const CommandRow*> rows;
  for (const CommandRow& row : command_rows()) {
    if (entrance_of(row) == entrance) rows.push_back(&row);
  }
  return rows;
}

template <Entrance kEntrance>
const CommandRow& any_row(SimRng& rng) {
  static const auto rows = rows_of(kEntrance);
  return *rng.pick(rows);
}

VocabularyOptions draw_vocabulary(std::uint64_t seed, std::uint64_t large_bytes) {
  SimRng rng(seed, "vocabulary");
  return {.members = rng.pick(std::array<std::uint64_t, 4>{8, 30, 200, 900}),
          .large_bytes = large_bytes,
          .long_percent = rng.pick(std::array<std::uint64_t, 3>{0, 3, 20}),
          .extreme_percent = large_bytes > 0 ? 20U : 0U};
}

}  // namespace

std::uint64_t draw_share(SimRng& rng, std::uint64_t usual_max) {
  if (rng.one_in(4)) return 0;
  return rng.one_in(6) ? 50 + rng.below(40) : rng.below(usual_max) + 1;
}

CallDraw::CallDraw(const Options& options)
    : options_(options),
      rng_(options.seed, "calls"),
      commands_(rng_, draw_vocabulary(options.seed, options.large_bytes)),
      uses_lua_libraries_(SimRng(options.seed, "Lua's libraries").one_in(5)) {
  percent_ = {.transaction = draw_share(rng_, 30),
              .script = draw_share(rng_, 30),
              .watch = draw_share(rng_, 15),
              .library = draw_share(rng_, 10),
              .chatter = rng_.below(10),
              .split = draw_share(rng_, 5),
              .repetition = rng_.below(3)};
  SimRng reach(options.seed, "undeclared keys");
  percent_.undeclared = reach.one_in(2) ? draw_share(reach, 30) : 0;
  depth_max_ = rng_.pick(std::array{2, 6, 16});
  for (std::int64_t i = rng_.between(1, 3); i > 0; --i) types_.push_back(rng_.pick(key_types()));
  if (options.large_bytes > 0) {
    types_ = {rng_.one_in(2) ? "string" : "bitmap", types_.front()};
    percent_.repetition = 20;
    percent_.split = 0;
  }
  choose_rows();
}

// Commands that add are likelier than others, so that values grow.
void CallDraw::choose_rows() {
  const auto is_chosen = [this](std::string_view type) {
    return std::find(types_.begin(), types_.end(), type) != types_.end();
  };
  for (const CommandRow* row : rows_of(Entrance::kOnKeys)) {
    const std::string_view type = group_name(row->group);
    const bool is_typed = std::find(key_types().begin(), key_types().end(), type) != key_types().end();
    if (is_typed ? !is_chosen(type) : rng_.one_in(2)) continue;
    const std::size_t weight = std::size_t{is_typed ? 2U : 1U} * (row->has(kDenyOom) ? 2U : 1U);
    on_keys_.insert(on_keys_.end(), rng_.one_in(12) ? 8 * weight : weight, row);
  }
}

std::vector<Call> CallDraw::pipeline(const Situation& situation) {
  situation_ = situation;
  is_watching_ = situation.watched != nullptr;
  if (is_watching_) watched_ = *situation.watched;
  std::vector<Call> calls;
  for (std::int64_t steps = rng_.between(1, depth_max_); steps > 0; --steps) add_step(calls);
  return calls;
}

void CallDraw::add_step(std::vector<Call>& calls) {
  use_group(rng_.pick(situation_.groups));
  if (situation_.is_exclusive && rng_.one_in(3)) {
    calls.push_back(command(any_row<Entrance::kFlush>(rng_)));
  } else if (rng_.percent(is_watching_ ? 40 : percent_.transaction)) {
    if (is_watching_) use_group(watched_);
    calls.push_back(rng_.one_in(30) ? frame(CommandId::kUnwatch) : transaction());
    is_watching_ = false;
  } else if (rng_.percent(percent_.script)) {
    calls.push_back(script(words_of_a_command()));
  } else if (!is_watching_ && rng_.percent(percent_.watch)) {
    calls.push_back(watch());
  } else if (!situation_.library.empty() && situation_.is_at_proxy && rng_.percent(percent_.library)) {
    calls.push_back(library_command());
  } else if (rng_.percent(percent_.chatter)) {
    calls.push_back(chatter());
  } else {
    calls.push_back(command(row_for(Inside::kPipeline)));
    if (calls.back().may_wait()) return;
    for (Call& call : repetitions(calls.back(), limits::arguments_max * 4)) calls.push_back(std::move(call));
  }
}

void CallDraw::use_group(const KeyGroup& group) {
  groups_ = {group};
  std::copy_if(situation_.groups.begin(), situation_.groups.end(), std::back_inserter(groups_),
               [&group](const KeyGroup& other) { return other.database == group.database; });
}

bool CallDraw::suits(const CommandRow& row, Inside inside) const {
  const bool is_in_script = inside == Inside::kScript || inside == Inside::kReadOnlyScript;
  if (is_in_script && row.has(kNoScript)) return false;
  if (inside == Inside::kReadOnlyScript && !row.is_read_only()) return false;
  // As in Redis, DBSIZE counts expired keys until they are removed, which each replica does in its own time.
  // Each replica also has its own microseconds, and its own times of the consumers' last attempts.
  const bool differs_by_replica = shows_layout(row) || row.id == CommandId::kDbsize ||
                                  row.rewrite == "DBSIZE" || row.id == CommandId::kTime ||
                                  row.id == CommandId::kXinfoStream;
  if (inside == Inside::kTransaction && differs_by_replica && !options_.reads_layout_in_transactions)
    return false;
  return row.routing != Routing::kScatter || situation_.is_at_proxy;
}

const CommandRow& CallDraw::row_for(Inside inside) {
  const bool must_split = inside == Inside::kPipeline && rng_.percent(percent_.split);
  for (;;) {
    const CommandRow& row =
        must_split || rng_.one_in(20) ? any_row<Entrance::kOnKeys>(rng_) : *rng_.pick(on_keys_);
    if (suits(row, inside) && (!must_split || row.routing == Routing::kSplit)) return row;
  }
}

Call CallDraw::command(const CommandRow& row) {
  return command(row, Inside::kPipeline, words_of_a_command());
}

Call CallDraw::command(const CommandRow& row, Inside inside, std::size_t words_max) {
  const auto groups = std::span(groups_).first(inside == Inside::kPipeline ? groups_.size() : 1);
  for (;;) {
    Call call = commands_.draw(row, {groups, rng_.pick(types_), words_max, situation_.now});
    call.is_exclusive = situation_.is_exclusive;

    // Scripts may not say BLOCK.
    if (inside == Inside::kPipeline || inside == Inside::kTransaction || !call.has_word("BLOCK")) return call;
  }
}

Call CallDraw::frame(CommandId id, Words arguments) const {
  const CommandRow& row = command_row(id);
  arguments.emplace(arguments.begin(), row.name);
  return {.row = &row, .words = std::move(arguments), .group = groups_.front()};
}

// Now and then a command is sent many times more, with one of its keys changed each time, or none.
std::vector<Call> CallDraw::repetitions(const Call& first, std::size_t words_max) {
  // Two times to live that are equal but for a moment cannot be compared by the oracle.
  if (!rng_.percent(percent_.repetition) || first.has_word("GT") || first.has_word("LT")) return {};
  std::vector<std::uint32_t> positions;
  if (!key_positions(*first.row, views_of(first.words), positions).ok()) return {};
  const std::size_t changed = positions.empty() || rng_.one_in(3) ? 0 : rng_.pick(positions);
  const std::size_t room = std::min(words_max, kWordsWithinReach) / (first.words.size() + 1);
  std::vector<Call> calls(std::min(room, static_cast<std::size_t>(rng_.between(2, kRepetitionsMax))), first);
  for (std::size_t i = 0; changed > 0 && i < calls.size(); ++i)
    calls[i].words[changed] += fmt::format("-{}", i);
  return calls;
}

// Each takes its words and one more.
std::vector<Call> CallDraw::series(Inside inside, std::size_t words_max) {
  constexpr std::size_t kRoomOfAnyCommand = 20;
  std::vector<Call> calls;
  for (std::int64_t left = rng_.between(1, 6); left > 0 && words_max > kRoomOfAnyCommand; --left) {
    const bool may_flush = situation_.is_exclusive && inside != Inside::kReadOnlyScript;
    std::vector<Call> more;
    if (inside == Inside::kTransaction && rng_.percent(percent_.script)) {
      calls.push_back(script(words_max - 1));
    } else if (may_flush && rng_.one_in(6)) {
      calls.push_back(command(command_row(CommandId::kFlushdb), inside, words_max - 1));
    } else if (inside != Inside::kReadOnlyScript && rng_.percent(percent_.chatter)) {
      calls.push_back(command(command_row(CommandId::kPublish), inside, words_max - 1));
    } else {
      calls.push_back(command(row_for(inside), inside, words_max - 1));
      more = repetitions(calls.back(), words_max - calls.back().words.size() - 1);
    }
    words_max -= (calls.back().words.size() + 1) * (more.size() + 1);
    std::move(more.begin(), more.end(), std::back_inserter(calls));
  }
  return calls;
}

Call CallDraw::transaction() {
  Call call = frame(rng_.one_in(30) ? CommandId::kDiscard : CommandId::kExec);
  call.inner = series(Inside::kTransaction, words_of_a_command() / (rng_.one_in(10) ? 1 : 4));
  // A few words may ask for far more than a server's memory.
  if (options_.large_bytes > 0 && rng_.one_in(8)) {
    constexpr std::size_t kWordsOfRead = 3;
    const Call read = command(command_row(CommandId::kGet), Inside::kTransaction, kWordsOfRead);
    call.inner.assign(rng_.below(words_of_a_command() / 4 / kWordsOfRead) + 1, read);
  }
  return call;
}

// Mostly none; else all that fit, or nearly.
std::size_t CallDraw::some_more(std::size_t room) {
  if (!rng_.one_in(20)) return 0;
  return rng_.one_in(2) ? rng_.below(room + 1) : room - std::min<std::size_t>(room, rng_.below(3));
}

Call CallDraw::script(std::size_t words_max) {
  constexpr std::size_t kWordsInFront = 5;
  const CommandRow* row = &any_row<Entrance::kScript>(rng_);
  const bool is_function = row->name.starts_with("fcall");
  if (is_function && situation_.library.empty()) row = &command_row(CommandId::kEval);
  Call call = frame(row->id);
  call.inner = series(row->is_read_only() ? Inside::kReadOnlyScript : Inside::kScript,
                      (words_max - kWordsInFront) / (options_.is_untagged ? 2 : 1));
  Words arguments = {std::to_string(rng_.one_in(30) ? kLitterBytesMax >> 2 * rng_.below(4) : 0)};
  for (const Call& inner : call.inner) {
    arguments.push_back(std::to_string(inner.words.size()));
    arguments.insert(arguments.end(), inner.words.begin(), inner.words.end());
  }
  if (row->name.starts_with("fcall")) {
    call.library = situation_.library;
    call.words.push_back(function_name(call.library, row->is_read_only()));
  } else if (row->name.starts_with("evalsha")) {
    call.words.push_back(sha1_hex(script_text(0)));
  } else {
    call.words.push_back(script_text(rng_.one_in(2) ? 0 : rng_.below(30), uses_lua_libraries_));
  }
  if (options_.is_untagged) {
    std::set<std::string> declared = {commands_.key(call.group, types_.front())};
    const bool declares_all = percent_.undeclared == 0 || !rng_.percent(percent_.undeclared);
    for (const Call& inner : call.inner) {
      if (declares_all && !inner.row->has(kPubSub))
        std::ranges::copy(inner.keys(), std::inserter(declared, declared.end()));
    }
    call.words.push_back(std::to_string(declared.size()));
    call.words.insert(call.words.end(), declared.begin(), declared.end());
    call.words.insert(call.words.end(), arguments.begin(), arguments.end());
    return call;
  }
  const std::size_t keys = 1 + some_more(words_max - arguments.size() - (kWordsInFront - 1));
  call.words.push_back(std::to_string(keys));
  call.words.insert(call.words.end(), keys, commands_.key(call.group, types_.front()));
  call.words.insert(call.words.end(), arguments.begin(), arguments.end());
  return call;
}

Call CallDraw::watch() {
  Words keys(static_cast<std::size_t>(rng_.between(1, 3)) + some_more(words_of_a_command() - 4));
  const bool are_distinct = rng_.one_in(2);
  for (std::size_t i = 0; i < keys.size(); ++i) {
    keys[i] = commands_.key(groups_.front(), rng_.pick(types_));
    if (are_distinct && i > 3) keys[i] += fmt::format("-{}", i);
  }
  is_watching_ = true;
  watched_ = groups_.front();
  return frame(CommandId::kWatch, std::move(keys));
}

// The syntax gives the options, and the library takes the place of the value.
Call CallDraw::library_command() {
  for (;;) {
    const bool loads = rng_.one_in(2);
    Call call = command(loads ? command_row(CommandId::kFunctionLoad) : any_row<Entrance::kLibrary>(rng_));
    const bool is_for_all = call.row->id == CommandId::kFunctionFlush || call.has_word("FLUSH");
    if (is_for_all && !situation_.is_exclusive) continue;
    call.library = situation_.library;
    call.version = ++versions_;
    const std::string code = library_code(call.library, call.version);
    if (call.row->id == CommandId::kFunctionLoad) call.words = {"function", "load", "REPLACE", code};
    if (call.row->id == CommandId::kFunctionLoad && rng_.one_in(4)) std::erase(call.words, "REPLACE");
    if (call.row->id == CommandId::kFunctionDelete) call.words[2] = call.library;
    if (call.row->id == CommandId::kFunctionRestore)
      call.words[2] = dumps::write_libraries(std::array<std::string_view, 1>{code});
    return call;
  }
}

Call CallDraw::chatter() {
  if (situation_.has_resp3 && rng_.one_in(5)) {
    Call call = command(any_row<Entrance::kSubscription>(rng_));
    call.words.resize(2, commands_.vocabulary().channel());
    return call;
  }
  if (rng_.one_in(5))
    return command(command_row(rng_.one_in(2) ? CommandId::kPublish : CommandId::kSpublish));
  Call call = command(any_row<Entrance::kChatter>(rng_));
  if (call.row->id == CommandId::kScriptLoad) call.words[2] = script_text(0);
  return call;
}

Call CallDraw::write(const Situation& situation) {
  situation_ = situation;
  for (;;) {
    use_group(rng_.pick(situation.groups));
    Call call = rng_.percent(percent_.transaction) ? transaction()
                : rng_.percent(percent_.script)    ? script(words_of_a_command())
                                                   : command(row_for(Inside::kPipeline));
    if (call.takes_stamp()) return call;
  }
}

std::pair<Call, Call> CallDraw::wait_and_feed(const Situation& situation, std::int64_t timeout_ms) {
  situation_ = situation;
  use_group(situation.groups.front());
  Call waiter;
  while (waiter.row == nullptr || !waiter.may_wait()) {
    const CommandRow& row = any_row<Entrance::kOnKeys>(rng_);
    if (row.has(kBlocking) || row.has(kMayBlock)) waiter = command(row);
  }
  const auto block = std::find(waiter.words.begin(), waiter.words.end(), "BLOCK");
  if (block != waiter.words.end()) {
    block[1] = std::to_string(timeout_ms);
  } else {
    (waiter.row->syntax.starts_with("timeout") ? waiter.words[1] : waiter.words.back()) =
        fmt::format("{}.{:03}", timeout_ms / 1000, timeout_ms % 1000);
  }
  for (;;) {
    const CommandRow& row = any_row<Entrance::kOnKeys>(rng_);
    const bool adds_to_one_key = row.has(kDenyOom) && row.keys.last == 1 && row.keys.numkeys_at == 0 &&
                                 row.syntax.find("...") != std::string_view::npos;
    if (row.group != waiter.row->group || !adds_to_one_key) continue;
    Call feed = command(row);
    feed.words[1] = waiter.keys().front();
    return {std::move(waiter), std::move(feed)};
  }
}

Call CallDraw::parting(const Situation& situation) {
  situation_ = situation;
  use_group(situation.groups.front());
  return command(any_row<Entrance::kParting>(rng_));
}

}  // namespace ringhold::sim
