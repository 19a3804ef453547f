// The result of `ringhold --hotkeys`, and its output formats.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "client/text/output.h"
#include "client/text/top_keys.h"

namespace ringhold::client {

enum class HotKeysMethod : std::uint8_t {
  kFrequency,  // OBJECT FREQ. A score is the key's LFU counter.
  kMonitor,    // MONITOR. A score is the number of uses.
  kIdleTime,   // OBJECT IDLETIME. A score is the negated idle time in seconds.
};

struct HotKeys {
  HotKeysMethod method = HotKeysMethod::kFrequency;
  std::vector<ScoredKey> keys;
  std::uint64_t seen = 0;  // The number of keys examined or, for kMonitor, the number of key uses.
  double seconds = 0;      // How long MONITOR ran.
  bool is_complete = true;
  std::vector<std::string> notes;  // Sentences that say why this method was used, and what it missed.
};

// Returns the notes and the method, one on each line.
std::string describe_hot_keys(const HotKeys& hot);
// Returns the description followed by a table, or one JSON document, or only the rows as CSV.
std::string render_hot_keys(const HotKeys& hot, OutputStyle output);

}  // namespace ringhold::client
