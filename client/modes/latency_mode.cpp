#include "client/modes/latency_mode.h"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <string>
#include <vector>

#include "client/editor/terminal.h"
#include "client/modes/interrupt.h"
#include "client/text/characters.h"
#include "client/text/latency_histogram.h"
#include "common/base/json_text.h"

namespace ringhold::client {

namespace {

using Clock = std::chrono::steady_clock;
constexpr auto kRedrawLineAfter = std::chrono::milliseconds(100);
constexpr auto kPingPause = std::chrono::milliseconds(10);
constexpr std::uint32_t kCountWithoutTerminal = 100;

double ms(LatencyHistogram::Duration duration) {
  return std::chrono::duration<double, std::milli>(duration).count();
}

std::string describe(const LatencyHistogram& seen) {
  return fmt::format("min {:.3f}  avg {:.3f}  p50 {:.3f}  p99 {:.3f}  max {:.3f} ms  ({} PINGs)",
                     ms(seen.min()), ms(seen.average()), ms(seen.percentile(0.5)), ms(seen.percentile(0.99)),
                     ms(seen.max()), seen.count());
}

std::string as_json(const LatencyHistogram& seen, const std::string& address) {
  std::string quoted;
  append_json_bytes(quoted, address);
  return fmt::format(R"({{"addr":{},"count":{},"min_ms":{:.6f},"avg_ms":{:.6f},"p50_ms":{:.6f},)"
                     R"("p99_ms":{:.6f},"max_ms":{:.6f}}})",
                     quoted, seen.count(), ms(seen.min()), ms(seen.average()), ms(seen.percentile(0.5)),
                     ms(seen.percentile(0.99)), ms(seen.max()));
}

// A line that is redrawn in place.
class LiveLine {
 public:
  explicit LiveLine(bool live) : live_(live) {
    // Turn off echo, so that no "^C" appears within the line.
    if (isatty(STDIN_FILENO) == 1 && live_) terminal_.set(Terminal::Mode::kQuiet);
  }
  void draw(const LatencyHistogram& seen, bool last) {
    if (!live_ || (!last && Clock::now() - drawn_ < kRedrawLineAfter)) return;
    drawn_ = Clock::now();
    const std::string text = describe(seen);
    Terminal::write("\r" + std::string(cut_to_columns(text, Terminal::size().columns - 1)) + "\x1b[K" +
                    (last ? "\n" : ""));
  }

 private:
  Terminal terminal_;
  bool live_;
  Clock::time_point drawn_;
};

}  // namespace

int run_latency(const Session& session, const Repetition& repetition) {
  catch_interrupts();
  const auto connection = with_interrupt(session).connect();
  if (!connection) return report(connection.error());
  const bool json = session.output.format == OutputFormat::kJson;
  const bool csv = session.output.format == OutputFormat::kCsv;
  const bool terminal = isatty(STDOUT_FILENO) == 1;
  const bool live = terminal && !json && !csv && Terminal::can_edit();
  const std::uint32_t count = repetition.count == 0 && !terminal ? kCountWithoutTerminal : repetition.count;

  LatencyHistogram seen;
  std::optional<Error> lost;
  {
    LiveLine line(live);
    const std::vector<std::string> ping = {"PING"};
    while (!interrupted() && (count == 0 || seen.count() < count)) {
      const auto begun = Clock::now();
      const auto reply = (*connection)->call(ping);
      if (!reply) {
        if (!interrupted()) lost = reply.error();
        break;
      }
      if (reply->is_error()) {
        lost = Error{fmt::format("{}: {}", session.connection.address.text(), reply->text)};
        break;
      }
      seen.add(Clock::now() - begun);
      line.draw(seen, false);
      if (count == 0 || seen.count() < count)
        (void)::poll(nullptr, 0, static_cast<int>(repetition.interval_or(kPingPause).count()));
    }
    line.draw(seen, true);
  }
  if (json) print(as_json(seen, session.connection.address.text()) + "\n");
  if (csv)  // These are the same columns as in redis-cli.
    print(fmt::format("{:.3f},{:.3f},{:.3f},{}\n", ms(seen.min()), ms(seen.max()), ms(seen.average()),
                      seen.count()));
  if (!json && !csv && !live) print(describe(seen) + "\n");
  return lost ? report(*lost) : kExitOk;
}

}  // namespace ringhold::client
