// KeyCopies is the interface to the temporary store of a transaction across shards, which holds copies of
// keys from several shards. Commands on keys are executed through this interface, so that it can record the
// writes that each shard must apply.
#pragma once

#include <string_view>

#include "common/command/command_table.h"
#include "dataserver/commands/handler.h"

namespace ringhold {

class KeyCopies {
 public:
  virtual ~KeyCopies() = default;
  // Returns true if the key has been fetched from its shard, so that the temporary store knows its state.
  virtual bool has(std::string_view key) const = 0;
  // Returns true if the transaction has locked all keys of database 0, and fetches each one when it is needed.
  virtual bool has_all_keys() const = 0;
  // Executes a command other than a script, and writes one reply.
  virtual void run(const CommandRow& row, CommandContext& context) = 0;
  // Aborts the transaction without any effect, and makes `error` its reply. Only the first error is kept.
  virtual void fail(std::string_view error) = 0;
};

}  // namespace ringhold
