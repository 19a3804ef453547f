// CommandDraw: makes a command from the syntax in its row of the command table, with any of its options.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/command/syntax.h"
#include "tests/sim/everything/call.h"
#include "tests/sim/everything/vocabulary.h"

namespace ringhold::sim {

// The groups of commands that have a type of value of their own: "list", "geo".
const std::vector<std::string_view>& key_types();

class CommandDraw {
 public:
  struct Wish {
    // The first has the keys; a command that can be split takes keys of all. They have one database.
    std::span<const KeyGroup> groups;
    std::string_view type;  // of the keys, for a command that takes any
    std::size_t words_max = 0;
    UnixMs now = 0;
  };

  CommandDraw(SimRng& rng, const VocabularyOptions& options) : rng_(rng), vocabulary_(rng, options) {}

  Call draw(const CommandRow& row, const Wish& wish);
  std::string key(const KeyGroup& group, std::string_view type);
  Vocabulary& vocabulary() { return vocabulary_; }

 private:
  Words attempt(const CommandRow& row);
  void add(const SyntaxNode& node);
  void add_once(const SyntaxNode& node);
  void add_repeated(const SyntaxNode& node);
  void add_value(const SyntaxNode& node);

  SimRng& rng_;
  Vocabulary vocabulary_;
  // Of the command that is being drawn.
  const CommandRow* row_ = nullptr;
  Wish wish_;
  Words words_;
  std::uint64_t option_percent_ = 0;
  std::optional<std::size_t> numkeys_at_;
  std::optional<std::size_t> keys_;  // how many there are, where as many weights or IDs follow
};

}  // namespace ringhold::sim
