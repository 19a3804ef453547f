#include "tests/sim/load/radio.h"

#include <fmt/format.h>

#include <utility>

#include "common/base/limits.h"
#include "common/base/text.h"
#include "tests/sim/load/talker.h"

namespace ringhold::sim {

enum class Habit { kStays, kComesAndGoes, kReadsRecording };

namespace {

constexpr const char* kStation = "radio";
constexpr const char* kStationPattern = "rad*";
constexpr const char* kRecording = "recording";
// The smallest string whose reply is written in pieces.
constexpr std::size_t kRecordingBytes = limits::kLargeBytesMin;

}  // namespace

class Radio::Announcer final : public Talker {
 public:
  Announcer(Radio& radio, std::uint64_t seed)
      : Talker(radio.loop_, radio.rng_.pick(radio.options_.proxies), seed), radio_(radio) {}

 private:
  void go_on() override {
    ask({{"PUBLISH", kStation, fmt::format("{}", ++radio_.sent_)}}, [this](const Replies& replies) {
      if (replies.front().is_error()) return give_up();
      radio_.published_ = radio_.sent_;
      rest(1, 5000);
    });
  }

  Radio& radio_;
};

class Radio::Listener final : public Talker {
 public:
  Listener(Radio& radio, Address front, Habit habit, bool by_pattern, std::uint64_t seed)
      : Talker(radio.loop_, std::move(front), seed), radio_(radio), habit_(habit), by_pattern_(by_pattern) {}

  // Only the last message must arrive.
  // Exempt by docs/queues-and-messages.md: "no client gets it twice, and some may miss it"
  void check() const {
    if (state_ == State::kIn && sent_before_ < radio_.published_ && heard_ < radio_.published_)
      complain(fmt::format("has heard nothing since message {}, of {}", heard_, radio_.published_));
  }

 private:
  enum class State { kOut, kJoining, kIn, kLeaving };

  void on_open() override {
    std::vector<Command> commands = {{"HELLO", "3"}};
    // Then he is redirected by all but the one server that has the recording.
    if (habit_ == Habit::kReadsRecording) commands.push_back({"READONLY"});
    ask(commands, [this](const Replies& replies) { replies.front().is_error() ? give_up() : rest(); });
  }
  void on_lost() override { state_ = State::kOut; }
  void on_nonsense(const std::string& why) override { complain("got bytes that are no reply: " + why); }

  void go_on() override {
    if (state_ == State::kOut) return subscribe();
    if (habit_ == Habit::kComesAndGoes) return unsubscribe();
    if (habit_ == Habit::kReadsRecording) heard_ == 0 ? rest() : make_recording();
  }

  void subscribe() {
    state_ = State::kJoining;
    ask({{by_pattern_ ? "PSUBSCRIBE" : "SUBSCRIBE", name()}}, [this](const Replies& replies) {
      if (replies.front().is_error()) return give_up();
      state_ = State::kIn;
      sent_before_ = radio_.sent_;
      rest();
    });
  }

  void unsubscribe() {
    state_ = State::kLeaving;
    ask({{by_pattern_ ? "PUNSUBSCRIBE" : "UNSUBSCRIBE", name()}}, [this](const Replies& /*replies*/) {
      state_ = State::kOut;
      rest();
    });
  }

  // Once, and it is deleted at once: each snapshot with it is costly.
  void make_recording() {
    ask({{"SETRANGE", kRecording, fmt::format("{}", kRecordingBytes - 1), "."}}, [this](const Replies& made) {
      habit_ = Habit::kStays;
      if (made.front().is_error()) return;
      ask({{"GET", kRecording}, {"DEL", kRecording}}, [this](const Replies& replies) {
        const ReplyValue& value = replies.front();
        if (value.kind == ReplyValue::Kind::kBulk &&
            value.text != std::string(kRecordingBytes - 1, '\0') + '.')
          complain("has read another value than he wrote");
      });
    });
  }

  void on_push(const ReplyValue& message) override {
    const bool is_confirmed =
        state_ == State::kIn || state_ == (is_answered() ? State::kJoining : State::kLeaving);
    if (!is_confirmed)
      return complain("got a message before his subscription was confirmed, or after its end");
    if (message.elements.empty()) return;
    const std::uint64_t number = parse_uint64(message.elements.back().text).value_or(0);
    if (number != 0 && number == heard_) complain(fmt::format("has heard message {} twice", number));
    heard_ = number;
  }

  const char* name() const { return by_pattern_ ? kStationPattern : kStation; }
  void complain(const std::string& what) const {
    radio_.options_.complain(fmt::format("a subscriber of '{}' {}", name(), what));
  }

  Radio& radio_;
  Habit habit_;
  bool by_pattern_;
  State state_ = State::kOut;
  std::uint64_t sent_before_ = 0;  // the last message that he need not hear
  std::uint64_t heard_ = 0;
};

Radio::Radio(SimLoop& loop, RadioOptions options)
    : loop_(loop), options_(std::move(options)), rng_(loop.sim().seed(), "radio") {}

Radio::~Radio() = default;

void Radio::start() {
  const auto listener = [this](const std::vector<Address>& fronts, Habit habit, bool by_pattern) {
    const Address& front = rng_.pick(fronts);
    return std::make_unique<Listener>(*this, front, habit, by_pattern, rng_.next());
  };
  announcer_ = std::make_unique<Announcer>(*this, rng_.next());
  for (const bool by_pattern : {false, true})
    visitors_.push_back(listener(options_.proxies, Habit::kComesAndGoes, by_pattern));
  if (!regulars_.empty()) return;
  for (const bool by_pattern : {false, true})
    regulars_.push_back(listener(options_.proxies, Habit::kStays, by_pattern));
  // Only a data server writes a reply in pieces.
  if (!rng_.one_in(4)) return;
  for (const Address& server : options_.servers)
    regulars_.push_back(listener({server}, Habit::kReadsRecording, /*by_pattern=*/false));
}

void Radio::pause() {
  announcer_.reset();
  visitors_.clear();
}

void Radio::check() const {
  for (const auto& listener : regulars_) listener->check();
}

}  // namespace ringhold::sim
