// AofReplay: executes an AofLog with Ringhold's own command handlers. The result is the data that Redis would
// have after loading the file.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/base/byte_buffer.h"
#include "common/command/command_table.h"
#include "dataserver/commands/function_libraries.h"
#include "dataserver/scripts/script_engine.h"
#include "transfer/base/json_flavour.h"
#include "transfer/files/aof_log.h"
#include "transfer/files/json_exactness.h"
#include "transfer/files/scratch_keys.h"

namespace ringhold::transfer {

// Counts the commands that got an error reply. Like Redis, the replay continues after them.
struct FailedCommands {
  std::uint64_t count = 0;
  std::string example;
};

class AofReplay final : public AofSink {
 public:
  // The replay fails as soon as its keys, excluding the largest key, take more than `bytes_max`. `flavour`
  // must outlive the AofReplay.
  AofReplay(UnixMs now, std::optional<std::uint64_t> bytes_max, const std::optional<JsonFlavour>& flavour);

  Result<void> take(const Record& record) override;
  Result<void> take_library(std::string_view code) override;
  Result<void> take_incompatible(SourceDatabase database, std::string_view key,
                                 const Incompatibility& cause) override;
  Result<void> take_command(SourceDatabase database, CommandWords words) override;
  void warn(std::string_view text) override { warnings_.add(text); }

  // True if the replay has failed because it exceeded `bytes_max`.
  bool is_too_large() const { return is_too_large_; }
  const FailedCommands& failed() const { return failed_commands_; }
  const std::set<std::string>& warnings() const { return warnings_.all(); }
  // Passes the function libraries and then the keys to `sink`. This may be called repeatedly.
  Result<void> yield(RecordSink& sink, const OnProgress& on_progress) const;

 private:
  struct Call {
    SourceDatabase database;
    CommandWords words;
    Store& store;  // The store in which `database` is selected.
  };

  Result<void> dispatch(const Call& call);
  Result<void> execute(const Call& call, const CommandRow& row);
  Result<void> execute_script(const Call& call, const CommandRow& row);
  void execute_json(const Call& call);
  // Returns false if the key may differ from the source's key afterwards.
  bool execute_translated(const Call& call);
  // Runs the command, and returns its error reply, or an empty string on success.
  std::string_view run_handler_of(const Call& call, const CommandRow& row);
  Result<void> swap_databases(const Call& call);
  Result<void> move_key(const Call& call);
  Result<void> copy_key(const Call& call);
  Result<void> restore_key(const Call& call);
  bool propagate_incompatibility(const Call& call);
  Result<void> count_failure(const Call& call, std::string_view reply);
  Result<void> check_size();

  UnixMs now_;
  const std::optional<JsonFlavour>& flavour_;
  std::optional<std::uint64_t> bytes_max_;
  std::uint64_t next_size_check_bytes_;
  bool is_too_large_ = false;
  ScratchKeys keys_;
  FunctionLibraries functions_;
  // The name and the cause of each library that does not fit.
  std::vector<std::pair<std::string, std::string>> incompatible_libraries_;
  ScriptEngine scripts_;
  std::uint64_t script_slices_ = 0;
  bool has_script_with_select_ = false;
  ByteBuffer reply_;
  std::vector<std::uint32_t> key_positions_;
  FailedCommands failed_commands_;
  KeyWarnings warnings_;
};

// Finds the positions of the keys in a command that an AofSink has received. A malformed command has no keys.
void find_command_keys(CommandWords words, std::vector<std::uint32_t>& positions);

}  // namespace ringhold::transfer
