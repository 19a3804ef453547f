// Incremental parser of requests: RESP arrays of bulk strings, and inline commands. It accepts the same as
// Redis 7, with the same error texts, except that the result never depends on how the bytes are split.
//
// It copies nothing: arguments are views into the caller's buffer (of inline commands: into the parser),
// valid until that buffer changes or next() is called again. A request that is not complete yet stays in the
// buffer, and the parser remembers its position, so that no byte is searched twice. Announced lengths do not
// reserve memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/limits.h"

namespace ringhold {

struct RequestLimits {
  std::size_t bulk_bytes_max = limits::kBulkBytesMax;
  std::size_t arguments_max = limits::arguments_max;
  std::size_t inline_bytes_max = limits::kInlineBytesMax;  // also of a header line
  std::size_t request_bytes_max = limits::kRequestBytesMax;
  // Error texts mention that the client is not authenticated.
  bool unauthenticated = false;
  // Error texts mention --buffer-memory, if a larger one would let the request pass.
  bool follows_buffer_memory = false;

  // For clients that have not authenticated yet.
  static RequestLimits before_auth() {
    return {.bulk_bytes_max = limits::kUnauthenticatedBulkBytesMax,
            .arguments_max = limits::kUnauthenticatedArgumentsMax,
            .unauthenticated = true};
  }
};

class RequestParser {
 public:
  enum class Status { kNeedMore, kRequest, kError };

  explicit RequestParser(const RequestLimits& limits = {}) : limits_(limits) {}
  // Applies to all following requests.
  void set_limits(const RequestLimits& limits) {
    limits_ = limits;
    forget_batch();
  }

  // `input` starts at the first byte of a request. While the answer is kNeedMore, call again with the same
  // bytes and more behind them (they may have moved). After kRequest the caller uses args(), drops consumed()
  // bytes from the front, and calls again. kError is final: the text is error(), and the connection must be
  // closed after it was sent. An empty request (a bare newline, "*0") gives kRequest with no args; the caller
  // ignores it.
  Status next(std::string_view input) {
    const bool is_read = next_in_batch_ < batch_.size() && input.data() == batch_at_;
    return is_read ? take_from_batch() : read(input);
  }
  // Makes next() return the same request again. Call it instead of dropping consumed() bytes.
  void repeat() {
    if (next_in_batch_ == 0) return;
    --next_in_batch_;
    batch_at_ -= consumed_;
  }

  // Requests that have arrived in full are read in batches of up to kBatchMax, so that the caller can prepare
  // for them. The rest of a batch is read again if the buffer has moved.
  using Arguments = std::span<const std::string_view>;
  static constexpr std::size_t kBatchMax = 16;
  // Whether the current request was read together with an earlier one.
  bool continues_batch() const { return next_in_batch_ > 1; }
  // The current request and those that were read with it; empty if it is an unusual one, which is read by
  // itself. Precondition: !continues_batch().
  std::span<const Arguments> batch() const { return batch_; }

  Arguments args() const { return args_; }
  std::size_t consumed() const { return consumed_; }
  // Redis's text, without the leading '-': "ERR Protocol error: invalid bulk length".
  const std::string& error() const { return error_; }

  // The memory for the arguments of a request that is read by itself.
  std::size_t held_bytes() const {
    return (parts_.capacity() + own_args_.capacity()) * sizeof(std::string_view) + unquoted_.capacity();
  }
  // Frees memory that was used for a large request; args() is empty afterwards. For connections that become
  // idle.
  void release_memory();

 private:
  enum class Header { kRead, kNeedMore, kTooLong, kNotANumber };
  struct Part {
    std::size_t offset;
    std::size_t length;
  };

  Status read(std::string_view input);
  // False if batch_args_ had to grow, so that the batch must be read again.
  bool read_batch(std::string_view input);
  Status take_from_batch() {
    args_ = batch_[next_in_batch_++];
    const char* const end = args_.back().data() + args_.back().size() + 2;
    consumed_ = static_cast<std::size_t>(end - batch_at_);
    batch_at_ = end;
    return Status::kRequest;
  }
  void forget_batch() {
    batch_.clear();
    next_in_batch_ = 0;
  }
  Status next_inline(std::string_view input);
  Status next_multibulk(std::string_view input);
  // These return kRequest to continue.
  Status read_count(std::string_view input);
  Status read_bulk_length(std::string_view input);
  // Reads "<type><number>\r\n" at at_, and moves at_ behind it.
  Header read_header(std::string_view input, std::int64_t& number);
  Header read_header_slowly(std::string_view input, std::int64_t& number);
  Status complete(std::size_t consumed);
  Status fail(std::string_view what);

  RequestLimits limits_;
  Arguments args_;  // in own_args_ or batch_args_
  std::size_t consumed_ = 0;
  std::string error_;

  // The state of the current request. Offsets, because the buffer may move between calls.
  std::size_t at_ = 0;                      // the first byte that is not parsed yet
  std::size_t searched_ = 0;                // there is no line end before this
  std::size_t missing_ = 0;                 // arguments still to come; 0: the count has not been read
  std::optional<std::size_t> bulk_;         // the length of the argument at at_, if its header has been read
  std::vector<Part> parts_;                 // the arguments so far
  std::vector<std::string_view> own_args_;  // of a request that is read by itself
  std::string unquoted_;                    // holds the arguments of an inline command

  std::vector<Arguments> batch_;              // in batch_args_
  std::vector<std::string_view> batch_args_;  // only grows
  std::size_t next_in_batch_ = 0;             // the requests before it have been returned
  const char* batch_at_ = nullptr;            // where that request was when it was read
};

}  // namespace ringhold
