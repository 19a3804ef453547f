#include "tests/sim/load/ticket_line.h"

#include <fmt/format.h>

#include <deque>
#include <utility>

#include "common/base/text.h"
#include "tests/sim/load/talker.h"

namespace ringhold::sim {

namespace {

constexpr int kGuests = 4;
// Far longer than a command is under way.
constexpr std::int64_t kGuestGapUs = 100'000;

}  // namespace

class TicketLine::Guest final : public Talker {
 public:
  Guest(TicketLine& line, int place, std::uint64_t seed)
      : Talker(line.loop_, line.rng_.pick(line.options_.proxies), seed), line_(line), place_(place) {}

  bool has_left() const { return has_left_; }
  std::int64_t ticket() const { return ticket_; }  // 0: none

 private:
  void on_open() override {
    if (has_left_) return;
    ask({{"SELECT", fmt::format("{}", line_.options_.database)}},
        [this](const Replies& /*replies*/) { rest(place_ * kGuestGapUs, place_ * kGuestGapUs); });
  }
  void on_lost() override { has_left_ = true; }
  void go_on() override {
    ask({{"BLPOP", line_.options_.key, "0"}}, [this](const Replies& replies) {
      const ReplyValue& reply = replies.front();
      if (reply.elements.size() == 2) {
        ticket_ = parse_int64(reply.elements.back().text).value_or(0);
        return;
      }
      has_left_ = true;
      // Exempt by docs/queues-and-messages.md: "the shard is unavailable for more than 15 s"
      if (line_.options_.is_sheltered || line_.seller_ != nullptr || !reply.is_error())
        line_.complain(fmt::format("client {} was answered '{}' while he waited", place_, reply.text));
    });
  }

  TicketLine& line_;
  int place_;
  bool has_left_ = false;
  std::int64_t ticket_ = 0;
};

class TicketLine::Seller final : public Talker {
 public:
  Seller(TicketLine& line, std::uint64_t seed)
      : Talker(line.loop_, line.rng_.pick(line.options_.proxies), seed), line_(line) {
    const std::string& key = line.options_.key;
    steps_ = {{"SELECT", fmt::format("{}", line.options_.database)},
              {"ZADD", key, "1", "no ticket"},
              {"SET", key, "no ticket"},
              {"DEL", key}};
    for (int ticket = 1; ticket <= kGuests; ++ticket)
      steps_.push_back({"RPUSH", key, fmt::format("{}", ticket)});
  }

 private:
  void go_on() override {
    if (steps_.empty()) return;
    ask({steps_.front()}, [this](const Replies& replies) {
      if (replies.front().is_error())
        line_.complain(fmt::format("{} was answered '{}'", steps_.front().front(), replies.front().text));
      steps_.pop_front();
      rest(1, 10000);
    });
  }

  TicketLine& line_;
  std::deque<Command> steps_;
};

TicketLine::TicketLine(SimLoop& loop, TicketLineOptions options)
    : loop_(loop),
      options_(std::move(options)),
      rng_(loop.sim().seed(), fmt::format("{} in {}", options_.key, options_.database)) {
  for (int place = 0; place < kGuests; ++place)
    guests_.push_back(std::make_unique<Guest>(*this, place, rng_.next()));
}

TicketLine::~TicketLine() = default;

void TicketLine::serve() {
  seller_ = std::make_unique<Seller>(*this, rng_.next());
}

void TicketLine::check() const {
  std::int64_t last = 0;
  for (std::size_t place = 0; place < guests_.size(); ++place) {
    if (guests_[place]->has_left()) continue;
    const std::int64_t ticket = guests_[place]->ticket();
    if (ticket == 0)
      return complain(fmt::format("client {} still waits, though there was a ticket for each", place));
    // Under any faults, nobody knows in which order the commands have reached their proxies.
    if (ticket < last && options_.is_sheltered)
      return complain(
          fmt::format("client {} got ticket {}, and one who had waited longer got {}", place, ticket, last));
    last = ticket;
  }
}

void TicketLine::complain(const std::string& what) const {
  options_.complain(fmt::format("at '{}' of database {}, {}", options_.key, options_.database, what));
}

}  // namespace ringhold::sim
