#include "client/modes/pipe_mode.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "client/editor/terminal.h"
#include "client/modes/batch_mode.h"
#include "client/modes/piped_commands.h"
#include "client/text/line_reader.h"
#include "client/text/protocol_reader.h"
#include "client/text/status_fields.h"
#include "client/text/typed_command.h"
#include "common/base/text.h"

namespace ringhold::client {

namespace {

// Consumes lines up to the next non-blank line, without waiting for input. Returns true if there is such a
// line.
bool skip_blank_lines(LineReader& lines) {
  for (bool more = true;;) {
    std::string_view line;
    while (lines.next(line)) {
      if (line.find_first_not_of(" \t\r") != std::string_view::npos) return true;
    }
    if (!more || lines.would_wait()) return false;
    const auto filled = lines.fill();
    more = filled && *filled;
  }
}

// Finishes the commands that came before an error in the input and shows their replies, then returns the
// error.
Error stop_at(Error fault, PipedCommands& commands) {
  const auto drained = commands.drain();
  if (!drained) return drained.error();
  return fault;
}

// Returns false if no further line should be run.
Result<bool> run_line(std::string_view line, const LineReader& lines, bool is_terminal,
                      PipedCommands& commands) {
  const std::uint64_t number = lines.lines();
  const auto stop = [&](std::string_view why) {
    return stop_at(
        Error{fmt::format("line {}: {}; it was not run, nor what follows, which may be a part of a value",
                          number, why)},
        commands);
  };
  if (is_terminal && line.size() >= Terminal::kKernelLineBytesMax)
    return stop("it is too long for a terminal");
  if (lines.has_ambiguous_end()) return stop("a carriage return outside of quotes");
  const auto command = parse_typed_command(line);
  if (!command && may_continue(line)) return stop(command.error().message);
  if (!command) {
    const auto refused = commands.refuse(line, command.error().message, number);
    return refused ? Result<bool>(!commands.has_stopped()) : refused.error();
  }
  if (is_quit(command->args)) return false;
  for (std::uint32_t i = 0; i < command->repeat && !command->args.empty() && !commands.listens(); ++i) {
    if (const auto added = commands.add(command->args, number); !added) return added.error();
    if (commands.has_stopped()) return false;
  }
  return !commands.listens();
}

// Reads the input and runs its commands. `run_arrived` runs the complete commands that `reader` has buffered,
// and returns false to stop.
template <typename Reader, typename Run>
Result<void> run_input(int input, Reader& reader, PipedCommands& commands, const Run& run_arrived) {
  for (bool more = true; more;) {
    // Print the pending replies before blocking on the input: its writer may be waiting for them.
    if (would_wait(input)) {
      if (auto drained = commands.drain(); !drained) return drained;
    }
    const Result<bool> filled = reader.fill();
    if (!filled) return stop_at(filled.error(), commands);
    const Result<bool> goes_on = run_arrived();
    if (!goes_on) return goes_on.error();
    more = *filled && *goes_on;
    if (*goes_on) commands.record_bytes(reader.bytes());
  }
  return commands.drain();
}

Result<void> run_lines(int input, PipedCommands& commands) {
  LineReader lines(input);
  const bool is_terminal = isatty(input) == 1;
  auto done = run_input(input, lines, commands, [&]() -> Result<bool> {
    for (std::string_view line; lines.next(line);) {
      if (auto goes_on = run_line(line, lines, is_terminal, commands); !goes_on || !*goes_on) return goes_on;
    }
    return true;
  });
  // Discard the rest of a paste, because the shell would run it otherwise.
  if ((!done || commands.has_stopped()) && is_terminal) Terminal::drop_pasted_input();
  if (!done || !commands.listens()) return done;
  if (const std::uint64_t last = lines.lines(); skip_blank_lines(lines))
    commands.count_error(fmt::format("not run, nor what follows: line {} listens until Ctrl-C", last),
                         lines.lines());
  return commands.listen();
}

Result<bool> run_requests(ProtocolReader& reader, PipedCommands& commands) {
  for (std::vector<std::string> args;;) {
    const auto found = reader.next(args);
    if (!found) return stop_at(found.error(), commands);
    if (!*found) return true;
    if (is_quit(args)) return false;
    // Skip CLIENT REPLY. No reply is printed anyway, and without replies errors would go unnoticed.
    if (args.size() == 3 && equals_ignore_case(args[0], "client") && equals_ignore_case(args[1], "reply"))
      continue;
    const auto taken = is_channel_command(args)
                           ? commands.refuse(args[0], "--pipe cannot listen to messages", reader.commands())
                           : commands.add(args, reader.commands());
    if (!taken) return taken.error();
    if (commands.has_stopped()) return false;
  }
}

std::string counted(std::uint64_t number, std::string_view what) {
  return fmt::format("{} {}{}", count_text(static_cast<double>(number)), what, number == 1 ? "" : "s");
}

// Prints a summary if progress was shown, or if any command has failed.
void print_summary(const ProgressStats& stats, const Progress& progress) {
  const double seconds = std::max(progress.elapsed().count(), 1e-3);
  if (stats.errors > kErrorsReportedMax) {
    fmt::print(stderr, "ringhold: ... and {} more\n", counted(stats.errors - kErrorsReportedMax, "error"));
  }
  if (stats.errors > 0) {
    fmt::print(stderr, "ringhold: {} of {} failed\n", count_text(static_cast<double>(stats.errors)),
               counted(stats.commands, "command"));
  } else if (progress.was_shown()) {
    fmt::print(stderr, "{} in {:.1f} s, {}/s, no errors\n", counted(stats.commands, "command"), seconds,
               count_text(static_cast<double>(stats.commands) / seconds));
  }
}

int conclude(const Result<void>& done, PipedCommands& commands, const Progress& progress) {
  commands.finish();
  if (done || commands.stats().errors > kErrorsReportedMax) print_summary(commands.stats(), progress);
  if (!done) return report(done.error());
  return commands.stats().errors > 0 ? kExitFailed : kExitOk;
}

}  // namespace

int run_piped(const Session& session, int input) {
  const auto connection = connect_for_batch(session);
  if (!connection) return report(connection.error());
  Progress progress(input, session.output.style.unicode, session.colours_on_stderr);
  PipedCommands commands(**connection, session, progress, PipedCommands::Input::kLines);
  return conclude(run_lines(input, commands), commands, progress);
}

int run_protocol(const Session& session, int input, std::chrono::seconds timeout) {
  const auto connection = connect_for_batch(session);
  if (!connection) return report(connection.error());
  (*connection)->set_timeout(timeout);
  (*connection)->set_timeout_error("no reply within the time that --pipe-timeout gives");
  Progress progress(input, session.output.style.unicode, session.colours_on_stderr);
  PipedCommands commands(**connection, session, progress, PipedCommands::Input::kProtocol);
  ProtocolReader reader(input);
  auto done = run_input(input, reader, commands, [&] { return run_requests(reader, commands); });
  const int code = conclude(done, commands, progress);
  // Scripts look for this line, which redis-cli prints.
  const ProgressStats& stats = commands.stats();
  return print(fmt::format("errors: {}, replies: {}\n", stats.errors + (done ? 0 : 1), stats.commands))
             ? code
             : kExitFailed;
}

}  // namespace ringhold::client
