// Says which options of ringhold-transfer have an effect on the command that was asked for.
#pragma once

#include <vector>

#include "common/cli/option_use.h"
#include "transfer/process/options.h"

namespace ringhold::transfer {

// The table for CommandLine::check_use(), for all verbs together.
std::vector<OptionUse> option_uses(const Options& options);

}  // namespace ringhold::transfer
