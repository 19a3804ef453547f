// For `ringhold backup`, restore, import, export and verify, the client replaces itself with
// ringhold-transfer:
//
//   ringhold-transfer VERB --addr A --ca F --cert F --key F [--user U] [--json] REST...
//
// The password is passed in RINGHOLD_PASSWORD, because every user of the machine can read a command line.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/connection/connection.h"
#include "client/modes/options.h"

namespace ringhold::client {

// These functions return an exit code only if ringhold-transfer cannot be started.
int run_transfer(const ClientOptions& options, const std::optional<Credentials>& credentials);
// Shows the help of a subcommand that ringhold-transfer implements. `command` begins with the subcommand's
// name.
int run_transfer_help(const std::vector<std::string>& command);

}  // namespace ringhold::client
