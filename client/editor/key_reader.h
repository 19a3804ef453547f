// KeyReader: decodes a terminal's bytes into keys: characters, control keys, escape sequences and bracketed
// pastes.
//
// It uses neither the terminal nor the clock. The input may be split at any byte.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace ringhold::client {

enum class KeyKind : std::uint8_t {
  kText,     // A character, or bytes that are not a valid character.
  kControl,  // `text` holds the letter, so "A" is Ctrl-A.
  kAlt,      // `text` holds the letter, so "b" is Alt-B.
  kEnter,
  kTab,
  kBackTab,
  kEscape,
  kBackspace,
  kDelete,
  kLeft,
  kRight,
  kUp,
  kDown,
  kHome,
  kEnd,
  kWordLeft,
  kWordRight,
  kUnknown,  // An escape sequence that is not supported.
};

struct Key {
  KeyKind kind = KeyKind::kUnknown;
  std::string text;
  bool pasted = false;  // True inside a bracketed paste, where every byte except a newline is text.
};

class KeyReader {
 public:
  void feed(std::string_view bytes);
  // Returns the next key, or nullopt if more bytes are needed. If `no_more` is true, a lone Escape byte is
  // the Escape key.
  std::optional<Key> next(bool no_more);
  // Returns true if an unfinished sequence is pending.
  bool waits() const { return consumed_bytes_ < pending_.size(); }
  std::size_t pending_bytes() const { return rest().size(); }
  // Returns true if a bracketed paste has begun and its end has not been fed yet.
  bool awaits_paste_end() const { return awaits_paste_end_; }
  // Drops the pending input, and also the rest of an unfinished paste when it arrives. Ctrl-C ends the
  // dropping, in case the terminal never sends the paste's end marker.
  void drop();
  // If the pending input contains Ctrl-C, drops everything up to and including it, and returns true. Call
  // this before acting on earlier input.
  bool take_interrupt();

 private:
  std::string_view rest() const { return std::string_view(pending_).substr(consumed_bytes_); }
  void consume(std::size_t bytes);
  // Consumes `bytes` bytes, and returns `key`.
  Key consume_as(std::size_t bytes, Key key);
  std::optional<Key> escape(bool no_more);
  std::optional<Key> sequence(bool no_more);
  std::optional<Key> pasted();
  std::optional<Key> character(bool no_more);
  std::optional<Key> enter();

  std::string pending_;
  std::size_t consumed_bytes_ = 0;
  std::string last_fed_;  // The last few bytes fed, because a paste marker may be split between calls.
  bool awaits_paste_end_ = false;
  bool skips_paste_ = false;
  bool in_paste_ = false;
  // True if the last byte was '\r', so that "\r\n" counts as one Enter.
  bool is_after_carriage_return_ = false;
};

}  // namespace ringhold::client
