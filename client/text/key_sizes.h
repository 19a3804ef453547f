// The results of `ringhold --bigkeys` and --memkeys: the totals and the largest keys of each type.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "client/text/output.h"
#include "client/text/top_keys.h"

namespace ringhold::client {

struct SizedKey {
  std::string key;
  std::uint64_t size = 0;
};

struct TypeSizes {
  std::uint64_t keys = 0;
  std::uint64_t length = 0;  // The total length of all keys of the type.
  std::uint64_t bytes = 0;
  SizedKey longest;  // The key with the greatest length.
  SizedKey largest;  // The key that uses the most memory.

  void add(const std::string& key, std::uint64_t length, std::uint64_t bytes);
};

// The map's keys are the type names that TYPE returns.
using KeySizes = std::map<std::string, TypeSizes>;

// Returns the command that gives the length of a value of that type, or an empty string if there is none.
std::string_view length_command(std::string_view type);

// Returns two tables, one by length and one by memory. The length is in bytes for a string, and in items for
// other types.
std::string render_key_sizes(const KeySizes& sizes, Style style);
// Returns one JSON document on one line. `complete` is true if all keys were examined.
std::string render_key_sizes_json(const KeySizes& sizes, bool complete);

// Returns the output of --memkeys: the `largest` keys, whose scores are bytes, and the memory of each type.
// CSV output has only the keys.
std::string render_key_memory(const KeySizes& sizes, const TopKeys& largest, bool complete,
                              OutputStyle output);

}  // namespace ringhold::client
