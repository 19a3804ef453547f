// What the tests of the command table share: commands drawn from each row's syntax, and a store that runs
// them alone or in an envelope. A new row is covered without a change here.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "common/command/effects.h"
#include "common/command/envelopes.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/command_writes.h"
#include "dataserver/scripts/script_engine.h"
#include "dataserver/store/store.h"
#include "tests/sim/everything/command_draw.h"
#include "tests/sim/world/memory_caps.h"

namespace ringhold::table_walk {

using sim::views_of;
using sim::Words;

// A sanitizer takes twenty times as long for each command.
#ifdef __SANITIZE_ADDRESS__
inline constexpr int kFewerDraws = 4;
#else
inline constexpr int kFewerDraws = 1;
#endif

inline constexpr UnixMs kNow = 1'700'000'000'000;
inline constexpr std::string_view kKeyPrefix = "{t}";
inline constexpr std::size_t kLuaBytesMax = 256 * limits::kKiB;

// Short forms are rewritten before anything asks for their effects.
inline std::vector<const CommandRow*> rows_on_keys() {
  std::vector<const CommandRow*> rows;
  for (const CommandRow& row : command_rows()) {
    if (sim::entrance_of(row) == sim::Entrance::kOnKeys && !row.is_short_form()) rows.push_back(&row);
  }
  return rows;
}

inline Words draw(sim::CommandDraw& commands, sim::SimRng& rng, const CommandRow& row,
                  std::size_t words_max) {
  const sim::KeyGroup group{{}, std::string(kKeyPrefix)};
  return commands.draw(row, {{&group, 1}, rng.pick(sim::key_types()), words_max, kNow}).words;
}

// The words that add one element to a key of each type.
inline Words addition(std::string_view type, const std::string& key, int number, const std::string& element) {
  const std::string count = std::to_string(number + 1);
  if (type == "list") return {"rpush", key, element};
  if (type == "set") return {"sadd", key, element};
  if (type == "hash") return {"hset", key, "m" + std::to_string(number), element};
  if (type == "sorted-set") return {"zadd", key, std::to_string(number % 20), element};
  if (type == "geo") return {"geoadd", key, fmt::format("13.{:05}", number), "13.5", element};
  if (type == "stream") return {"xadd", key, count + "-0", "m0", element};
  if (type == "hyperloglog") return {"pfadd", key, element};
  // GET has no bound below limits::kLargeBytesMin, where the real one is always higher.
  return {"append", key, element + element + element + std::string(120, '.')};
}

inline const CommandRow& row_of(const Words& words) {
  return *find_command_row(views_of(words));
}

inline Effects effects_of(const Words& words) {
  return ringhold::effects_of(row_of(words), views_of(words));
}

inline std::string text_of(const Words& words) {
  return sim::Call{.row = &row_of(words), .words = words}.text();
}

enum class Wrapping : std::uint8_t { kNone, kTransaction, kScript, kScriptWrites, kWakeup };
inline constexpr Wrapping kWrappings[] = {Wrapping::kNone, Wrapping::kTransaction, Wrapping::kScript,
                                          Wrapping::kScriptWrites, Wrapping::kWakeup};

// Empty if the command never stands in that envelope.
inline Words wrapped(const Words& words, Wrapping wrapping) {
  const auto behind = [&words](CommandId id, Words front) {
    front.emplace(front.begin(), command_row(id).name);
    front.insert(front.end(), words.begin(), words.end());
    return front;
  };
  const CommandRow& row = row_of(words);
  const std::string key(kKeyPrefix);
  switch (wrapping) {
    case Wrapping::kNone:
      return words;
    case Wrapping::kTransaction:
      return behind(CommandId::kTransactFree, {"1", key, "0", std::to_string(words.size())});
    case Wrapping::kScript:
      return behind(CommandId::kCallScript, {key, "eval", "return redis.pcall(unpack(ARGV))", "0"});
    case Wrapping::kScriptWrites: {
      if (effects_of(words).only_reads) return {};
      CommandWrites writes(1);
      writes.add(views_of(words));
      return {std::string(command_row(CommandId::kScriptWrites).name), key, "+OK\r\n",
              std::string(writes.bytes())};
    }
    case Wrapping::kWakeup:
      return row.has(kBlocking) ? behind(CommandId::kTakeTurn, {key}) : Words{};
  }
  return {};
}

class Shard {
 public:
  Shard() {
    store.select(Database{1});  // makes the tables of whole databases
    store.select({});
  }

  std::string run(const Words& words, const CostBounds& bounds = {}) {
    ByteBuffer out;
    run(views_of(words), bounds, out);
    return std::string(out.view());
  }
  void run(std::span<const std::string_view> args, const CostBounds& bounds, ByteBuffer& out) {
    ReplyWriter reply(out, RespVersion::k2);
    CommandContext context{.args = args,
                           .reply = reply,
                           .store = store,
                           .now = kNow,
                           .seed = std::uint64_t{1},
                           .scripts = &scripts_,
                           .bounds = bounds};
    run_handler(*find_command_row(args), context);
  }
  void free_deleted() {
    while (store.free_slice(limits::free_slice_entries)) {
    }
  }

  Store store{{.value_bytes_max = limits::kStringBytesMax, .memory_limits = &sim::memory_caps}};

 private:
  ScriptEngine scripts_{{.is_full = [] { return false; },
                         .on_slice_end = [] {},
                         .now = [] { return kNow; },
                         .is_slice_over = [] { return false; },
                         .memory_bytes_max = kLuaBytesMax}};
};

// Keeps the first example of each kind of fault in each row, so that a failure stays readable.
class Faults {
 public:
  void expect(bool holds, const Words& words, std::string_view kind, const std::string& detail = {}) {
    if (!holds)
      first_.try_emplace(fmt::format("{} {}", row_of(words).name, kind), text_of(words) + " " + detail);
  }
  std::string text() const {
    std::string all;
    for (const auto& [kind, example] : first_) all += fmt::format("\n{}: {}", kind, example.substr(0, 400));
    return all;
  }

 private:
  std::map<std::string, std::string> first_;
};

}  // namespace ringhold::table_walk
