#include "tests/sim/load/workshop.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/text.h"
#include "tests/sim/load/talker.h"

namespace ringhold::sim {

namespace {

using std::chrono::seconds;

constexpr int kCustomers = 2;
constexpr std::int64_t kReplicasMax = 7;
constexpr std::size_t kQueues = 3;
constexpr std::size_t kWorkersPerQueue = 2;
// The last one is a sorted set.
constexpr std::size_t kSorted = kQueues - 1;
// For so long a proxy, or a server, may take somebody for a client who has gone.
// Exempt by docs/guarantees.md: "An element that was sent to the client is lost."
constexpr auto kGoneFor = seconds(6);

std::string queue_name(std::size_t queue) {
  return fmt::format("queue:{}", queue);
}

// "queue:1" and the job, alone or within a list of one; or only the job.
std::uint64_t job_in(const ReplyValue& reply) {
  const ReplyValue* job = reply.elements.empty() ? &reply : &reply.elements.at(1);
  while (!job->elements.empty()) job = &job->elements.front();
  return static_cast<std::uint64_t>(parse_int64(job->text).value_or(0));
}

}  // namespace

class Workshop::Customer final : public Talker {
 public:
  Customer(Workshop& shop, std::uint64_t seed) : Talker(shop.loop_, shop.options_.front, seed), shop_(shop) {}

 private:
  void on_lost() override { ordered_ = 0; }
  void go_on() override {
    if (shop_.is_closing_ || (shop_.options_.is_spread && rng().one_in(4))) return order_two();
    const std::size_t queue = rng().below(kQueues);
    ordered_ = shop_.next_job_++;
    shop_.jobs_[ordered_] = {queue, now(), false, 0};
    const std::string job = fmt::format("{}", ordered_);
    const std::string key = queue_name(queue);
    const Command plain = queue == kSorted ? Command{"ZADD", key, job, job} : Command{"RPUSH", key, job};
    switch (rng().below(4)) {
      case 0:
        return order({{"MULTI"}, plain, {"EXEC"}});
      case 1:
        return order({{"EVAL",
                       queue == kSorted ? "return redis.call('ZADD', KEYS[1], ARGV[1], ARGV[1])"
                                        : "return redis.call('RPUSH', KEYS[1], ARGV[1])",
                       "1", key, job}});
      default:
        return order({plain});
    }
  }
  void order_two() {
    const std::uint64_t first = shop_.next_job_;
    std::vector<Command> commands = {{"MULTI"}};
    for (std::size_t queue = 0; queue < kSorted; ++queue) {
      shop_.jobs_[shop_.next_job_] = {queue, now(), false, 0, shop_.is_closing_};
      commands.push_back({"RPUSH", queue_name(queue), std::to_string(shop_.next_job_++)});
    }
    commands.push_back({"EXEC"});
    ask(commands, [this, first](const Replies& replies) {
      if (replies.back().is_error()) return give_up();
      for (std::size_t queue = 0; queue < kSorted; ++queue) shop_.jobs_[first + queue].is_sure = true;
      if (!shop_.is_closing_) rest();
    });
  }
  void order(const std::vector<Command>& commands) {
    ask(commands, [this](const Replies& replies) {
      const bool is_error = std::any_of(replies.begin(), replies.end(),
                                        [](const ReplyValue& reply) { return reply.is_error(); });
      if (is_error) return give_up();
      shop_.jobs_[ordered_].is_sure = true;
      rng().percent(10) ? wait_for_copies() : rest();
    });
  }
  // However many there are: he is answered as soon as there are enough, or when his time is over.
  void wait_for_copies() {
    const auto wanted = static_cast<std::int64_t>(rng().below(4));
    const auto time = std::chrono::milliseconds(rng().between(1, 300));
    const MonoTime since = now();
    ask({{"WAIT", fmt::format("{}", wanted), fmt::format("{}", time.count())}}, [this, wanted, time, since](
                                                                                    const Replies& replies) {
      const ReplyValue& reply = replies.front();
      const std::int64_t copies = reply.integer;
      const bool is_answer = reply.kind == ReplyValue::Kind::kInteger && copies >= 0 && copies < kReplicasMax;
      // Clocks may go wrong by a few percent.
      const bool is_early = copies < wanted && now() - since < time * 9 / 10;
      if (!is_answer || is_early)
        shop_.options_.complain(fmt::format("WAIT {} {}: {} {}", wanted, time.count(), copies, reply.text));
      rest();
    });
  }

  Workshop& shop_;
  std::uint64_t ordered_ = 0;
};

class Workshop::Worker final : public Talker {
 public:
  Worker(Workshop& shop, std::size_t queue, std::uint64_t seed)
      : Talker(shop.loop_, shop.options_.front, seed),
        shop_(shop),
        queue_(queue),
        impatience_(shop.loop_.world().scheduler.make_timer([this] { give_up(); })) {}

 private:
  void on_lost() override {
    impatience_->stop();
    if (std::exchange(waits_, false)) shop_.lose(queue_);
  }
  void go_on() override {
    const std::string key = queue_name(queue_);
    const std::string time =
        rng().percent(30) && !shop_.is_closing_ ? fmt::format("0.{}", rng().between(1, 9)) : "0";
    const bool is_first = rng().percent(70);
    Command command = {is_first ? "BLPOP" : "BRPOP", key, time};
    if (queue_ == kSorted) command.front() = is_first ? "BZPOPMIN" : "BZPOPMAX";
    if (rng().percent(20))
      command = {queue_ == kSorted ? "BZMPOP" : "BLMPOP", time, "1", key, queue_ == kSorted ? "MIN" : "LEFT"};
    // A wake-up on a single key must wait for locks. If it does not, the worker gets an error.
    if (shop_.options_.is_spread && !(shop_.options_.must_be_available && rng().one_in(2)))
      spread(command, time);
    waits_ = true;
    if (rng().percent(5) && !shop_.is_closing_)
      impatience_->start(std::chrono::milliseconds(rng().between(1, 300)));
    ask({command}, [this](const Replies& replies) {
      impatience_->stop();
      waits_ = false;
      const ReplyValue& reply = replies.front();
      if (reply.is_error()) {
        // Exempt by docs/guarantees.md: "an element may have been taken for this client"
        if (reply.text.starts_with("UNCERTAIN")) shop_.lose(queue_);
        if (shop_.options_.must_be_available) shop_.options_.complain("a worker got " + reply.text);
        return give_up();
      }
      if (!reply.is_null()) shop_.take(job_in(reply));
      if (reply.is_null() || !shop_.jobs_[job_in(reply)].is_last) rest(1, 2000);
    });
  }
  // Adds the other list, and a key that stays empty.
  void spread(Command& command, const std::string& time) {
    const auto key = std::ranges::find(command, queue_name(queue_));
    const bool is_counted = command.front().ends_with("MPOP");
    if (queue_ != kSorted && !shop_.is_closing_ && time != "0" && rng().one_in(2)) {
      command = {"BLMOVE", queue_name(queue_), "done", "LEFT", "RIGHT", time};
      return;
    }
    const std::string other = queue_ == kSorted ? "queue:none" : queue_name(1 - queue_);
    command.insert(rng().one_in(2) ? key : key + 1, {"queue:empty", other});
    if (!is_counted) return;
    command[2] = "3";
    if (shop_.is_closing_ || rng().one_in(2)) return;
    command.erase(command.begin() + 1);
    command.front().erase(0, 1);
  }

  Workshop& shop_;
  std::size_t queue_;
  std::unique_ptr<Timer> impatience_;
  bool waits_ = false;
};

Workshop::Workshop(SimLoop& loop, WorkshopOptions options)
    : loop_(loop), options_(std::move(options)), rng_(loop.sim().seed(), "workshop") {}

Workshop::~Workshop() = default;

void Workshop::start() {
  for (int i = 0; i < kCustomers; ++i) customers_.push_back(std::make_unique<Customer>(*this, rng_.next()));
  if (!workers_.empty()) return;
  for (std::size_t i = 0; i < kQueues * kWorkersPerQueue; ++i)
    workers_.push_back(std::make_unique<Worker>(*this, i % kQueues, rng_.next()));
}

void Workshop::end_orders() {
  customers_.clear();
}

void Workshop::place_last_order() {
  customers_.push_back(std::make_unique<Customer>(*this, rng_.next()));
}

bool Workshop::serves(std::size_t own, std::size_t queue) const {
  return own == queue || (options_.is_spread && own != kSorted && queue != kSorted);
}

void Workshop::stop() {
  customers_.clear();
  workers_.clear();
}

void Workshop::take(std::uint64_t job) {
  if (++jobs_[job].done > 1 && options_.is_durable)
    options_.complain(fmt::format("job {} was taken from its queue twice", job));
}

void Workshop::lose(std::size_t queue) {
  losses_.push_back({queue, loop_.turn_time()});
}

// The latest job has the fewest who may have taken it along.
void Workshop::check() {
  // Exempt by docs/caches.md: "A crash loses only the writes since the last backup"
  if (!options_.is_durable) return;
  std::vector<Loss> losses = losses_;
  for (auto job = jobs_.rbegin(); job != jobs_.rend(); ++job) {
    const auto& [number, one] = *job;
    if (!one.is_sure || one.done > 0) continue;
    const auto loss = std::find_if(losses.rbegin(), losses.rend(), [this, &one = one](const Loss& known) {
      return !one.is_last && serves(known.queue, one.queue) && known.at + kGoneFor > one.ordered_at;
    });
    if (loss == losses.rend())
      return options_.complain(fmt::format("job {} of queue {} was done by nobody, though {} wait there",
                                           number, one.queue, kWorkersPerQueue));
    losses.erase(std::next(loss).base());
  }
}

}  // namespace ringhold::sim
