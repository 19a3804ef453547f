// The referee of the scenario `traffic`: which errors and waits it lets pass.
#include "tests/sim/traffic/referee.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace ringhold::sim {
namespace {

// A tick every 10 ms.
struct Refereed {
  explicit Refereed(bool is_sheltered = false)
      : referee(clock, {is_sheltered, 1000, [this](const std::string& why) { complaints.push_back(why); }}) {}

  bool accepts_wait(Errand errand, int ticks) {
    errand.sent = now;
    referee.begin(errand);
    for (int i = 0; i < ticks; ++i) clock.observe(now += std::chrono::milliseconds(10), {});
    complaints.clear();
    referee.answered(errand, now);
    return complaints.empty();
  }
  bool accepts_failure(Errand errand, const std::string& why) {
    errand.sent = now;
    complaints.clear();
    referee.failed(errand, why);
    return complaints.empty();
  }

  MonoTime now{std::chrono::seconds(1)};
  CommitClock clock{now, std::chrono::milliseconds(10)};
  std::vector<std::string> complaints;
  Referee referee;
};

TEST_CASE("the referee times errands only in calm, and allows for barriers, large values and changes") {
  Refereed r;
  CHECK(r.accepts_wait({}, 100));
  r.referee.set_calm_from(r.now);
  CHECK(r.accepts_wait({}, 12));
  CHECK_FALSE(r.accepts_wait({}, 13));
  CHECK(r.accepts_wait({.barriers = 2}, 22));
  CHECK_FALSE(r.accepts_wait({.barriers = 2}, 23));
  CHECK(r.accepts_wait({.bytes = 5000}, 22));
  CHECK_FALSE(r.accepts_wait({}, 13));
  r.referee.record_change(r.now);
  CHECK(r.accepts_wait({}, 56));
  CHECK_FALSE(r.accepts_wait({}, 13));
}

TEST_CASE("the referee excuses an outage only by a fault, and no other error at all") {
  Refereed rough;
  CHECK(rough.accepts_failure({}, "CLUSTERDOWN no leader"));
  CHECK(rough.accepts_failure({}, ""));
  CHECK_FALSE(rough.accepts_failure({}, "ERR something"));
  rough.referee.set_calm_from(rough.now);
  CHECK_FALSE(rough.accepts_failure({.is_direct = true}, "UNCERTAIN no answer"));

  Refereed sheltered(/*is_sheltered=*/true);
  CHECK_FALSE(sheltered.accepts_failure({}, "UNCERTAIN no answer"));
  CHECK_FALSE(sheltered.accepts_failure({}, ""));
  CHECK(sheltered.accepts_failure({.is_direct = true}, ""));
}

}  // namespace
}  // namespace ringhold::sim
