// FinalLook: decides whether an export into a running Redis has succeeded, by looking at the server after the last
// key. It asks what must be true, and not what may have gone wrong. Its functions block, so they must be called from
// a single task (transfer/base/tasks.h).
#pragma once

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "transfer/base/progress.h"
#include "transfer/export/key_tally.h"
#include "transfer/export/redis_target.h"

namespace ringhold::transfer {

// What an export puts into a Redis.
struct ExportedState {
  std::array<KeyTally, kSelectableDatabases> keys;
  std::vector<std::string> libraries;
  bool has_deadlines = false;  // True if a key or a hash field expires.
};

// The clocks at the beginning of the copy.
struct ExportClocks {
  UnixMs cluster_lead = 0;  // How far the cluster's clock is ahead of this machine's.
  UnixMs shift = 0;         // How far the server's clock is ahead of the cluster's.
};

// Foresees a failure of FinalLook::check_replicated(), and changes nothing. It waits for replicas that had fallen silent
// when the target was opened, and fails if one stays so.
Result<void> check_replicas_answer(RedisTarget& target, Progress& progress);

class FinalLook {
 public:
  // The arguments must outlive this object. `replicas` is the number of replicas that the server had before.
  FinalLook(RedisTarget& target, Progress& progress, std::size_t replicas)
      : target_(target), progress_(progress), replicas_(replicas) {}

  // Fails unless check_replicated() succeeds, each of these databases has its keys and its marker, the keys expire
  // when they would have in the cluster, and the server has the libraries.
  Result<void> check_everything(DatabaseSet databases, const ExportedState& expected,
                                const ExportClocks& clocks);
  // Waits until the replicas have all writes so far, and fails unless the server is then still the master that
  // applications will find.
  Result<void> check_replicated();

 private:
  Result<RedisStatus> status_of_master();
  Result<void> check_keys(Database database, const KeyTally& expected, const ExportClocks& clocks);
  Result<void> check_functions(const std::vector<std::string>& expected);

  RedisTarget& target_;
  Progress& progress_;
  std::size_t replicas_;
  std::optional<std::string> run_id_;  // Identifies the server's process that has been looked at.
};

}  // namespace ringhold::transfer
