#include "transfer/base/tasks.h"

#include "tests/unit/transfer_storage/store_fixture.h"

namespace ringhold::test {
namespace {

using namespace std::chrono_literals;

TEST_CASE_FIXTURE(TasksOnLoop, "tasks: no more run at a time than asked for") {
  std::size_t running = 0;
  std::size_t most = 0;
  std::size_t done = 0;
  in_task([&] {
    CHECK(error_of(tasks.run_all(10, 3, [&](std::size_t /*index*/) {
            most = std::max(most, ++running);
            tasks.sleep(1ms);
            --running;
            ++done;
            return Result<void>();
          })) == "ok");
  });
  CHECK(most == 3);
  CHECK(done == 10);
}

TEST_CASE_FIXTURE(TasksOnLoop, "tasks: the first error cancels the others, and their stacks unwind") {
  const auto held = std::make_shared<int>();
  in_task([&] {
    CHECK(error_of(tasks.run_all(3, 3, [&](std::size_t index) -> Result<void> {
            const std::weak_ptr<int> weak = held;
            const std::shared_ptr<int> copy = weak.lock();
            tasks.sleep(index == 1 ? 1ms : 1h);
            return Error{"number " + std::to_string(index)};
          })) == "number 1");
  });
  CHECK(held.use_count() == 1);
}

TEST_CASE_FIXTURE(TasksOnLoop, "tasks: a callback that comes after a cancellation does nothing") {
  std::function<void(int)> callback;
  bool went_on = false;
  auto task = tasks.spawn([&] { went_on = tasks.await<int>([&](auto done) { callback = done; }) == 1; });
  REQUIRE(run_until([&] { return callback != nullptr; }, 10s));
  task.reset();
  callback(1);
  in_task([&] { CHECK_FALSE(tasks.wait_for([&] { return went_on; }, 5ms)); });
}

}  // namespace
}  // namespace ringhold::test
