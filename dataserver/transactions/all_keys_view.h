// AllKeysView shows all of database 0 to a transaction that has locked it. The keys that commands use are fetched
// into the store of copies. A read of all keys asks the shards, and corrects their answers by those copies, which
// the transaction may have changed.
//
// Owned by a CopyRun.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"
#include "common/command/command_table.h"
#include "dataserver/commands/handler.h"
#include "dataserver/store/store.h"
#include "dataserver/transactions/transaction_plan.h"

namespace ringhold {

class LockedShards;

class AllKeysView {
 public:
  // `copies` holds the keys that the plan copies. The references must outlive this object.
  AllKeysView(const TransactionPlan& plan, LockedShards& shards, Store& copies);

  // Fetches the keys that the command in `context` can reach, unless they are known. `keys` are the positions
  // of those that it names.
  Result<void> fetch_keys_of(const CommandRow& row, std::span<const std::uint32_t> keys,
                             CommandContext& context);
  // Answers DBSIZE, KEYS, SCAN or RANDOMKEY. Writes no reply if it fails.
  Result<void> read(const CommandRow& row, CommandContext& context);
  // From now on, no shard has a key.
  void on_flush() { is_flushed_ = true; }

 private:
  // The reply to KEYS or SCAN.
  struct Listing {
    std::vector<std::string> keys;
    std::uint64_t cursor = 0;
    std::string error;  // If this is set, it is the whole reply.
  };

  Result<void> fetch(std::span<const std::string> keys);
  // `key` is an element of `known_keys_` that has just been fetched.
  void record_if_copied(const std::string& key);
  Result<void> count_keys(CommandContext& context);
  Result<void> pick_key(CommandContext& context);
  // Executes KEYS or SCAN.
  Result<Listing> list_keys(CommandArguments args, CommandContext& context);
  static Listing listing_in(std::string_view reply);

  const TransactionPlan& plan_;
  LockedShards& shards_;
  Store& copies_;
  // The keys whose state is that of `copies_`, whether or not they exist.
  std::set<std::string, std::less<>> known_keys_;
  // The known keys that existed when they were fetched.
  std::set<std::string_view, std::less<>> copied_keys_;
  bool is_flushed_ = false;
};

}  // namespace ringhold
