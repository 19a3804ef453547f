// Says which of the client's options have an effect in the mode that the command line has chosen.
#pragma once

#include <vector>

#include "client/modes/options.h"
#include "common/cli/option_use.h"

namespace ringhold::client {

// Returns the table for CommandLine::check_use(). The subcommand and command in `options` must already be
// set.
std::vector<OptionUse> option_uses(const ClientOptions& options);

}  // namespace ringhold::client
