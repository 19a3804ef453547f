#include "dataserver/replica/batch_pace.h"

#include <doctest/doctest.h>

#include "common/base/limits.h"

namespace ringhold {

TEST_CASE("batch pace: batches overlap while no commit is quick, up to a limit") {
  using namespace std::chrono_literals;
  BatchPace pace;
  MonoTime now{};
  const auto commit = [&](MonoTime::duration took) {
    now += 1s;
    pace.record_commit(now - took, now);
  };
  CHECK(!pace.may_overlap(1, 1s));
  commit(8ms);
  CHECK(pace.may_overlap(1, 0ms));
  CHECK(!pace.may_overlap(limits::kBatchesInFlightMax - 1, 0ms));
  CHECK(pace.may_overlap(limits::kBatchesInFlightMax - 1, 1ms));
  CHECK(!pace.may_overlap(limits::kBatchesInFlightMax, 1s));
  commit(400us);
  commit(8ms);
  CHECK(!pace.may_overlap(1, 1s));
  for (int second = 0; second < 10; ++second) commit(8ms);
  CHECK(pace.may_overlap(1, 0ms));
}

TEST_CASE("batch pace: a script is expected for a few commits, and only if batches overlap") {
  using namespace std::chrono_literals;
  BatchPace pace;
  const MonoTime now = MonoTime{} + 1s;
  pace.record_commit(now - 3ms, now);
  CHECK(!pace.expects_script(now));
  pace.record_script(now);
  CHECK(pace.expects_script(now + 20ms));
  CHECK(!pace.expects_script(now + 30ms));
  pace.record_commit(now + 1s - 400us, now + 1s);
  pace.record_script(now + 1s);
  CHECK(!pace.expects_script(now + 1s));
}

}  // namespace ringhold
