#include "tests/sim/traffic/audience.h"

#include <fmt/format.h>

#include <utility>

#include "common/base/text.h"

namespace ringhold::sim {

class Audience::Listener final : public TrafficClient {
 public:
  explicit Listener(Audience& audience)
      : TrafficClient(audience.stage_, "listener of " + audience.channel_, {}), audience_(audience) {}

 private:
  void act() override {
    ask({{"SUBSCRIBE", audience_.channel_}}, [this](const Replies& replies) {
      if (replies.front().is_error()) give_up();
    });
  }
  void on_push(const ReplyValue& message) override {
    if (message.elements.size() == 3 && message.elements[0].text == "message")
      audience_.hear(message.elements[2].text);
  }
  // Messages may follow the confirmation in the same read.
  void on_reply(std::size_t /*index*/, const ReplyValue& reply) override { on_push(reply); }

  Audience& audience_;
};

// It reads the moment that a notice is heard, unless it is busy with an earlier one.
class Audience::Reader final : public TrafficClient {
 public:
  Reader(Audience& audience, Database database)
      : TrafficClient(audience.stage_, "reader of " + audience.channel_, database), audience_(audience) {}

  void look_for(std::uint64_t number, const std::string& key) {
    if (!std::exchange(is_ready_, false)) return;
    run_errand({{"GET", key}}, {}, [this, number, key](const Replies& replies) {
      is_ready_ = true;
      const ReplyValue& reply = replies.front();
      if (reply.is_error() || parse_uint64(reply.text).value_or(0) >= number) return;
      audience_.unreadable_.suspect(
          number,
          fmt::format("notice {} was heard, and after that key {} still held '{}'", number, key, reply.text),
          stage().referee);
    });
  }

 private:
  void act() override { is_ready_ = true; }
  void on_connection_lost() override { is_ready_ = false; }

  Audience& audience_;
  bool is_ready_ = false;
};

Audience::Audience(Stage& stage, std::string channel, Database database)
    : stage_(stage),
      channel_(std::move(channel)),
      reader_(std::make_unique<Reader>(*this, database)),
      listener_(std::make_unique<Listener>(*this)) {}

Audience::~Audience() = default;

void Audience::hear(const std::string& message) {
  const std::size_t space = message.find(' ');
  const std::uint64_t number = parse_uint64(message.substr(0, space)).value_or(0);
  const std::string key = message.substr(space + 1);
  std::set<std::uint64_t>& heard = heard_[key];
  if (!heard.insert(number).second)
    return stage_.referee.complain(fmt::format("notice {} of {} was heard twice", number, channel_));
  if (const std::uint64_t latest = *heard.rbegin(); number < latest)
    overtaken_.suspect(number, fmt::format("notice {} of {} was heard after {}", number, channel_, latest),
                       stage_.referee);
  reader_->look_for(number, key);
}

void Audience::Suspicions::suspect(std::uint64_t number, std::string complaint, const Referee& referee) {
  if (confirmed_.contains(number)) referee.complain(complaint);
  complaints_.emplace(number, std::move(complaint));
}

void Audience::Suspicions::confirm(std::uint64_t number, const Referee& referee) {
  confirmed_.insert(number);
  if (const auto found = complaints_.find(number); found != complaints_.end())
    referee.complain(found->second);
}

}  // namespace ringhold::sim
