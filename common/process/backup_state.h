// The state of a process's backups, for INFO. A proxy makes none.
#pragma once

#include <cstdint>
#include <string>

namespace ringhold {

struct BackupState {
  bool running = false;
  bool last_ok = true;
  std::int64_t last_success_s = 0;    // Unix time; the start time until there is one; 0: no backups are made
  std::int64_t last_duration_s = -1;  // of the last one, even if it failed; -1: none since the start
  std::int64_t running_s = -1;
  std::uint64_t done = 0;           // since the start
  std::uint64_t failed = 0;         // since the start
  std::uint64_t unreadable = 0;     // of these: they were written, and failed the checks of a start
  std::uint64_t changes_since = 0;  // changes of keys since the last successful one began
  std::uint64_t set_aside = 0;      // keys copied because they changed, by the last or present one
  std::uint64_t bytes = 0;          // of the last successful one
  std::uint64_t keys_loaded = 0;    // at the start
  std::uint64_t keys_expired = 0;   // that were not loaded, because they had expired
  std::string failure = {};         // why none can be written; empty once one has succeeded
};

}  // namespace ringhold
