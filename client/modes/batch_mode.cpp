#include "client/modes/batch_mode.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>

#include "client/modes/interrupt.h"
#include "client/text/typed_command.h"
#include "common/base/standard_streams.h"

namespace ringhold::client {

Result<std::unique_ptr<Connection>> connect_for_batch(const Session& session) {
  // The flag stays false unless the client listens for Pub/Sub messages.
  auto connection = with_interrupt(session).connect();
  if (connection && isatty(STDOUT_FILENO) == 1) (*connection)->set_timeout(std::chrono::milliseconds{0});
  return connection;
}

Result<void> listen_until_interrupted(Connection& connection, const MessageSink& show) {
  const auto ended = listen(connection, show);
  end_line_of_interrupt();
  if (interrupted()) return {};
  return ended ? Error{"cannot write to the standard output"} : ended.error();
}

namespace {

int run_channel_command(Connection& connection, const Session& session,
                        const std::vector<std::string>& args) {
  int code = kExitOk;
  const MessageSink show = [&](const ReplyValue& message) {
    if (confirms_subscription(args, message)) catch_interrupts();
    if (message.is_error()) code = kExitFailed;
    if (message.is_error() && session.stops_at_error) return write_stderr(message.text + "\n");
    return print(render_reply(message, {}, session.output));
  };
  const auto listens = send_channel_command(connection, args, show);
  if (!listens) return report(listens.error());
  if (!*listens) return code;
  const auto ended = listen_until_interrupted(connection, show);
  return ended ? code : report(ended.error());
}

}  // namespace

int run_one_shot(const Session& session, const std::vector<std::string>& args, const Repetition& repetition,
                 const std::function<void(std::string_view)>& explain) {
  const auto connection = connect_for_batch(session);
  if (!connection) return report(session, connection.error());
  if (is_channel_command(args)) return run_channel_command(**connection, session, args);
  if (may_block(args)) (*connection)->set_timeout(std::chrono::milliseconds{0});
  int code = kExitOk;
  for (std::uint32_t i = 0; i < std::max(repetition.count, 1U); ++i) {
    if (i > 0) (void)::poll(nullptr, 0, static_cast<int>(repetition.interval.count()));
    auto reply = (*connection)->call(args);
    if (!reply) return report(session, reply.error());
    hide_echoed_url(*reply);
    const bool stops = reply->is_error() && session.stops_at_error;
    if (reply->is_error() && !stops) reply->text = without_server_advice(reply->text);
    if (!(stops ? write_stderr(reply->text + "\n") : print(render_reply(*reply, args, session.output))))
      return kExitFailed;
    if (reply->is_error()) code = kExitFailed;
    if (reply->is_error() && explain) explain(reply->text);
    if (stops) break;
    if (const std::string advice = reply->is_error() && i == 0 ? access_advice(session, reply->text) : "";
        !advice.empty())
      report(Error{advice});
  }
  return code;
}

}  // namespace ringhold::client
