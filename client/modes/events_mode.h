// `ringhold events` prints the cluster's event log.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "client/modes/session.h"

namespace ringhold::client {

// Returns the words that run_events() takes, and appends the remaining words, which are connection options,
// to `options`.
std::vector<std::string> split_events_words(const std::vector<std::string>& line,
                                            std::vector<std::string>& options);
// Prints one line for each event, oldest first. `count` is the value of a --count before the subcommand, or
// 0.
int run_events(const Session& session, const std::vector<std::string>& words, std::uint32_t count);

}  // namespace ringhold::client
