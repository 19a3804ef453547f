#include "client/modes/status_mode.h"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <string_view>
#include <utility>

#include "client/editor/terminal.h"
#include "client/modes/interrupt.h"
#include "client/modes/polling_connection.h"
#include "client/text/characters.h"
#include "client/text/status_fields.h"
#include "client/text/status_view.h"
#include "client/text/text_table.h"
#include "common/base/text.h"
#include "common/base/wrapping.h"

namespace ringhold::client {

namespace {

template <typename AnyConnection>
Result<std::string> ask_status(AnyConnection& connection, const Address& address) {
  auto reply = connection.call(std::vector<std::string>{"CLUSTER", "STATUS"});
  if (!reply) return reply.error();
  if (reply->is_error())
    return Error{fmt::format("{} cannot report its status: {}", address.text(), reply->text)};
  return std::move(reply->text);
}

StatusStyle style_for(const Session& session) {
  const bool terminal = isatty(STDOUT_FILENO) == 1;
  return {.colours = session.output.style.colours,
          .unicode = session.output.style.unicode,
          .columns = terminal ? Terminal::size().columns : 0};
}

Result<std::string> render(const Session& session, const std::string& document) {
  if (session.output.format == OutputFormat::kJson) return document + "\n";
  auto table = render_status(document, style_for(session));
  if (!table) return Error{fmt::format("{}: {}", session.connection.address.text(), table.error().message)};
  return table;
}

// The terminal's alternate screen, which leaves the normal screen's content untouched.
class AlternateScreen {
 public:
  AlternateScreen() {
    terminal_.set_reset_sequence("\x1b[?25h\x1b[?1049l");
    Terminal::write("\x1b[?1049h\x1b[?25l");
    terminal_.set(Terminal::Mode::kQuiet);
  }

  // Each line overwrites the old line, which avoids flicker.
  static void draw(std::string_view text) {
    const ScreenSize size = Terminal::size();
    std::string out = "\x1b[H";
    for (int row = 0; row < size.rows && !text.empty(); ++row) {
      if (row > 0) out += "\r\n";
      out += cut_coloured(take_line(text), size.columns);
      out += "\x1b[K";
    }
    Terminal::write(out + "\x1b[J");
  }

 private:
  Terminal terminal_;
};

class Watch {
 public:
  Watch(const Session& session, std::chrono::milliseconds interval)
      : session_(session),
        interval_(interval),
        connection_(with_interrupt(session)),
        keys_(isatty(STDIN_FILENO) == 1),
        live_(isatty(STDOUT_FILENO) == 1 && keys_ && session.output.format != OutputFormat::kJson &&
              Terminal::can_edit()) {}

  int run() {
    {
      std::optional<AlternateScreen> screen;
      if (live_) screen.emplace();
      auto next = std::chrono::steady_clock::now();
      while (!interrupted() && !quit_) {
        ask();
        if (!show()) return kExitFailed;
        next = std::max(next + interval_, std::chrono::steady_clock::now());
        wait_until(next);
      }
    }
    if (live_) show_last();
    return last_error_.empty() ? kExitOk : kExitFailed;
  }

 private:
  void ask() {
    auto document = ask_status(connection_, session_.connection.address);
    if (!document) connection_.drop();
    if (interrupted()) return;
    last_error_ = document ? "" : document.error().message;
    if (document) last_status_ = std::move(*document);
    asked_ = std::time(nullptr);
  }

  bool show() {
    if (interrupted()) return true;
    if (live_) {
      AlternateScreen::draw(picture());
      return true;
    }
    if (!last_error_.empty()) {
      report(Error{last_error_});
      return true;
    }
    const auto text = render(session_, last_status_);
    if (!text) return report(text.error()) == kExitOk;
    return print(session_.output.format == OutputFormat::kJson ? *text : *text + "\n");
  }

  std::string picture() {
    const bool colours = session_.output.style.colours;
    const auto paint = [colours](const std::string& text, Colour colour) {
      const std::string lines =
          wrapped(text, {.columns = Terminal::size().columns, .columns_of = &columns_of});
      return colours ? coloured(lines, colour) : lines;
    };
    std::tm utc{};
    gmtime_r(&asked_, &utc);
    std::string text = paint(fmt::format("{}  {:02}:{:02}:{:02} UTC, every {:g} s; Ctrl-C ends",
                                         session_.connection.address.text(), utc.tm_hour, utc.tm_min,
                                         utc.tm_sec, std::chrono::duration<double>(interval_).count()),
                             Colour::kDim) +
                       "\n\n";
    if (!last_error_.empty())
      text += paint(last_error_, Colour::kRed) + "\ntrying again" +
              (last_status_.empty() ? "" : "; before:\n") + "\n";
    if (last_status_.empty()) return text;
    const auto table = render(session_, last_status_);
    return text + (table ? *table : table.error().message + "\n");
  }

  void show_last() const {
    if (!last_status_.empty()) {
      if (const auto text = render(session_, last_status_)) print(*text);
    }
    if (!last_error_.empty()) report(Error{last_error_});
  }

  // Waits until `end`. Meanwhile it handles key presses, and redraws if the terminal is resized.
  void wait_until(std::chrono::steady_clock::time_point end) {
    while (!interrupted() && !quit_) {
      const auto left = std::chrono::ceil<std::chrono::milliseconds>(end - std::chrono::steady_clock::now());
      if (left.count() <= 0) return;
      if (!live_) {
        (void)::poll(nullptr, 0, static_cast<int>(left.count()));
        continue;
      }
      const auto event = Terminal::wait(left);
      if (event == Terminal::Event::kEnd) quit_ = true;
      if (event == Terminal::Event::kInterrupted) (void)show();
      if (event != Terminal::Event::kInput) continue;
      std::string typed;
      if (Terminal::read(typed) == Terminal::Event::kEnd) quit_ = true;
      quit_ |= typed.find_first_of("qQ\x04") != std::string::npos;
    }
  }

  const Session& session_;
  std::chrono::milliseconds interval_;
  PollingConnection connection_;
  bool keys_;
  bool live_;
  bool quit_ = false;
  std::string last_status_;  // The last status that was received.
  std::string last_error_;   // The error of the last request, or empty.
  std::time_t asked_ = 0;
};

}  // namespace

int run_status(const Session& session) {
  const auto connection = session.connect();
  if (!connection) return report(connection.error());
  const auto document = ask_status(**connection, session.connection.address);
  if (!document) return report(session, document.error());
  const auto text = render(session, *document);
  if (!text) return report(text.error());
  return print(*text) ? kExitOk : kExitFailed;
}

int check_status(const Session& session) {
  const auto connection = session.connect();
  if (!connection) return report(connection.error());
  const auto document = ask_status(**connection, session.connection.address);
  if (!document) return report(session, document.error());
  const Json status = parse_document(*document);
  if (!field(status, "warnings").is_array())
    return report(
        Error{fmt::format("the release of {} does not report warnings", session.connection.address.text())});
  const std::vector<Json>& warnings = list_of(status, "warnings");
  std::string text = warnings.empty() ? "nothing needs attention\n" : "";
  for (const Json& warning : warnings) text += text_of(warning, "text") + "\n";
  return print(session.output.format == OutputFormat::kJson ? *document + "\n" : text) && warnings.empty()
             ? kExitOk
             : kExitFailed;
}

int watch_status(const Session& session, std::chrono::milliseconds interval) {
  catch_interrupts();
  return Watch(session, interval).run();
}

}  // namespace ringhold::client
