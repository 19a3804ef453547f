// S3Transfer: one HTTP request to S3 or for its credentials, as a libcurl handle, and its reply. It lives on
// the thread that runs it.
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

// A request that is slower than this for its stall time-out has stalled.
inline constexpr long kS3BytesPerSecondMin = 16;

}  // namespace ringhold::limits

namespace ringhold::transfer {

enum class S3Method : std::uint8_t { kGet, kPut, kDelete, kPost };
const char* method_name(S3Method method);

// By their names in lower case.
using HttpHeaders = std::map<std::string, std::string>;

struct S3Request {
  S3Method method = S3Method::kGet;
  std::string url;  // encoded, with a path and a sorted query: it is signed as it is
  HttpHeaders headers;
  // For kPut and kPost; shared by all attempts, which may outlive their task.
  std::shared_ptr<const std::string> body;
  std::optional<S3Credentials> credentials;  // without them it is not signed
  UnixMs time = 0;                           // of the signature
  bool avoids_proxy = false;
  std::size_t reply_bytes_max = limits::kObjectBytesMax;
  std::string region;
  const char* service = "s3";  // of the signature
  std::string ca_file;
  // That file as plain PEM, if it was saved in another form; shared by all requests.
  std::shared_ptr<const std::string> ca_pem;
  std::chrono::seconds stall_timeout{};
};

struct S3Reply {
  std::string failure;  // why there is no complete reply; empty if there is one
  bool is_failure_temporary = false;
  bool lacks_credentials = false;  // that is the failure: nothing was sent
  long status = 0;
  std::string body;
  std::string bucket_region;  // x-amz-bucket-region
  bool has_etag = false;
};

class S3Transfer {
 public:
  // Computes the digests of the body, which takes some milliseconds.
  explicit S3Transfer(S3Request request);
  ~S3Transfer();
  S3Transfer(const S3Transfer&) = delete;
  S3Transfer& operator=(const S3Transfer&) = delete;

  CURL* handle() const { return handle_; }
  // Not CURLE_OK: the handle must not be run.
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
  std::size_t sent_ = 0;
  S3Reply reply_;
  std::array<char, CURL_ERROR_SIZE> detail_{};
};

}  // namespace ringhold::transfer
