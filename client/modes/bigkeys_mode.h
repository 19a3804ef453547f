// `ringhold --bigkeys` finds the largest keys of each type. `ringhold --memkeys` finds the keys that use the
// most memory.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "client/modes/session.h"
#include "client/text/key_scan.h"

namespace ringhold::client {

struct BigKeysOptions {
  KeyScan::Options scan;
  std::chrono::milliseconds pause{0};
  // True for --memkeys. It does not ask for lengths, so it does not count as an access to the keys.
  bool only_memory = false;
  std::uint32_t top = 0;                 // The number of keys that --memkeys lists.
  std::optional<std::uint64_t> samples;  // The SAMPLES argument of MEMORY USAGE.
};

// Scans all keys page by page, with a pause between pages, and prints a summary. After Ctrl-C, the summary
// covers the keys seen so far. The exit code is 1 if not all keys were seen.
int run_bigkeys(const Session& session, const BigKeysOptions& options);

}  // namespace ringhold::client
