#include "tests/sim/check/key_ledger.h"

#include <fmt/format.h>

#include <algorithm>

namespace ringhold::sim {

void KeyLedger::record_write(std::size_t key, std::uint64_t value, bool is_acknowledged) {
  History& history = keys_.at(key);
  history.values.push_back(value);
  if (is_acknowledged) history.oldest = history.values.size() - 1;
}

void KeyLedger::record_save(std::size_t key) {
  keys_.at(key).saved = keys_.at(key).oldest;
}

void KeyLedger::record_crash(std::size_t key) {
  keys_.at(key).oldest = keys_.at(key).saved;
}

void KeyLedger::record_loss(std::size_t key) {
  keys_.at(key).oldest = keys_.at(key).saved = 0;
}

std::string KeyLedger::check_read(std::size_t key, std::uint64_t value) {
  History& history = keys_.at(key);
  const auto oldest = history.values.begin() + static_cast<std::ptrdiff_t>(history.oldest);
  if (std::find(oldest, history.values.end(), value) != history.values.end()) {
    // The key keeps this value until the next write or crash.
    if (oldest + 1 != history.values.end()) record_write(key, value, /*is_acknowledged=*/true);
    return {};
  }
  if (value == 0) return fmt::format("is missing, but should have the value {}", *oldest);
  if (*oldest == 0) return fmt::format("was deleted, but is back with the value {}", value);
  return fmt::format("has the value {}, but should have {} or a later one", value, *oldest);
}

}  // namespace ringhold::sim
