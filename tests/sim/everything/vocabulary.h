// Vocabulary: draws the values that a command's syntax names: a `member`, a `count`, `seconds`.
//
// Times are drawn so that the oracle, which knows the shards' clocks only roughly, can tell the result: they
// are long past, a moment away, or days away and far from each other.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/ids.h"
#include "common/command/command_table.h"
#include "tests/sim/world/random.h"

namespace ringhold::sim {

struct VocabularyOptions {
  std::uint64_t members = 20;         // so many different ones
  std::uint64_t large_bytes = 0;      // some offsets make a string of about this size
  std::uint64_t long_percent = 5;     // of members and values: too long for a packed encoding
  std::uint64_t extreme_percent = 0;  // of counts and distances: more than any server has room for
};

class Vocabulary {
 public:
  // Where in which command a word stands.
  struct Spot {
    const CommandRow& row;
    std::string_view name;      // in the syntax
    std::string_view previous;  // the word before it
    std::string_view prefix;    // of the keys
    std::string_view type;      // the group of commands that the keys are meant for
  };

  Vocabulary(SimRng& rng, const VocabularyOptions& options) : rng_(rng), options_(options) {}

  // Call it before the words of each command.
  void begin_command(const CommandRow& row, UnixMs now);
  std::string draw(const Spot& spot);
  std::string channel();
  // Whether the command has got a date that is a moment away.
  bool has_near_date() const { return has_near_date_; }

 private:
  enum class Range : std::uint8_t { kRank, kScore, kLex, kId };

  bool is_extreme() { return options_.extreme_percent > 0 && rng_.percent(options_.extreme_percent); }
  std::string json_word(const Spot& spot);
  std::string document();
  std::string member();
  std::string value();
  std::string count();
  std::string score();
  std::string bound(bool is_upper);
  std::string stream_id();
  std::string offset(const Spot& spot);
  std::string pattern(const Spot& spot);
  std::string payload(std::string_view type);
  std::string time(const Spot& spot);
  std::int64_t time_to_live_ms();

  SimRng& rng_;
  VocabularyOptions options_;
  UnixMs now_ = 0;
  Range range_ = Range::kRank;
  bool has_integers_ = false;  // as members
  bool has_near_date_ = false;
  bool claims_ = false;     // the command has said CLAIM
  bool sets_root_ = false;  // its last path was the root
  std::uint64_t far_times_ = 0;
};

}  // namespace ringhold::sim
