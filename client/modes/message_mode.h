// Handles SUBSCRIBE, UNSUBSCRIBE and similar commands, which have one answer for each channel, and the
// messages that follow them until Ctrl-C.
//
// Connection::call() cannot wait for these answers and messages. In RESP3 they are pushes, and in RESP2 they
// would be mistaken for replies to later commands. Both at the prompt and in batch mode, a client that has
// subscribed only listens from then on. Its subscriptions end when the connection closes.
#pragma once

#include <functional>
#include <span>
#include <string>

#include "client/connection/connection.h"

namespace ringhold::client {

bool is_channel_command(std::span<const std::string> args);
// Returns true if `answer` confirms a subscription, so that messages may follow.
bool confirms_subscription(std::span<const std::string> args, const ReplyValue& answer);

// Receives each answer and each message. It returns false to stop.
using MessageSink = std::function<bool(const ReplyValue&)>;

// Sends a command for which is_channel_command() is true, and shows the server's answers. Returns true if
// messages may follow; the connection can then only be used for listen(). Precondition: the connection has no
// subscriptions yet.
Result<bool> send_channel_command(Connection& connection, std::span<const std::string> args,
                                  const MessageSink& show);

// Shows messages until `show` returns false. Fails if the connection is lost or the wait is interrupted.
Result<void> listen(Connection& connection, const MessageSink& show);

}  // namespace ringhold::client
