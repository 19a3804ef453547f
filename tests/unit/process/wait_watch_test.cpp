#include "common/process/wait_watch.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <cstdio>
#include <functional>
#include <string>

#include "common/base/log.h"
#include "common/reactor/wait_report.h"

namespace ringhold {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

struct WaitClock final : Clock {
  MonoTime turn_time() const override { return time; }
  MonoTime now() const override { return time; }
  std::chrono::microseconds busy_time() const override { return busy; }
  UnixMs wall_ms() const override { return 0; }
  MonoTime time{seconds(100)};
  std::chrono::microseconds busy{0};
};

std::string logged_by(const std::function<void()>& code) {
  std::FILE* file = std::tmpfile();
  const int saved = dup(STDERR_FILENO);
  dup2(fileno(file), STDERR_FILENO);
  log::set_level(log::Level::kInfo);
  code();
  log::set_level(log::Level::kOff);
  dup2(saved, STDERR_FILENO);
  close(saved);
  std::string text(65536, '\0');
  std::rewind(file);
  text.resize(std::fread(text.data(), 1, text.size(), file));
  std::fclose(file);
  return text;
}

int count_in_log(const std::string& text, std::string_view words) {
  int count = 0;
  for (auto at = text.find(words); at != std::string::npos; at = text.find(words, at + 1)) ++count;
  return count;
}

TEST_CASE("waits: the oldest of each name is reported from 2 s on, the longest first") {
  WaitClock clock;
  WaitReport report(clock);
  report.add(WaitName("short"), clock.time - milliseconds(1999), "not yet");
  report.add(WaitName("one"), clock.time - seconds(2), "younger");
  report.add(WaitName("two"), clock.time - seconds(3), "{}", std::string(1000, 'x'));
  report.add(WaitName("one"), clock.time - seconds(4), "older by {}", 2);
  report.add(WaitName("one"), clock.time - seconds(3), "in between");
  const std::vector<LongWait> expected = {{"one", seconds(4), "older by 2"},
                                          {"two", seconds(3), std::string(limits::kWaitReasonBytesMax, 'x')}};
  CHECK(report.take() == expected);
  CHECK(report.take().empty());
}

TEST_CASE("waits: many short ones are not taken for a long one") {
  WaitClock clock;
  WaitReport report(clock);
  for (std::uint64_t tick = 0; tick < 50; ++tick, clock.time += milliseconds(100)) {
    report.add_ongoing(WaitName("changing"), tick / 10, "another one each second");
    if (tick % 15 != 0) report.add_ongoing(WaitName("interrupted"), 0, "it ends now and then");
    report.add_ongoing(WaitName("lasting"), 0, "the same");
    const std::vector<LongWait> waits = report.take();
    REQUIRE(waits.size() == (tick < 20 ? 0 : 1));
    if (!waits.empty()) CHECK(waits[0] == LongWait{"lasting", milliseconds(100 * tick), "the same"});
  }
}

TEST_CASE("waits: a long turn is reported afterwards, but not the start") {
  WaitClock clock;
  WaitReport report(clock);
  clock.busy = seconds(30);
  CHECK(report.take().empty());
  clock.busy += seconds(3);
  const std::vector<LongWait> waits = report.take();
  REQUIRE(waits.size() == 1);
  CHECK(waits[0].name == "busy");
  CHECK(waits[0].waited == seconds(3));
  CHECK(report.take().empty());
}

TEST_CASE("waits: one that several loops have is logged once, and ends with the last of them") {
  WaitWatch watch;
  const MonoTime now{seconds(100)};
  const std::string text = logged_by([&] {
    watch.update(0, now, {{"gate", seconds(2), "first"}});
    watch.update(3, now, {{"gate", seconds(5), "a, b=c"}});
    watch.update(0, now, {});
    std::vector<std::pair<std::string, std::string>> fields;
    watch.add_info(fields);
    CHECK(fields.back() == std::pair<std::string, std::string>{"wait_gate", "ms=5000,reason=a; b c"});
    watch.update(3, now, {});
  });
  CHECK(count_in_log(text, "wait 'gate' has lasted 2.0 s: first") == 1);
  CHECK(count_in_log(text, "wait 'gate' has ended after 5.0 s") == 1);
  CHECK(count_in_log(text, "\n") == 2);
  CHECK(watch.waits().empty());
}

TEST_CASE("waits: frequent ones are all counted, and logged at intervals") {
  WaitWatch watch;
  const std::string text = logged_by([&] {
    for (int second = 100; second < 120; ++second) {
      watch.update(0, MonoTime(seconds(second)), {{"gate", seconds(2), "again"}});
      watch.update(0, MonoTime(seconds(second)), {});
    }
  });
  CHECK(count_in_log(text, "has lasted") == 2);
  CHECK(count_in_log(text, "has ended") == 2);
  CHECK(count_in_log(text, "again (and 9 more like it)") == 1);
  MetricsWriter metrics;
  watch.write_metrics(metrics);
  CHECK(metrics.take().ends_with("ringhold_long_waits_total 20\n"));
}

}  // namespace
}  // namespace ringhold
