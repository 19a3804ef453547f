#include "client/modes/interactive_mode.h"

#include <fmt/format.h>
#include <unistd.h>

#include <chrono>
#include <cstdlib>

#include "client/editor/completion.h"
#include "client/editor/line_editor.h"
#include "client/modes/interrupt.h"
#include "client/modes/key_completer.h"
#include "client/modes/live_connection.h"
#include "client/modes/message_mode.h"
#include "client/modes/prompt_subcommand.h"
#include "client/text/characters.h"
#include "client/text/failed_reply.h"
#include "client/text/help_view.h"
#include "client/text/reply_pairs.h"
#include "client/text/subcommand_help.h"
#include "client/text/text_table.h"
#include "client/text/typed_command.h"
#include "common/base/text.h"
#include "common/base/wrapping.h"
#include "common/command/command_table.h"
#include "common/reactor/redis_url.h"

namespace ringhold::client {

namespace {

// Returns $RINGHOLD_HISTORY if it is set, and otherwise ~/.ringhold_history. An empty value disables the
// file.
std::string history_file() {
  if (const char* named = std::getenv("RINGHOLD_HISTORY")) return named;
  const char* home = std::getenv("HOME");
  return home != nullptr && *home != '\0' ? std::string(home) + "/.ringhold_history" : "";
}

class Interactive {
 public:
  Interactive(const Session& session, const ClientOptions& options)
      : options_(options),
        connection_(with_interrupt(session)),
        output_(session.output),
        colours_(session.output.style.colours),
        editor_({.history_file = history_file(),
                 .complete = [this](std::string_view line) { return complete(line); },
                 .hint = &hint_for,
                 .colours = colours_}) {}

  int run() {
    greet();
    while (run_next_line()) show_notice();
    if (connection_.transaction().is_open())
      complain("The transaction has no EXEC: nothing of it was executed.");
    return kExitOk;
  }

 private:
  static constexpr std::string_view kReconnected = "The server had closed the connection; this is a new one.";

  std::string prompt() const {
    if (!connection_.connected()) return "not connected> ";
    const std::uint32_t database = connection_.database();
    return connection_.address().text() + (database == 0 ? "" : fmt::format("[{}]", database)) + "> ";
  }

  EditedLine::Candidates complete(std::string_view line) {
    if (const auto key = find_partial_key(line)) return keys_.complete(connection_.session(), *key);
    Completion found = complete_command(line);
    return {found.typed, std::move(found.words)};
  }

  void greet() {
    interrupted() = false;
    if (const auto connected = connection_.connect(); !connected) return complain(connected.error().message);
    say("Tab completes, \"help\" explains a command, \"status\" shows the cluster, Ctrl-D ends.");
  }

  // Reads and runs one line. Returns false when the user has ended the session.
  bool run_next_line() {
    interrupted() = false;
    has_failed_ = false;
    keys_.forget();
    std::string line;
    const LineEditor::Outcome outcome = editor_.read(prompt(), line);
    if (outcome == LineEditor::Outcome::kTooLong) {
      refuse(line, "not sent: the line is too long for a terminal; use a pipe, or -x");
      drop_input(/*expects_more=*/true);
    }
    if (outcome != LineEditor::Outcome::kLine) return outcome != LineEditor::Outcome::kEnd;
    if (!take(line)) return false;
    // Ctrl-C has discarded the lines that were typed ahead, and also stops the rest of a paste.
    if (interrupted()) {
      connection_.transaction().abort();
      drop_input();
    } else if (must_stop()) {
      drop_input();
    }
    return true;
  }

  // Returns true if --stop-at-error is set and the current line has failed. That ends the line's repetitions
  // and the rest of a paste, but not the prompt.
  bool must_stop() const { return options_.stops_at_error && has_failed_; }

  void refuse(std::string_view line, std::string_view why) {
    complain(why);
    connection_.transaction().skip(line);
  }

  void drop_input(bool expects_more = false) {
    if (!editor_.drop_input(expects_more)) return;
    connection_.transaction().abort();
    say("The rest of the input was not run.");
  }

  void show_notice() {
    if (const std::string_view notice = connection_.transaction().take_notice(); !notice.empty())
      complain(notice);
  }

  bool take(const std::string& line) {
    const auto command = parse_typed_command(line);
    if (!command) {
      if (!may_contain_password(line)) editor_.remember(line);
      refuse(line, command.error().message);
      if (may_continue(line)) drop_input(/*expects_more=*/true);
      return true;
    }
    const auto& args = command->args;
    if (args.empty()) return true;
    if (!contains_password(args)) editor_.remember(line);
    if (is_quit(args)) return false;
    if (!take_own_word(args) && is_confirmed(args)) {
      for (std::uint32_t i = 0; i < command->repeat; ++i) {
        if (execute(args) && !must_stop()) continue;
        if (i + 1 < command->repeat) connection_.transaction().abort();
        break;
      }
    }
    return true;
  }

  static bool is(const std::string& arg, std::string_view word) { return equals_ignore_case(arg, word); }

  bool take_own_word(const std::vector<std::string>& args) {
    if (is(args[0], "help") || args[0] == "?") {
      show(render_help(std::span(args).subspan(1), {colours_, Terminal::size().columns}));
    } else if (args.size() == 1 && is(args[0], "clear")) {
      editor_.clear_screen();
    } else if (is(args[0], "connect")) {
      connect_to(args);
    } else if (const auto typed = find_typed_subcommand(args)) {
      run_typed(*typed);
    } else if (args[0] == "ringhold" || args[0].starts_with('-')) {
      refuse(args[0],
             "Type the command alone. Options are for the shell: leave with Ctrl-D, and see ringhold --help");
    } else {
      return false;
    }
    return true;
  }

  void run_typed(const TypedSubcommand& typed) {
    const SubcommandKind kind = typed.subcommand->kind;
    if (connection_.transaction().is_open() && kind != SubcommandKind::kStatus &&
        kind != SubcommandKind::kEvents)
      return refuse(typed.words[0],
                    fmt::format("not run: {} cannot be a part of a transaction", typed.subcommand->name));
    if (kind == SubcommandKind::kTunnel) {
      return complain("tunnel runs until it is stopped, so start it in a shell: ringhold tunnel -- COMMAND");
    }
    if (kind == SubcommandKind::kTransfer && connection_.database() != 0 && typed.words.back() != "--help") {
      const std::string warning =
          fmt::format("SELECT does not limit {} to database {}; only its own options do.",
                      typed.subcommand->name, connection_.database());
      if (!ask_for_confirmation(warning, "Go on?")) return say("Nothing was done.");
    }
    Result<bool> succeeded = false;
    editor_.lend_terminal([&] { succeeded = run_as_child(typed, connection_.session(), options_); });
    if (!succeeded) return complain(succeeded.error().message);
    has_failed_ = !*succeeded;
  }

  bool is_confirmed(const std::vector<std::string>& args) {
    const bool is_all = is(args[0], "flushall");
    if (!is_all && !is(args[0], "flushdb")) return true;
    const std::string warning =
        fmt::format("{} deletes all keys of {} at {}.", to_upper(args[0]),
                    is_all ? "all databases" : fmt::format("database {}", connection_.next_database()),
                    connection_.address().text());
    if (ask_for_confirmation(warning, "Delete them?")) return true;
    say("Nothing was deleted.");
    return false;
  }

  // Asks for confirmation. If the user declines a pasted command, the rest of the paste is dropped too,
  // because it may depend on that command.
  bool ask_for_confirmation(std::string_view warning, const std::string& question) {
    print_message(warning, Colour::kYellow);
    std::string answer;
    const bool is_answered = editor_.read(question + " (yes/no) ", answer) == LineEditor::Outcome::kLine;
    if (is_answered && (is(answer, "yes") || is(answer, "y"))) return true;
    connection_.transaction().skip("");
    drop_input();
    return false;
  }

  void connect_to(const std::vector<std::string>& args) {
    const std::string text = args.size() == 3 ? args[1] + ":" + args[2] : args.size() == 2 ? args[1] : "";
    ConnectionOptions to = connection_.session().connection;
    if (is_server_url(text)) {
      const auto url = parse_server_url(text, to.address);
      if (!url) return refuse(args[0], url.error().message);
      to.address = url->addresses.front();
      to.database = url->database.value_or(0);
      if (url->password)
        to.credentials = Credentials{url->user.empty() ? "default" : url->user, *url->password};
    } else if (const auto address = parse_address(text)) {
      to.address = *address;
    } else {
      return refuse(args[0], "usage: connect HOST:PORT, or connect URL");
    }
    if (to.address.host != connection_.address().host) to.server_name.clear();
    if (const auto connected = connection_.connect_to(to); !connected) complain(connected.error().message);
  }

  void advise_on(const std::string& error, const std::vector<std::string>& args) {
    // NOAUTH needs no advice here, because the user can type AUTH.
    if (const std::string advice = access_advice(connection_.session(), error);
        !advice.empty() && error.starts_with("NOPERM"))
      say(fmt::format("To use this command, {}", advice));
    if (const std::string meant = suggest_subcommand(args); !meant.empty())
      say(fmt::format("Did you mean '{}'?", meant));
  }

  // Returns false if the remaining repetitions of the command should be skipped.
  bool execute(const std::vector<std::string>& args) {
    const std::optional<ReplyValue> withheld = connection_.withhold(args);
    show_notice();
    if (withheld) {
      show_reply(*withheld, {});
      return false;
    }
    if (is_channel_command(args)) return send_channel_command(args);
    const auto begun = std::chrono::steady_clock::now();
    ReplyValue reply;
    const auto failure = connection_.call(args, reply);
    if (connection_.take_reconnected()) say(kReconnected);
    if (failure) {
      print_message(*failure, is_read(args) || connection_.transaction().is_open());
      return false;
    }
    const auto elapsed = std::chrono::steady_clock::now() - begun;
    hide_echoed_url(reply);
    if (reply.is_error()) reply.text = without_server_advice(reply.text);
    if (failure_of(args[0], reply)) has_failed_ = true;
    if (output_.format == OutputFormat::kTerminal) pairs_.apply(args, reply);
    if (!show_reply(reply, args)) {
      Terminal::write(colours_ ? "\x1b[0m\n" : "\n");
      say("Stopped; the rest of the reply is not shown.");
      return false;
    }
    show_elapsed(elapsed);
    if (reply.is_error()) advise_on(reply.text, args);
    return !interrupted();
  }

  bool show_reply(const ReplyValue& reply, std::span<const std::string> args) {
    if (reply.is_error()) has_failed_ = true;
    return write_reply(reply, args, output_,
                       [](std::string_view piece) { return Terminal::write(piece, &interrupted()); });
  }

  // Runs SUBSCRIBE and similar commands. Ctrl-C closes the connection, which ends all subscriptions.
  bool send_channel_command(const std::vector<std::string>& args) {
    bool listens = false;
    const auto failure = connection_.send_channel_command(args, [&](const ReplyValue& message) {
      if (connection_.take_reconnected()) say(kReconnected);
      const bool shown = show_reply(message, {});
      const bool begins = !listens && confirms_subscription(args, message);
      listens = listens || begins;
      if (begins) say("Messages are shown as they come; Ctrl-C ends.");
      return shown;
    });
    if (!failure) return !interrupted();
    if (!listens) {
      print_message(*failure, /*read=*/true);
    } else if (!interrupted()) {
      complain(failure->message + "; messages may be missing, and no more will come");
    } else {
      Terminal::write(colours_ ? "\x1b[0m^C\n" : "^C\n");
      say("Unsubscribed.");
      reconnect();
    }
    return false;
  }

  static bool is_read(const std::vector<std::string>& args) {
    const CommandRow* row = find_row(args[0]);
    return row != nullptr && row->is_read_only();
  }

  void print_message(const LiveConnection::Failure& failure, bool read) {
    if (!interrupted()) {
      if (!failure.sent) return complain("not sent: " + failure.message);
      return complain(failure.message +
                      (read ? "; its reply is lost" : "; whether the command took effect is not known"));
    }
    Terminal::write("^C\n");
    if (!failure.sent) return;
    say(read ? "Interrupted." : "Interrupted; the command may still take effect.");
    reconnect();
  }

  // Reconnects after Ctrl-C, because the abandoned reply would still arrive on the old connection.
  void reconnect() {
    interrupted() = false;
    (void)connection_.connect();
    interrupted() = true;
  }

  void show_elapsed(std::chrono::steady_clock::duration elapsed) const {
    constexpr auto kShownTimeMin = std::chrono::milliseconds(500);
    if (output_.format != OutputFormat::kTerminal || elapsed < kShownTimeMin) return;
    show(fmt::format("({:.2f}s)\n", std::chrono::duration<double>(elapsed).count()));
  }

  static void show(std::string_view text) { Terminal::write(text, &interrupted()); }
  void say(std::string_view text) const { print_message(text, Colour::kDim); }
  void complain(std::string_view text) {
    has_failed_ = true;
    print_message(text, Colour::kRed);
  }
  void print_message(std::string_view text, Colour colour) const {
    const std::string lines = wrapped(text, {.columns = Terminal::size().columns, .columns_of = &columns_of});
    Terminal::write((colours_ ? coloured(lines, colour) : lines) + "\n");
  }

  const ClientOptions& options_;
  LiveConnection connection_;
  KeyCompleter keys_;
  ReplyPairs pairs_;
  OutputStyle output_;
  bool colours_;
  bool has_failed_ = false;  // True if the current line has failed.
  LineEditor editor_;
};

}  // namespace

int run_interactive(const Session& session, const ClientOptions& options) {
  catch_interrupts();
  return Interactive(session, options).run();
}

}  // namespace ringhold::client
