// Runs one command from the command line. Some helpers here are shared with pipe mode.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "client/modes/message_mode.h"
#include "client/modes/session.h"

namespace ringhold::client {

// Runs `ringhold COMMAND ARG...`. Returns the exit code, which is 1 if any reply was an error. If `explain`
// is set, it is called with each error after that error has been printed.
int run_one_shot(const Session& session, const std::vector<std::string>& args, const Repetition& repetition,
                 const std::function<void(std::string_view)>& explain = {});

// Connects for a mode without a prompt. If stdout is a terminal, --timeout does not apply to replies, because
// the user can press Ctrl-C.
Result<std::unique_ptr<Connection>> connect_for_batch(const Session& session);

// Shows Pub/Sub messages until Ctrl-C. If the messages end for any other reason, it returns an error. `show`
// must call catch_interrupts() from the first message on.
Result<void> listen_until_interrupted(Connection& connection, const MessageSink& show);

}  // namespace ringhold::client
