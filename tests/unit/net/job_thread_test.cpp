#include "common/loop/job_thread.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <vector>

using namespace ringhold;

namespace {

std::set<std::string> threads() {
  std::set<std::string> all;
  for (const auto& one : std::filesystem::directory_iterator("/proc/self/task"))
    all.insert(one.path().string());
  return all;
}

}  // namespace

TEST_CASE("job thread: jobs run on one thread that is not the loop's, and are heard of on the loop") {
  Loop loop;
  const auto thread = JobThread::make(loop);
  REQUIRE(thread != nullptr);
  std::vector<std::thread::id> at;
  for (std::size_t i = 0; i < 3; ++i) {
    bool is_over = false;
    thread->start([&] { at.push_back(std::this_thread::get_id()); },
                  [&, me = std::this_thread::get_id()] {
                    CHECK(std::this_thread::get_id() == me);
                    is_over = true;
                  });
    while (!is_over) loop.run_once();
  }
  REQUIRE(at.size() == 3);
  CHECK(at[0] != std::this_thread::get_id());
  CHECK(at[1] == at[0]);
  CHECK(at[2] == at[0]);
}

TEST_CASE("job thread: who hears that a job is over may start the next, or destroy the thread") {
  const auto before = threads();
  {
    Loop loop;
    auto thread = JobThread::make(loop);
    int jobs = 0;
    const auto work = [&] { ++jobs; };
    thread->start(work, [&] { thread->start(work, [&] { thread.reset(); }); });
    while (thread != nullptr) loop.run_once();
    CHECK(jobs == 2);
  }
  const auto has_no_new_thread = [&] {
    const auto now = threads();
    return std::includes(before.begin(), before.end(), now.begin(), now.end());
  };
  // The kernel lists a thread for a moment after it was joined.
  for (int i = 0; i < 500 && !has_no_new_thread(); ++i)
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  CHECK(has_no_new_thread());
}

TEST_CASE("job thread: a loop that ends waits for a job, and for what has to follow") {
  bool is_over = false;
  std::unique_ptr<JobThread> thread;
  {
    Loop loop;
    thread = JobThread::make(loop);
    thread->start([] { std::this_thread::sleep_for(std::chrono::milliseconds(50)); },
                  [&] {
                    is_over = true;
                    thread.reset();
                  });
  }
  CHECK(is_over);
}
