#include "tests/sim/load/newsroom.h"

#include <fmt/format.h>

#include <utility>

#include "common/base/text.h"
#include "tests/sim/load/talker.h"

namespace ringhold::sim {

namespace {

constexpr const char* kChannel = "news";
constexpr const char* kNewsPattern = "ne*";
// On another shard than the channel, as a rule.
constexpr const char* kPaper = "paper";

std::uint64_t number_of(const ReplyValue& value) {
  return static_cast<std::uint64_t>(parse_int64(value.text).value_or(0));
}

}  // namespace

class Newsroom::Speaker final : public Talker {
 public:
  Speaker(Newsroom& room, std::uint64_t seed) : Talker(room.loop_, room.options_.front, seed), room_(room) {}

 private:
  void go_on() override {
    const std::string number = fmt::format("{}", ++room_.said_);
    ask({{"SET", kPaper, number}, {"PUBLISH", kChannel, number}},
        [this, said = room_.said_](const Replies& replies) {
          // Exempt by docs/queues-and-messages.md: "PUBLISH returns 0, though some clients may have got the
          // message."
          if (!replies[1].is_error() && number_of(replies[1]) > 0) room_.published_ = said;
          if (!replies[0].is_error()) room_.written_.insert(said);
          room_.check_paper(said);
          if (!replies[0].is_error() && !replies[1].is_error()) return rest();
          if (room_.published_ != said) room_.abandoned_.insert(said);
          give_up();
        });
  }

  Newsroom& room_;
};

// Looks whether what was heard of can be read.
class Newsroom::Reader final : public Talker {
 public:
  Reader(Newsroom& room, std::uint64_t seed) : Talker(room.loop_, room.options_.front, seed), room_(room) {}
  void look_for(std::uint64_t number) { heard_ = number; }

 private:
  void go_on() override {
    if (heard_ == 0) return rest(100, 1000);
    const std::uint64_t heard = std::exchange(heard_, 0);
    ask({{"GET", kPaper}}, [this, heard](const Replies& replies) {
      if (replies.front().is_error()) return give_up();
      // Exempt by docs/guarantees.md: "It may take effect after the commands of a new connection."
      // Exempt by docs/errors.md: "or may still do so within moments"
      const std::uint64_t read = number_of(replies.front());
      if (read < heard && (read == 0 || room_.written_.contains(read))) room_.missed_.insert(heard);
      room_.check_paper(heard);
      rest(1, 1000);
    });
  }

  Newsroom& room_;
  std::uint64_t heard_ = 0;
};

class Newsroom::Listener final : public Talker {
 public:
  Listener(Newsroom& room, Reader& reader, bool by_pattern, std::uint64_t seed)
      : Talker(room.loop_, room.options_.front, seed),
        room_(room),
        reader_(reader),
        by_pattern_(by_pattern) {}

  void check() const {
    if (is_complete_ && heard_ < room_.published_)
      room_.options_.complain(fmt::format("news {} were published, and {} were the last that somebody heard",
                                          room_.published_, heard_));
  }

 private:
  void on_lost() override {
    heard_ = 0;
    is_complete_ = false;
  }
  void on_open() override {
    ask({{by_pattern_ ? "PSUBSCRIBE" : "SUBSCRIBE", by_pattern_ ? kNewsPattern : kChannel}},
        [this](const Replies& replies) {
          if (replies.front().is_error()) return give_up();
          is_complete_ = room_.is_calm_;
        });
  }
  void go_on() override {}
  void on_push(const ReplyValue& message) override {
    if (message.elements.size() < 3) return;
    const std::uint64_t number = number_of(message.elements.back());
    // A message that was never confirmed may follow those of a later connection, but only once.
    // Exempt by docs/guarantees.md: "It may take effect after the commands of a new connection."
    if (all_heard_.insert(number).second && number < heard_ && room_.abandoned_.contains(number)) return;
    if (number <= heard_)
      room_.options_.complain(fmt::format("news {} were heard after news {}", number, heard_));
    // Exempt by docs/queues-and-messages.md: "no client gets it twice, and some may miss it"
    if (is_complete_ && heard_ > 0 && number != heard_ + 1)
      room_.options_.complain(
          fmt::format("news {} were heard after news {}, and nothing had failed", number, heard_));
    heard_ = number;
    if (room_.options_.is_durable) reader_.look_for(number);
  }

  Newsroom& room_;
  Reader& reader_;
  bool by_pattern_;
  bool is_complete_ = false;  // it must hear everything
  std::set<std::uint64_t> all_heard_;
  std::uint64_t heard_ = 0;
};

Newsroom::Newsroom(SimLoop& loop, NewsroomOptions options)
    : loop_(loop), options_(std::move(options)), rng_(loop.sim().seed(), "newsroom") {}

Newsroom::~Newsroom() = default;

void Newsroom::check_paper(std::uint64_t number) {
  if (written_.contains(number) && missed_.contains(number))
    options_.complain(fmt::format("news {} were heard, and were not in the paper yet", number));
}

void Newsroom::start(bool is_calm) {
  is_calm_ = is_calm;
  speaker_ = std::make_unique<Speaker>(*this, rng_.next());
  for (const bool by_pattern : {false, true}) {
    readers_.push_back(std::make_unique<Reader>(*this, rng_.next()));
    listeners_.push_back(std::make_unique<Listener>(*this, *readers_.back(), by_pattern, rng_.next()));
  }
}

void Newsroom::end_news() {
  speaker_.reset();
}

void Newsroom::stop() {
  speaker_.reset();
  if (is_calm_) {
    for (const auto& listener : listeners_) listener->check();
  }
  listeners_.clear();
  readers_.clear();
}

}  // namespace ringhold::sim
