// ShardLoader executes the LOAD commands, and keeps clients out of the databases that its jobs have closed.
// It is part of the ShardState, so its behaviour depends only on the commands applied so far. README.md
// describes the rules.
#pragma once

#include <string>
#include <string_view>

#include "cluster/topology/topology.h"
#include "common/base/old_levels.h"
#include "common/command/command_table.h"
#include "dataserver/commands/handler.h"
#include "dataserver/load/deletion_witness.h"
#include "dataserver/load/load_job.h"

namespace ringhold {

// Describes which slots and unsharded databases (together called "units") a shard has, according to its own
// state.
struct ShardUnits {
  // The shard's topology, or null if it has none yet.
  const Topology* topology = nullptr;
  // The slots and unsharded databases that the shard serves.
  SlotSet served;
  SlotSet unsettled;  // The slots and databases that are being handed over to another shard, or are arriving.
};

class ShardLoader {
 public:
  explicit ShardLoader(Store& store) : store_(store) {}

  // Executes a subcommand of LOAD, the internal command of restores and imports. Precondition: `row` is such
  // a subcommand.
  void execute(const CommandRow& row, CommandContext& context, const ShardUnits& units);

  // Returns true if a job may cause commands to be refused. If this is false, refusal() need not be called.
  bool restricts() const { return restricts_commands_; }
  // Returns the error with which a client's command must be refused, or an empty string if the command may be
  // executed. Precondition: restricts() is true.
  std::string_view refusal(const CommandRow& row, Database database) const;
  // Called when the database's tenant has been deleted. A job that loads the database fails, and does not
  // touch the database again.
  void give_up(Database database);
  // Returns the slots and unsharded databases that must not migrate, because a job is loading them.
  const SlotSet& pinned() const { return pinned_units_; }

  // Returns the shard's restores and imports. A finished job stays in the list until a later job loads one of
  // its databases.
  const LoadJobs& jobs() const { return jobs_; }
  LeftOutUsers left_out_users() const { return left_out_users_; }

  void set_witness(DeletionWitness* witness) { witness_ = witness; }
  // Returns the object to notify before keys are deleted, or null if there is none. Also returns null below
  // kLevelOfKeptDeletions, because all releases must number the flushes of a log entry in the same way.
  DeletionWitness* witness() const { return store_.level() >= kLevelOfKeptDeletions ? witness_ : nullptr; }

  // These functions save and restore the jobs in snapshots and backups. read() is called before the keys are
  // read, and returns false if the bytes are malformed.
  void write(WireWriter& out) const;
  bool read(WireReader& in);
  void clear();

 private:
  // Each of these functions returns an error message, or an empty string on success.
  std::string begin(const CommandContext& context, const ShardUnits& units);
  // Adds the record of a new try at a job. `earlier` is the job's previous try, or null.
  std::string begin_run(const LoadBegin& begin, LoadJob* earlier, const ShardUnits& units);
  // Applies one batch of a restore or import.
  std::string step(CommandContext& context, const ShardUnits& units);
  std::string end(const CommandContext& context);
  std::string ask_to_finish(const CommandContext& context);

  bool takes_several_jobs() const { return store_.level() >= kLevelOfSeveralJobs; }
  // Each of these functions returns null if there is no such job. job_replaced_by() returns the job that a
  // BEGIN would take over or replace.
  LoadJob* job_replaced_by(const LoadSpec& spec);
  LoadJob* job_with_run_id(std::string_view number);
  LoadJob* open_job_with_token(std::uint64_t token);
  std::string_view refusal_by_job(const LoadJob& job, const CommandRow& row, Database database) const;
  // Records for undo-flush which databases contain keys after the job has finished.
  void mark_loaded(const LoadSpec& spec);
  // Recomputes which databases are closed to clients and which slots must not migrate, after the jobs have
  // changed.
  void update_restrictions();

  Store& store_;
  // The object to notify before keys are deleted, or null.
  DeletionWitness* witness_ = nullptr;
  LoadJobs jobs_;
  LeftOutUsers left_out_users_ = LeftOutUsers::kNone;
  bool restricts_commands_ = false;
  // The slots and unsharded databases that must not migrate, because a job is loading them.
  SlotSet pinned_units_;
};

}  // namespace ringhold
