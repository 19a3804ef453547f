#include "client/modes/stat_mode.h"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

#include "client/modes/interrupt.h"
#include "client/modes/polling_connection.h"
#include "client/text/status_fields.h"
#include "common/base/text.h"

namespace ringhold::client {

namespace {

using StatValue = std::optional<std::uint64_t>;  // Nullopt if the server does not report the value.

struct InfoStats {
  StatValue keys, memory_bytes, clients, blocked, requests, connections;
};

// Returns the number in a line of the form "name:number".
StatValue value_in(std::string_view line, std::string_view name) {
  if (!line.starts_with(name) || line.substr(name.size(), 1) != ":") return std::nullopt;
  return parse_uint64(line.substr(name.size() + 1));
}

// Returns the key count in a line such as "db0:keys=12,expires=0,avg_ttl=0".
std::uint64_t keys_of_database(std::string_view line) {
  constexpr std::string_view kBefore = ":keys=";
  const std::size_t at = line.find(kBefore);
  if (!line.starts_with("db") || at == std::string_view::npos) return 0;
  line.remove_prefix(at + kBefore.size());
  return parse_uint64(line.substr(0, line.find(','))).value_or(0);
}

InfoStats read_info(std::string_view text) {
  InfoStats stats;
  while (!text.empty()) {
    std::string_view line = take_line(text);
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (line == "# Keyspace") stats.keys = 0;  // The section is empty if there are no keys.
    if (stats.keys) *stats.keys += keys_of_database(line);
    const auto take = [line](StatValue& target, std::string_view name) {
      if (const StatValue found = value_in(line, name)) target = found;
    };
    take(stats.memory_bytes, "used_memory");
    take(stats.clients, "connected_clients");
    take(stats.blocked, "blocked_clients");
    take(stats.requests, "total_commands_processed");
    take(stats.connections, "total_connections_received");
  }
  return stats;
}

std::optional<double> as_double(const StatValue& value_in) {
  return value_in ? std::optional(static_cast<double>(*value_in)) : std::nullopt;
}

constexpr const char* kLine = "{:>13}  {:>9}  {:>7}  {:>7}  {:>26}  {:>11}\n";

std::string render_titles() {
  return fmt::format(kLine, "keys", "memory", "clients", "blocked", "requests", "connections");
}

std::string render(const InfoStats& now, const StatValue& requests_before) {
  std::string requests = count_text(as_double(now.requests));
  if (now.requests && requests_before && *now.requests >= *requests_before) {
    requests += fmt::format(" (+{})", count_text(static_cast<double>(*now.requests - *requests_before)));
  }
  return fmt::format(kLine, count_text(as_double(now.keys)), bytes_text(as_double(now.memory_bytes)),
                     count_text(as_double(now.clients)), count_text(as_double(now.blocked)), requests,
                     count_text(as_double(now.connections)));
}

std::string render_json(const InfoStats& now) {
  const auto number = [](const StatValue& value_in) { return value_in ? std::to_string(*value_in) : "null"; };
  return fmt::format(R"({{"keys":{},"memory_bytes":{},"clients":{},"blocked_clients":{},"requests":{},)"
                     R"("connections":{}}})"
                     "\n",
                     number(now.keys), number(now.memory_bytes), number(now.clients), number(now.blocked),
                     number(now.requests), number(now.connections));
}

class Stat {
 public:
  explicit Stat(const Session& session) : session_(session), connection_(with_interrupt(session)) {}

  // Returns false if the loop should stop.
  bool print_line() {
    const auto stats = ask();
    if (interrupted()) return false;
    failed_ = !stats;
    if (!stats) {
      report(stats.error());
      connection_.drop();
      requests_before_.reset();
      return lines_ > 0;
    }
    std::string text;
    if (session_.output.format == OutputFormat::kJson) {
      text = render_json(*stats);
    } else {
      // Repeat the column titles when they have scrolled off the screen.
      constexpr std::uint64_t kLinesOfScreen = 20;
      if (lines_ == 0 || (isatty(STDOUT_FILENO) == 1 && lines_ % kLinesOfScreen == 0)) text = render_titles();
      text += render(*stats, requests_before_);
    }
    ++lines_;
    requests_before_ = stats->requests;
    return print(text);
  }
  std::uint64_t lines() const { return lines_; }
  bool failed() const { return failed_; }

 private:
  Result<InfoStats> ask() {
    const auto reply = connection_.call({"INFO"});
    if (!reply) return reply.error();
    if (reply->is_error()) return Error{session_.connection.address.text() + ": " + reply->text};
    return read_info(reply->text);
  }

  const Session& session_;
  PollingConnection connection_;
  StatValue requests_before_;
  std::uint64_t lines_ = 0;
  bool failed_ = false;
};

}  // namespace

int run_stat(const Session& session, const Repetition& repetition) {
  catch_interrupts();
  Stat stat(session);
  auto next = std::chrono::steady_clock::now();
  while (stat.print_line() && (repetition.count == 0 || stat.lines() < repetition.count)) {
    next = std::max(next + repetition.interval_or(std::chrono::seconds(1)), std::chrono::steady_clock::now());
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(next - std::chrono::steady_clock::now());
    if (!interrupted()) (void)::poll(nullptr, 0, static_cast<int>(left.count()));
  }
  end_line_of_interrupt();
  return stat.failed() ? kExitFailed : kExitOk;
}

}  // namespace ringhold::client
