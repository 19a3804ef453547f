// S3Transfer: the libcurl handle and the reply of one HTTP request to S3 or to a provider of credentials. It
// is used only on the thread that runs the request.
#pragma once

#include <curl/curl.h>

#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "transfer/base/limits.h"
#include "transfer/storage/s3_credentials.h"

namespace ringhold::limits {

// A request counts as stalled if it stays below this rate for its `stall_timeout`.
inline constexpr long kS3BytesPerSecondMin = 16;

}  // namespace ringhold::limits

namespace ringhold::transfer {

enum class S3Method : std::uint8_t { kGet, kPut, kDelete, kPost };
const char* method_name(S3Method method);

// The header values, by lower-case name.
using HttpHeaders = std::map<std::string, std::string>;

struct S3Request {
  S3Method method = S3Method::kGet;
  std::string url;  // The URL is signed as it is, so it must be encoded, and have a path and a sorted query.
  HttpHeaders headers;
  // The body for kPut and kPost. It is shared by all attempts, which may outlive their task.
  std::shared_ptr<const std::string> body;
  std::optional<S3Credentials> credentials;  // If unset, the request is not signed.
  UnixMs time = 0;                           // The time for the signature.
  bool avoids_proxy = false;
  std::size_t reply_bytes_max = limits::kObjectBytesMax;
  std::string region;
  const char* service = "s3";  // The service name for the signature.
  std::string ca_file;
  // The content of `ca_file` as plain PEM, if the file has another encoding. All requests share it.
  std::shared_ptr<const std::string> ca_pem;
  std::chrono::seconds stall_timeout{};
};

struct S3Reply {
  std::string failure;  // The reason why there is no complete reply, or empty if there is one.
  bool is_failure_temporary = false;
  bool lacks_credentials = false;  // True if nothing was sent, because no credentials were available.
  long status = 0;
  std::string body;
  std::string bucket_region;  // The header x-amz-bucket-region.
  bool has_etag = false;
};

class S3Transfer {
 public:
  // The constructor computes the digests of the body, which takes a few milliseconds.
  explicit S3Transfer(S3Request request);
  ~S3Transfer();
  S3Transfer(const S3Transfer&) = delete;
  S3Transfer& operator=(const S3Transfer&) = delete;

  CURL* handle() const { return handle_; }
  // The handle may be run only if this returns CURLE_OK.
  CURLcode setup_code() const { return setup_code_; }
  S3Reply finish(CURLcode code);

 private:
  template <typename Value>
  void set(CURLoption option, Value value);
  void set_up_connection();
  void set_up_trust();
  void set_up_headers();
  void set_up_upload();
  void set_up_download();
  std::string describe(CURLcode code) const;

  S3Request request_;
  CURL* handle_;
  CURLcode setup_code_ = CURLE_OK;
  curl_slist* headers_ = nullptr;
  std::size_t uploaded_bytes_ = 0;
  S3Reply reply_;
  std::array<char, CURL_ERROR_SIZE> curl_error_text_{};
};

}  // namespace ringhold::transfer
