#include "client/editor/key_reader.h"

#include <algorithm>

#include "client/text/characters.h"

namespace ringhold::client {

namespace {

constexpr std::string_view kPasteBegin = "\x1b[200~";
constexpr std::string_view kPasteEnd = "\x1b[201~";
// The maximum length of an escape sequence. No terminal sends longer sequences.
constexpr std::size_t kSequenceBytesMax = 32;

struct Meaning {
  std::string_view bytes;  // The bytes after the Escape.
  KeyKind kind;
};
constexpr Meaning kMeanings[] = {
    {"[A", KeyKind::kUp},           {"[B", KeyKind::kDown},        {"[C", KeyKind::kRight},
    {"[D", KeyKind::kLeft},         {"[H", KeyKind::kHome},        {"[F", KeyKind::kEnd},
    {"OA", KeyKind::kUp},           {"OB", KeyKind::kDown},        {"OC", KeyKind::kRight},
    {"OD", KeyKind::kLeft},         {"OH", KeyKind::kHome},        {"OF", KeyKind::kEnd},
    {"[1~", KeyKind::kHome},        {"[4~", KeyKind::kEnd},        {"[7~", KeyKind::kHome},
    {"[8~", KeyKind::kEnd},         {"[3~", KeyKind::kDelete},     {"[Z", KeyKind::kBackTab},
    {"[1;5C", KeyKind::kWordRight}, {"[1;5D", KeyKind::kWordLeft}, {"[1;3C", KeyKind::kWordRight},
    {"[1;3D", KeyKind::kWordLeft},  {"OM", KeyKind::kEnter},
};

}  // namespace

void KeyReader::feed(std::string_view bytes) {
  if (skips_paste_ && bytes == "\x03") awaits_paste_end_ = skips_paste_ = false;
  for (const char byte : bytes) {
    if (!skips_paste_) pending_ += byte;
    if (last_fed_.size() == kPasteEnd.size()) last_fed_.erase(0, 1);
    last_fed_ += byte;
    if (byte != '~') continue;
    if (last_fed_ == kPasteBegin) awaits_paste_end_ = true;
    if (last_fed_ == kPasteEnd) awaits_paste_end_ = skips_paste_ = false;
  }
}

void KeyReader::drop() {
  skips_paste_ = awaits_paste_end_;
  pending_.clear();
  consumed_bytes_ = 0;
  in_paste_ = is_after_carriage_return_ = false;
}

bool KeyReader::take_interrupt() {
  if (in_paste_) return false;
  const std::size_t found = rest().find('\x03');
  if (found == std::string_view::npos ||
      rest().substr(0, found).find(kPasteBegin) != std::string_view::npos) {
    return false;
  }
  consume(found + 1);
  return true;
}

void KeyReader::consume(std::size_t bytes) {
  consumed_bytes_ += bytes;
  constexpr std::size_t kWorthMoving = 4096;
  if (consumed_bytes_ == pending_.size()) {
    pending_.clear();
    consumed_bytes_ = 0;
  } else if (consumed_bytes_ >= kWorthMoving && consumed_bytes_ * 2 >= pending_.size()) {
    pending_.erase(0, consumed_bytes_);
    consumed_bytes_ = 0;
  }
}

Key KeyReader::consume_as(std::size_t bytes, Key key) {
  consume(bytes);
  return key;
}

std::optional<Key> KeyReader::next(bool no_more) {
  while (!rest().empty()) {
    const char first = rest().front();
    if (first == '\n' && is_after_carriage_return_) {
      is_after_carriage_return_ = false;
      consume(1);
      continue;
    }
    is_after_carriage_return_ = false;
    if (in_paste_) return pasted();
    if (rest().starts_with(kPasteBegin)) {
      consume(kPasteBegin.size());
      in_paste_ = true;
      continue;
    }
    if (first == '\x1b') return escape(no_more);
    if (first == '\r' || first == '\n') return enter();
    if (first == '\t') return consume_as(1, {KeyKind::kTab, {}});
    if (first == '\x7f' || first == '\b') return consume_as(1, {KeyKind::kBackspace, {}});
    if (static_cast<unsigned char>(first) < 0x20)
      return consume_as(1, {KeyKind::kControl, std::string(1, static_cast<char>(first + '@'))});
    return character(no_more);
  }
  return std::nullopt;
}

std::optional<Key> KeyReader::enter() {
  is_after_carriage_return_ = rest().front() == '\r';
  return consume_as(1, {KeyKind::kEnter, {}, in_paste_});
}

std::optional<Key> KeyReader::pasted() {
  const std::string_view bytes = rest();
  if (bytes.front() == '\r' || bytes.front() == '\n') return enter();
  if (bytes.front() == '\x1b') {
    if (bytes.starts_with(kPasteEnd)) {
      consume(kPasteEnd.size());
      in_paste_ = false;
      return next(false);
    }
    if (kPasteEnd.starts_with(bytes)) return std::nullopt;
    return consume_as(1, {KeyKind::kText, "\x1b", true});
  }
  // Take everything up to the next special byte, so that a large paste is not processed letter by letter.
  const std::size_t end = std::min(bytes.find_first_of("\r\n\x1b"), bytes.size());
  return consume_as(end, {KeyKind::kText, std::string(bytes.substr(0, end)), true});
}

std::optional<Key> KeyReader::character(bool no_more) {
  const std::string_view bytes = rest();
  const auto first = static_cast<unsigned char>(bytes.front());
  const std::size_t expected = first < 0xc0 ? 1U : first < 0xe0 ? 2U : first < 0xf0 ? 3U : 4U;
  if (!no_more && bytes.size() < expected) return std::nullopt;
  const CodePoint code_point = first_code_point(bytes);
  return consume_as(code_point.bytes, {KeyKind::kText, std::string(bytes.substr(0, code_point.bytes))});
}

std::optional<Key> KeyReader::escape(bool no_more) {
  if (rest().size() == 1) {
    if (!no_more) return std::nullopt;
    return consume_as(1, {KeyKind::kEscape, {}});
  }
  const char second = rest()[1];
  if (second == '[' || second == 'O') return sequence(no_more);
  // This is Escape pressed twice, or Alt with an arrow key.
  if (second == '\x1b') return consume_as(1, {KeyKind::kEscape, {}});
  if (second == '\x7f' || second == '\b') return consume_as(2, {KeyKind::kControl, "W"});
  if (static_cast<unsigned char>(second) < 0x20 || static_cast<unsigned char>(second) >= 0x7f)
    return consume_as(2, {});
  return consume_as(2, {KeyKind::kAlt, std::string(1, second)});
}

std::optional<Key> KeyReader::sequence(bool no_more) {
  const std::string_view behind = rest().substr(1);
  std::size_t size = 1;
  // A CSI sequence has parameters and then a byte from @ to ~. An SS3 sequence ('O') has one byte.
  if (behind[0] == '[') {
    while (size < behind.size() && (behind[size] < '@' || behind[size] > '~') && size < kSequenceBytesMax)
      ++size;
  }
  if (size >= behind.size()) {
    if (!no_more && size < kSequenceBytesMax) return std::nullopt;
    return consume_as(behind.size() + 1, {});
  }
  const std::string_view name = behind.substr(0, size + 1);
  Key key;
  for (const Meaning& meaning : kMeanings) {
    if (meaning.bytes == name) key.kind = meaning.kind;
  }
  return consume_as(name.size() + 1, key);
}

}  // namespace ringhold::client
