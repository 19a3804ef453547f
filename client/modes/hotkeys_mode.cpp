#include "client/modes/hotkeys_mode.h"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <cstdio>

#include "client/modes/interrupt.h"
#include "client/modes/scan_progress.h"
#include "client/text/hot_keys.h"
#include "client/text/key_uses.h"
#include "common/base/text.h"
#include "common/resp/error_kinds.h"

namespace ringhold::client {

namespace {

// MONITOR slows down the servers, so by default it runs only this long.
constexpr std::chrono::milliseconds kMonitorTime{5000};

// Tries the methods of finding hot keys. Each method returns an error if the connection fails. If the server
// refuses a method, the result contains the server's message.
class HotKeySearch {
 public:
  HotKeySearch(const Session& session, const HotKeysOptions& options)
      : session_(with_interrupt(session)), options_(options) {}

  Result<HotKeys> run() {
    if (!options_.duration) {
      const auto counted = ask_every_key(HotKeysMethod::kFrequency);
      if (!counted) return counted.error();
      if (counted->refusal.empty() && (!counted->hot.keys.empty() || interrupted())) return counted->hot;
    }
    auto watched = monitor();
    if (!watched) return watched.error();
    const bool is_refused = !watched->refusal.empty();
    if (options_.duration && is_refused) return Error{watched->refusal};
    if (options_.duration || !watched->hot.keys.empty() || interrupted()) return watched->hot;

    auto recent = ask_every_key(HotKeysMethod::kIdleTime);
    if (!recent) return recent.error();
    if (!recent->refusal.empty()) return Error{(is_refused ? watched->refusal + "; " : "") + recent->refusal};
    std::vector<std::string>& notes = recent->hot.notes;
    notes = watched->hot.notes;
    notes.insert(notes.begin(), is_refused
                                    ? watched->refusal + "."
                                    : fmt::format("MONITOR saw no use of a key in {:.0f} s; --duration 60s "
                                                  "watches longer.",
                                                  watched->hot.seconds));
    return recent->hot;
  }

 private:
  struct Attempt {
    HotKeys hot;
    std::string refusal;
  };
  using Words = std::vector<std::string>;

  Result<Attempt> ask_every_key(HotKeysMethod method) {
    const auto connection = session_.connect();
    if (!connection) return connection.error();
    Attempt attempt{.hot = {.method = method}};
    TopKeys top(options_.top);
    const Result<void> done = ask_pages(**connection, attempt, top);
    if (!done && !interrupted()) return done.error();
    attempt.hot.keys = top.keys();
    attempt.hot.is_complete = done.ok();
    if (!done) attempt.hot.notes.emplace_back("Interrupted: these are not all keys.");
    return attempt;
  }

  Result<void> ask_pages(Connection& connection, Attempt& attempt, TopKeys& top) {
    const bool by_frequency = attempt.hot.method == HotKeysMethod::kFrequency;
    const std::string subcommand = by_frequency ? "FREQ" : "IDLETIME";
    const auto total = count_keys(connection);
    if (!total) return total.error();
    ScanProgress progress(*total);
    for (KeyScan scan(options_.scan); !scan.done();) {
      auto page = connection.call(scan.command());
      if (!page) return page.error();
      auto names = scan.take(std::move(*page));
      if (!names) {
        attempt.refusal = names.error().message;
        return {};
      }
      for (const std::string& name : *names) connection.queue(Words{"OBJECT", subcommand, name});
      if (const auto flushed = connection.flush(); !flushed) return flushed.error();
      for (std::string& name : *names) {
        const auto reply = connection.receive();
        if (!reply) return reply.error();
        if (reply->is_error()) {
          attempt.refusal = fmt::format("OBJECT {} was refused: {}", subcommand, reply->text);
          return {};
        }
        if (reply->is_null()) continue;
        ++attempt.hot.seen;
        top.add({std::move(name), by_frequency ? reply->integer : -reply->integer});
      }
      progress.update(attempt.hot.seen);
      if (options_.pause.count() > 0) (void)::poll(nullptr, 0, static_cast<int>(options_.pause.count()));
    }
    return {};
  }

  Result<Attempt> monitor() {
    auto pattern = Glob::parse(options_.scan.pattern);
    if (!pattern) return pattern.error();
    const auto connection = session_.connect();
    const auto begun = connection ? (*connection)->call(Words{"MONITOR"}) : connection.error();
    if (!begun) return begun.error();
    if (begun->is_error()) {
      const char* cure = has_code(*begun, "NOPERM") ? "; give --cert and --key of the role admin" : "";
      return Attempt{.refusal = fmt::format("MONITOR was refused: {}{}", escape_controls(begun->text), cure)};
    }
    KeyUses uses(session_.connection.database, std::move(*pattern));
    const Result<double> seconds = count_uses(**connection, uses);
    if (!seconds) return seconds.error();
    HotKeys hot{HotKeysMethod::kMonitor, uses.top(options_.top), uses.uses(), *seconds, uses.is_exact(), {}};
    if (!uses.is_exact())
      hot.notes.emplace_back("There was too much to count it all: the counts may be too low.");
    if (uses.commands_in_other_databases() > 0) {
      hot.notes.push_back(fmt::format("Commands in other databases, which -n selects: {}.",
                                      count_text(static_cast<double>(uses.commands_in_other_databases()))));
    }
    return Attempt{.hot = std::move(hot)};
  }

  // Counts the key uses that MONITOR shows. Returns the number of seconds for which it watched.
  Result<double> count_uses(Connection& connection, KeyUses& uses) const {
    const std::chrono::milliseconds duration = options_.duration.value_or(kMonitorTime);
    if (isatty(STDERR_FILENO) == 1)
      fmt::print(stderr, "Watching the commands for {:g} s...\n",
                 std::chrono::duration<double>(duration).count());
    const auto start = std::chrono::steady_clock::now();
    const auto is_over = [&] {
      return interrupted() || std::chrono::steady_clock::now() >= start + duration;
    };
    connection.set_timeout(std::chrono::milliseconds{0});
    connection.set_deadline(start + duration);
    while (!is_over()) {
      const auto line = connection.receive_any();
      if (!line && !is_over()) return line.error();
      if (line) uses.add_line(line->text);
    }
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
  }

  Session session_;
  const HotKeysOptions& options_;
};

}  // namespace

int run_hotkeys(const Session& session, const HotKeysOptions& options) {
  catch_interrupts();
  const Result<HotKeys> hot = HotKeySearch(session, options).run();
  end_line_of_interrupt();
  if (!hot) return report(hot.error());
  if (session.output.format == OutputFormat::kCsv) std::fputs(describe_hot_keys(*hot).c_str(), stderr);
  const bool is_cut_short = interrupted() && hot->method != HotKeysMethod::kMonitor;
  return print(render_hot_keys(*hot, session.output)) && !is_cut_short ? kExitOk : kExitFailed;
}

}  // namespace ringhold::client
