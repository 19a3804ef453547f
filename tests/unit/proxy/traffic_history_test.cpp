#include "proxy/traffic_history.h"

#include <doctest/doctest.h>

#include <algorithm>

namespace ringhold {
namespace {

MonoTime at_second(int second) {
  return MonoTime() + std::chrono::seconds(second);
}

TEST_CASE("traffic history: a sample has what clients did since the one before") {
  TrafficHistory history;
  ServerStats stats;
  history.add(at_second(0), stats, {{"a", {{"one", 1}, at_second(0), 100}}});
  CHECK(history.json(at_second(0)) == "[]");
  stats.record_time(CommandId::kGet, 1000);
  stats.record_time(CommandId::kMetrics, 900'000);
  stats.record_input(700);
  stats.record_monitoring_request(200);
  history.add(at_second(10), stats, {{"a", {{"one", 1}, at_second(8), 500, 3, 1}}, {"new", {}}});
  CHECK(history.json(at_second(12)) ==
        R"([{"age_ms":2000,"p50":0.000768,"p99":0.00102,"received":50,"sent":0,)"
        R"("shards":[["a",50,3,1,null,null]]}])");

  // Neither a reset nor another leader's counter makes a spike.
  stats.reset();
  history.add(at_second(20), stats, {{"a", {{"two", 1}, at_second(20), 9000, 3, 1}}});
  CHECK(history.json(at_second(20))
            .ends_with(R"(},{"age_ms":0,"p50":null,"p99":null,"received":null,"sent":0,)"
                       R"("shards":[["a",null,3,1,null,null]]}])"));
}

TEST_CASE("traffic history: it is bounded by age and by size") {
  TrafficHistory history;
  const ServerStats stats;
  for (int second = 0; second <= 7200; second += 600) history.add(at_second(second), stats, {});
  CHECK(std::ranges::count(history.json(at_second(7200)), '{') == 7);
  const std::string name(limits::kTrafficHistoryBytesMax / 3, 'x');
  for (int second = 7201; second < 7206; ++second) history.add(at_second(second), stats, {{name, {}}});
  CHECK(std::ranges::count(history.json(at_second(7206)), '{') == 2);
}

}  // namespace
}  // namespace ringhold
