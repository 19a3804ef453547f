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
// For so long a server may take elements for a proxy that has gone.
constexpr auto kGoneFor = seconds(6);
constexpr std::string_view kJobPrefix = "job#";
// In place of Loss::proxy_crashes. The reply to a plain pop is lost with its connection, like any other.
constexpr std::uint32_t kNotBlocking = UINT32_MAX;
// More than a server reads at once.
constexpr std::size_t kLongCommandBytes = 200'000;

std::string job_name(std::uint64_t job) {
  return fmt::format("{}{}", kJobPrefix, job);
}

// Precondition: the text begins with the prefix.
std::uint64_t job_number(std::string_view text) {
  text.remove_prefix(kJobPrefix.size());
  return parse_uint64(text.substr(0, text.find('\r'))).value_or(0);
}

std::string queue_name(std::size_t queue) {
  return fmt::format("queue:{}", queue);
}

// "queue:1" and the job, alone or within a list of one; or only the job.
std::uint64_t job_in(const ReplyValue& reply) {
  const ReplyValue* job = reply.elements.empty() ? &reply : &reply.elements.at(1);
  while (!job->elements.empty()) job = &job->elements.front();
  return job->text.starts_with(kJobPrefix) ? job_number(job->text) : 0;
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
    const std::string job = job_name(ordered_);
    const std::string score = std::to_string(ordered_);
    const std::string key = queue_name(queue);
    const Command plain = queue == kSorted ? Command{"ZADD", key, score, job} : Command{"RPUSH", key, job};
    switch (rng().below(4)) {
      case 0:
        return order({{"MULTI"}, plain, {"EXEC"}});
      case 1:
        return order({{"EVAL",
                       queue == kSorted ? "return redis.call('ZADD', KEYS[1], ARGV[2], ARGV[1])"
                                        : "return redis.call('RPUSH', KEYS[1], ARGV[1])",
                       "1", key, job, score}});
      default:
        return order({plain});
    }
  }
  void order_two() {
    const std::uint64_t first = shop_.next_job_;
    std::vector<Command> commands = {{"MULTI"}};
    for (std::size_t queue = 0; queue < kSorted; ++queue) {
      shop_.jobs_[shop_.next_job_] = {queue, now(), false, 0, shop_.is_closing_};
      commands.push_back({"RPUSH", queue_name(queue), job_name(shop_.next_job_++)});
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
    if (std::exchange(waits_, false)) shop_.losses_.push_back({queue_, now(), proxy_crashes_});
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
    if (queue_ != kSorted && !shop_.options_.is_spread && rng().percent(15))
      command = {"BLMOVE", key, fmt::format("{{{}}}done", key), is_first ? "LEFT" : "RIGHT", "LEFT", time};
    wait_by(std::move(command));
  }
  void wait_by(Command command) {
    const bool is_wild = !shop_.is_closing_;
    std::vector<Command> commands;
    // Its shard may be slower than that of the queue, or down.
    if (is_wild && rng().percent(20)) commands.push_back({"DEL", fmt::format("errand:{}", rng().below(16))});
    wait_index_ = commands.size();
    commands.push_back(std::move(command));
    const bool leaves = is_wild && commands.back().front().starts_with('B') && rng().percent(12);
    if (is_wild && rng().percent(20))
      commands.push_back({"ECHO", std::string(leaves && rng().one_in(2) ? kLongCommandBytes : 1, 'e')});
    waits_ = true;
    const bool blocks = commands[wait_index_].front().starts_with('B');
    proxy_crashes_ = blocks ? shop_.options_.facts().proxy_crashes : kNotBlocking;
    if (leaves)
      impatience_->start(std::chrono::microseconds(rng().between(50, rng().one_in(2) ? 20'000 : 300'000)));
    ask(commands, [this](const Replies& replies) {
      impatience_->stop();
      const ReplyValue& reply = replies[wait_index_];
      if (reply.is_error()) {
        if (shop_.options_.must_be_available) shop_.options_.complain("a worker got " + reply.text);
        return rng().one_in(2) ? give_up() : rest();
      }
      if (reply.is_null() || !shop_.jobs_[job_in(reply)].is_last) rest(1, 2000);
    });
  }
  void on_reply(std::size_t index, const ReplyValue& reply) override {
    if (index != wait_index_) return;
    if (reply.is_error()) return on_lost();
    waits_ = false;
    if (!reply.is_null()) shop_.take(job_in(reply));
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
  std::size_t wait_index_ = 0;       // of the blocking command in its pipeline
  std::uint32_t proxy_crashes_ = 0;  // when that was sent
  bool waits_ = false;
};

Workshop::Workshop(SimLoop& loop, WorkshopOptions options)
    : loop_(loop), options_(std::move(options)), rng_(loop.sim().seed(), "workshop") {
  loop_.sim().fabric().on_reply_output = [this](std::string_view replies) { record_written(replies); };
}

Workshop::~Workshop() {
  loop_.sim().fabric().on_reply_output = nullptr;
}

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
  if (++jobs_[job].done > 1 && !options_.facts().has_lost_keys)
    options_.complain(fmt::format("job {} was taken from its queue twice", job));
}

void Workshop::record_written(std::string_view replies) {
  for (std::size_t at = replies.find(kJobPrefix); at != std::string_view::npos;
       at = replies.find(kJobPrefix, at + 1)) {
    if (const auto job = jobs_.find(job_number(replies.substr(at))); job != jobs_.end())
      job->second.was_written = true;
  }
}

// The latest job has the fewest who may have taken it along.
void Workshop::check() {
  WorkshopFacts facts = options_.facts();
  // Exempt by docs/queues-and-messages.md: "The element is in a cache, and a cache crashes."
  if (facts.has_lost_keys) return;
  // Exempt by docs/queues-and-messages.md: "The element is on its way when the proxy crashes"
  std::vector<Loss> losses = losses_;
  std::erase_if(losses, [&facts](const Loss& loss) { return loss.proxy_crashes == facts.proxy_crashes; });
  for (auto job = jobs_.rbegin(); job != jobs_.rend(); ++job) {
    const auto& [number, one] = *job;
    // Exempt by docs/queues-and-messages.md: "the client disconnects after the reply was written"
    if (!one.is_sure || one.done > 0 || (one.was_written && !one.is_last)) continue;
    const auto loss = std::find_if(losses.rbegin(), losses.rend(), [this, &one = one](const Loss& known) {
      return !one.is_last && serves(known.queue, one.queue) && known.at + kGoneFor > one.ordered_at;
    });
    if (loss != losses.rend()) {
      losses.erase(std::next(loss).base());
    } else if (one.is_last || facts.elements_in_doubt-- == 0) {
      return options_.complain(fmt::format("job {} of queue {} was done by nobody, though {} wait there",
                                           number, one.queue, kWorkersPerQueue));
    }
  }
}

}  // namespace ringhold::sim
