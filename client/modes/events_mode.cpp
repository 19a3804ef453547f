#include "client/modes/events_mode.h"

#include <fmt/format.h>
#include <poll.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <map>
#include <utility>

#include "client/modes/interrupt.h"
#include "client/modes/polling_connection.h"
#include "client/text/status_fields.h"
#include "client/text/text_table.h"
#include "common/cli/command_line.h"

namespace ringhold::client {

namespace {

constexpr const char* kEventsSummary =
    "Prints what has happened in the cluster, and who did it: flushes, leaders, lost servers, edits, moves,\n"
    "backups, restores and changes of users. The options of `ringhold --help` say how to connect.";
constexpr std::uint32_t kAllEvents = 1'000'000;
constexpr int kEventsPollMs = 1000;
// How far into the past each poll asks for events. Events may arrive late, or come from a process whose clock
// is behind.
constexpr double kEventsLookBackMs = 600'000;

struct EventsOptions {
  std::uint32_t count = 0;
  std::int64_t since_ms = 0;
  std::string kind;
  bool json = false;
  bool follow = false;
};

std::string event_line(const Json& event, bool colours) {
  const std::string severity = text_of(event, "severity");
  const Colour colour = severity == "error"     ? Colour::kRed
                        : severity == "warning" ? Colour::kYellow
                                                : Colour::kGreen;
  const std::string kind = fmt::format("{:7}", text_of(event, "kind"));
  std::string line =
      fmt::format("{}  {}  {}", time_text(number_of(event, "last_ms").value_or(0)),
                  colours && severity != "info" ? coloured(kind, colour) : kind, text_of(event, "text"));
  if (const auto count = number_of(event, "count"); count > 1)
    line += fmt::format("; {} times since {}", count_text(count),
                        time_text(number_of(event, "time_ms").value_or(0)));
  const Json& by = field(event, "by");
  if (!by.is_object()) return line + "\n";
  line += fmt::format("; by user '{}'", text_of(by, "user"));
  if (const std::string name = text_of(by, "certificate"); !name.empty())
    line += ", certificate '" + name + "'";
  if (const std::string name = text_of(by, "name"); !name.empty()) line += ", client '" + name + "'";
  return line + ", from " + text_of(by, "address") + "\n";
}

class EventsPrinter {
 public:
  EventsPrinter(Session session, EventsOptions options)
      : session_(std::move(session)),
        options_(std::move(options)),
        connection_(options_.follow ? with_interrupt(session_) : session_) {}

  int run() {
    if (options_.follow) catch_interrupts();
    const Result<Json> first = ask();
    if (!first) return report(session_, first.error());
    if (!print_new(*first, options_.count)) return kExitFailed;
    if (!options_.json) print_notes(*first);
    return options_.follow ? follow(*first) : kExitOk;
  }

 private:
  Result<Json> ask() {
    std::vector<std::string> words = {"EVENTS", "COUNT", std::to_string(kAllEvents), "SINCE",
                                      std::to_string(options_.since_ms)};
    if (!options_.kind.empty()) words.insert(words.end(), {"KIND", options_.kind});
    const Result<ReplyValue> reply = connection_.call(words);
    if (!reply) return reply.error();
    Json document = reply->is_error() ? Json() : parse_document(reply->text);
    if (field(document, "events").is_array()) return document;
    return Error{fmt::format("{} cannot list events: {}", session_.connection.address.text(),
                             printable(reply->text, kSentenceBytesMax))};
  }

  // Of the newest `count` events, prints those that are new or have been repeated. Returns false if the
  // output is closed.
  bool print_new(const Json& document, std::size_t count) {
    const std::vector<Json>& events = list_of(document, "events");
    std::map<std::string, double> before = std::exchange(repeat_counts_, {});
    std::string text;
    for (std::size_t at = events.size(); at-- > 0;) {
      const std::string id = text_of(events[at], "id");
      repeat_counts_[id] = number_of(events[at], "count").value_or(1);
      if (at >= count || repeat_counts_[id] <= before[id]) continue;
      text +=
          options_.json ? events[at].dump() + "\n" : event_line(events[at], session_.output.style.colours);
    }
    return print(text);
  }

  void print_notes(const Json& document) const {
    const std::size_t all = list_of(document, "events").size();
    if (all == 0 && !options_.follow) std::fputs("there are no such events\n", stderr);
    if (all > options_.count)
      fmt::print(stderr, "these are the newest {} of {}: --count shows more\n", options_.count, all);
    if (field(document, "restricted") == true)
      std::fputs("events of users and of tenants are left out: they need the role admin\n", stderr);
  }

  int follow(const Json& first) {
    skip_old(first);
    std::string failure;
    for (;;) {
      (void)::poll(nullptr, 0, interrupted() ? 0 : kEventsPollMs);
      const Result<Json> document = interrupted() ? Result<Json>(Error{}) : ask();
      if (interrupted()) return kExitOk;
      const std::string why = document ? "" : document.error().message;
      if (std::exchange(failure, why) != why && !document) report(Error{why + "; trying again"});
      if (!document) continue;
      if (!print_new(*document, kAllEvents)) return kExitFailed;
      skip_old(*document);
    }
  }

  void skip_old(const Json& document) {
    const double now_ms = std::clamp(number_of(document, "now_ms").value_or(0), 0.0, 1e15);
    options_.since_ms = std::max(options_.since_ms, static_cast<std::int64_t>(now_ms - kEventsLookBackMs));
  }

  Session session_;
  EventsOptions options_;
  PollingConnection connection_;
  std::map<std::string, double> repeat_counts_;  // Each event's repeat count in the last reply, by id.
};

}  // namespace

std::vector<std::string> split_events_words(const std::vector<std::string>& line,
                                            std::vector<std::string>& options) {
  std::vector<std::string> own = {line.front()};
  for (std::size_t at = 1; at < line.size(); ++at) {
    const std::string name = line[at].substr(0, line[at].find('='));
    const bool has_value = name == "--count" || name == "--since" || name == "--kind";
    (has_value || name == "--follow" || name == "--help" ? own : options).push_back(line[at]);
    if (has_value && name == line[at] && at + 1 < line.size()) own.push_back(line[++at]);
  }
  return own;
}

int run_events(const Session& session, const std::vector<std::string>& words, std::uint32_t count) {
  EventsOptions options;
  options.count = count;
  options.json = session.output.format == OutputFormat::kJson;
  CommandLine line("ringhold events", kEventsSummary);
  line.number("count", options.count, {0, kAllEvents},
              "Only the newest so many; 0: 100, or all with --since");
  line.each("since", "Only those of this last time, such as 30m or 2d",
            [&options](const std::string& text) -> Result<void> {
              const auto time = parse_duration_with_unit(text);
              if (!time) return time.error();
              const auto now = std::chrono::duration_cast<std::chrono::milliseconds>(
                  std::chrono::system_clock::now().time_since_epoch());
              options.since_ms = std::max<std::int64_t>(1, (now - *time).count());
              return {};
            });
  line.text("kind", options.kind, "Only flush, leader, server, edit, move, backup, restore, users or config");
  line.flag("json", options.json, "Print one JSON object for each event");
  line.flag("follow", options.follow, "Go on with new events until Ctrl-C");
  std::vector<const char*> arguments;
  arguments.reserve(words.size());
  for (const std::string& word : words) arguments.push_back(word.c_str());
  if (const auto code = line.parse(static_cast<int>(arguments.size()), arguments.data())) return *code;
  if (options.count == 0) options.count = options.since_ms != 0 ? kAllEvents : 100;
  return EventsPrinter(session, std::move(options)).run();
}

}  // namespace ringhold::client
