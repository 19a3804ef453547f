#include "cluster/upstream/link_lag.h"

#include <doctest/doctest.h>

namespace ringhold {
namespace {

MonoTime lag_time(int ms) {
  return MonoTime() + std::chrono::milliseconds(ms);
}

TEST_CASE("link lag: a link lags while a frame arrives slowly, and not if its server stops within a frame") {
  LinkLag lag;
  lag.record_data(lag_time(0));
  lag.record_data(lag_time(5));
  CHECK_FALSE(lag.is_lagging(lag_time(1000)));
  lag.record_data(lag_time(1000));
  CHECK(lag.is_lagging(lag_time(2900)));
  CHECK_FALSE(lag.is_lagging(lag_time(3000)));
}

TEST_CASE("link lag: whole frames show a lag only while a pong is overdue") {
  LinkLag lag;
  lag.record_ping();
  lag.record_data(lag_time(0));
  lag.record_pause();
  lag.record_data(lag_time(400));
  lag.record_pause();
  CHECK_FALSE(lag.is_lagging(lag_time(400)));
  lag.record_ping();
  lag.record_data(lag_time(600));
  CHECK(lag.is_lagging(lag_time(600)));
}

TEST_CASE("link lag: on a link that lags for ever, a reply is awaited for three to four round trips") {
  constexpr int kRoundTripMs = 5000;
  constexpr int kSentMs = 20'000;
  LinkLag lag;
  int now_ms = 0;
  for (; now_ms < 100'000 && lag.may_hold_reply(lag_time(kSentMs)); now_ms += 500) {
    lag.record_ping();
    if (now_ms >= kRoundTripMs) lag.record_pong(lag_time(now_ms));
  }
  CHECK(now_ms - kSentMs >= 3 * kRoundTripMs);
  CHECK(now_ms - kSentMs <= 4 * (kRoundTripMs + 500));
}

}  // namespace
}  // namespace ringhold
