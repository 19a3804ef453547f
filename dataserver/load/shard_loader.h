// ShardLoader: executes LOAD, and keeps clients out of the databases that its jobs have closed. A part of
// ShardState, so it depends only on the commands applied so far. README.md has the rules.
#pragma once

#include <string>
#include <string_view>

#include "cluster/topology/topology.h"
#include "common/command/command_table.h"
#include "dataserver/commands/handler.h"
#include "dataserver/load/deletion_witness.h"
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

  // The open jobs, and those that have ended and were the last in their databases.
  const LoadJobs& jobs() const { return jobs_; }
  LeftOutUsers left_out_users() const { return left_out_users_; }

  void set_witness(DeletionWitness* witness) { witness_ = witness; }
  // Null if there is none. Also below the level, since all releases must number an entry's flushes alike.
  DeletionWitness* witness() const { return store_.level() >= kLevelOfKeptDeletions ? witness_ : nullptr; }

  // For snapshots and backups. A state is read before its keys; false if the bytes are malformed.
  void write(WireWriter& out) const;
  bool read(WireReader& in);
  void clear();

 private:
  // These return an error, or nothing.
  std::string begin(const CommandContext& context, const ShardUnits& units);
  std::string begin_run(const LoadBegin& begin, LoadJob* earlier, const ShardUnits& units);
  std::string step(CommandContext& context, const ShardUnits& units);
  std::string end(const CommandContext& context);
  std::string ask_to_finish(const CommandContext& context);

  bool takes_several_jobs() const { return store_.level() >= kLevelOfSeveralJobs; }
  // These return null if there is none. The first is the job that a BEGIN takes over or replaces.
  LoadJob* predecessor_of(const LoadSpec& spec);
  LoadJob* job_of_run(std::string_view number);
  LoadJob* open_job_of(std::uint64_t token);
  std::string_view refusal_by(const LoadJob& job, const CommandRow& row, Database database) const;
  void mark_loaded(const LoadSpec& spec);
  void update_restrictions();

  Store& store_;
  DeletionWitness* witness_ = nullptr;
  LoadJobs jobs_;
  LeftOutUsers left_out_users_ = LeftOutUsers::kNone;
  bool restricts_ = false;
  SlotSet pinned_;
};

}  // namespace ringhold
