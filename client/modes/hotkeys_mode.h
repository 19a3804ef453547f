// `ringhold --hotkeys` finds the most used keys. It uses the first of these methods that the server allows:
//
//   OBJECT FREQ       Asks for every key's access frequency. It works only under an LFU policy.
//   MONITOR           Watches commands for a few seconds. It needs the role admin and active clients.
//   OBJECT IDLETIME   Asks for every key's idle time, and lists the most recently used keys.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "client/modes/session.h"
#include "client/text/key_scan.h"

namespace ringhold::client {

struct HotKeysOptions {
  KeyScan::Options scan;
  std::chrono::milliseconds pause{0};  // The pause between two SCANs.
  std::uint32_t top = 0;               // The number of keys to list.
  // If set, only MONITOR is used, and it runs for this duration.
  std::optional<std::chrono::milliseconds> duration;
};

// Returns the exit code. After Ctrl-C, it prints the results so far.
int run_hotkeys(const Session& session, const HotKeysOptions& options);

}  // namespace ringhold::client
