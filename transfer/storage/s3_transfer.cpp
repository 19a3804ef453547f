#include "transfer/storage/s3_transfer.h"

#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>
#include <utility>

#include "common/base/json_text.h"
#include "common/base/text.h"
#include "common/tls/tls_context.h"
#include "transfer/storage/s3_signature.h"

namespace ringhold::transfer {

namespace {

// With libcurl's default buffer size, one object would take thousands of system calls.
constexpr long kCurlBufferBytes = 256 * limits::kKiB;

void read_header_line(std::string_view line, S3Reply& reply) {
  const std::size_t colon = line.find(':');
  if (colon == std::string_view::npos) return;
  const std::string_view name = line.substr(0, colon);
  if (equals_ignore_case(name, "etag")) reply.has_etag = true;
  if (equals_ignore_case(name, "x-amz-bucket-region"))
    reply.bucket_region = trim_blanks(line.substr(colon + 1));
}

// Returns an empty string if the system's policy forbids MD5.
std::string md5_of(std::string_view bytes) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  if (EVP_Digest(bytes.data(), bytes.size(), digest.data(), &size, EVP_md5(), nullptr) != 1) size = 0;
  return {digest.begin(), digest.begin() + size};
}

bool is_network_trouble(CURLcode code) {
  constexpr std::array kCodes = {CURLE_COULDNT_RESOLVE_PROXY,
                                 CURLE_COULDNT_RESOLVE_HOST,
                                 CURLE_COULDNT_CONNECT,
                                 CURLE_OPERATION_TIMEDOUT,
                                 CURLE_SSL_CONNECT_ERROR,
                                 CURLE_SEND_ERROR,
                                 CURLE_RECV_ERROR,
                                 CURLE_PARTIAL_FILE,
                                 CURLE_GOT_NOTHING,
                                 CURLE_SEND_FAIL_REWIND};
  return std::find(kCodes.begin(), kCodes.end(), code) != kCodes.end();
}

}  // namespace

const char* method_name(S3Method method) {
  constexpr std::array kNames = {"GET", "PUT", "DELETE", "POST"};
  return kNames.at(static_cast<std::size_t>(method));
}

template <typename Value>
void S3Transfer::set(CURLoption option, Value value) {
  if (setup_code_ == CURLE_OK) setup_code_ = curl_easy_setopt(handle_, option, value);
}

S3Transfer::S3Transfer(S3Request request) : request_(std::move(request)), handle_(curl_easy_init()) {
  INVARIANT(handle_ != nullptr);  // This fails only if memory is exhausted.
  set_up_connection();
  set_up_trust();
  set_up_headers();
  set_up_download();
  if (request_.body) set_up_upload();
  set(CURLOPT_CUSTOMREQUEST, method_name(request_.method));
}

S3Transfer::~S3Transfer() {
  curl_easy_cleanup(handle_);
  curl_slist_free_all(headers_);
}

// Redirects are not followed, and certificates are verified: both are libcurl's defaults.
void S3Transfer::set_up_connection() {
  const long stall_seconds = request_.stall_timeout.count();
  set(CURLOPT_ERRORBUFFER, curl_error_text_.data());
  set(CURLOPT_URL, request_.url.c_str());
#if CURL_AT_LEAST_VERSION(7, 87, 0)
  set(CURLOPT_PROTOCOLS_STR, "http,https");
  set(CURLOPT_QUICK_EXIT, 1L);  // A cancellation must not wait for a DNS lookup.
#else
  set(CURLOPT_PROTOCOLS, long{CURLPROTO_HTTP | CURLPROTO_HTTPS});
#endif
  set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
  set(CURLOPT_USERAGENT, "ringhold");
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_TCP_KEEPALIVE, 1L);
  set(CURLOPT_CONNECTTIMEOUT, stall_seconds);
  set(CURLOPT_LOW_SPEED_TIME, stall_seconds);
  set(CURLOPT_LOW_SPEED_LIMIT, limits::kS3BytesPerSecondMin);
  if (request_.avoids_proxy) set(CURLOPT_NOPROXY, "*");
}

void S3Transfer::set_up_trust() {
  const char* ca_file = request_.ca_file.empty() ? relocated_ca_bundle() : request_.ca_file.c_str();
  if (ca_file == nullptr) return;
  set(CURLOPT_CAINFO, ca_file);
  set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
#if CURL_AT_LEAST_VERSION(7, 77, 0)
  if (!request_.ca_pem) return;
  std::string pem = *request_.ca_pem;
  curl_blob blob{pem.data(), pem.size(), CURL_BLOB_COPY};
  // A libcurl that lacks this option reads the file.
  static_cast<void>(curl_easy_setopt(handle_, CURLOPT_CAINFO_BLOB, &blob));
#endif
}

void S3Transfer::set_up_headers() {
  HttpHeaders headers = request_.headers;
  // Send an MD5 too. Not every service checks the SHA-256, and a bucket with Object Lock requires the MD5.
  if (const std::string md5 = request_.method == S3Method::kPut ? md5_of(*request_.body) : ""; !md5.empty())
    headers["content-md5"] = base64(md5);
  if (request_.credentials) sign_request(request_, *request_.credentials, headers);
  for (const auto& [name, value] : headers) {
    headers_ = curl_slist_append(headers_, fmt::format("{}: {}", name, value).c_str());
    INVARIANT(headers_ != nullptr);
  }
  set(CURLOPT_HTTPHEADER, headers_);
}

void S3Transfer::set_up_upload() {
  const curl_read_callback read = [](char* to, std::size_t size, std::size_t count, void* user) {
    auto& self = *static_cast<S3Transfer*>(user);
    const std::size_t copied = self.request_.body->copy(to, size * count, self.uploaded_bytes_);
    self.uploaded_bytes_ += copied;
    return copied;
  };
  // libcurl rewinds the body if a reused connection turns out to be closed.
  const curl_seek_callback seek = [](void* user, curl_off_t offset, int origin) {
    if (origin != SEEK_SET || offset != 0) return CURL_SEEKFUNC_CANTSEEK;
    static_cast<S3Transfer*>(user)->uploaded_bytes_ = 0;
    return CURL_SEEKFUNC_OK;
  };
  set(CURLOPT_UPLOAD, 1L);
  set(CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(request_.body->size()));
  set(CURLOPT_UPLOAD_BUFFERSIZE, kCurlBufferBytes);
  set(CURLOPT_READFUNCTION, read);
  set(CURLOPT_READDATA, this);
  set(CURLOPT_SEEKFUNCTION, seek);
  set(CURLOPT_SEEKDATA, this);
}

void S3Transfer::set_up_download() {
  const curl_write_callback write = [](char* bytes, std::size_t size, std::size_t count, void* user) {
    auto& self = *static_cast<S3Transfer*>(user);
    std::string& body = self.reply_.body;
    if (body.size() + size * count > self.request_.reply_bytes_max) return std::size_t{0};
    body.append(bytes, size * count);
    return size * count;
  };
  const curl_write_callback header = [](char* bytes, std::size_t size, std::size_t count, void* user) {
    read_header_line({bytes, size * count}, *static_cast<S3Reply*>(user));
    return size * count;
  };
  set(CURLOPT_HEADERFUNCTION, header);
  set(CURLOPT_HEADERDATA, &reply_);
  set(CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
  set(CURLOPT_BUFFERSIZE, kCurlBufferBytes);
  set(CURLOPT_WRITEFUNCTION, write);
  set(CURLOPT_WRITEDATA, this);
}

std::string S3Transfer::describe(CURLcode code) const {
  std::string detail = curl_error_text_[0] != '\0' ? curl_error_text_.data() : curl_easy_strerror(code);
  if (code == CURLE_WRITE_ERROR)
    return fmt::format("the reply is larger than {} bytes, the limit", request_.reply_bytes_max);
  if (code == CURLE_PEER_FAILED_VERIFICATION) {
    return detail + "; check the endpoint's name, and give a private CA by AWS_CA_BUNDLE";
  }
  if (code == CURLE_SSL_CACERT_BADFILE)
    return detail + "; it must be a PEM file with the certificates of CAs";
  return detail + "; check the endpoint and the network";
}

S3Reply S3Transfer::finish(CURLcode code) {
  if (code != CURLE_OK) {
    S3Reply failed;
    failed.failure = describe(code);
    // This is OpenSSL's message for a port that speaks plain HTTP.
    const bool is_plain_port = failed.failure.find("wrong version number") != std::string::npos;
    if (is_plain_port) failed.failure = "the server does not speak TLS; check the endpoint's scheme and port";
    failed.is_failure_temporary = is_network_trouble(code) && !is_plain_port;
    return failed;
  }
  curl_easy_getinfo(handle_, CURLINFO_RESPONSE_CODE, &reply_.status);
  return std::move(reply_);
}

}  // namespace ringhold::transfer
