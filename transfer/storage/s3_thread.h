// S3Thread: runs HTTP requests concurrently on its own thread, over persistent connections.
//
// A task queues a request and waits. The thread starts the request when it is below its concurrency limit,
// and posts the reply to the loop. If the task is cancelled, the thread drops the request within
// limits::kS3CancelTime. The queue holds at most one live request for each task. Destroying the S3Thread
// drops all requests immediately. It must be destroyed before the loop.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <thread>

#include "transfer/base/tasks.h"
#include "transfer/storage/s3_transfer.h"

namespace ringhold::limits {

// The maximum number of concurrent requests. One connection to S3 carries 50 to 100 MB/s, and each request
// holds an object in memory. Requests for small objects do not count, because ReadAhead limits them.
inline constexpr std::size_t kS3RequestsAtOnce = 8;
// The thread looks for cancelled requests this often.
inline constexpr auto kS3CancelTime = std::chrono::milliseconds(100);

}  // namespace ringhold::limits

namespace ringhold::transfer {

class S3Thread {
 public:
  explicit S3Thread(Tasks& tasks);
  ~S3Thread();
  S3Thread(const S3Thread&) = delete;
  S3Thread& operator=(const S3Thread&) = delete;

  // Performs one attempt at the request, without retries. This must be called from a task.
  S3Reply perform(S3Request request);

 private:
  struct Job {
    bool is_small = false;
    S3Request request;
    Guard::Watch wanted;  // Expires when the task stops waiting.
    std::function<void(S3Reply)> done;
    std::unique_ptr<S3Transfer> transfer;
  };

  void run();
  bool start_next();
  void collect_replies();
  void report(Job& job, CURLcode code);
  void drop_running(bool all);

  Tasks& tasks_;
  Scheduler& scheduler_;
  CURLM* multi_ = nullptr;
  std::mutex mutex_;
  std::deque<Job> queued_;  // Guarded by `mutex_`.
  std::list<Job> running_;  // Used only by the thread.
  std::atomic<bool> is_stopping_ = false;
  std::thread thread_;
};

}  // namespace ringhold::transfer
