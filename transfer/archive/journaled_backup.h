// JournaledBackup: what the journal beside a cache's backup file changes about that file. Together they give
// the keys that the cache would start with. The file's own keys are not loaded, so this needs only the memory
// of the keys that have moved to the cache since its backup.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "common/reactor/disk.h"
#include "dataserver/replica/journal_replay.h"

namespace ringhold::transfer {

class JournaledBackup {
 public:
  // Reads the journal of the file at `path`, which has this header, and changes no file. Returns null if no
  // journal continues the file. An error names the damaged file.
  static Result<std::unique_ptr<JournaledBackup>> read(Disk& disk, const std::string& path,
                                                       const BackupHeader& header);

  // Has the topology, the shard, and the units whose keys in the file no longer count.
  const JournalReplay& replay() const { return *replay_; }
  // The keys that have arrived from other shards.
  const Store& arrived_keys() const { return store_; }
  const FunctionLibraries::Codes& libraries() { return state_.functions().all(); }
  // Changes when the journal gains a record that changes keys or functions.
  std::uint64_t fingerprint() const { return fingerprint_; }

 private:
  Result<void> load_header(Disk& disk, const std::string& path, const BackupHeader& header);
  bool apply(std::string_view record);

  Store store_{StoreOptions{}};
  ShardState state_{store_, kOwnLevel};
  std::unique_ptr<JournalReplay> replay_;
  std::uint64_t fingerprint_ = 0;
};

}  // namespace ringhold::transfer
