// LaggingWatches: lets a log below kLevelOfBounds replay its transactions as their leader executed them.
//
// WATCH answers with the number of commands so far, and EXEC brings that number into the log. A leader of
// such a release does not count a read-only script, but its log does. So the number in an EXEC may lag behind
// the count at which its WATCH stands in the log, and earlier writes would seem to have come after the WATCH.
//
// This finds the WATCH that an EXEC means, and corrects the number. The log does not say which scripts were
// read-only, only which may have been: those without a stamp and without writes. If all other writes have
// stamps, clients use proxies, and those scripts were. Otherwise nothing is corrected as long as each number
// of a term is that of an unused WATCH of the same key, so that a log without the fault replays unchanged.
// Nor is anything corrected for a WATCH from before the snapshot, or from another term.
//
// A leader of this release counts every script, also in such a log, and says so by mark_as_counted().
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/raft/types.h"
#include "common/command/command_table.h"
#include "dataserver/commands/command_writes.h"
#include "dataserver/replica/entry_codec.h"
#include "dataserver/store/keyspace/changed_keys.h"

namespace ringhold {

class LaggingWatches {
 public:
  // Keeps replicas from taking a command without a stamp for a script that its leader has not counted.
  static void mark_as_counted(CommandWrites& writes);

  // Call it before a write is executed, at the moment `now`. If that is an EXEC with lagging numbers, they
  // are replaced in `args` by views that are valid until the next call.
  void before(const CommandRow& row, const BatchCommand& command, std::vector<std::string_view>& args,
              const ChangedKeys::Moment& now, raft::Term term);
  // Call it after a WATCH, which may have begun an era.
  void after_watch(std::span<const std::string_view> keys, Database database, const ChangedKeys::Moment& now,
                   raft::Term term);

 private:
  using Watch = std::pair<std::uint64_t, std::uint64_t>;  // the hash of a key, and the count at its WATCH

  void forget_unless_current(const ChangedKeys::Moment& now, raft::Term term);
  void correct(std::span<std::string_view> watched, Database database);
  // The count at the WATCH of the key to which the leader answered with `told`.
  std::uint64_t find(std::uint64_t key, std::uint64_t told);

  std::uint64_t era_ = 0;
  raft::Term term_;
  std::uint64_t known_from_ = 0;           // earlier WATCHes are not in unused_
  std::uint64_t scripts_ = 0;              // since then, that may have been read-only
  bool has_unstamped_writes_ = false;      // since then, other than those
  std::map<Watch, std::uint64_t> unused_;  // by no EXEC so far; with scripts_ at that time
  std::uint64_t lag_ = 0;                  // at the WATCH that was found last
  std::uint64_t scripts_at_lag_ = 0;       // likewise
  std::deque<std::string> states_;         // the corrected ones of the last EXEC
};

}  // namespace ringhold
