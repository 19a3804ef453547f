// Counts how often the lines of MONITOR name each key of one database, in bounded memory.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "client/text/top_keys.h"
#include "common/base/glob.h"
#include "common/base/limits.h"

namespace ringhold::client {

class KeyUses {
 public:
  // The memory limit for the counters, which is enough for about 200,000 short names. At this limit, the less
  // used half of the keys is forgotten.
  static constexpr std::size_t kCountedBytesMax = 16 * limits::kMiB;

  KeyUses(std::uint32_t database, Glob pattern) : database_(database), pattern_(std::move(pattern)) {}

  // Counts the keys in a line such as `1767047400.123000 [0 127.0.0.1:5] "GET" "key"`. A line that cannot be
  // parsed is ignored.
  void add_line(std::string_view line);

  std::vector<ScoredKey> top(std::size_t size) const;
  std::uint64_t uses() const { return uses_; }  // Returns the total number of uses of all keys.
  std::uint64_t commands_in_other_databases() const { return commands_in_other_databases_; }
  // Returns false if the server dropped lines or keys were forgotten. The counts may then be too low.
  bool is_exact() const { return is_exact_; }

 private:
  void count(std::string_view key);
  void forget_less_used_half();

  std::uint32_t database_;
  Glob pattern_;
  std::unordered_map<std::string, std::int64_t> counts_;
  std::size_t counted_bytes_ = 0;
  std::uint64_t uses_ = 0;
  std::uint64_t commands_in_other_databases_ = 0;
  bool is_exact_ = true;
};

}  // namespace ringhold::client
