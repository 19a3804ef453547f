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

}  // namespace ringhold
