// ShardLoader: executes LOAD, and keeps clients out of the databases that it has closed. A part of
// ShardState, so it depends only on the commands applied so far. README.md has the rules.
#pragma once

#include <optional>
#include <string_view>

#include "cluster/topology/topology.h"
#include "common/command/command_table.h"
#include "dataserver/commands/handler.h"
#include "dataserver/load/load_job.h"

namespace ringhold {

// Where a shard's units are, by its own state.
struct ShardUnits {
  const Topology* topology = nullptr;  // null: there is none
  SlotSet served;
  SlotSet unsettled;  // fenced, or arriving
};

class ShardLoader {
 public:
  explicit ShardLoader(Store& store) : store_(store) {}

  // Precondition: the row is a subcommand of LOAD.
  void execute(const CommandRow& row, CommandContext& context, const ShardUnits& units);

  // Whether refusal() may have an error for some command.
  bool restricts() const { return restricts_; }
  // The error for a client's command; empty if it may be executed. Precondition: restricts().
  std::string_view refusal(const CommandRow& row, Database database) const;
  // The database's tenant was dropped: a job that loads it fails, and no longer touches it.
  void give_up(Database database);
  // The units that must not move.
  const SlotSet& pinned() const { return pinned_; }

  // The open job, or else the last one.
  const std::optional<LoadJob>& job() const { return job_; }
  // For a state that is read from a file, before its keys.
  void set_job(std::optional<LoadJob> job);

 private:
  // These return an error, or nothing.
  std::string begin(const CommandContext& context, const ShardUnits& units);
  std::string begin_run(const LoadBegin& begin, const ShardUnits& units);
  std::string step(CommandContext& context, const ShardUnits& units);
  std::string end(const CommandContext& context);
  std::string ask_to_finish(const CommandContext& context);
  bool is_run(std::string_view number) const;
  void update_restrictions();

  Store& store_;
  std::optional<LoadJob> job_;
  bool restricts_ = false;
  SlotSet pinned_;
};

}  // namespace ringhold
