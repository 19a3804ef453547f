// ScriptScopes remembers which scripts use keys of database 0 that they have not declared, and so have to lock all keys
// while the database is on several shards. It remembers no key. There is one object per Router.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <unordered_set>

#include "common/command/command_table.h"

namespace ringhold {

class ScriptScopes {
 public:
  // Returns a number for the scripts that the command runs, or 0 if it runs none. Several scripts in a transaction
  // count as one, since an error does not say which of them has failed.
  static std::uint64_t id_of(const CommandRow& row, std::span<const std::string_view> args);

  bool needs_all_keys(std::uint64_t id) const { return needing_all_keys_.contains(id); }
  // Returns true if a call of the script has ended without needing all keys.
  bool has_finished(std::uint64_t id) const { return finished_.contains(id); }
  void record_need_of_all_keys(std::uint64_t id) { add(needing_all_keys_, id); }
  void record_finished(std::uint64_t id) { add(finished_, id); }

 private:
  static void add(std::unordered_set<std::uint64_t>& ids, std::uint64_t id);

  std::unordered_set<std::uint64_t> needing_all_keys_;
  std::unordered_set<std::uint64_t> finished_;
};

}  // namespace ringhold
