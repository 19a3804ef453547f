// Determines which options of ringhold-transfer have an effect on the requested command.
#pragma once

#include <vector>

#include "common/cli/option_use.h"
#include "transfer/process/options.h"

namespace ringhold::transfer {

// Returns the table for CommandLine::check_use(). One table covers all verbs.
std::vector<OptionUse> option_uses(const Options& options);

}  // namespace ringhold::transfer
