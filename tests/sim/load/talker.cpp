#include "tests/sim/load/talker.h"

#include <fmt/format.h>

#include <utility>

namespace ringhold::sim {

using std::chrono::milliseconds;

Talker::Talker(SimLoop& loop, Address front, std::uint64_t seed)
    : loop_(loop),
      front_(std::move(front)),
      rng_(seed),
      timer_(loop.world().scheduler.make_timer([this] { wake(); })) {
  timer_->start(milliseconds(1));
}

void Talker::on_input() {
  while (parser_.next(stream_->input().view()) == ReplyParser::Status::kReply) {
    ReplyValue reply = *decode_reply(stream_->input().view().substr(0, parser_.consumed()));
    stream_->input().consume(parser_.consumed());
    const bool is_message =
        reply.kind == ReplyValue::Kind::kPush && !reply.elements.at(0).text.ends_with("subscribe");
    if (then_ == nullptr || is_message) {
      on_push(reply);
    } else {
      on_reply(replies_.size(), reply);
      replies_.push_back(std::move(reply));
    }
  }
  if (!parser_.error().empty()) return on_nonsense(parser_.error());
  if (then_ == nullptr || !is_answered()) return;
  const Replies replies = std::exchange(replies_, {});
  std::exchange(then_, nullptr)(replies);
}

void Talker::ask(const std::vector<Command>& commands, std::function<void(const Replies&)> then) {
  then_ = std::move(then);
  expected_ = commands.size();
  write(commands);
}

void Talker::ask_in_parts(const std::vector<Command>& commands, std::function<void(const Replies&)> then) {
  then_ = std::move(then);
  expected_ = commands.size();
  unsent_ = commands;
  if (part_timer_ == nullptr) part_timer_ = loop_.world().scheduler.make_timer([this] { write_part(); });
  write_part();
}

void Talker::write_part() {
  if (unsent_.empty()) return;
  const auto end = unsent_.begin() + rng_.between(1, std::ssize(unsent_));
  write({unsent_.begin(), end});
  unsent_.erase(unsent_.begin(), end);
  if (!unsent_.empty()) part_timer_->start(std::chrono::microseconds(rng_.between(50, 5000)));
}

void Talker::write(std::span<const Command> commands) {
  sent_at_ = now();
  for (const Command& command : commands) {
    std::string request = fmt::format("*{}\r\n", command.size());
    for (const std::string& arg : command) request += fmt::format("${}\r\n{}\r\n", arg.size(), arg);
    stream_->output().append(request);
  }
  stream_->flush();
}

void Talker::rest(std::int64_t us_min, std::int64_t us_max) {
  timer_->start(std::chrono::microseconds(rng_.between(us_min, us_max)));
}

void Talker::leave() {
  on_lost();
  then_ = nullptr;
  is_open_ = false;
  replies_.clear();
  unsent_.clear();
  timer_->start(milliseconds(rng_.between(5, 60)));
}

void Talker::give_up() {
  stream_->abort();
  leave();
}

void Talker::move_to(const Address& front) {
  give_up();
  front_ = front;
}

void Talker::wake() {
  if (is_open_) return go_on();
  is_open_ = true;
  parser_ = {};
  stream_ = loop_.world().network.connect(front_, Protocol::kRedis, *this);
}

}  // namespace ringhold::sim
