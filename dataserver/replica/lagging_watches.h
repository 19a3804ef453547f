// LaggingWatches lets a log below kLevelOfBounds replay its transactions as their leader executed them.
//
// WATCH returns the number of commands so far, and EXEC carries that number into the log. A leader of such an
// old release does not count a read-only script, but a replay of its log does. So the number in an EXEC may
// lag behind the count at which its WATCH appears in the log. Writes from before the WATCH would then seem to
// have come after it.
//
// This class finds the WATCH to which an EXEC refers, and corrects the number. The log does not say which
// scripts were read-only. The candidates are the scripts without a stamp and without writes. If all other
// writes have stamps, the clients use proxies, and so the candidates really were read-only. Otherwise nothing
// is corrected as long as every number in a term matches an unused WATCH of the same key, so that a log
// without the fault replays unchanged. A WATCH from before the snapshot or from another term is never
// corrected.
//
// Releases 0.1.0 to 0.4.0 count every script. In an old log they give it a PING as its write, so it is no candidate.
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
#include "dataserver/replica/entry_codec.h"
#include "dataserver/store/keyspace/changed_keys.h"

namespace ringhold {

class LaggingWatches {
 public:
  // Must be called before a write is executed at the moment `now`. If the write is an EXEC with lagging
  // numbers, they are replaced in `args` by views that are valid until the next call.
  void before(const CommandRow& row, const BatchCommand& command, std::vector<std::string_view>& args,
              const ChangedKeys::Moment& now, raft::Term term);
  // Must be called after a WATCH, which may have restarted the recording of changed keys (a new "era" of
  // ChangedKeys).
  void after_watch(std::span<const std::string_view> keys, Database database, const ChangedKeys::Moment& now,
                   raft::Term term);

 private:
  // The hash of a key, and the command count at its WATCH.
  using Watch = std::pair<std::uint64_t, std::uint64_t>;

  // Forgets all WATCHes if the term or the recording of changed keys has changed, or if there are too many.
  void forget_outdated_watches(const ChangedKeys::Moment& now, raft::Term term);
  // Replaces the lagging command counts in `watched`, in which each key is followed by its state at WATCH.
  void correct_watch_states(std::span<std::string_view> watched, Database database);
  // Returns the true command count at the WATCH of `key` that the leader answered with `reported`.
  std::uint64_t find_true_count(std::uint64_t key, std::uint64_t reported);

  // Identifies the recording of changed keys (ChangedKeys::Moment::era) to which the remembered WATCHes
  // belong.
  std::uint64_t era_ = 0;
  raft::Term term_;
  // WATCHes before this command count are not in `unused_watches_`.
  std::uint64_t first_known_command_ = 0;
  // The number of scripts since `first_known_command_` that may have been read-only.
  std::uint64_t candidate_scripts_ = 0;
  // True if a write without a stamp, other than such a script, has occurred since `first_known_command_`.
  bool has_unstamped_writes_ = false;
  // The WATCHes that no EXEC has used yet, each with the value of `candidate_scripts_` at that WATCH.
  std::map<Watch, std::uint64_t> unused_watches_;
  // The difference between the true and the reported command count at the WATCH that find_true_count() returned last.
  std::uint64_t lag_ = 0;
  // The value of `candidate_scripts_` at the WATCH that find_true_count() returned last.
  std::uint64_t scripts_at_lag_ = 0;
  // The corrected watch states of the last EXEC.
  std::deque<std::string> corrected_states_;
};

}  // namespace ringhold
