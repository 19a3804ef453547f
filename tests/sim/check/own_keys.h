// OwnKeys checks the replies that one connection gets about strings that nobody else writes.
//
// Such commands take effect in the order sent, so each reply follows from the commands before it. A read that
// sees a later write, a write that is lost, doubled or overtaken: each gives another reply. After a write
// with an unknown outcome a key has several possible values, until replies rule them out.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace ringhold::sim {

// What a command does with one key.
struct KeyAccess {
  enum class Kind : std::uint8_t { kGet, kLength, kExpire, kSet, kSwap, kAppend, kIncrement, kDelete };
  Kind kind = Kind::kGet;
  std::string key;
  std::string argument = {};
};

class OwnKeys {
 public:
  // A value or a reply: nullopt is nil, and numbers are decimal. All keys begin as nil.
  using Text = std::optional<std::string>;

  // Call one of these for each access, in the order sent; none for an access that was refused.
  // Returns what is wrong with the reply; empty if it fits.
  std::string answered(const KeyAccess& access, const Text& reply);
  // It has taken effect, and its reply says nothing about this key.
  void executed(const KeyAccess& access);
  // It has taken effect in its place, or never will.
  void in_doubt(const KeyAccess& access);

 private:
  // Empty: too many values are possible to follow them.
  using Values = std::set<Text>;

  Values& values_of(const std::string& key);

  std::map<std::string, Values> keys_;
};

}  // namespace ringhold::sim
