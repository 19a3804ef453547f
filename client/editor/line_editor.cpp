#include "client/editor/line_editor.h"

#include <signal.h>

#include <algorithm>
#include <utility>

#include "client/text/characters.h"
#include "client/text/text_table.h"
#include "common/base/limits.h"

namespace ringhold::client {

namespace {

constexpr std::string_view kPasteMarksOn = "\x1b[?2004h";
constexpr std::string_view kPasteMarksOff = "\x1b[?2004l";
// An Escape that is followed by nothing within this time is the Escape key. A shorter timeout could split an
// escape sequence on a slow connection.
constexpr std::chrono::milliseconds kEscapeTimeout{100};
// The maximum number of pasted bytes that are read ahead. The rest of a paste stays in the terminal until it
// is needed.
constexpr std::size_t kPasteAheadBytesMax = limits::kTypedLineBytesMax;

}  // namespace

LineEditor::LineEditor(Options options) : options_(std::move(options)), history_(options_.history_file) {
  if (!Terminal::can_edit()) return;
  terminal_.set_reset_sequence(kPasteMarksOff);
  terminal_.set(Terminal::Mode::kQuiet);
}

LineEditor::Outcome LineEditor::read(std::string_view prompt, std::string& line) {
  if (!Terminal::can_edit()) return read_without_editing(prompt, line);
  prompt_ = prompt;
  line_.begin();
  view_.forget();
  terminal_.set(Terminal::Mode::kKeys);
  // Enable bracketed paste for each line, because after Ctrl-Z during a command, the shell has disabled it.
  Terminal::write(kPasteMarksOn);
  std::optional<Outcome> outcome;
  bool no_more = false;
  bool drawn = false;
  while (!outcome) {
    if (const auto key = key_reader_.next(no_more)) {
      was_pasted_ = key->pasted;
      outcome = perform_action(line_.handle(*key));
      drawn = false;
      continue;
    }
    // Draw only after all available input is processed, so that a large paste is drawn once.
    auto event = Terminal::wait(key_reader_.awaits_paste_end() ? Terminal::kPastePauseMax
                                                               : std::chrono::milliseconds{0});
    if (event == Terminal::Event::kTimeout && !drawn) {
      draw(true);
      drawn = true;
    }
    if (event != Terminal::Event::kInput) {
      event = Terminal::wait(key_reader_.waits() ? kEscapeTimeout : std::chrono::milliseconds{-1});
    }
    no_more = event == Terminal::Event::kTimeout;
    drawn &= event != Terminal::Event::kInterrupted;  // The signal may have been a resize.
    std::string bytes;
    if (event == Terminal::Event::kInput) event = Terminal::read(bytes);
    if (event == Terminal::Event::kEnd) outcome = Outcome::kEnd;
    key_reader_.feed(bytes);
  }
  if (outcome == Outcome::kLine) read_rest_of_paste();
  finish_drawing(outcome == Outcome::kInterrupted ? "^C" : "");
  terminal_.set(Terminal::Mode::kQuiet);
  if (outcome != Outcome::kLine) return *outcome;
  line = line_.buffer().text();
  handle_early_interrupt();
  return line_.is_cut() ? Outcome::kTooLong : Outcome::kLine;
}

std::optional<LineEditor::Outcome> LineEditor::perform_action(EditedLine::Action action) {
  switch (action) {
    case EditedLine::Action::kAccept:
      return Outcome::kLine;
    case EditedLine::Action::kInterrupt:
      return Outcome::kInterrupted;
    case EditedLine::Action::kEnd:
      return Outcome::kEnd;
    case EditedLine::Action::kBeep:
      should_beep_ = true;
      break;
    case EditedLine::Action::kListCandidates:
      list(line_.candidates(), line_.candidates_note());
      break;
    case EditedLine::Action::kClearScreen:
      clear_screen();
      break;
    case EditedLine::Action::kSuspend:
      terminal_.suspend();
      Terminal::write(kPasteMarksOn);
      view_.forget();
      break;
    case EditedLine::Action::kQuit:
      raise(SIGQUIT);
      break;
    case EditedLine::Action::kNone:
      break;
  }
  return std::nullopt;
}

bool LineEditor::read_input(std::chrono::milliseconds timeout) {
  Terminal::Event event = Terminal::wait(timeout);
  while (event == Terminal::Event::kInterrupted) event = Terminal::wait(timeout);
  std::string bytes;
  if (event == Terminal::Event::kInput) (void)Terminal::read(bytes);
  key_reader_.feed(bytes);
  return !bytes.empty();
}

// Reads the rest of a paste now. While a command runs, the terminal would turn pasted bytes into signals, and
// a subcommand could read them.
void LineEditor::read_rest_of_paste() {
  while (key_reader_.awaits_paste_end() && key_reader_.pending_bytes() < kPasteAheadBytesMax &&
         read_input(Terminal::kPastePauseMax))
    continue;
}

// Handles a Ctrl-C that arrived together with the line, before the terminal was set to raise SIGINT.
void LineEditor::handle_early_interrupt() {
  if (key_reader_.pending_bytes() < kPasteAheadBytesMax) read_input(std::chrono::milliseconds{0});
  if (key_reader_.take_interrupt()) raise(SIGINT);
}

// Reads a line with the kernel's line editing, for terminals that cannot move the cursor.
LineEditor::Outcome LineEditor::read_without_editing(std::string_view prompt, std::string& line) {
  Terminal::write(prompt);
  line.clear();
  while (true) {
    const auto key = key_reader_.next(true);
    if (!key) {
      std::string bytes;
      const auto event = Terminal::read(bytes);
      if (event == Terminal::Event::kInterrupted) return Outcome::kInterrupted;
      if (event == Terminal::Event::kEnd) return line.empty() ? Outcome::kEnd : Outcome::kLine;
      key_reader_.feed(bytes);
    } else if (key->kind == KeyKind::kEnter) {
      return line.size() >= Terminal::kKernelLineBytesMax ? Outcome::kTooLong : Outcome::kLine;
    } else {
      line += key->kind == KeyKind::kTab ? "\t" : key->text;
    }
  }
}

void LineEditor::draw(bool with_hint) {
  const ScreenSize size = Terminal::size();
  const EditBuffer& buffer = line_.buffer();
  const std::optional<std::string> search_prompt = line_.search_prompt();
  const bool has_hint =
      !search_prompt && with_hint && options_.hint && buffer.at_end() && !buffer.text().empty();
  const std::string hint = has_hint ? options_.hint(buffer.text()) : std::string();
  std::string out = view_.draw({.prompt = search_prompt ? *search_prompt : prompt_,
                                .text = buffer.text(),
                                .cursor = buffer.cursor(),
                                .hint = hint,
                                .colours = options_.colours},
                               size);
  if (std::exchange(should_beep_, false)) out += '\a';
  Terminal::write(out);
}

void LineEditor::finish_drawing(std::string_view mark) {
  line_.finish();
  draw(false);
  Terminal::write(std::string(mark) + "\r\n");
  view_.forget();
}

void LineEditor::clear_screen() {
  Terminal::write("\x1b[H\x1b[2J");
  view_.forget();
}

bool LineEditor::drop_input(bool expects_more) {
  bool has_dropped = false;
  // Without bracketed paste, only a pause shows where a paste ends.
  const auto pause = [&] {
    return !was_pasted_ && (has_dropped || expects_more) ? Terminal::kPastePauseMax
                                                         : std::chrono::milliseconds{0};
  };
  do {
    has_dropped = has_dropped || key_reader_.awaits_paste_end() || key_reader_.next(/*no_more=*/true);
    key_reader_.drop();
  } while (read_input(pause()));
  // The kernel's line editing does not deliver an unfinished line, so discard that line in the terminal.
  if (!Terminal::can_edit() && has_dropped) Terminal::drop_pasted_input();
  return has_dropped;
}

void LineEditor::lend_terminal(const std::function<void()>& use) {
  if (!Terminal::can_edit()) return use();
  Terminal::write(kPasteMarksOff);
  terminal_.set(Terminal::Mode::kLines);
  use();
  terminal_.set(Terminal::Mode::kQuiet);
  Terminal::write(kPasteMarksOn);
}

// Lists the words below the line that is being edited. The line is redrawn afterwards.
void LineEditor::list(const std::vector<std::string>& words, const std::string& note) {
  const int columns = Terminal::size().columns;
  int width = 1;
  for (const std::string& word : words) width = std::max(width, columns_of(word) + 2);
  const std::size_t per_line = static_cast<std::size_t>(std::max(1, columns / width));
  const std::size_t lines = (words.size() + per_line - 1) / per_line;
  draw(false);
  std::string out = "\r\n";
  for (std::size_t line = 0; line < lines; ++line) {
    for (std::size_t i = line; i < words.size(); i += lines) {
      out += words[i];
      if (i + lines < words.size()) out.append(static_cast<std::size_t>(width - columns_of(words[i])), ' ');
    }
    out += "\x1b[K\r\n";
  }
  if (!note.empty()) out += (options_.colours ? coloured(note, Colour::kDim) : note) + "\x1b[K\r\n";
  Terminal::write(out);
  view_.forget();
}

}  // namespace ringhold::client
