// Paths and JSON texts for commands on documents. They use the same few names, so that most paths find
// something.
#pragma once

#include <cstddef>
#include <string>

#include "common/command/command_table.h"
#include "tests/sim/world/random.h"

namespace ringhold::sim {

std::string draw_json_path(SimRng& rng, const CommandRow& row);
// A document for the root. `filler_bytes` of it are one string that no path names.
std::string draw_document(SimRng& rng, std::size_t filler_bytes);
// Now and then it is no JSON.
std::string draw_json_value(SimRng& rng);

}  // namespace ringhold::sim
