// SUBSCRIBE, UNSUBSCRIBE and their kin: commands with one answer for each channel, and the messages that come
// after them until somebody presses Ctrl-C.
//
// Neither are replies that Connection::call() could wait for: in RESP3 they are pushes, in RESP2 they would
// pass for the replies to later commands. At a terminal and in batch mode alike, a client that has subscribed
// only listens from then on; the end of the connection is the end of its subscriptions.
#pragma once

#include <functional>
#include <span>
#include <string>

#include "client/connection/connection.h"

namespace ringhold::client {

bool is_about_channels(std::span<const std::string> args);
// Whether the server says by `answer` that messages may come from now on.
bool confirms_subscription(std::span<const std::string> args, const ReplyValue& answer);

// Takes each answer and each message; false: no more is wanted.
using MessageSink = std::function<bool(const ReplyValue&)>;

// Sends one such command and shows what the server says to it. True: messages may come from now on, and
// listen() is all that the connection is good for. Precondition: nothing was subscribed to before.
Result<bool> ask_about_channels(Connection& connection, std::span<const std::string> args,
                                const MessageSink& show);

// Shows what comes until `show` wants no more; otherwise it ends with an error only: the connection was lost,
// or interrupted.
Result<void> listen(Connection& connection, const MessageSink& show);

}  // namespace ringhold::client
