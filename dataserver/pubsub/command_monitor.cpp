#include "dataserver/pubsub/command_monitor.h"

#include <fmt/format.h>

#include <utility>

#include "cluster/peer/messages.h"
#include "common/command/offers.h"
#include "common/process/slowlog.h"
#include "common/tracking/limits.h"

namespace ringhold {

namespace {

// Appends the argument, quoted as in Redis. Returns false if the line is full.
bool append_quoted(std::string& line, std::string_view argument) {
  constexpr std::string_view kEscaped = "\\\"\n\r\t\a\b";
  constexpr std::string_view kLetters = "\\\"nrtab";
  line += " \"";
  for (const char byte : argument) {
    if (line.size() >= limits::kMonitorLineBytesMax) break;
    if (const std::size_t at = kEscaped.find(byte); at != std::string_view::npos) {
      line += {'\\', kLetters[at]};
    } else if (byte >= ' ' && byte <= '~') {
      line += byte;
    } else {
      line += fmt::format("\\x{:02x}", static_cast<unsigned char>(byte));
    }
  }
  const bool has_room = line.size() < limits::kMonitorLineBytesMax;
  line += has_room ? "\"" : "...\"";
  return has_room;
}

std::string monitor_line(UnixMs now, int database, std::string_view client,
                         std::span<const std::string_view> args) {
  std::string line = fmt::format("+{}.{:03}000 [{} {}]", now / 1000, now % 1000, database, client);
  for (const std::string_view argument : args) {
    if (!append_quoted(line, argument)) break;
  }
  return line + "\r\n";
}

}  // namespace

CommandMonitor::CommandMonitor(const World& world, LocalShard& shard, ChannelRegistry& channels,
                               Dispatcher& dispatcher)
    : world_(world), store_(shard.store()), channels_(channels) {
  channels.on_monitors = [this, &scripts = shard.scripts(), &marks = shard.state().marks(),
                          &dispatcher](bool has_monitors) {
    marks.is_monitored = has_monitors;
    scripts.hooks.on_call = nullptr;
    dispatcher.on_monitored = nullptr;
    if (!has_monitors) return;
    scripts.hooks.on_call = [this](auto args, Database database) { add_line(args, database, "lua"); };
    dispatcher.on_monitored = [this](const Call& call, Origin from) {
      report(call,
             from.link == 0 ? from.address.text() : fmt::format("{}:{}", from.address.host, from.client));
    };
  };
}

// As in Redis, administrative commands are not reported.
void CommandMonitor::report(const Call& call, std::string_view client) {
  const auto add_word = [&](std::string_view word) { add_line({&word, 1}, call.database, client); };
  if (call.row->role >= Role::kAdmin) return;
  // A blocking command on keys of several slots arrives as several internal commands. Report it only once,
  // with the first of them.
  if (call.row->id == CommandId::kOffer) {
    std::vector<std::string_view> shown;
    if (decode_arguments(call.args[kOfferShownArgument], shown) && !shown.empty())
      add_line(as_said(shown), call.database, client);
    return;
  }
  const CommandRow* sent = without_atomic(*call.row, call.args).row;
  if (sent != nullptr && sent->has(kBlocking) && (sent != call.row || sent->id == CommandId::kTakeTurn))
    return;
  bool is_multi = sent != nullptr && is_transaction(*sent);
  if (is_marked_read(*call.row)) {
    const Envelope read(*call.row, call.args);
    if (read.question() != MarkedQuestion::kRead) return;
    is_multi = !read.counted_commands().empty();
  }
  if (is_multi) add_word("multi");
  for_each_command(*call.row, call.args, [&](const CommandRow& row, std::span<const std::string_view> args) {
    const std::vector<std::string_view> said = as_said(args);
    if (!row.has(kInternal) || said.front() != row.name) add_line(said, call.database, client);
  });
  if (is_multi) add_word("exec");
}

// Administrators also see the commands of tenants, under database numbers from 17 on.
void CommandMonitor::add_line(std::span<const std::string_view> args, Database database,
                              std::string_view client) {
  add_line_for(store_.tenants().home_of(database), store_.tenants().number_of(database), args, client);
  if (database.is_for_tenants()) add_line_for({}, database.number, args, client);
}

// The lines are sent later, because a reply may be only half written to a subscriber's link right now.
void CommandMonitor::add_line_for(Database home, int number, std::span<const std::string_view> args,
                                  std::string_view client) {
  if (!channels_.has({ChannelKind::kMonitor, home, ""})) return;
  auto& [lines, dropped_lines] = feeds_[home];
  if (lines.empty()) world_.scheduler.defer(guard_.wrap([this, home] { send(home); }));
  if (lines.size() > limits::kFeedBytesMax) {
    ++dropped_lines;
    return;
  }
  lines += monitor_line(world_.clock.wall_ms(), number, client, args);
}

void CommandMonitor::send(Database home) {
  auto& [lines, dropped_lines] = feeds_[home];
  const auto count = static_cast<std::uint64_t>(std::count(lines.begin(), lines.end(), '\n'));
  if (dropped_lines > 0) {
    const std::string number = std::to_string(dropped_lines);
    const std::string_view words[] = {"(lines dropped)", number};
    lines += monitor_line(world_.clock.wall_ms(), 0, "lua", words);
  }
  dropped_lines =
      channels_.feed({ChannelKind::kMonitor, home, ""}, std::exchange(lines, {})) ? 0 : dropped_lines + count;
}

}  // namespace ringhold
