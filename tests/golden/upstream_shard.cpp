#include "tests/golden/upstream_shard.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "common/wire/frame.h"

namespace ringhold::golden {

void ScriptedShard::start() {
  if (listener_ != nullptr) return;
  listener_ = std::move(*loop_.world().network.listen(shard_.replicas.front(), {}, *this));
}

void ScriptedShard::stop() {
  listener_.reset();
  break_link();
}

void ScriptedShard::break_link() {
  stream_.reset();
  unanswered_.clear();
}

void ScriptedShard::begin_term() {
  ++term_;
  send(leadership());
}

void ScriptedShard::answer(std::uint64_t number, ReplyStatus status, std::string_view reply) {
  bool is_found = false;
  for (const auto& [request, received] : std::map(unanswered_)) {
    if (number != 0 && number != received) continue;
    is_found = true;
    send(ReplyMessage{request, status, reply});
    if (status != ReplyStatus::kWaits) unanswered_.erase(request);
  }
  if (!is_found) out_.lines.emplace_back("there is no such command");
}

void ScriptedShard::on_accept(std::unique_ptr<Stream> stream) {
  break_link();
  stream_ = std::move(stream);
  stream_->set_handler(this);
}

void ScriptedShard::on_input() {
  ByteBuffer& input = stream_->input();
  for (FrameParser parser; parser.next(input.view()) == FrameParser::Status::kFrame;) {
    on_frame(static_cast<PeerMessage>(parser.frame().type), input.view().substr(0, parser.consumed()));
    input.consume(parser.consumed());
  }
}

void ScriptedShard::on_frame(PeerMessage type, std::string_view whole) {
  if (type == PeerMessage::kHello) {
    send(WelcomeMessage{shard_.name,
                        {},
                        {},
                        loop_.wall_ms(),
                        leadership(),
                        std::max(level_, kOldestPeerLevel),
                        shard_.replicas.front().text()});
  } else if (type == PeerMessage::kPing) {
    PongMessage pong;
    pong.log_time = loop_.wall_ms();
    pong.log_level = level_;
    send(pong);
  } else if (type == PeerMessage::kEndWait) {
    EndWaitMessage end;
    if (read_message(whole.substr(kFrameHeaderBytes), end) && unanswered_.contains(end.request))
      out_.lines.push_back(
          fmt::format("{}{} is told to end its wait", shard_.name, unanswered_[end.request]));
  } else if (type == PeerMessage::kCommand || type == PeerMessage::kRun) {
    for (CommandReader reader; !whole.empty(); reader.pop()) {
      reader.read(whole);
      print(reader.window().front());
      whole.remove_prefix(reader.window().front().bytes);
    }
  }
}

void ScriptedShard::print(const PeerCommand& command) {
  constexpr std::string_view kSharing[] = {"", ", shared", ", numbered", ", chain head", ", chained"};
  const CommandMessage& message = command.message;
  unanswered_[message.request] = ++received_;
  std::string line = fmt::format("{}{} {}", shard_.name, received_, fmt::join(command.args, " "));
  if (message.session != 0) {
    const auto next = static_cast<char>('A' + out_.sessions.size());
    line += fmt::format(" (stamp {}{}{})", out_.sessions.emplace(message.session, next).first->second,
                        message.sequence, kSharing[static_cast<std::size_t>(message.sharing)]);
  }
  out_.lines.push_back(command.is_in_run ? line + " in a run" : line);
}

}  // namespace ringhold::golden
