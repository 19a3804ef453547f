#include "client/modes/message_mode.h"

#include <algorithm>
#include <string_view>

#include "common/base/text.h"

namespace ringhold::client {

namespace {

constexpr std::string_view kSubscribing[] = {"subscribe", "psubscribe", "ssubscribe", "monitor"};
constexpr std::string_view kUnsubscribing[] = {"unsubscribe", "punsubscribe", "sunsubscribe"};

bool is_one_of(std::span<const std::string_view> names, std::span<const std::string> args) {
  return !args.empty() && std::any_of(names.begin(), names.end(), [&args](std::string_view name) {
    return equals_ignore_case(name, args[0]);
  });
}

// Returns true for an answer such as ["subscribe", "news", 1], and false for an error or for +QUEUED within
// MULTI.
bool confirms(const ReplyValue& answer, const std::string& command) {
  if (equals_ignore_case(command, "monitor")) return answer.text == "OK";
  return !answer.elements.empty() && equals_ignore_case(answer.elements[0].text, command);
}

}  // namespace

bool is_channel_command(std::span<const std::string> args) {
  return is_one_of(kSubscribing, args) || is_one_of(kUnsubscribing, args);
}

bool confirms_subscription(std::span<const std::string> args, const ReplyValue& answer) {
  return is_one_of(kSubscribing, args) && confirms(answer, args[0]);
}

Result<bool> send_channel_command(Connection& connection, std::span<const std::string> args,
                                  const MessageSink& show) {
  if (const auto sent = connection.send(args); !sent) return sent.error();
  const bool listens = is_one_of(kSubscribing, args);
  // UNSUBSCRIBE without a channel has one answer if there are no subscriptions. For SUBSCRIBE, only the first
  // answer is awaited, because messages may arrive between the answers.
  std::size_t missing = listens ? 1 : std::max<std::size_t>(args.size() - 1, 1);
  while (missing > 0) {
    const auto answer = connection.receive_any();
    if (!answer) return answer.error();
    const bool confirmed = confirms(*answer, args[0]);
    // Skip the invalidation messages of CLIENT TRACKING.
    if (!confirmed && answer->kind == ReplyValue::Kind::kPush) continue;
    const bool wanted = show(*answer);
    if (!confirmed) return false;
    if (!wanted) return listens;
    --missing;
  }
  return listens;
}

Result<void> listen(Connection& connection, const MessageSink& show) {
  // Disable the timeout, because a subscriber may receive nothing for a long time.
  connection.set_timeout(std::chrono::milliseconds{0});
  while (true) {
    const auto message = connection.receive_any();
    if (!message) return message.error();
    if (!show(*message)) return {};
  }
}

}  // namespace ringhold::client
