#include "transfer/storage/s3_thread.h"

#include <algorithm>
#include <utility>

namespace ringhold::transfer {

S3Thread::S3Thread(Tasks& tasks) : tasks_(tasks), scheduler_(tasks.world().scheduler) {
  // libcurl is never cleaned up, because an abandoned name lookup may still use it.
  static const CURLcode started = curl_global_init(CURL_GLOBAL_DEFAULT);
  INVARIANT(started == CURLE_OK);
  multi_ = curl_multi_init();
  INVARIANT(multi_ != nullptr);
  // By default, libcurl closes idle connections when few requests are running.
  curl_multi_setopt(multi_, CURLMOPT_MAXCONNECTS,
                    static_cast<long>(limits::kS3RequestsAtOnce + limits::kSmallObjectsAtOnce));
  thread_ = std::thread([this] { run(); });
}

S3Thread::~S3Thread() {
  is_stopping_ = true;
  curl_multi_wakeup(multi_);
  thread_.join();
  curl_multi_cleanup(multi_);
}

S3Reply S3Thread::perform(S3Request request) {
  const Guard waiting;
  return tasks_.await<S3Reply>([&](auto done) {
    const std::scoped_lock lock(mutex_);
    const bool is_small = request.reply_bytes_max <= limits::kSmallObjectBytes;
    queued_.push_back({is_small, std::move(request), waiting.watch(), std::move(done), nullptr});
    curl_multi_wakeup(multi_);
  });
}

void S3Thread::run() {
  constexpr std::chrono::milliseconds kIdleTime = std::chrono::hours(1);
  while (!is_stopping_) {
    drop_running(false);
    int unfinished = 0;
    curl_multi_perform(multi_, &unfinished);
    collect_replies();
    if (start_next()) continue;
    const auto longest = running_.empty() ? kIdleTime : limits::kS3CancelTime;
    curl_multi_poll(multi_, nullptr, 0, static_cast<int>(longest.count()), nullptr);
  }
  drop_running(true);
}

// Starts a queued request. Returns false if no request is queued, or if the concurrency limit is reached.
bool S3Thread::start_next() {
  {
    const std::scoped_lock lock(mutex_);
    std::erase_if(queued_, [](const Job& job) { return job.wanted.expired(); });
    const auto large =
        std::count_if(running_.begin(), running_.end(), [](const Job& job) { return !job.is_small; });
    const bool has_room = static_cast<std::size_t>(large) < limits::kS3RequestsAtOnce;
    const auto next = std::find_if(queued_.begin(), queued_.end(),
                                   [has_room](const Job& job) { return has_room || job.is_small; });
    if (next == queued_.end()) return false;
    running_.push_back(std::move(*next));
    queued_.erase(next);
  }
  Job& job = running_.back();
  job.transfer = std::make_unique<S3Transfer>(std::move(job.request));
  CURLcode code = job.transfer->setup_code();
  if (code == CURLE_OK && curl_multi_add_handle(multi_, job.transfer->handle()) != CURLM_OK)
    code = CURLE_FAILED_INIT;
  if (code != CURLE_OK) {
    report(job, code);
    running_.pop_back();
  }
  return true;
}

void S3Thread::collect_replies() {
  int left = 0;
  while (const CURLMsg* message = curl_multi_info_read(multi_, &left)) {
    if (message->msg != CURLMSG_DONE) continue;
    const auto job = std::find_if(running_.begin(), running_.end(), [&](const Job& one) {
      return one.transfer->handle() == message->easy_handle;
    });
    INVARIANT(job != running_.end());
    report(*job, message->data.result);
    curl_multi_remove_handle(multi_, job->transfer->handle());
    running_.erase(job);
  }
}

void S3Thread::report(Job& job, CURLcode code) {
  scheduler_.post(
      [done = std::move(job.done), reply = job.transfer->finish(code)]() mutable { done(std::move(reply)); });
}

// Drops the cancelled requests, or all requests if `all` is true.
void S3Thread::drop_running(bool all) {
  running_.remove_if([&](const Job& job) {
    if (!all && !job.wanted.expired()) return false;
    curl_multi_remove_handle(multi_, job.transfer->handle());
    return true;
  });
}

}  // namespace ringhold::transfer
