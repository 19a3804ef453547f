// Input: reads numbers and strings from an RDB file or a DUMP payload, which may be untrusted.
//
// The first error is recorded with its offset. After it, every read returns zero or an empty string, so
// callers check ok() in their loops and at the end. Memory use grows only with the bytes that actually
// arrive, never with a length that the input claims.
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

// The formats that a reader accepts. kRedis70 exists so that logs of earlier levels replay exactly as they
// first ran.
enum class Scope : std::uint8_t { kRedis70, kAll };

struct ReadOptions {
  // The maximum size of an element or a compact collection after decompression. A longer one is an error.
  std::uint64_t text_bytes_max = limits::kBulkBytesMax;
  // The maximum total size of all compressed strings after decompression. It guards against a small input
  // that expands hugely.
  std::uint64_t unpacked_bytes_max = std::numeric_limits<std::uint64_t>::max();
  // The number of bytes of memory that may be used to read a value.
  std::uint64_t memory_bytes_max = std::numeric_limits<std::uint64_t>::max();
  // If this is not 0, a string value is delivered in pieces of about this size, and may have any length. If
  // it is 0, the value is delivered whole.
  std::size_t piece_bytes = 0;
  Scope scope = Scope::kAll;
  // True if the features of Redis 8.8 are kept. It is false for logs below kLevelOfRedis88. Then JSON
  // documents are rejected, streams lose their idempotent producers, and entries that XNACK has released are
  // given to a consumer with an empty name.
  bool keeps_redis88 = true;
  // True if JSON documents are read exactly. It is false for logs below kLevelOfJsonFilters. Then packed
  // floats lose digits, and a document that is not UTF-8 counts as damaged.
  bool has_exact_documents = true;
};

// A string that is kept as the input stored it, which may be compressed.
struct StoredText {
  std::string bytes;
  std::optional<std::uint64_t> unpacked_size;  // Set only if `bytes` is compressed.

  // Puts the uncompressed string into `text`, which may become a view into this object. Returns false if the
  // compressed data is malformed.
  bool unpack(Text& text) const;
};

class Input {
 public:
  // Returns the next bytes of the input, or an empty string at the end. It is called only when another byte
  // is needed.
  using ReadMore = std::function<Result<std::string>()>;

  Input(std::string_view bytes, const ReadOptions& options)
      : options_(options), chunk_(bytes), unread_(bytes) {}
  Input(ReadMore read_more, const ReadOptions& options)
      : options_(options), read_more_(std::move(read_more)) {}
  Input(const Input&) = delete;
  Input& operator=(const Input&) = delete;

  const ReadOptions& options() const { return options_; }
  bool ok() const { return !error_; }
  // Returns the error, which begins with "at byte N: ". Precondition: !ok().
  Error error() const { return {error_.value_or("")}; }
  void fail(std::string_view cause);
  void fail_out_of_memory() {
    if (ok()) is_out_of_memory_ = true;
    fail("there is too little memory to read it");
  }
  bool is_out_of_memory() const { return is_out_of_memory_; }
  // Charges `bytes` against ReadOptions::memory_bytes_max, and fails if too little is left. Call it before
  // keeping the bytes. They are charged four times, to allow for growing buffers and copies.
  void reserve_memory(std::uint64_t bytes) {
    if (bytes > options_.memory_bytes_max / 4) return fail_out_of_memory();
    options_.memory_bytes_max -= 4 * bytes;
  }

  std::uint64_t offset() const { return chunk_offset_ + chunk_.size() - unread_.size(); }
  // Returns the checksum of all bytes before offset().
  std::uint64_t checksum() const;
  // Returns the bytes after offset() that have already arrived.
  std::string_view rest() const { return unread_; }

  std::uint8_t byte() {
    if (unread_.empty() && !refill()) [[unlikely]]
      return 0;
    const auto first = static_cast<std::uint8_t>(unread_.front());
    unread_.remove_prefix(1);
    return first;
  }
  // These two functions read an integer of `bytes` bytes in little-endian and in big-endian order.
  std::uint64_t little(unsigned bytes);
  std::uint64_t big(unsigned bytes);
  // Reads a number in RDB's length encoding.
  std::uint64_t length();
  void skip(std::uint64_t bytes);

  // raw() and text() fill `text` with bytes that are valid until the next read. Call Text::keep() to keep
  // them longer.
  void raw(std::uint64_t bytes, Text& text);
  void text(Text& text);

  StoredText stored_text(std::uint64_t bytes_max);
  void skip_text();
  // pieces() reads a string, and passes it to `take` in one or more pieces.
  using TakePiece = std::function<void(std::string_view piece, bool is_last)>;
  void pieces(const TakePiece& take);

 private:
  struct Length {
    std::uint64_t value = 0;
    bool is_special = false;  // If true, `value` is not a length, but names a string encoding.
  };
  // The header of a string, which says how the string is stored.
  struct Head {
    enum class Kind : std::uint8_t { kPlain, kInteger, kCompressed };
    Kind kind = Kind::kPlain;
    std::uint64_t stored = 0;  // The number of bytes that follow the header.
    std::uint64_t size = 0;    // The size after decompression, or 0 for an integer.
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
  std::string_view unread_;  // The unread part of chunk_.
  std::uint64_t chunk_offset_ = 0;
  std::uint64_t chunk_checksum_ = 0;  // The checksum of all bytes before chunk_.
  std::uint64_t unpacked_bytes_ = 0;
  Text compressed_text_;
  Text piece_;
  std::optional<std::string> error_;
  bool is_out_of_memory_ = false;
};

}  // namespace ringhold::rdb
