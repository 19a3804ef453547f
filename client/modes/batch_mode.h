// One command from the command line, and what that shares with pipes.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "client/modes/message_mode.h"
#include "client/modes/session.h"

namespace ringhold::client {

// `ringhold COMMAND ARG...`: the exit code, which is 1 if any reply was an error. `explain`, if there is one,
// gets each error after it was printed.
int run_one_shot(const Session& session, const std::vector<std::string>& args, const Repetition& repetition,
                 const std::function<void(std::string_view)>& explain = {});

// --timeout is for replies that nobody waits for: at a terminal there is Ctrl-C.
Result<std::unique_ptr<Connection>> connect_for_batch(const Session& session);

// Messages have no other end than Ctrl-C, which `show` must catch from the first one on. Any other is an
// error.
Result<void> listen_until_interrupted(Connection& connection, const MessageSink& show);

}  // namespace ringhold::client
