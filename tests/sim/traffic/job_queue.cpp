#include "tests/sim/traffic/job_queue.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/text.h"

namespace ringhold::sim {

namespace {

constexpr std::size_t kIdleWorkersMax = 40;

std::string text_of_job(std::uint64_t number, std::size_t bytes) {
  std::string text = fmt::format("{} ", number);
  text.resize(std::max(bytes, text.size()), '.');
  return text;
}

}  // namespace

class JobQueue::Worker final : public TrafficClient {
 public:
  Worker(JobQueue& queue, const std::string& name)
      : TrafficClient(queue.stage(), name, queue.database()), queue_(queue) {}

  bool is_done() const { return is_done_; }
  bool leaves() const { return leaves_; }

 private:
  // Its job may have been pushed.
  bool outlasts_run() const override { return true; }
  void act() override {
    if (is_done_) return;
    is_waiting_ = true;
    ask({{"BLPOP", queue_.name(), "0"}}, [this](const Replies& replies) {
      const ReplyValue& reply = replies.front();
      if (reply.elements.size() != 2) return fail(reply.is_error() ? reply.text : "nil");
      is_waiting_ = false;
      is_done_ = true;
      queue_.take(reply.elements.back().text, sent_at());
      leaves_ = rng().one_in(3);
      if (!leaves_ && rng().one_in(2)) ask({{"BLPOP", name(), "0"}}, [](const Replies& /*replies*/) {});
    });
  }
  void on_connection_lost() override {
    if (is_waiting_) fail({});
  }
  // A wait is long, so it may have begun before the last fault.
  void fail(const std::string& why) {
    is_waiting_ = false;
    is_done_ = leaves_ = queue_.has_lost_worker_ = true;
    stage().referee.failed({.client = name(), .what = "BLPOP", .sent = sent_at()}, why);
  }

  JobQueue& queue_;
  bool is_waiting_ = false;
  bool is_done_ = false;
  bool leaves_ = false;
};

JobQueue::JobQueue(Stage& stage, const std::string& name, const JobQueueOptions& options)
    : TrafficClient(stage, name, options.database), options_(options) {}

JobQueue::~JobQueue() = default;

// It hires and pushes in turn, so the job may come before its worker or after.
void JobQueue::act() {
  if (pushed_ < hired_) return push();
  std::erase_if(workers_, [](const auto& worker) { return worker->leaves(); });
  if (workers_.size() >= kIdleWorkersMax && workers_.front()->is_done()) workers_.pop_front();
  workers_.push_back(std::make_unique<Worker>(*this, fmt::format("worker {} of {}", ++hired_, name())));
  rest(1, options_.think_us_max);
}

void JobQueue::push() {
  const std::uint64_t job = ++pushed_;
  Errand& delivery = deliveries_[job];
  // The wake-up is a commit after that of the push.
  delivery = {.client = "a worker of " + name(), .what = "BLPOP", .sent = now(), .barriers = 1};
  delivery.bytes = options_.job_bytes;
  stage().referee.begin(delivery);
  run_errand({{"RPUSH", name(), text_of_job(job, options_.job_bytes)}}, {.bytes = options_.job_bytes},
             [this, job](const Replies& replies) {
               if (!replies.front().is_error() && deliveries_.contains(job)) acknowledged_.insert(job);
               rest(1, options_.think_us_max);
             });
}

void JobQueue::take(const std::string& job, MonoTime asked_at) {
  const std::uint64_t number = parse_uint64(job.substr(0, job.find(' '))).value_or(0);
  auto delivery = deliveries_.extract(number);
  if (delivery.empty() || job != text_of_job(number, options_.job_bytes))
    return stage().referee.complain(
        fmt::format("job {} of {} has arrived twice, or damaged", number, name()));
  acknowledged_.erase(number);
  delivery.mapped().sent = std::max(delivery.mapped().sent, asked_at);
  stage().referee.answered(delivery.mapped(), now());
}

}  // namespace ringhold::sim
