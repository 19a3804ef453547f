// Writes RESP2 or RESP3 replies into a buffer. One per reply run; holds no state but the protocol version.
//
// This is the hottest output path: digits are written directly to the buffer, without an intermediate copy.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "common/base/byte_buffer.h"

namespace ringhold {

enum class RespVersion : std::uint8_t { k2 = 2, k3 = 3 };

class ReplyWriter {
 public:
  ReplyWriter(ByteBuffer& out, RespVersion version) : out_(&out), version_(version) {}

  RespVersion version() const { return version_; }
  ByteBuffer& out() { return *out_; }

  // A bound on out().size(). Items and headers that would make the buffer grow beyond it are left
  // out, so whoever has set it must replace the reply if is_beyond_end(), and then set another one.
  std::size_t end_max() const { return end_max_; }
  void set_end_max(std::size_t size) {
    end_max_ = size;
    is_cut_ = false;
  }
  // Whether all that was written, or left out, passes the bound. The buffer's capacity does not matter.
  bool is_beyond_end() const { return out_->size() > end_max_ || is_cut_; }

  void simple(std::string_view text);  // +text; text must hold no CR or LF
  void ok() { out_->append("+OK\r\n"); }
  // -ERR …; `text` includes its prefix word. CR and LF inside become spaces, so that bytes of a client can be
  // quoted.
  void error(std::string_view text);
  void integer(std::int64_t value);
  void bulk(std::string_view bytes);
  // A bulk string in pieces: the head with the total length, the bytes by raw(), and the end.
  void bulk_head(std::size_t size) { header('$', size); }
  void bulk_end() { out_->append("\r\n"); }
  void null() { short_item(is_resp3() ? "_\r\n" : "$-1\r\n"); }
  void null_array() { short_item(is_resp3() ? "_\r\n" : "*-1\r\n"); }
  // Headers: the elements follow by further calls.
  void array(std::size_t count) { header('*', count); }
  void map(std::size_t pairs) { is_resp3() ? header('%', pairs) : header('*', pairs * 2); }
  void set(std::size_t count) { header(is_resp3() ? '~' : '*', count); }
  void push(std::size_t count) { header(is_resp3() ? '>' : '*', count); }
  // RESP2: the integer 1 or 0.
  void boolean(bool value) {
    if (is_resp3()) {
      short_item(value ? "#t\r\n" : "#f\r\n");
    } else {
      short_item(value ? ":1\r\n" : ":0\r\n");
    }
  }
  void number(std::string_view text);        // a DoubleText; RESP2: a bulk string
  void big_number(std::string_view digits);  // RESP2: a bulk string
  // `format` has three characters. RESP2: a bulk string of the text alone.
  void verbatim(std::string_view text, std::string_view format = "txt");
  // Appends a complete reply (of the same version).
  void raw(std::string_view reply) { out_->append(reply); }

 private:
  bool is_resp3() const { return version_ == RespVersion::k3; }
  void header(char type, std::size_t count);
  void short_item(std::string_view text) {
    if (out_->room() >= text.size() || may_grow(text.size())) out_->append(text);
  }
  // Whether an item of `bytes` and a header is written.
  bool takes(std::size_t bytes);
  [[gnu::noinline]] bool may_grow(std::size_t bytes);

  ByteBuffer* out_;
  RespVersion version_;
  bool is_cut_ = false;  // something was left out
  std::size_t end_max_ = SIZE_MAX;
};

}  // namespace ringhold
