// CallDraw: what the clients of one run send: commands alone and in series, in transactions and in scripts.
//
// Each seed has a taste of its own: a few types, a few favourite rows, and a weight for each form, which may
// be zero. Features meet more often that way than if all were equally likely (Groce et al., "Swarm Testing").
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "tests/sim/everything/call.h"
#include "tests/sim/everything/command_draw.h"

namespace ringhold::sim {

// How often something happens in one run, in percent: never, up to `usual_max`, or most of the time.
std::uint64_t draw_share(SimRng& rng, std::uint64_t usual_max);

class CallDraw {
 public:
  // What a client can do at the moment.
  struct Situation {
    std::span<const KeyGroup> groups;  // whose keys it may use
    std::string library;               // that it may use; empty: none
    bool is_exclusive = false;         // it may use all keys and libraries
    bool is_at_proxy = true;           // at a data server, commands on all keys may mean one shard
    bool has_resp3 = false;
    const KeyGroup* watched = nullptr;  // one of `groups`, in which it watches keys
    UnixMs now = 0;
  };

  struct Options {
    std::uint64_t seed = 0;
    std::uint64_t large_bytes = 0;  // see VocabularyOptions
    bool reads_layout_in_transactions = true;
    bool is_untagged = false;  // the keys of a group are in many slots
  };

  explicit CallDraw(const Options& options);
  bool is_untagged() const { return options_.is_untagged; }

  // To be sent in one write.
  std::vector<Call> pipeline(const Situation& situation);
  // One write, which a stamp can cover.
  Call write(const Situation& situation);
  // A command that waits for up to `timeout_ms`, and one that adds to the first of its keys.
  std::pair<Call, Call> wait_and_feed(const Situation& situation, std::int64_t timeout_ms);
  Call parting(const Situation& situation);

 private:
  using Rows = std::vector<const CommandRow*>;
  enum class Inside : std::uint8_t { kPipeline, kTransaction, kScript, kReadOnlyScript };

  void choose_rows();
  void add_step(std::vector<Call>& calls);
  void use_group(const KeyGroup& group);
  const CommandRow& row_for(Inside inside);
  bool suits(const CommandRow& row, Inside inside) const;
  Call command(const CommandRow& row, Inside inside, std::size_t words_max);
  Call command(const CommandRow& row);
  Call frame(CommandId id, Words arguments = {}) const;
  std::vector<Call> series(Inside inside, std::size_t words_max);
  std::vector<Call> repetitions(const Call& first, std::size_t words_max);
  Call transaction();
  Call script(std::size_t words_max);
  Call watch();
  Call library_command();
  Call chatter();
  std::size_t some_more(std::size_t room);

  Options options_;
  SimRng rng_;
  CommandDraw commands_;
  bool uses_lua_libraries_;
  std::vector<std::string_view> types_;
  Rows on_keys_;  // a row stands here as often as it is likely
  struct {
    std::uint64_t transaction, script, watch, library, chatter, split, repetition, undeclared;
  } percent_{};
  std::int64_t depth_max_ = 1;
  std::int64_t versions_ = 0;

  Situation situation_;
  std::vector<KeyGroup> groups_;  // of the present step: the first has the keys, and the others its database
  bool is_watching_ = false;
  KeyGroup watched_;
};

}  // namespace ringhold::sim
