#include "client/editor/edited_line.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/limits.h"

namespace ringhold::client {

namespace {

using Action = EditedLine::Action;

// Returns the candidates' common prefix, which replaces the typed word. Returns an empty string if that
// prefix adds nothing to the word.
std::string common_prefix(const std::vector<std::string>& candidates, std::size_t typed) {
  std::string prefix = candidates.front();
  for (const std::string& candidate : candidates) {
    const auto [end, unused] =
        std::mismatch(prefix.begin(), prefix.end(), candidate.begin(), candidate.end());
    prefix.erase(end, prefix.end());
  }
  if (candidates.size() == 1 && !prefix.ends_with(' ')) prefix += ' ';
  return prefix.size() > typed ? prefix : "";
}

// Maps Emacs key bindings to the equivalent cursor keys.
KeyKind meaning_of(const Key& key) {
  constexpr std::pair<char, KeyKind> kControl[] = {{'A', KeyKind::kHome}, {'B', KeyKind::kLeft},
                                                   {'E', KeyKind::kEnd},  {'F', KeyKind::kRight},
                                                   {'N', KeyKind::kDown}, {'P', KeyKind::kUp}};
  for (const auto& [letter, meaning] : kControl) {
    if (key.kind == KeyKind::kControl && key.text.front() == letter) return meaning;
  }
  if (key.kind == KeyKind::kAlt && key.text == "b") return KeyKind::kWordLeft;
  if (key.kind == KeyKind::kAlt && key.text == "f") return KeyKind::kWordRight;
  return key.kind;
}

}  // namespace

void EditedLine::begin() {
  buffer_.clear();
  is_truncated_ = false;
  history_index_ = history_.size();
  search_.reset();
}

void EditedLine::finish() {
  search_.reset();
  buffer_.end();
}

std::optional<std::string> EditedLine::search_prompt() const {
  if (!search_) return std::nullopt;
  return fmt::format("({}history) '{}': ", search_->failed ? "not in the " : "", search_->text);
}

Action EditedLine::handle(const Key& key) {
  if (const auto action = search_ ? handle_in_search(key) : std::nullopt) return *action;
  switch (const KeyKind kind = meaning_of(key)) {
    case KeyKind::kText:
      if (buffer_.text().size() + key.text.size() > limits::kTypedLineBytesMax) {
        is_truncated_ = true;
        return Action::kBeep;
      }
      buffer_.insert(key.text);
      return Action::kNone;
    case KeyKind::kControl:
      return handle_control(key.text.front());
    case KeyKind::kAlt:
      if (key.text != "d") return Action::kBeep;
      buffer_.cut_word_after();
      return Action::kNone;
    case KeyKind::kEnter:
      return Action::kAccept;
    case KeyKind::kTab:
      return complete();
    case KeyKind::kBackspace:
      return buffer_.erase_before() ? Action::kNone : Action::kBeep;
    case KeyKind::kDelete:
      return buffer_.erase_at() ? Action::kNone : Action::kBeep;
    case KeyKind::kUp:
    case KeyKind::kDown:
      return recall_history(kind == KeyKind::kUp);
    default:
      move_cursor(kind);
      return Action::kNone;
  }
}

void EditedLine::move_cursor(KeyKind kind) {
  switch (kind) {
    case KeyKind::kLeft:
      return buffer_.left();
    case KeyKind::kRight:
      return buffer_.right();
    case KeyKind::kHome:
      return buffer_.home();
    case KeyKind::kEnd:
      return buffer_.end();
    case KeyKind::kWordLeft:
      return buffer_.word_left();
    case KeyKind::kWordRight:
      return buffer_.word_right();
    default:
      return;
  }
}

Action EditedLine::handle_control(char letter) {
  switch (letter) {
    case 'C':
      return Action::kInterrupt;
    case 'D':
      if (buffer_.text().empty()) return Action::kEnd;
      return buffer_.erase_at() ? Action::kNone : Action::kBeep;
    case 'K':
      buffer_.cut_to_end();
      break;
    case 'L':
      return Action::kClearScreen;
    case 'R':
    case 'S':
      search_ = Search{
          .text = {}, .at = letter == 'R' ? history_.size() : 0, .failed = false, .before = buffer_.text()};
      break;
    case 'T':
      buffer_.transpose();
      break;
    case 'U':
      buffer_.cut_to_begin();
      break;
    case 'W':
      buffer_.cut_word_before();
      break;
    case 'Y':
      buffer_.paste_cut();
      break;
    case 'Z':
      return Action::kSuspend;
    case '\\':
      return Action::kQuit;
    default:
      return Action::kBeep;
  }
  return Action::kNone;
}

Action EditedLine::recall_history(bool back) {
  if (back ? history_index_ == 0 : history_index_ == history_.size()) return Action::kBeep;
  if (history_index_ == history_.size()) saved_typed_line_ = buffer_.text();
  history_index_ += back ? std::size_t(-1) : 1;
  buffer_.set(history_index_ == history_.size() ? saved_typed_line_ : history_.at(history_index_));
  return Action::kNone;
}

Action EditedLine::complete() {
  if (!completer_) return Action::kNone;
  Candidates candidates = completer_(buffer_.before_cursor());
  if (candidates.words.empty() && candidates.note.empty()) return Action::kBeep;
  const std::string completed = candidates.words.empty() ? ""
                                : candidates.replacement ? *candidates.replacement
                                                         : common_prefix(candidates.words, candidates.typed);
  if (!completed.empty()) {
    // The word is replaced, because the candidate's case may differ from what was typed.
    buffer_.replace_before(candidates.typed, completed);
    return Action::kNone;
  }
  candidates_ = std::move(candidates);
  return Action::kListCandidates;
}

Action EditedLine::search(bool back, bool further) {
  Search& search = *search_;
  if (search.text.empty()) return Action::kNone;
  const std::size_t after = std::min(search.at + 1, history_.size());
  const auto found = back ? history_.search_back(search.text, further ? search.at : after)
                          : history_.search_forward(search.text, further ? after : search.at);
  search.failed = !found;
  if (!found) return Action::kBeep;
  search.at = *found;
  buffer_.set(history_.at(*found));
  return Action::kNone;
}

std::optional<Action> EditedLine::handle_in_search(const Key& key) {
  if (key.kind == KeyKind::kText && !key.pasted) {
    search_->text += key.text;
    return search(true, false);
  }
  if (key.kind == KeyKind::kBackspace) {
    EditBuffer text;
    text.set(search_->text);
    text.erase_before();
    search_->text = text.text();
    search_->at = history_.size();
    search_->failed = false;
    return search(true, false);
  }
  if (key.kind == KeyKind::kControl && (key.text == "R" || key.text == "S"))
    return search(key.text == "R", true);
  const bool dropped = key.kind == KeyKind::kControl && (key.text == "G" || key.text == "C");
  if (dropped) buffer_.set(search_->before);
  // The arrow keys continue from the entry that was found.
  if (!dropped && search_->at < history_.size()) {
    saved_typed_line_ = std::exchange(search_->before, {});
    history_index_ = search_->at;
  }
  search_.reset();
  if (dropped || key.kind == KeyKind::kEscape || key.kind == KeyKind::kTab) return Action::kNone;
  return std::nullopt;
}

}  // namespace ringhold::client
