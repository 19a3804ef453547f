// Input: the numbers and strings of an RDB file or a DUMP payload, which may come from anywhere.
//
// The first mistake is kept with its offset. From then on every read returns zero or nothing, so callers
// check ok() in their loops and at the end. Memory grows with the bytes that arrive, never with a length that
// the input claims.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/limits.h"
#include "common/base/result.h"
#include "common/formats/rdb_text.h"

namespace ringhold::rdb {

// What a reader accepts. Logs of earlier levels must be applied as they were at first.
enum class Scope : std::uint8_t { kRedis70, kAll };

struct ReadOptions {
  // Of an element or a compact collection, once it is unpacked; a longer one is a mistake.
  std::uint64_t text_bytes_max = limits::kBulkBytesMax;
  // Of all compressed strings together: a few bytes may hold many.
  std::uint64_t unpacked_bytes_max = std::numeric_limits<std::uint64_t>::max();
  // The memory that reading a value may take.
  std::uint64_t room_bytes = std::numeric_limits<std::uint64_t>::max();
  // A string value comes in pieces of about this size, and may then have any length. 0: it comes whole.
  std::size_t piece_bytes = 0;
  Scope scope = Scope::kAll;
  // False, as in logs below kLevelOfRedis88: documents do not fit, streams lose their producers, and released
  // entries go to a consumer without a name.
  bool keeps_redis88 = true;
  // False, as in logs below kLevelOfJsonFilters: packed floats lose digits, and a document that is not UTF-8
  // counts as damaged.
  bool has_exact_documents = true;
};

// A string that is kept as small as the input had it.
struct StoredText {
  std::string bytes;
  std::optional<std::uint64_t> unpacked_size;  // if it is compressed

  // False if it is malformed. `text` may become a view of this.
  bool unpack(Text& text) const;
};

class Input {
 public:
  // Returns the next bytes; none at the end. It is called only when a byte is needed.
  using ReadMore = std::function<Result<std::string>()>;

  Input(std::string_view bytes, const ReadOptions& options)
      : options_(options), chunk_(bytes), left_(bytes) {}
  Input(ReadMore read_more, const ReadOptions& options)
      : options_(options), read_more_(std::move(read_more)) {}
  Input(const Input&) = delete;
  Input& operator=(const Input&) = delete;

  const ReadOptions& options() const { return options_; }
  bool ok() const { return !error_; }
  // It begins with "at byte N: ". Precondition: !ok().
  Error error() const { return {error_.value_or("")}; }
  void fail(std::string_view cause);
  void fail_for_room() {
    if (ok()) lacks_room_ = true;
    fail("there is too little memory to read it");
  }
  bool lacks_room() const { return lacks_room_; }
  // Call it before so many bytes are kept. They count four times, for growing buffers and copies.
  void take_room(std::uint64_t bytes) {
    if (bytes > options_.room_bytes / 4) return fail_for_room();
    options_.room_bytes -= 4 * bytes;
  }

  std::uint64_t offset() const { return chunk_offset_ + chunk_.size() - left_.size(); }
  // Of all bytes up to the offset.
  std::uint64_t checksum() const;
  // What has arrived behind the offset.
  std::string_view rest() const { return left_; }

  std::uint8_t byte() {
    if (left_.empty() && !refill()) [[unlikely]]
      return 0;
    const auto first = static_cast<std::uint8_t>(left_.front());
    left_.remove_prefix(1);
    return first;
  }
  std::uint64_t little(unsigned bytes);
  std::uint64_t big(unsigned bytes);
  // A number in the encoding of lengths.
  std::uint64_t length();
  void skip(std::uint64_t bytes);

  // What these put into `text` is valid until the next read, or after Text::keep() for longer.
  void raw(std::uint64_t bytes, Text& text);
  void text(Text& text);

  StoredText stored_text(std::uint64_t bytes_max);
  void skip_text();
  // Gives a string to `take`, in one piece or more.
  using TakePiece = std::function<void(std::string_view piece, bool is_last)>;
  void pieces(const TakePiece& take);

 private:
  struct Length {
    std::uint64_t value = 0;
    bool is_special = false;  // then the value names the encoding of a string
  };
  // How a string is stored.
  struct Head {
    enum class Kind : std::uint8_t { kPlain, kInteger, kCompressed };
    Kind kind = Kind::kPlain;
    std::uint64_t stored = 0;  // the bytes that follow
    std::uint64_t size = 0;    // once it is unpacked; 0 for an integer
  };

  bool refill();
  void append(std::uint64_t bytes, std::string& out);
  Length read_length();
  Head read_head(std::uint64_t bytes_max);
  void read_body(const Head& head, Text& text);
  void unpack_pieces(const Head& head, const TakePiece& take);

  ReadOptions options_;
  ReadMore read_more_;
  std::string buffer_;
  std::string_view chunk_;
  std::string_view left_;  // of the chunk
  std::uint64_t chunk_offset_ = 0;
  std::uint64_t chunk_checksum_ = 0;  // of all before the chunk
  std::uint64_t unpacked_ = 0;
  Text packed_;
  Text piece_;
  std::optional<std::string> error_;
  bool lacks_room_ = false;
};

}  // namespace ringhold::rdb
