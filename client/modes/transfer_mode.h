// `ringhold backup`, restore, import, export and verify: the client becomes the program ringhold-transfer.
//
//   ringhold-transfer VERB --addr A --ca F --cert F --key F [--user U] [--json] REST...
//
// The password is in RINGHOLD_PASSWORD, since everybody on the machine can read a command line.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/connection/connection.h"
#include "client/modes/options.h"

namespace ringhold::client {

// These return only if the program cannot be started, with the exit code.
int run_transfer(const ClientOptions& options, const std::optional<Credentials>& credentials);
// `command` begins with the verb.
int run_transfer_help(const std::vector<std::string>& command);

}  // namespace ringhold::client
